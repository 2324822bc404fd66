import type { Command } from "../../shared/program/command.ts";
import { KEY_OPTIONS, NEW_TTL_OPTION, WRITE_OPTIONS } from "../../shared/session/data-options.ts";
import { readNumber, runModify } from "./modify-run.ts";

/** `kvcli incr KEY [N]`: the new number. */
export const incrCommand: Command = {
  usage: "incr <key> [by]",
  describe: "add to a number, and print it",
  positionals: {
    key: { type: "string", describe: "a key whose value is a whole number; absent counts as 0" },
    by: { type: "string", describe: "the signed 64-bit amount; - reads stdin, @FILE a file [1]" },
  },
  options: { ...KEY_OPTIONS, ...WRITE_OPTIONS, ...NEW_TTL_OPTION },
  examples: [
    ["$0 incr visits", "one more"],
    ["$0 incr stock -- -3", "three less"],
    ["$0 incr calls/ada --ttl 1m", "counts for a minute from the first call, then starts over"],
  ],
  run: async (run) =>
    runModify(
      run,
      { op: "incr", argument: await readNumber(run, run.args.optionalText("by") ?? "1") },
      "value",
    ),
};
