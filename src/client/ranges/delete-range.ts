import { hasCode, KvdError } from "../../core/base/errors.ts";
import { SLOT_KEYS_MAX, TXN_KEYS_MAX } from "../../core/base/limits.ts";
import { clearOperation } from "../../core/calls/clear.ts";
import type { IdOptions } from "../../core/calls/request-id.ts";
import type { Extent } from "../../core/kv/arguments/operation-parts.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { fenced } from "../arguments/fence.ts";
import { intervalOf } from "../arguments/key-bytes.ts";
import { misuse, shown, validateOptions, wholeNumber } from "../arguments/misuse.ts";
import { DELETE_RANGE_NAMES } from "../arguments/option-names.ts";
import { refuseDroppedSafeguard } from "../arguments/safeguards.ts";
import type { Caller } from "../calls/caller.ts";
import type { ChangeOptions, DeleteRangeOptions, RequestOptions, Revisions } from "../options.ts";
import type { DeleteRangeReply } from "../replies.ts";
import { type Guarded, revisionBefore, type SpreadDelete } from "./spread-delete.ts";

/** The maximum fraction of the remaining timeout spent waiting for the last keys, so the response is not late. */
const WAIT_PART = 0.8;

export interface DeleteSource {
  readonly nowMs: () => number;
  readonly caller: Pick<Caller, "change" | "timeoutMs">;
  /** Used when the range spans multiple groups. */
  readonly spread: (options: RequestOptions) => SpreadDelete;
  /** A linearizable read. */
  readonly get: (key: Uint8Array, options: RequestOptions) => Promise<unknown>;
  /** The first revision after `seen`, or after now, for each key. Undefined if the cluster cannot guard a delete with it yet. */
  readonly after: (
    interval: KeyInterval,
    seen: Revisions | undefined,
    options: RequestOptions,
  ) => Promise<readonly Guarded[] | undefined>;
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

  constructor(options: DeleteRangeOptions, limit: number, source: DeleteSource) {
    this.#options = options;
    this.#source = source;
    this.#interval = intervalOf(options);
    this.#limit = limit;
    this.#endMs = source.nowMs() + (options.timeoutMs ?? source.caller.timeoutMs);
  }

  async run(): Promise<DeleteRangeReply> {
    const { expectedCount, stepKeys, fence, requestId, identity, seen } = this.#options;
    const named = { ...(requestId && { requestId }), ...(identity && { identity }) };
    const isNamed = (requestId ?? identity) !== undefined;
    const guards =
      seen === undefined ? undefined : await this.#source.after(this.#interval, seen, this.#request());
    const from = guards && Math.min(...guards.map((part) => part.from ?? 1));
    // A caller may retry such a delete under its request id, so every attempt by any release needs the same content.
    const isOneStep = expectedCount !== undefined || (this.#limit <= SLOT_KEYS_MAX && stepKeys === undefined);
    try {
      const { kind: _, ...reply } = await (isOneStep && !guards
        ? this.#step(named)
        : this.#clear(named, from));
      return { ...reply, before: revisionBefore(reply) };
    } catch (error) {
      // Fences and request IDs are scoped to a single group.
      if (hasCode(error, "cross_shard") && !isNamed && fence === undefined) return this.#spread(guards);
      throw error;
    }
  }

  async #clear(id: IdOptions, createdBefore: number | undefined) {
    const options = this.#options;
    const operation = clearOperation(this.#interval, {
      limit: createdBefore === undefined ? this.#limit : Number.POSITIVE_INFINITY,
      stepKeys: options.stepKeys,
      createdBefore,
    });
    const { lastKey, ...reply } = await this.#source.caller.change<"clear-range">(
      () => fenced(operation, options),
      this.#request(id),
    );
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

  /** Deletes keys that fit in one slot. */
  #step(id: IdOptions) {
    const options = this.#options;
    const extent: Extent =
      options.expectedCount === undefined
        ? { kind: "up-to", keys: this.#limit }
        : { kind: "exactly", keys: options.expectedCount };
    return this.#source.caller.change<"delete-range">(
      () => fenced({ kind: "delete-range", ...this.#interval, extent }, options),
      this.#request(id),
    );
  }

  async #spread(previewed: readonly Guarded[] | undefined): Promise<DeleteRangeReply> {
    const { expectedCount, stepKeys } = this.#options;
    const isExact = expectedCount !== undefined && previewed === undefined;
    const parts = isExact ? await this.#source.after(this.#interval, undefined, this.#request()) : previewed;
    const spread = this.#source.spread(this.#request());
    const reply = await spread
      .run(this.#interval, {
        limit: previewed ? Number.POSITIVE_INFINITY : this.#limit,
        isExact,
        stepKeys,
        parts,
      })
      .catch((error: unknown) => {
        throw afterSteps(error, spread.count);
      });
    await Promise.all(spread.lastKeys.map((key) => this.#awaitRemoval(key)));
    return reply;
  }

  #request(id: IdOptions = {}): ChangeOptions {
    const { requester, signal } = this.#options;
    return {
      timeoutMs: Math.max(1, this.#endMs - this.#source.nowMs()),
      requester,
      ...(signal === undefined ? {} : { signal }),
      ...id,
    };
  }
}

function limitOf({ expectedCount, limit, stepKeys, seen }: DeleteRangeOptions): number {
  if (seen !== undefined && limit !== undefined) throw misuse("limit and seen are mutually exclusive");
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

/** Other groups have deleted keys, so the outcome must not be `not_applied`. */
function afterSteps(error: unknown, count: number): unknown {
  if (count === 0 || !(error instanceof KvdError)) return error;
  const { failure } = error;
  const advice =
    failure.code === "condition_failed" ? "review the keys that are left" : "delete again to resume";
  const message = `deleted ${count} keys, then failed: ${failure.message}; ${advice}`;
  return new KvdError({ ...failure, outcome: "unknown", message });
}
