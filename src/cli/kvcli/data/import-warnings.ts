import { printable } from "../../../system/text/key-text.ts";
import type { Warn } from "../../../tools/import/foreign-fields.ts";
import type { Run } from "../../shared/program/command.ts";

const WARNINGS_MAX = 20;

/** Prints the first warnings of an import on stderr. */
export function warningsOf({ args, terminal }: Run): Warn {
  let count = 0;
  return (warning) => {
    if (args.flag("quiet") || count++ > WARNINGS_MAX) return;
    terminal.err(`kvcli: ${count > WARNINGS_MAX ? "further warnings are not shown" : printable(warning)}\n`);
  };
}
