import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import t from "tap";
import { REPOSITORY } from "../framework/repository.ts";
import { GROUPS, type SourceFile, sourceFiles } from "../framework/source-files.ts";

const DOCUMENTS: readonly SourceFile[] = [
  ...["docs", "src", "test", "bench", "examples", "conf", "systemd"].flatMap((directory) =>
    sourceFiles(directory, [".md"]),
  ),
  ...["README.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md"].map((path) => ({
    path,
    text: readFileSync(join(REPOSITORY, path), "utf8"),
  })),
];

/** A file in backquotes. Without a directory, a script or a file of settings may be one of the reader's own. */
const NAMED_FILE = /`(\w[\w./-]*\.(?:tsx?|md|proto)|[\w.-]+(?:\/[\w.-]+)+\.(?:mjs|yaml|service))`/g;
/** A directory in backquotes, from the repository's root. */
const NAMED_DIRECTORY = /`((?:src|test|bench)\/[\w./-]*\/)`/g;
/** The target of a relative link. */
const LINKED_PATH = /\]\(([\w./-]+)[#)]/g;

const STARTS = [".", "src", ...GROUPS.map((group) => `src/${group}`)];

const exists = (...parts: string[]): boolean => existsSync(join(REPOSITORY, ...parts));

/**
 * Paths that the document names and the repository does not have. A name may start at the root, at src/, at a
 * group of src/ or at the document's directory. A link must start at the document's directory.
 */
function missingPaths({ path, text }: SourceFile): readonly string[] {
  const directory = dirname(path);
  const matches = (pattern: RegExp) => [...text.matchAll(pattern)].map((match) => match[1] as string);
  const names = [...matches(NAMED_FILE), ...matches(NAMED_DIRECTORY)];
  const links = matches(LINKED_PATH).map((link) => join(directory, link));
  return [
    ...names.filter((name) => ![...STARTS, directory].some((start) => exists(start, name))),
    ...links.filter((link) => !exists(link)),
  ].map((named) => `${path} names ${named}`);
}

t.test("every file that a document names exists", async (t) => {
  const paths = DOCUMENTS.map(({ path }) => path);
  for (const path of ["docs/internals/PROTOCOL.md", "src/core/paxos/README.md", "bench/README.md"])
    t.ok(paths.includes(path), `${path} is checked`);
  t.strictSame(DOCUMENTS.flatMap(missingPaths), []);
});

t.test("every link to a heading finds it", async (t) => {
  const anchorOf = (heading: string) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, "")
      .replaceAll(" ", "-");
  const anchors = DOCUMENTS.flatMap(({ path, text }) =>
    [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) => `${path}#${anchorOf(heading)}`),
  );
  const targets = DOCUMENTS.flatMap(({ path, text }) =>
    [...text.matchAll(/\]\(([\w./-]*)(#[\w-]+)\)/g)].map(
      ([, file = "", anchor]) => `${file === "" ? path : join(dirname(path), file)}${anchor}`,
    ),
  );
  t.ok(targets.length > 100, "the links were found");
  t.strictSame(
    targets.filter((target) => !anchors.includes(target)),
    [],
  );
});

t.test("the manual's index links to every page outside internals/", async (t) => {
  const index = readFileSync(join(REPOSITORY, "docs/README.md"), "utf8");
  const pages = sourceFiles("docs", [".md"]).map(({ path }) => path.slice("docs/".length));
  t.strictSame(
    pages.filter((page) => !page.startsWith("internals/") && !index.includes(`](${page})`)),
    ["README.md"],
  );
});

t.test("every page that a message, unit, alert or script names exists", async (t) => {
  const pages = ["src", "conf", "systemd", "scripts"]
    .flatMap((directory) => sourceFiles(directory, [""]))
    .flatMap(({ text }) => text.match(/(?<=\b(?:docs|doc\/kvd)\/)[\w/-]+\.md/g) ?? []);
  t.ok(pages.includes("guides/operate.md"), "the units were read");
  t.strictSame(
    pages.filter((page) => !exists("docs", page)),
    [],
  );
});

t.test("a name that leads nowhere is found", async (t) => {
  const text = "See `paxos/acceptor.ts`, `src/core/paxos/acceptor.ts` and `paxos/absent.ts`.";
  t.strictSame(missingPaths({ path: "docs/X.md", text }), ["docs/X.md names paxos/absent.ts"]);
});

t.test("a README may name the files of its own directory", async (t) => {
  const text = "See `acceptor.ts`, `log/log.ts`, `machine.ts`, `src/core/kv/` and `src/absent/`.";
  t.strictSame(missingPaths({ path: "src/core/paxos/README.md", text }), [
    "src/core/paxos/README.md names machine.ts",
    "src/core/paxos/README.md names src/absent/",
  ]);
});

t.test("a link that leads nowhere is found", async (t) => {
  const text = "See [this](tutorial.md), [that](../README.md) and [another](ABSENT.md#top).";
  t.strictSame(missingPaths({ path: "docs/X.md", text }), ["docs/X.md names docs/ABSENT.md"]);
});
