import type { Command } from "../../shared/program/command.ts";
import { KEY_OPTIONS, readValue, WRITE_OPTIONS } from "../../shared/session/data-options.ts";
import { runModify } from "./modify-run.ts";

/** `kvcli cas KEY --from A --to B`: status 1 if the value differs. */
export const casCommand: Command = {
  usage: "cas <key>",
  describe: "compare and set: replace a value only if it is the expected one",
  positionals: { key: { type: "string", describe: "the key; an absent one has no value to compare" } },
  options: {
    ...KEY_OPTIONS,
    ...WRITE_OPTIONS,
    from: {
      type: "string",
      demandOption: true,
      describe: "the expected value; @FILE reads a file",
    },
    to: { type: "string", demandOption: true, describe: "the value to store; - reads stdin, @FILE a file" },
  },
  examples: [["$0 cas deploy/colour --from blue --to green", "status 1 when it is not blue"]],
  run: async (run) => {
    const expected = await readValue(run, run.args.text("from"));
    const argument = await readValue(run, run.args.text("to"));
    return runModify(run, { op: "cas", expected, argument }, "table");
  },
};
