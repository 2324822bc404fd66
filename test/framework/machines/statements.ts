import { readFileSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../../src/core/base/assert.ts";
import { REPOSITORY } from "../repository.ts";

/** One command of a document, as its reader would type it. */
export interface Statement {
  /** Its line number, from 1. */
  readonly line: number;
  /** `block`: a line of a fenced block; `inline`: in backquotes within a sentence or a table. */
  readonly kind: "block" | "inline";
  readonly text: string;
}

/** Backquoted text in a sentence is a command only if it begins with one of these. */
const PROGRAMS = new RegExp(
  `^(?:\\w+=\\S+ )*(?:${[
    ...["kvadm", "kvcli", "kvd", "kvlab", "npm", "node", "curl", "docker", "apt", "dpkg", "systemctl"],
    ...["journalctl", "systemd-analyze", "chronyc", "smartctl", "dmesg", "mtr", "memtester"],
  ].join("|")}) `,
);
/** The first and last lines of multi-line commands: loops, && chains and here-documents. */
const ENDS: readonly (readonly [RegExp, RegExp])[] = [
  [/^for .*; do$/, /^done$/],
  [/&&$/, /[^&]$/],
  [/<< *'?EOF'?$/, /^EOF$/],
];

/**
 * The commands of `markdown`, ascending by line: those of the fenced blocks that name no language, without the
 * comments behind them, and those in backquotes.
 */
export function statementsOf(markdown: string): readonly Statement[] {
  const found: Statement[] = [];
  let fence: { readonly indent: string; readonly isShell: boolean } | undefined;
  let open: { readonly line: number; readonly end: RegExp; readonly lines: string[] } | undefined;
  for (const [index, raw] of markdown.split("\n").entries()) {
    const line = index + 1;
    const mark = /^( *)```(\w*)$/.exec(raw);
    if (mark !== null) {
      fence = fence === undefined ? { indent: mark[1] ?? "", isShell: mark[2] === "" } : undefined;
    } else if (fence === undefined) {
      found.push(...inlineStatements(raw, line));
    } else if (fence.isShell) {
      const text = raw.slice(fence.indent.length);
      open?.lines.push(text);
      const end = ENDS.find(([begin]) => begin.test(text))?.[1];
      if (open === undefined && end !== undefined) open = { line, end, lines: [text] };
      if (open?.end.test(text) === true) {
        found.push({ line: open.line, kind: "block", text: open.lines.join("\n") });
        open = undefined;
      } else if (open === undefined && text !== "") {
        found.push({ line, kind: "block", text: text.replace(/ +# .*$/, "") });
      }
    }
  }
  return found;
}

function inlineStatements(raw: string, line: number): readonly Statement[] {
  return [...raw.matchAll(/`([^`]+)`/g)]
    .map((match) => filled(match[1] ?? ""))
    .filter((text) => PROGRAMS.test(text))
    .map((text) => ({ line, kind: "inline", text }));
}

/** Includes the optional parts, and replaces placeholders with numbers. */
function filled(text: string): string {
  return text.replace(/[[\]]/g, "").replace(/\b(?:SLOTS?|N)\b/g, "1");
}

/**
 * Keeps the first occurrence of each command, and prefers a block to a sentence. Drops an inline mention such as `kvd
 * init` if it is only the start of a command that is shown in full elsewhere.
 */
export function distinct<S extends Statement>(statements: readonly S[]): readonly S[] {
  return statements.filter((statement) => {
    const twins = statements.filter(({ text }) => text === statement.text);
    if (statement !== (twins.find(({ kind }) => kind === "block") ?? twins[0])) return false;
    return (
      statement.kind === "block" || !statements.some(({ text }) => text.startsWith(`${statement.text} `))
    );
  });
}

/** The fenced blocks under a heading of a document, without the indentation of a list. */
export function documented(path: string, heading: string): readonly string[] {
  const sections = readFileSync(join(REPOSITORY, path), "utf8").split(/^#+ /m);
  const section = present(
    sections.find((text) => text.startsWith(`${heading}\n`)),
    `${path} has the heading ${heading}`,
  );
  return [...section.matchAll(/^( *)```\w*\n(.*?)^ *```$/gms)].map(([, indent, block = ""]) =>
    block.replace(new RegExp(`^${indent}`, "gm"), ""),
  );
}
