import { readFileSync } from "node:fs";
import t from "tap";
import { parse } from "yaml";
import { type SourceFile, sourceFiles } from "../framework/source-files.ts";
import { visibleText } from "./source-text.ts";

const LISTED: Record<string, Record<string, string>> = parse(readFileSync("test/tidy/warnings.yaml", "utf8"));
/** The node's log reports the state of a running service, and accompanies no result. */
const SOURCES = ["cli", "client", "system", "tools"].flatMap((part) => sourceFiles(`src/${part}`, [".ts"]));
const CALL = /(?<!function )\b(?:warn|onNote|emitWarning)(?:\?\.)?\((?!\))/g;

/** The arguments of each call that emits a warning. */
function warningsIn({ text }: SourceFile): string[] {
  const code = text.match(CALL) === null ? "" : visibleText(text, "code");
  return [...code.matchAll(CALL)].map(({ index, 0: call }) => {
    let end = index + call.length;
    for (let depth = 1; depth > 0; end++) depth += Number(code[end] === "(") - Number(code[end] === ")");
    return text.slice(index + call.length, end - 1);
  });
}

/** For each file with warnings, the listed phrase of each one, or its whole text if that phrase is not there. */
function phrasesOf(files: readonly SourceFile[]): Record<string, string[]> {
  const entries = files.map((file) => {
    const path = file.path.slice("src/".length);
    const phrases = Object.keys(LISTED[path] ?? {});
    const phraseOf = (call: string, at: number) =>
      phrases[at] && call.includes(phrases[at]) ? phrases[at] : call;
    return [path, warningsIn(file).map(phraseOf)] as const;
  });
  return Object.fromEntries(entries.filter(([, calls]) => calls.length > 0));
}

t.test("every warning is listed, with the reason why the result is still right", async (t) => {
  const listed = Object.entries(LISTED);
  t.strictSame(
    phrasesOf(SOURCES),
    Object.fromEntries(listed.map(([path, rows]) => [path, Object.keys(rows)])),
  );
  t.ok(listed.every(([, rows]) => Object.values(rows).every((reason) => reason.length > 10)));
});

t.test("a new warning is found, also in a file that has others", async (t) => {
  const text = 'warn(run, "was not deleted");\njob.onNote(shown("all data :) is lost"));';
  t.strictSame(phrasesOf([{ path: "src/cli/kvcli/commands/latency.ts", text }]), {
    "cli/kvcli/commands/latency.ts": ["was not deleted", 'shown("all data :) is lost")'],
  });
});

t.test("only `warn`, which ignores --quiet, and the status report print the word", async (t) => {
  const printing = SOURCES.filter(({ text }) => /["`](?:kv\w+: )?warning: /i.test(text));
  t.strictSame(
    printing.map(({ path }) => path),
    ["src/cli/kvadm/commands/state/status.ts", "src/cli/shared/program/output.ts"],
  );
});
