import type { Modification } from "../../../client/arguments/operations.ts";
import { withStoredValue } from "../../../client/stored-value.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import { parseDecimal } from "../../../core/kv/arguments/decimal.ts";
import { textIn } from "../../../system/files/text-file.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { formatOf } from "../../shared/program/output.ts";
import type { OutputFormat, Result } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import {
  fencedOptionsOf,
  keyOf,
  NEW_TTL_OPTION,
  newTtlOf,
  readValue,
  WRITE_OPTIONS,
} from "../data/data-options.ts";
import { jsonPrevious, previousLine, valueText } from "../data/record-text.ts";

/** `kvcli incr KEY [N]`: prints the new value. */
export const incrCommand: Command = {
  usage: "incr <key> [by]",
  data: ["key"],
  describe: "increment a number and print the result",
  positionals: {
    key: { type: "string", describe: "a key with an integer value; a missing key is treated as 0" },
    by: { type: "string", describe: "the signed 64-bit amount; - reads stdin, @FILE a file [1]" },
  },
  options: { ...KEY_OPTIONS, ...WRITE_OPTIONS, ...NEW_TTL_OPTION },
  examples: [
    ["$0 incr visits", "one more"],
    ["$0 incr stock -- -3", "decrement by 3"],
    ["$0 incr calls/ada --ttl 1m", "use a counter that resets one minute after the first request"],
  ],
  run: async (run) =>
    runModify(
      run,
      { op: "incr", argument: await readNumber(run, run.args.optionalText("by") ?? "1") },
      "value",
    ),
};

/** `kvcli append KEY VALUE|-|@FILE`. */
export const appendCommand: Command = {
  usage: "append <key> <value>",
  data: ["key", "value"],
  describe: "append to a value",
  positionals: {
    key: { type: "string", describe: "the key; a missing key is treated as empty" },
    value: { type: "string", describe: "the bytes to append; - reads stdin, @FILE a file" },
  },
  options: { ...KEY_OPTIONS, ...WRITE_OPTIONS, ...NEW_TTL_OPTION },
  examples: [["$0 append log/today 'started '", "no space or newline is added"]],
  run: async (run) =>
    runModify(run, { op: "append", argument: await readValue(run, run.args.text("value")) }, "table"),
};

/** `kvcli cas KEY --from A --to B`: exit code 1 if the value differs. */
export const casCommand: Command = {
  usage: "cas <key>",
  data: ["key"],
  describe: "replace a value if it matches (compare-and-set)",
  positionals: { key: { type: "string", describe: "the key; a missing key never matches" } },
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
  examples: [
    ["$0 cas deploy/color --from blue --to green", "exit with code 1 if the current value is not blue"],
  ],
  run: async (run) => {
    const expected = await readValue(run, run.args.text("from"));
    const argument = await readValue(run, run.args.text("to"));
    return runModify(run, { op: "cas", expected, argument }, "table");
  },
};

const OPS = ["incr", "append", "prepend", "max", "min", "set-if-absent", "json-merge", "cas"] as const;

/** `kvcli rmw KEY --op OP --arg X`: all of the server's read-modify-write operations. */
export const rmwCommand: Command = {
  usage: "rmw <key>",
  data: ["key"],
  describe: "atomically read, modify and write a value",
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
    ["$0 rmw deploy/color --op cas --expected blue --arg green", "equivalent to cas --from blue --to green"],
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
      if (expected === undefined) throw usageError("--expected is required for cas");
      return { op, expected: await readValue(run, expected), argument: await readValue(run, text) };
  }
}

/** Like `numberOf`, but also reads `-` or `@FILE`, ignoring whitespace around their content. */
async function readNumber(run: Run, text: string): Promise<bigint> {
  return /^(?:-$|@)/.test(text) ? numberOf(textIn(await readValue(run, text), text).trim()) : numberOf(text);
}

/** Parses a signed 64-bit integer. */
export function numberOf(text: string): bigint {
  const number = parseDecimal(Buffer.from(text, "utf8"));
  if (number === undefined) throw usageError(`'${text}' is not a 64-bit integer`);
  return number;
}

/** Applies a read-modify-write to the key on the command line. */
async function runModify(run: Run, modification: Modification, byDefault: OutputFormat): Promise<Result> {
  const key = keyOf(run.args, run.args.text("key"));
  const format = formatOf(run, byDefault);
  const previous = run.args.flag("prev");
  // A reply with a large value cannot be replayed on a retry, so request the value only if it is shown.
  const options = {
    ...fencedOptionsOf(run.args),
    ...newTtlOf(run.args),
    previous,
    value: format !== "table",
  };
  const reply = await withClient(run, (client) =>
    client.modify(key, modification, options).catch((error: unknown) => withStoredValue(client, key, error)),
  );
  const unchanged = reply.changed ? "" : "  unchanged";
  return {
    kind: "rmw",
    json: {
      ...jsonBytes("key", key),
      op: modification.op,
      changed: reply.changed,
      ...(reply.value === undefined ? {} : jsonBytes("value", reply.value)),
      create_revision: reply.createRevision,
      mod_revision: reply.modRevision,
      version: reply.version,
      revision: reply.revision,
      served_by: reply.servedBy,
      ...(previous && jsonPrevious(reply)),
    },
    text: [
      `${showKey(key)}  rev=${reply.modRevision}  version=${reply.version}${unchanged}\n`,
      previousLine(reply),
    ],
    value:
      modification.op === "incr"
        ? `${utf8Text(reply.value ?? EMPTY_BYTES)}\n`
        : valueText(run, reply.value ?? EMPTY_BYTES),
    byDefault,
  };
}
