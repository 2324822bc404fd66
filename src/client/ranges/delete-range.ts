import { hasCode, KvdError } from "../../core/base/errors.ts";
import { SLOT_KEYS_MAX, TXN_KEYS_MAX } from "../../core/base/limits.ts";
import { clearOperation, clearOrStep } from "../../core/calls/clear.ts";
import type { IdOptions } from "../../core/calls/request-id.ts";
import type { Extent } from "../../core/kv/arguments/operation-parts.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { fenced } from "../arguments/fence.ts";
import { intervalOf } from "../arguments/key-bytes.ts";
import { misuse, shown, validateOptions, wholeNumber } from "../arguments/misuse.ts";
import { DELETE_RANGE_NAMES } from "../arguments/option-names.ts";
import { refuseDroppedSafeguard } from "../arguments/safeguards.ts";
import type { Caller } from "../calls/caller.ts";
import type { ChangeOptions, DeleteRangeOptions, RequestOptions } from "../options.ts";
import type { DeleteRangeReply } from "../replies.ts";
import { revisionBefore, type SpreadDelete } from "./spread-delete.ts";

/** The maximum fraction of the remaining timeout spent waiting for the last keys, so the response is not late. */
const WAIT_PART = 0.8;

export interface DeleteSource {
  readonly nowMs: () => number;
  readonly caller: Pick<Caller, "change" | "timeoutMs">;
  /** Used when the range spans multiple groups. */
  readonly spread: (options: RequestOptions) => SpreadDelete;
  /** A linearizable read. */
  readonly get: (key: Uint8Array, options: RequestOptions) => Promise<unknown>;
}

/** Deletes a range with a single command, or one per group. */
export async function deleteRange(
  options: DeleteRangeOptions,
  source: DeleteSource,
): Promise<DeleteRangeReply> {
  validateOptions("option", options, DELETE_RANGE_NAMES);
  const limit = limitOf(options);
  if (options.prefix === undefined && options.start === undefined && options.end === undefined)
    throw misuse("no range specified; pass a prefix, a start or an end (the prefix '' matches every key)");
  refuseDroppedSafeguard(options);
  return new RangeDelete(options, limit, source).run();
}

class RangeDelete {
  readonly #options: DeleteRangeOptions;
  readonly #source: DeleteSource;
  readonly #interval: KeyInterval;
  readonly #limit: number;
  readonly #endMs: number;
  /** Number of keys deleted by earlier steps. */
  #count = 0;

  constructor(options: DeleteRangeOptions, limit: number, source: DeleteSource) {
    this.#options = options;
    this.#source = source;
    this.#interval = intervalOf(options);
    this.#limit = limit;
    this.#endMs = source.nowMs() + (options.timeoutMs ?? source.caller.timeoutMs);
  }

  async run(): Promise<DeleteRangeReply> {
    const { expectedCount, stepKeys, fence, requestId, identity } = this.#options;
    const named = { ...(requestId && { requestId }), ...(identity && { identity }) };
    const isNamed = (requestId ?? identity) !== undefined;
    // A caller may retry such a delete under its request id, so every attempt by any release needs the same content.
    const isOneStep = expectedCount !== undefined || (this.#limit <= SLOT_KEYS_MAX && stepKeys === undefined);
    const step = (id: IdOptions) => this.#step(id);
    try {
      const first = await (isOneStep ? step(named) : clearOrStep(named, (id) => this.#clear(id), step));
      let last = first;
      while (last.kind === "delete-range" && last.more && this.#count < this.#limit && !isNamed)
        last = await step({});
      const { count: _, kind: __, ...reply } = last;
      return { ...reply, count: this.#count, before: revisionBefore(first) };
    } catch (error) {
      // Fences and request IDs are scoped to a single group.
      if (hasCode(error, "cross_shard") && !isNamed && fence === undefined) return this.#spread();
      throw afterSteps(error, this.#count);
    }
  }

  async #clear(id: IdOptions) {
    const options = this.#options;
    const operation = clearOperation(this.#interval, { limit: this.#limit, stepKeys: options.stepKeys });
    const { lastKey, ...reply } = await this.#source.caller.change<"clear-range">(
      () => fenced(operation, options),
      this.#request(id),
    );
    this.#count = reply.count;
    if (lastKey !== undefined) await this.#awaitRemoval(lastKey);
    return reply;
  }

  /**
   * Waits here so that the caller's next read does not: reading a key that is pending deletion blocks until it is
   * removed. The delete has succeeded even if this read fails.
   */
  async #awaitRemoval(lastKey: Uint8Array): Promise<void> {
    const { signal } = this.#options;
    const timeoutMs = Math.max(1, Math.floor(WAIT_PART * (this.#endMs - this.#source.nowMs())));
    await this.#source.get(lastKey, { timeoutMs, ...(signal && { signal }) }).catch(() => undefined);
  }

  /** Deletes as many of the remaining keys as fit in one slot. */
  async #step(id: IdOptions) {
    const options = this.#options;
    const extent: Extent =
      options.expectedCount === undefined
        ? { kind: "up-to", keys: Math.min(SLOT_KEYS_MAX, this.#limit - this.#count) }
        : { kind: "exactly", keys: options.expectedCount };
    const reply = await this.#source.caller.change<"delete-range">(
      () => fenced({ kind: "delete-range", ...this.#interval, extent }, options),
      this.#request(id),
    );
    this.#count += reply.count;
    return reply;
  }

  async #spread(): Promise<DeleteRangeReply> {
    const { expectedCount, stepKeys } = this.#options;
    const spread = this.#source.spread(this.#request());
    const reply = await spread
      .run(this.#interval, {
        limit: this.#limit - this.#count,
        isExact: expectedCount !== undefined,
        stepKeys,
      })
      .catch((error: unknown) => {
        throw afterSteps(error, this.#count + spread.count);
      });
    await Promise.all(spread.lastKeys.map((key) => this.#awaitRemoval(key)));
    return { ...reply, count: this.#count + reply.count };
  }

  #request(id: IdOptions = {}): ChangeOptions {
    const { requester, signal } = this.#options;
    return {
      timeoutMs: Math.max(1, this.#endMs - this.#source.nowMs()),
      // A busy client drops the requests of a disconnected requester, which would leave the range half deleted.
      requester: this.#count === 0 ? requester : undefined,
      ...(signal === undefined ? {} : { signal }),
      ...id,
    };
  }
}

function limitOf({ expectedCount, limit, stepKeys }: DeleteRangeOptions): number {
  if (stepKeys !== undefined && !(wholeNumber(stepKeys, "stepKeys") >= 1 && stepKeys <= TXN_KEYS_MAX))
    throw misuse(`stepKeys must be from 1 to ${TXN_KEYS_MAX}, not ${shown(stepKeys)}`);
  if (expectedCount !== undefined) {
    if (limit !== undefined) throw misuse("limit and expectedCount are mutually exclusive");
    return wholeNumber(expectedCount, "expectedCount");
  }
  const keys = limit === undefined ? Number.POSITIVE_INFINITY : wholeNumber(limit, "limit");
  if (keys === 0) throw misuse("a limit of 0 deletes nothing; pass at least 1");
  return keys;
}

/** Earlier steps have deleted keys, so the outcome must not be `not_applied`. */
function afterSteps(error: unknown, count: number): unknown {
  if (count === 0 || !(error instanceof KvdError)) return error;
  const { failure } = error;
  const message = `deleted ${count} keys, then failed: ${failure.message}; delete again to resume`;
  return new KvdError({ ...failure, outcome: "unknown", message });
}
