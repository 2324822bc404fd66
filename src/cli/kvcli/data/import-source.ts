import type { Options } from "yargs";
import { printable } from "../../../system/text/key-text.ts";
import type { ReadOptions } from "../../../tools/import/entries.ts";
import type { Entries, FoundEntry } from "../../../tools/import/entry.ts";
import { formatOfFile, IMPORT_FORMATS, type ImportFormat } from "../../../tools/import/format.ts";
import type { Run } from "../../shared/program/command.ts";
import { warn } from "../../shared/program/output.ts";

const WARNINGS_MAX = 20;

export const FORMAT_OPTIONS: Readonly<Record<string, Options>> = {
  format: {
    type: "string",
    choices: IMPORT_FORMATS,
    describe: "the input format; defaults to the file's extension, or else jsonl",
  },
  header: { type: "boolean", describe: "with --no-header, the first row of a CSV table is data" },
};

export const LITERAL_OPTION: Readonly<Record<string, Options>> = {
  literal: { type: "boolean", describe: "store $NAME and other shell syntax in an environment file as text" },
};

export function importFormatOf({ args }: Run): ImportFormat {
  const named = IMPORT_FORMATS.find((name) => name === args.optionalText("format"));
  return named ?? formatOfFile(args.optionalText("file") ?? "");
}

/** Validates all of `--file`, or of standard input, and then calls `use`. `check` throws to refuse an entry. */
export async function withEntries<T>(
  run: Run,
  check: (found: FoundEntry) => void,
  use: (entries: Entries) => Promise<T>,
  tree?: ReadOptions["tree"],
): Promise<T> {
  const { args, terminal } = run;
  const file = args.optionalText("file") ?? "-";
  let count = 0;
  const isYaml = args.has("format") ? args.text("format") === "yaml" : /\.ya?ml$/i.test(file);
  const options: ReadOptions = {
    format: tree && isYaml ? "yaml" : importFormatOf(run),
    tree,
    isNamed: args.has("format"),
    hasHeader: !args.isNegated("header"),
    isTsv: /\.tsv$/i.test(file),
    isLiteral: args.flag("literal"),
    check,
    warn: (warning: string): void => {
      if (++count <= WARNINGS_MAX + 1)
        warn(run, count <= WARNINGS_MAX ? printable(warning) : "further warnings are not shown");
    },
  };
  // The parsers are large, and `put` shares this file.
  const { entriesIn } = await import("../../../tools/import/entries.ts");
  const { withRereadable } = await import("../../../system/files/spool.ts");
  return withRereadable(file === "-" ? terminal.input() : file, async (read) =>
    use(await entriesIn(read, options)),
  );
}
