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
const NAMES = /`[^`\n]+`|\]\([^)]*\)|<a id="[^"]*">|"\w+"|\bmove rehearse\b|\bbench -- door\b/g;
/** Fixed strings: a standard man page heading, a replicated audit entry, and a reason that recordings store. */
const FIXED = /\.SH EXIT STATUS|authentication at the etcd doors|no quorum answered within the time-out/g;
/** The strings in these files are the names of the simulator's scenarios and invariants. */
const SIMULATOR_NAMES = /^src\/lab\/(?:oracles\/|[\w-]+-trial\.ts)/;
/** Calls whose messages are for developers. */
const ASSERTIONS = ["assert", "present"];

interface SyntaxNode {
  readonly type?: string;
  readonly value?: unknown;
  readonly cooked?: string;
  readonly callee?: { readonly name?: string };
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
