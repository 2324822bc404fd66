import type { GetReply } from "../../../client/replies.ts";
import { present } from "../../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import { notFound, usageError } from "../../../core/base/program-error.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { jsonLine } from "../../shared/program/output.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";
import { KEY_OPTIONS, keyBoundOf } from "../../shared/syntax/key-options.ts";
import { jsonFreshness, keyOf, notFoundText, READ_OPTIONS, readOptionsOf } from "../data/data-options.ts";
import { jsonRecord, recordRow, recordsText, valueText } from "../data/record-text.ts";
import { decoderOf } from "../kube/options.ts";
import { pastOf, tellRevisionAt } from "../past/points.ts";
import { printRange, RANGE_OPTIONS } from "./range.ts";

/** `kvcli get KEY`: prints the raw value. Exits with code 1 if the key does not exist. */
export const getCommand: Command = {
  usage: "get [key]",
  data: ["key"],
  describe: "print a key's value",
  positionals: { key: { type: "string", describe: "the key" } },
  options: RANGE_OPTIONS,
  examples: [
    ["$0 get app/cfg", "print the value, as raw bytes when piped"],
    ["$0 get app/cfg -o json", "with revisions and version"],
    [
      "$0 get app/cfg --consistency stale --max-staleness 2s",
      "read from any node, with at most two seconds of staleness",
    ],
    ["$0 get app/cfg --rev 41", "read the value at revision 41"],
    ["$0 get app/cfg --at 10m", "read the value as of ten minutes ago"],
    ["$0 get '\\x00id' -k escaped", "a binary key"],
    ["$0 get /registry/deployments/shop/web --decode", "a Kubernetes object, as YAML"],
  ],
  run: get,
};

async function get(run: Run): Promise<Result | ExitCode> {
  const typed = run.args.optionalText("key");
  if (run.args.has("prefix")) {
    if (typed !== undefined) throw usageError("--prefix cannot be used with a key");
    return printRange(run, { prefix: keyBoundOf(run.args, run.args.text("prefix")) });
  }
  if (typed === undefined)
    throw usageError("kvcli get <key>: the key argument is missing; see kvcli get --help");
  if (run.args.has("limit")) throw usageError("--limit requires --prefix");
  const key = keyOf(run.args, typed);
  const options = { ...readOptionsOf(run), ...(await pastOf(run)) };
  const decoder = await decoderOf(run);
  const reply = await withClient(run, async (client) => {
    await tellRevisionAt(run, client, { key, ...options });
    return client.get(key, options);
  });
  const { record } = reply;
  if (record === undefined) {
    const details = { ...jsonBytes("key", key), revision: reply.revision, ...jsonFreshness(reply) };
    throw notFound(notFoundText(key), details);
  }

  const yaml = decoder?.yamlOf(run, record)?.concat("\n");
  return {
    kind: "record",
    json: () => ({
      ...jsonBytes("key", key),
      ...(decoder?.jsonDecoded(run, record) ?? jsonRecord(record)),
      ...(reply.timeLeftMs === undefined ? {} : { ttl_ms: reply.timeLeftMs }),
      revision: reply.revision,
      ...jsonFreshness(reply),
      served_by: reply.servedBy,
    }),
    text: () => yaml ?? recordsText(run, [recordRow(key, record)]),
    value: yaml ?? valueText(run, record.value),
    byDefault: "value",
  };
}

/** `kvcli mget KEY...`: exits with code 1 if any key is missing. */
export const mgetCommand: Command = {
  usage: "mget <keys..>",
  data: ["keys"],
  describe: "print the values of several keys",
  positionals: {
    keys: { type: "string", array: true, describe: "the keys; those of one group are read at one revision" },
  },
  options: { ...KEY_OPTIONS, ...READ_OPTIONS },
  examples: [["$0 mget app/a app/b", "print one line per key; exit code 1 if any key is missing"]],
  run: mget,
};

interface Found {
  readonly key: Uint8Array;
  readonly reply: GetReply;
}

async function mget(run: Run): Promise<Result> {
  const keys = run.args.texts("keys").map((name) => keyOf(run.args, name));
  const options = readOptionsOf(run);
  const replies = await withClient(run, (client) => client.getMany(keys, options));
  const found = keys.map((key, index) => ({ key, reply: present(replies[index], "each key has a reply") }));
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
