import type { Options } from "yargs";
import type { IntervalOptions } from "../../../client/options.ts";
import { usageError } from "../../../core/base/program-error.ts";
import type { RangeItem } from "../../../core/wire/reply-messages.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import type { Result } from "../../shared/program/result.ts";
import { ownPrefix } from "../../shared/session/session.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { KEY_OPTIONS, keyBoundOf } from "../../shared/syntax/key-options.ts";
import { LIMIT_OPTION, limitOf, READ_OPTIONS, REVISION_OPTION, readOptionsOf } from "../data/data-options.ts";
import { type ItemView, printItems } from "../data/item-lines.ts";
import { pagesUpTo } from "../data/pages-up-to.ts";
import { withPrefixClient } from "../data/prefix-client.ts";
import { jsonRecord, RECORD_HEADER, recordRow } from "../data/record-text.ts";
import { DECODE_OPTIONS, decoderOf } from "../kube/options.ts";
import { pastOf, tellRevisionAt } from "../past/points.ts";

const VIEW: ItemView = {
  kinds: { all: "records", one: "record" },
  header: RECORD_HEADER,
  longColumn: RECORD_HEADER.indexOf("VALUE"),
  row: ({ key, record }) => recordRow(key, record),
  json: ({ key, record, timeLeftMs }) => ({
    ...jsonBytes("key", key),
    ...jsonRecord(record),
    ...(timeLeftMs === undefined ? {} : { ttl_ms: timeLeftMs }),
  }),
  value: ({ record }) => record.value,
};

export const RANGE_OPTIONS: Readonly<Record<string, Options>> = {
  prefix: { type: "string", describe: "read all keys and values with this prefix" },
  ...KEY_OPTIONS,
  ...READ_OPTIONS,
  ...REVISION_OPTION,
  ...LIMIT_OPTION,
  ...DECODE_OPTIONS,
};

/** `kvcli range A [B]`, or `--prefix P`: keys with their values. */
export const rangeCommand: Command = {
  usage: "range [start] [end]",
  data: ["start", "end"],
  describe: "print the keys and values of a range in byte order",
  positionals: {
    start: { type: "string", describe: "the inclusive start, which need not exist" },
    end: { type: "string", describe: "the exclusive end; defaults to the end of the keyspace" },
  },
  options: RANGE_OPTIONS,
  examples: [
    ["$0 range --prefix app/", "print all keys and values under app/"],
    ["$0 range app/a app/n", "app/a up to, not including, app/n"],
    ["$0 range app/ --limit 5 -o jsonl", "print five keys starting at app/ as JSON lines"],
    ["$0 range app/a app/n --rev 41", "read the range at revision 41, including keys deleted later"],
  ],
  run: timeLimited(range),
};

async function range(run: Run): Promise<ExitCode> {
  const startText = run.args.optionalText("start");
  if (run.args.has("prefix")) {
    if (startText !== undefined) throw usageError("--prefix cannot be used with a start or end");
    return printRange(run, { prefix: keyBoundOf(run.args, run.args.text("prefix")) });
  }
  if (startText === undefined)
    throw usageError("kvcli range <start> [end]: the start argument is missing; or use --prefix");
  const endText = run.args.optionalText("end");
  const end = endText === undefined ? {} : { end: keyBoundOf(run.args, endText) };
  return printRange(run, { start: keyBoundOf(run.args, startText), ...end });
}

/** Prints the key-value pairs in a range. Exits with code 1 if it is empty. */
export async function printRange(run: Run, interval: IntervalOptions): Promise<ExitCode> {
  const limit = limitOf(run.args);
  const options = { ...interval, ...readOptionsOf(run), ...(await pastOf(run)) };
  const view = await viewOf(run);
  const count = await withPrefixClient(run, async (client) => {
    await tellRevisionAt(run, client, options);
    const pages = pagesUpTo(client, options, limit);
    return printItems(run, pages, view);
  });
  return count > 0 ? EXIT_CODES.done : EXIT_CODES.negative;
}

async function viewOf(run: Run): Promise<ItemView> {
  const decoder = await decoderOf(run);
  if (decoder === undefined) return VIEW;
  const documentOf = ({ key, record }: RangeItem): string =>
    `--- # ${showKey(key)}\n${decoder.yamlOf(run, record) ?? showKey(record.value)}`;
  return {
    kinds: VIEW.kinds,
    row: (item) => [documentOf(item)],
    json: ({ key, record }) => ({ ...jsonBytes("key", key), ...decoder.jsonDecoded(run, record) }),
    value: (item) => Buffer.from(documentOf(item)),
  };
}

/** `kvcli count [PREFIX]`. */
export const countCommand: Command = {
  usage: "count [prefix]",
  data: ["prefix"],
  describe: "count keys",
  positionals: {
    prefix: { type: "string", describe: "only keys with this prefix; defaults to all readable keys" },
  },
  options: { ...KEY_OPTIONS, ...READ_OPTIONS, ...REVISION_OPTION },
  examples: [
    ["$0 count app/", "count the keys under app/"],
    ["$0 count app/ --rev 41", "count the keys at revision 41"],
  ],
  run: timeLimited(count),
};

async function count(run: Run): Promise<Result> {
  const prefixText = run.args.optionalText("prefix");
  const named = prefixText ? keyBoundOf(run.args, prefixText) : undefined;
  const found = await withPrefixClient(run, async (client) => {
    const prefix = named ?? (await ownPrefix(run, client));
    const options = { prefix, ...readOptionsOf(run), ...(await pastOf(run)) };
    await tellRevisionAt(run, client, options);
    return (await client.count(options)).count;
  });
  return { kind: "count", json: { count: found }, text: `${found}\n` };
}
