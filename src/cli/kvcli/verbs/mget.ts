import { EMPTY_BYTES } from "../../../base/bytes.ts";
import type { GetReply } from "../../../client/replies.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { jsonLine } from "../../shared/program/output.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import {
  jsonFreshness,
  KEY_OPTIONS,
  keyOf,
  READ_OPTIONS,
  readOptionsOf,
} from "../../shared/session/data-options.ts";
import { withClient } from "../../shared/session/session.ts";
import { jsonBytes, showKey } from "../../shared/syntax/key-text.ts";
import { jsonRecord, recordRow, recordsText } from "../data/record-text.ts";

/** `kvcli mget KEY...`: status 1 when one of them is absent. */
export const mgetCommand: Command = {
  usage: "mget <keys..>",
  describe: "print the values of several keys",
  positionals: { keys: { type: "string", array: true, describe: "the keys; each is read separately" } },
  options: { ...KEY_OPTIONS, ...READ_OPTIONS },
  examples: [
    ["$0 mget app/a app/b", "a line each; status 1 when one is absent"],
    ["$0 txn 'then get app/a; get app/b'", "read both atomically"],
  ],
  run: mget,
};

interface Found {
  readonly key: Uint8Array;
  readonly reply: GetReply;
}

async function mget(run: Run): Promise<Result> {
  const keys = run.args.texts("keys").map((name) => keyOf(run.args, name));
  const options = readOptionsOf(run);
  const found = await withClient(run, async (client) => {
    const all: Found[] = [];
    for (const key of keys) all.push({ key, reply: await client.get(key, options) });
    return all;
  });
  return {
    kind: "records",
    json: () => ({
      records: found.map(jsonFound),
      ...jsonFreshness(...found.map(({ reply }) => reply)),
    }),
    items: () => found.map((one) => jsonLine("record", jsonFound(one))),
    text: () => recordsText(run, found.map(rowOf)),
    value: found.map(({ reply }) => [reply.record?.value ?? EMPTY_BYTES, "\n"]),
    status: found.every(({ reply }) => reply.record !== undefined) ? EXIT_CODES.done : EXIT_CODES.negative,
  };
}

function jsonFound({ key, reply }: Found): Json {
  const { record, timeLeftMs } = reply;
  return {
    ...jsonBytes("key", key),
    found: record !== undefined,
    ...(record === undefined ? {} : jsonRecord(record)),
    ...(timeLeftMs === undefined ? {} : { ttl_ms: timeLeftMs }),
  };
}

function rowOf({ key, reply }: Found): readonly string[] {
  const { record } = reply;
  if (record === undefined) return [showKey(key), "-", "-", "absent"];
  return recordRow(key, record);
}
