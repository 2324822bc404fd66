import { readFileSync } from "node:fs";
import { parseAst } from "rolldown/parseAst";
import t from "tap";
import { type SourceFile, sourceFiles } from "../framework/source-files.ts";

/** The terms of the word list in CONTRIBUTING.md that have no other use in text for users. */
const TERMS = [
  "doors?",
  "(?:the|its|a|node's) front(?! of| end)|front process",
  "home group",
  "the lead|steering|speed moves?",
  // By itself, `hand-over` is the name of a protocol message and of a simulated fault.
  "(?:a|the) hand-over|hand-overs",
  "sick|unfit|starved",
  "founding|founded|founders?",
  "the way back|rehears(?:e[sd]?|als?|ing)",
  "(?:un)?mend(?:s|ed|ing)?",
  "plain (?:cluster|node)s?",
  "verbs?",
  "processors?",
  "time-outs?|exit status(?:es)?",
  "remed(?:y|ies)",
];
/** A term that is part of a flag, a path or an identifier is a name. */
const RETIRED = new RegExp(
  `(?<![\\w./-])(?:${TERMS.join("|").replaceAll(" ", "\\s+")})(?![\\w/=-]|\\.\\w)`,
  "gi",
);
/** Code spans, link targets, anchors, quoted values and released command names. */
const NAMES = /`[^`\n]+`|\]\([^)]*\)|<a id="[^"]*">|"\w+"|\bmove rehearse\b/g;
/** Fixed strings: a standard man page heading, a replicated audit entry, and a reason that recordings store. */
const FIXED = /\.SH EXIT STATUS|authentication at the etcd doors|no quorum answered within the time-out/g;
/** The strings in these files are the names of the simulator's scenarios and invariants. */
const SIMULATOR_NAMES = /^src\/lab\/(?:oracles\/|[\w-]+-trial\.ts)/;
/** Calls whose messages are for developers. */
const ASSERTIONS = ["assert", "present"];

/** Terms that no identifier, file name or test title may have, each with the paths where it is retired. */
const CODE_TERMS: readonly (readonly [term: RegExp, paths: RegExp])[] = [
  [/\b(?:(?<!\b(?:in|up) )front|door|figure|founding|founded|founder)s?\b/, /./],
  // A key prefix is a folder.
  [/\b(?:sub)?folders?\b/, /^(?!.*(?:\/console\/|client\/live\/|\/ls\.|\/usage|e2e\/recovery))/],
  // The simulator's timeline consists of moments.
  [/\bmoments?\b/, /^src\/(?!lab\/|cli\/kvlab\/)|backup|kube/],
  // Windows, queues and failing cases do shrink.
  [/\bshr[iu]nk/, /^src\/(?!lab\/shrink|cli\/kvlab\/)|\/space\//],
  [/\brounds?\b/, /\/backup\/(?:format|remote|restore|run)\/|commands\/backup\//],
  [/\bmoves?\b/, /migrat/],
];
/** Properties of JSON output, stored records, messages and the library. So are all names in snake case. */
const RELEASED_PROPERTIES = /^(?:door(?:Url)?|figures|folders?|founde[dr]|shrink|[sS]hrinking)$/;
/** A type of the library, and members of the Paxos classes, which recordings store. */
const RELEASED_NAMES = /^(?:ShrinkOptions|_?(?:is|on|conclude)Found(?:ed|ing)|[a-z]+_[a-z_]+)$/;

interface SyntaxNode {
  readonly type?: string;
  readonly value?: unknown;
  readonly cooked?: string;
  readonly callee?: { readonly name?: string; readonly property?: { readonly name?: string } };
  readonly arguments?: readonly unknown[];
  readonly object?: { readonly name?: string };
  readonly name?: { readonly name?: string };
}

/** The JSX text and the strings of a syntax tree. A string without a space is taken for a name. */
function proseIn(tree: unknown): readonly string[] {
  if (typeof tree !== "object" || tree === null) return [];
  const { type, value, cooked, callee, name }: SyntaxNode = tree;
  if (ASSERTIONS.includes(callee?.name ?? "") || name?.name === "class") return [];
  const text = cooked ?? value;
  if (typeof text === "string") return type === "JSXText" || text.includes(" ") ? [text] : [];
  return Object.values(tree).flatMap(proseIn);
}

function retiredTerms({ path, text }: SourceFile): readonly string[] {
  if (text.search(RETIRED) === -1) return [];
  const lang = (["ts", "tsx"] as const).find((ending) => path.endsWith(`.${ending}`));
  const prose = (lang ? proseIn(parseAst(text, { lang })).join("\n|") : text)
    .replace(NAMES, "…")
    .replace(FIXED, "…");
  return [...prose.matchAll(RETIRED)].map(
    ({ 0: term, index }) =>
      `${path}: "${term}" in ${JSON.stringify(prose.slice(Math.max(0, index - 30), index + 40))}`,
  );
}

/** Collects the identifiers and test titles of a syntax tree. `role` is the tree's field in its parent. */
function collectNames(tree: unknown, names: Set<string>, role = ""): void {
  if (typeof tree !== "object" || tree === null) return;
  const { type, name, callee, object, arguments: args }: SyntaxNode = tree;
  if (type === "JSXIdentifier" || object?.name === "Math") return;
  if (typeof name === "string" && !(["key", "property"].includes(role) && RELEASED_PROPERTIES.test(name)))
    names.add(name);
  if (callee?.property?.name === "test") for (const title of proseIn(args?.[0])) names.add(title);
  for (const [field, child] of Object.entries(tree)) collectNames(child, names, field);
}

function wordsOf(text: string): string {
  return text.replace(/(?<=[a-z\d])(?=[A-Z])|_/g, " ").toLowerCase();
}

function retiredNames({ path, text }: SourceFile): readonly string[] {
  const terms = CODE_TERMS.filter(([, paths]) => paths.test(path));
  const hasTerm = (words: string): boolean => terms.some(([term]) => term.test(words));
  const names = new Set([path]);
  if (hasTerm(wordsOf(text)))
    collectNames(parseAst(text, { lang: path.endsWith(".tsx") ? "tsx" : "ts" }), names);
  return [...names]
    .filter((name) => !RELEASED_NAMES.test(name) && hasTerm(wordsOf(name.replace(/--[\w-]+/g, ""))))
    .map((name) => `${path}: ${name}`);
}

t.test("identifiers, file names and test titles have no retired terms", async (t) => {
  const files = ["src", "test", "bench", "scripts"].flatMap((top) =>
    sourceFiles(top, [".ts", ".tsx", ".mjs"]),
  );
  t.strictSame(files.flatMap(retiredNames), [], "see the word list in CONTRIBUTING.md");
});

t.test("the scan of code allows released names and other meanings", async (t) => {
  for (const [path, text, count] of [
    ["src/a.ts", "class OldFolders { #doorPort = FRONT_CALLS_MAX; shrinkLog() {} }", 4],
    ["src/a.ts", "const { folder } = record;", 1],
    ["src/a.ts", "const { folder: generation, folder_bytes } = configure(status.door);", 0],
    ["src/figures.ts", "", 1],
    ["test/a.ts", 't.test("a door opens"); t.test("--folder in front of a path");', 1],
    ["src/tools/backup/run/a.ts", "nextRound(Math.round(1));", 1],
    ["src/core/paxos/a.ts", "nextRound(move);", 0],
  ] as const)
    t.equal(retiredNames({ path, text }).length, count, `${path}: ${text}`);
});

t.test("text for users has no retired terms", async (t) => {
  const files = [
    ...["README.md", "SECURITY.md"].map((path) => ({ path, text: readFileSync(path, "utf8") })),
    ...sourceFiles("docs", [".md"]).filter(({ path }) => !path.startsWith("docs/internals/")),
    ...["conf", "systemd"].flatMap((directory) => sourceFiles(directory, [""])),
    ...sourceFiles("src", [".ts", ".tsx"]).filter(({ path }) => !SIMULATOR_NAMES.test(path)),
  ];
  t.strictSame(files.flatMap(retiredTerms), [], "see the word list in CONTRIBUTING.md");
});

t.test("the scan distinguishes prose from names and code", async (t) => {
  for (const [path, text, count] of [
    ["a.md", "The\nlead leaves a sick door.", 3],
    ["a.md", 'The leader, in front of `door`, [a](b.md#door) <a id="door"></a> --rehearse', 0],
    ["a.ts", 'fail("the door is closed", `a time-out`);', 2],
    ["a.ts", 'const door = "door"; assert(door, "a door"); // the door', 0],
    ["a.tsx", '<p class="row sick" title="a door">Sick{door}</p>', 2],
  ] as const)
    t.equal(retiredTerms({ path, text }).length, count, text);
});
