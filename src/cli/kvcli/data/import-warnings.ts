import { printable } from "../../../system/text/key-text.ts";
import type { Warn } from "../../../tools/import/foreign-fields.ts";
import type { Run } from "../../shared/program/command.ts";
import { withHint } from "../../shared/program/hints.ts";

const WARNINGS_MAX = 20;

/** Prints the first warnings of an import on stderr. */
export function warningsOf({ args, terminal }: Run): Warn {
  let count = 0;
  return (warning, hint) => {
    if (args.flag("quiet") || count++ > WARNINGS_MAX) return;
    const text = count > WARNINGS_MAX ? "further warnings are not shown" : withHint(warning, hint);
    terminal.err(`kvcli: ${printable(text)}\n`);
  };
}
