import type { Command } from "../../shared/program/command.ts";
import { KEY_OPTIONS, NEW_TTL_OPTION, readValue, WRITE_OPTIONS } from "../../shared/session/data-options.ts";
import { runModify } from "./modify-run.ts";

/** `kvcli append KEY VALUE|-|@FILE`. */
export const appendCommand: Command = {
  usage: "append <key> <value>",
  describe: "add to the end of a value",
  positionals: {
    key: { type: "string", describe: "the key; absent counts as empty" },
    value: { type: "string", describe: "the bytes to append; - reads stdin, @FILE a file" },
  },
  options: { ...KEY_OPTIONS, ...WRITE_OPTIONS, ...NEW_TTL_OPTION },
  examples: [["$0 append log/today 'started '", "no space or newline is added"]],
  run: async (run) =>
    runModify(run, { op: "append", argument: await readValue(run, run.args.text("value")) }, "table"),
};
