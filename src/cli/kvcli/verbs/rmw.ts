import type { Modification } from "../../../client/arguments/operations.ts";
import { textIn } from "../../shared/files/text-file.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { usageError } from "../../shared/program/program-error.ts";
import type { Result } from "../../shared/program/result.ts";
import { KEY_OPTIONS, NEW_TTL_OPTION, readValue, WRITE_OPTIONS } from "../../shared/session/data-options.ts";
import { readNumber, runModify } from "./modify-run.ts";

const OPS = ["incr", "append", "prepend", "max", "min", "set-if-absent", "json-merge", "cas"] as const;

/** `kvcli rmw KEY --op OP --arg X`: all of the server's read-modify-write operations. */
export const rmwCommand: Command = {
  usage: "rmw <key>",
  describe: "read, modify and write a value, at the server",
  positionals: { key: { type: "string", describe: "the key" } },
  options: {
    ...KEY_OPTIONS,
    ...WRITE_OPTIONS,
    ...NEW_TTL_OPTION,
    op: { type: "string", choices: OPS, demandOption: true, describe: "the operation to apply" },
    arg: { type: "string", describe: "the operation's argument; - reads stdin, @FILE a file" },
    expected: { type: "string", describe: "with cas: the expected value; @FILE reads a file" },
  },
  examples: [
    ["$0 rmw highscore --op max --arg 4200", "keeps a higher value"],
    [`$0 rmw app/cfg --op json-merge --arg '{"debug":null,"level":3}'`, "a JSON merge patch, RFC 7386"],
    ["$0 rmw node/1 --op set-if-absent --arg up -o value", "print the resulting value"],
    ["$0 rmw deploy/colour --op cas --expected blue --arg green", "the same as cas --from blue --to green"],
  ],
  run: rmw,
};

async function rmw(run: Run): Promise<Result> {
  const op = OPS.find((name) => name === run.args.text("op"));
  if (op === undefined) throw usageError(`--op is not one of ${OPS.join(", ")}`);
  return runModify(run, await modificationOf(run, op), op === "incr" ? "value" : "table");
}

async function modificationOf(run: Run, op: (typeof OPS)[number]): Promise<Modification> {
  const text = run.args.optionalText("arg") ?? (op === "incr" ? "1" : undefined);
  if (text === undefined) throw usageError(`--arg is missing; ${op} needs it`);
  const expected = run.args.optionalText("expected");
  if (expected !== undefined && op !== "cas") throw usageError(`--expected requires --op cas, not ${op}`);
  switch (op) {
    case "incr":
    case "max":
    case "min":
      return { op, argument: await readNumber(run, text) };
    case "append":
    case "prepend":
    case "set-if-absent":
      return { op, argument: await readValue(run, text) };
    case "json-merge":
      return { op, argument: Buffer.from(textIn(await readValue(run, text), text), "utf8") };
    case "cas":
      if (expected === undefined) throw usageError("--expected is missing; cas needs it");
      return { op, expected: await readValue(run, expected), argument: await readValue(run, text) };
  }
}
