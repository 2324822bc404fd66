import type { Command, Run } from "../../shared/program/command.ts";
import type { ExitCode } from "../../shared/program/exit-codes.ts";
import { notFound, usageError } from "../../shared/program/program-error.ts";
import type { Result } from "../../shared/program/result.ts";
import {
  jsonFreshness,
  KEY_OPTIONS,
  keyBoundOf,
  keyOf,
  LIMIT_OPTION,
  READ_OPTIONS,
  REVISION_OPTION,
  readOptionsOf,
  revisionOf,
} from "../../shared/session/data-options.ts";
import { withClient } from "../../shared/session/session.ts";
import { jsonBytes, showKey } from "../../shared/syntax/key-text.ts";
import { jsonRecord, recordRow, recordsText, valueText } from "../data/record-text.ts";
import { PREFIX_OPTION, printRange } from "./range.ts";

/** `kvcli get KEY`: the value's exact bytes, and status 1 when there is none. */
export const getCommand: Command = {
  usage: "get [key]",
  describe: "print a key's value",
  positionals: { key: { type: "string", describe: "the key" } },
  options: { ...PREFIX_OPTION, ...KEY_OPTIONS, ...READ_OPTIONS, ...REVISION_OPTION, ...LIMIT_OPTION },
  examples: [
    ["$0 get app/cfg", "the value; its exact bytes when piped"],
    ["$0 get app/cfg -o json", "with revisions and version"],
    ["$0 get app/cfg --consistency stale --max-staleness 2s", "from any node, at most two seconds old"],
    ["$0 get app/cfg --rev 41", "as it was after revision 41"],
    ["$0 get '\\x00id' -k escaped", "a key that is not text"],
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
  const options = { ...readOptionsOf(run), ...revisionOf(run.args) };
  const reply = await withClient(run, (client) => client.get(key, options));
  const { record } = reply;
  if (record === undefined) {
    const details = { ...jsonBytes("key", key), revision: reply.revision, ...jsonFreshness(reply) };
    throw notFound(`${showKey(key)}: not found`, details);
  }

  return {
    kind: "record",
    json: () => ({
      ...jsonBytes("key", key),
      ...jsonRecord(record),
      ...(reply.timeLeftMs === undefined ? {} : { ttl_ms: reply.timeLeftMs }),
      revision: reply.revision,
      ...jsonFreshness(reply),
      served_by: reply.servedBy,
    }),
    text: () => recordsText(run, [recordRow(key, record)]),
    value: valueText(run, record.value),
    byDefault: "value",
  };
}
