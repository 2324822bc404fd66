import { KvdError } from "../../../base/errors.ts";
import type { Client } from "../../../client/client.ts";
import type { ReadOptions } from "../../../client/options.ts";
import type { GetReply } from "../../../client/replies.ts";
import { pause } from "../../../io/system-timers.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { ProgramError } from "../../shared/program/program-error.ts";
import type { Result } from "../../shared/program/result.ts";
import {
  KEY_OPTIONS,
  keyOf,
  READ_OPTIONS,
  readOptionsOf,
  readValue,
} from "../../shared/session/data-options.ts";
import { namedTimeoutOf, withClient } from "../../shared/session/session.ts";
import { jsonBytes, showKey } from "../../shared/syntax/key-text.ts";
import type { Condition } from "../data/condition.ts";
import { holds, parseCondition } from "../data/condition.ts";
import { jsonRecord, valueText } from "../data/record-text.ts";

const LOOK_MS_MIN = 20;
const LOOK_MS_MAX = 250;

/** `kvcli wait KEY --until COND`. */
export const waitCommand: Command = {
  usage: "wait <key>",
  describe: "wait until a condition on a key holds",
  positionals: { key: { type: "string", describe: "the key" } },
  options: {
    ...KEY_OPTIONS,
    ...READ_OPTIONS,
    until: {
      type: "string",
      describe: "exists, absent, value=TEXT, rev>N, create=N or version=N; also != and < [exists]",
    },
  },
  examples: [
    ["$0 wait deploy/done", "until the key exists, without a time limit"],
    ["$0 wait lock --until absent --timeout 30s", "status 1 when it is still there after half a minute"],
    ["$0 wait app/cfg --until 'rev>41'", "until it was changed after revision 41"],
  ],
  run: wait,
};

async function wait(run: Run): Promise<Result> {
  const key = keyOf(run.args, run.args.text("key"));
  const condition = await parseCondition(run.args.optionalText("until") ?? "exists", (word) =>
    readValue(run, word),
  );
  const endMs = performance.now() + (namedTimeoutOf(run) ?? Number.POSITIVE_INFINITY);
  const found = await withClient(run, (client) => awaited(run, client, { key, condition, endMs }));
  return resultOf(run, key, found);
}

interface Awaited {
  readonly key: Uint8Array;
  readonly condition: Condition;
  readonly endMs: number;
}

async function awaited(run: Run, client: Client, { key, condition, endMs }: Awaited): Promise<GetReply> {
  const signal = run.session?.interrupt;
  const options = { ...readOptionsOf(run), ...(signal === undefined ? {} : { signal }) };
  for (let pauseMs = LOOK_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, LOOK_MS_MAX)) {
    const reply = await read(client, key, { ...options, endMs });
    if (reply !== undefined && holds(condition, reply)) return reply;
    if (performance.now() >= endMs) {
      const message = `${showKey(key)}: timed out before the condition held`;
      throw new ProgramError(message, { exitCode: EXIT_CODES.negative, code: "not_so" });
    }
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
