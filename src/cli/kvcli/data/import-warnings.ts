import { printable } from "../../../system/text/key-text.ts";
import type { Warn } from "../../../tools/import/foreign-fields.ts";
import type { Run } from "../../shared/program/command.ts";
import { withHint } from "../../shared/program/hints.ts";

const WARNINGS_MAX = 20;

/** Prints the first warnings of an import on stderr, and every warning that suggests another format. */
export function warningsOf({ args, terminal }: Run): Warn {
  let count = 0;
  return (warning, hint) => {
    if (args.flag("quiet")) return;
    if (hint !== undefined || ++count <= WARNINGS_MAX)
      terminal.err(`kvcli: ${printable(withHint(warning, hint))}\n`);
    else if (count === WARNINGS_MAX + 1) terminal.err("kvcli: further warnings are not shown\n");
  };
}
