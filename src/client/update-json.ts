import { hasCode, KvdError } from "../core/base/errors.ts";
import { pauseBeforeRetry } from "../core/calls/pause.ts";
import { Deadline } from "./arguments/deadline.ts";
import { misuse, type Names, validateOptions } from "./arguments/misuse.ts";
import { refuseDroppedSafeguard } from "./arguments/safeguards.ts";
import { backOffMs } from "./calls/call.ts";
import type { ClientSystem } from "./calls/links.ts";
import type { GetOptions, PutOptions, UpdateOptions } from "./options.ts";
import type { GetReply } from "./replies.ts";
import { json, jsonTextOf } from "./text.ts";
import type { UpdateQueue } from "./update-queue.ts";

export type Update<Value> = (current: Value | undefined) => Value | PromiseLike<Value>;

interface UpdateSource {
  readonly client: {
    get(key: Uint8Array, options: GetOptions): Promise<GetReply>;
    put(key: Uint8Array, value: string, options: PutOptions): Promise<unknown>;
  };
  readonly queue: UpdateQueue;
  readonly seams: Pick<ClientSystem, "clock" | "timers" | "random">;
}

const NAMES: Names<UpdateOptions> = { timeoutMs: "timeout", signal: "signal", fence: true };

/** How long a callback may delay other updates. A retry gets longer, so that slow callbacks also take turns. */
const CALLBACK_MS = 100;
/**
 * How many queued updates start when one ends without writing. If they decline too, the queue drains exponentially.
 * Starting them all would make a mix of declining and writing updates quadratic.
 */
const RELEASED_PER_DECLINE = 4;
const NOT_UPDATED = "the document was not updated";

/** A compare-and-swap loop. It retries only conflicts, because a write that timed out may have been applied. */
export async function updateJson<Value>(
  { client, queue, seams }: UpdateSource,
  key: Uint8Array,
  update: Update<Value>,
  options: UpdateOptions,
): Promise<Value> {
  validateOptions("option", options, NAMES);
  refuseDroppedSafeguard(options);
  if (typeof update !== "function") throw misuse("updateJson takes a function that returns the new value");
  const deadline = new Deadline(options, seams);
  const expired = new Promise<void>((resolve) => deadline.signal.addEventListener("abort", () => resolve()));
  const beforeDeadline = async <Result>(pending: Result | PromiseLike<Result>): Promise<Result> => {
    const result = Promise.resolve(pending);
    await Promise.race([result, expired]);
    deadline.check(NOT_UPDATED);
    return result;
  };
  try {
    deadline.check(NOT_UPDATED);
    for (let attempt = 1, callbackMs = 0; ; attempt++) {
      // Only the first retry of a slow callback may run out of turn, so attempts stay linear.
      const slowMs = attempt === 2 && callbackMs > CALLBACK_MS ? callbackMs : 0;
      let turn = attempt === 1 ? undefined : queue.join(key, slowMs);
      try {
        if (turn) await beforeDeadline(turn.started);
        const item = { key, ...(await client.get(key, deadline.request)) };
        const startMs = seams.clock.nowMs();
        const callback = async () => beforeDeadline(update(json<Value>(item)));
        const value = await (turn?.runCallback(limitMs(callbackMs), callback) ?? callback());
        callbackMs = seams.clock.nowMs() - startMs;
        const written = jsonTextOf(value);
        turn ??= queue.tryJoin(key, limitMs(callbackMs));
        if (turn === undefined) continue;
        const write = {
          ...(options.fence !== undefined && { fence: options.fence }),
          ...deadline.request,
          ifRevision: item.record?.modRevision ?? 0,
          keepTtl: true,
        };
        if (await isApplied(client.put(key, written, write))) return value;
        if (attempt > 1)
          await pauseBeforeRetry(seams.timers, backOffMs(attempt, seams.random), deadline.signal);
        deadline.check("too many concurrent updates to the document");
      } catch (error) {
        // In an outage, the queued updates would otherwise time out one after another.
        const isOutage = error instanceof KvdError && error.failure.retryable;
        if (turn && !deadline.signal.aborted) queue.release(key, isOutage ? Infinity : RELEASED_PER_DECLINE);
        throw error;
      } finally {
        turn?.end();
      }
    }
  } finally {
    deadline.end();
  }
}

/** The time limit for a callback whose last run took `callbackMs`. */
function limitMs(callbackMs: number): number {
  return CALLBACK_MS + 2 * callbackMs;
}

async function isApplied(write: Promise<unknown>): Promise<boolean> {
  try {
    await write;
    return true;
  } catch (error) {
    if (hasCode(error, "condition_failed")) return false;
    throw error;
  }
}
