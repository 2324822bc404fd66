import type { Client } from "../../../client/client.ts";
import type { ReadOptions } from "../../../client/options.ts";
import type { GetReply } from "../../../client/replies.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import type { RecordTest } from "../../../core/kv/arguments/operation-parts.ts";
import { related } from "../../../core/kv/operations/txn/compare.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import type { Result } from "../../shared/program/result.ts";
import { ownPrefix, timeLimitOf, withClient } from "../../shared/session/session.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import { isMet, parseCondition } from "../data/condition.ts";
import { keyOf, READ_OPTIONS, readOptionsOf, readValue, VALUE_OPTIONS } from "../data/data-options.ts";
import { jsonRecord, valueText } from "../data/record-text.ts";

const LOOK_MS_MIN = 20;
const LOOK_MS_MAX = 250;

/** `kvcli wait KEY --until COND`. */
export const waitCommand: Command = {
  usage: "wait <key>",
  data: ["key"],
  describe: "wait until a condition on a key holds",
  positionals: { key: { type: "string", describe: "the key" } },
  options: {
    ...KEY_OPTIONS,
    ...VALUE_OPTIONS,
    ...READ_OPTIONS,
    until: {
      type: "string",
      describe: "exists, absent, value=TEXT, value>N, rev>N, create=N or version=N; also != and < [exists]",
    },
  },
  examples: [
    ["$0 wait deploy/done", "wait indefinitely for the key to exist"],
    ["$0 wait lock --until absent --timeout 30s", "exit with code 1 if it still exists after 30 seconds"],
    ["$0 wait app/cfg --until 'rev>41'", "wait for a change after revision 41"],
    [
      "$0 wait ready --until 'value>10'",
      'wait for a counter to pass 10; text, such as "10", compares as bytes',
    ],
  ],
  run: wait,
};

async function wait(run: Run): Promise<Result> {
  const key = keyOf(run.args, run.args.text("key"));
  const condition = await parseCondition(run.args.optionalText("until") ?? "exists", (word) =>
    readValue(run, word),
  );
  const endMs = performance.now() + (timeLimitOf(run) ?? Number.POSITIVE_INFINITY);
  const found = await withClient(run, (client) => awaited(run, client, { key, condition, endMs }));
  return resultOf(run, key, found);
}

interface Awaited {
  readonly key: Uint8Array;
  readonly condition: RecordTest;
  readonly endMs: number;
}

async function awaited(run: Run, client: Client, { key, condition, endMs }: Awaited): Promise<GetReply> {
  const signal = run.session?.interrupt;
  const options = { ...readOptionsOf(run), ...(signal === undefined ? {} : { signal }) };
  for (let pauseMs = LOOK_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, LOOK_MS_MAX)) {
    const reply = await read(client, key, { ...options, endMs });
    if (reply !== undefined && isMet(condition, reply)) return reply;
    if (performance.now() >= endMs) throw notSo(`${showKey(key)}: timed out waiting for the condition`);
    await pause(Math.max(1, Math.min(pauseMs, endMs - performance.now())), signal);
  }
}

/** Returns undefined after a retryable failure if there is time to try again. */
async function read(
  client: Client,
  key: Uint8Array,
  { endMs, ...options }: ReadOptions & { readonly endMs: number },
): Promise<GetReply | undefined> {
  try {
    return await client.get(key, options);
  } catch (error) {
    const isOver = options.signal?.aborted === true || performance.now() >= endMs;
    if (isOver || !(error instanceof KvdError) || !error.failure.retryable) throw error;
    return undefined;
  }
}

function resultOf(run: Run, key: Uint8Array, { record, revision }: GetReply): Result {
  return {
    kind: "wait",
    json: {
      ...jsonBytes("key", key),
      record: record === undefined ? null : jsonRecord(record),
      revision,
    },
    text:
      record === undefined
        ? `${showKey(key)}  absent\n`
        : `${showKey(key)}  rev=${record.modRevision}  version=${record.version}\n`,
    value: record === undefined ? "" : valueText(run, record.value),
  };
}

/** `kvcli assert COND [KEY]`: an assertion for scripts. */
export const assertCommand: Command = {
  usage: "assert <condition> [key]",
  data: ["key"],
  describe: "check a condition on a key or the store's revision",
  details: "Exits with code 1 if the condition is false.",
  positionals: {
    condition: {
      type: "string",
      describe: "exists, absent, value=TEXT, value>N, rev>N, create=N or version=N of the key; also != and <",
    },
    key: { type: "string", describe: "the key; if omitted, rev>N tests the store's revision" },
  },
  options: { ...KEY_OPTIONS, ...VALUE_OPTIONS, ...READ_OPTIONS },
  examples: [
    ["$0 assert exists app/cfg", "exit code 1 when it is absent"],
    ["$0 assert value=on app/cfg", "its exact value"],
    ["$0 assert 'rev>41'", "something was changed after revision 41"],
  ],
  run: assertCondition,
};

async function assertCondition(run: Run): Promise<ExitCode> {
  const text = run.args.text("condition");
  const keyText = run.args.optionalText("key");
  if (keyText === undefined) return assertRevision(run, text);
  const key = keyOf(run.args, keyText);
  const condition = await parseCondition(text, (word) => readValue(run, word));
  const reply = await withClient(run, (client) => client.get(key, { ...readOptionsOf(run) }));
  if (isMet(condition, reply)) return EXIT_CODES.done;
  const { record } = reply;
  const found =
    record === undefined
      ? "it is absent"
      : `rev=${record.modRevision}  version=${record.version}  value=${showKey(record.value)}`;
  throw notSo(`${showKey(key)}: not ${text}: ${found}`);
}

async function assertRevision(run: Run, text: string): Promise<ExitCode> {
  const condition = await parseCondition(text, (word) => readValue(run, word));
  if (condition.target !== "mod-revision") throw usageError(`'${text}' requires a key`);
  const one = { limit: 1, keysOnly: true, ...readOptionsOf(run) };
  const { revision } = await withClient(run, async (client) =>
    client.range({ ...one, prefix: await ownPrefix(run, client) }),
  );
  if (related(revision - condition.number, condition.relation)) return EXIT_CODES.done;
  throw notSo(`not ${text}: the store is at rev=${revision}`);
}

function notSo(message: string): ProgramError {
  return new ProgramError(message, { reason: "negative", code: "not_so" });
}
