import type { Options } from "yargs";
import { filePieces } from "../../../system/files/text-file.ts";
import { printable } from "../../../system/text/key-text.ts";
import type { ImportSource } from "../../../tools/import/entries.ts";
import { IMPORT_FORMATS } from "../../../tools/import/format.ts";
import type { Run } from "../../shared/program/command.ts";
import { warn } from "../../shared/program/output.ts";

const WARNINGS_MAX = 20;

export const FORMAT_OPTION: Readonly<Record<string, Options>> = {
  format: { type: "string", choices: IMPORT_FORMATS, describe: "the input format; detected by default" },
};

/** Reads the entries of `--file`, or of standard input. */
export async function importSourceOf(run: Run): Promise<ImportSource> {
  const file = run.args.optionalText("file") ?? "-";
  const named = IMPORT_FORMATS.find((name) => name === run.args.optionalText("format"));
  let count = 0;
  const onWarning = (warning: string): void => {
    if (++count <= WARNINGS_MAX + 1)
      warn(run, count <= WARNINGS_MAX ? printable(warning) : "further warnings are not shown");
  };
  const { entriesIn } = await import("../../../tools/import/entries.ts");
  const pieces = file === "-" ? run.terminal.input() : filePieces(file);
  return entriesIn(pieces, onWarning, named ?? (file.endsWith(".properties") ? "properties" : undefined));
}
