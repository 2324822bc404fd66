import { hasCode, KvdError } from "../../core/base/errors.ts";
import { SLOT_KEYS_MAX } from "../../core/base/limits.ts";
import { encodeShape } from "../../core/base/shape.ts";
import { clearOperation } from "../../core/calls/clear.ts";
import { pauseBeforeRetry } from "../../core/calls/pause.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { wrongCount } from "../../core/kv/operations/delete-range.ts";
import { SCOPE } from "../../core/kv/shards/shard.ts";
import { Deadline } from "../arguments/deadline.ts";
import type { Caller } from "../calls/caller.ts";
import type { Section, Share } from "../calls/sections.ts";
import { MOVED_RETRY_MS, sectionsOf, sharesOf } from "../calls/sections.ts";
import type { RequestOptions } from "../options.ts";
import type { Answered, DeleteRangeReply, RangePage } from "../replies.ts";
import type { Shards } from "../shards.ts";
import { nextKeyOf } from "./next-key.ts";
import { rangePage } from "./ranges.ts";

/** A part of the range, which is not deleted if one of its keys was created at `from` or later. */
export interface Guarded extends Section {
  readonly from?: number | undefined;
}

export interface SpreadExtent {
  readonly limit: number;
  /** Counts first, and fails if the count differs from `limit`. */
  readonly isExact: boolean;
  readonly stepKeys: number | undefined;
  /** The whole range, as of before its keys were counted. With these, only counted keys are deleted. */
  readonly parts: readonly Guarded[] | undefined;
}

/** Deletes a range that spans multiple groups, using one command per group. */
export class SpreadDelete {
  /** Number of keys confirmed deleted. */
  count = 0;
  /** The last key of each group that is still removing keys. */
  readonly lastKeys: Uint8Array[] = [];
  readonly #caller: Caller;
  readonly #shards: Shards;
  readonly #deadline: Deadline;
  #last: Answered = { revision: 0, servedBy: "" };
  #isDoubtful = false;
  readonly #before: Record<number, number> = {};

  constructor(caller: Caller, shards: Shards, options: RequestOptions) {
    this.#caller = caller;
    this.#shards = shards;
    this.#deadline = new Deadline(options, caller);
  }

  /** Deletes the first `limit` keys. */
  async run({ start, end }: KeyInterval, extent: SpreadExtent): Promise<DeleteRangeReply> {
    const { limit, isExact } = extent;
    try {
      const found = Number.isFinite(limit)
        ? await this.#countKeys({ start, end }, isExact ? SLOT_KEYS_MAX + 1 : limit)
        : undefined;
      if (isExact && found !== undefined && found.count !== limit)
        throw new KvdError(wrongCount(found.count, limit));
      // A limit would hide a new key from the guard.
      const unlimited = extent.parts && { limit: Number.POSITIVE_INFINITY };
      await this.#delete({ start, end: found?.nextKey ?? end }, { ...extent, ...unlimited });
      const { revision, servedBy } = this.#last;
      // Keys written since the count may have used up the limit.
      const more =
        found?.nextKey !== undefined || (this.count >= limit && (await this.#mayHaveKeys({ start, end })));
      return { count: this.count, more, before: this.#before, revision, servedBy };
    } catch (error) {
      // The error has no request id, because one group's id cannot retry the whole delete.
      throw error instanceof KvdError
        ? new KvdError({ ...error.failure, ...(this.#isDoubtful && { outcome: "unknown" }) })
        : error;
    } finally {
      this.#deadline.end();
    }
  }

  /** The delete has succeeded even if this read fails. */
  #mayHaveKeys(interval: KeyInterval): Promise<boolean> {
    return this.#countKeys(interval, 0).then(
      ({ nextKey }) => nextKey !== undefined,
      () => true,
    );
  }

  /** Counts up to `limit` keys, and finds the first one after them. */
  async #countKeys(
    { start, end }: KeyInterval,
    limit: number,
  ): Promise<{ count: number; nextKey?: Uint8Array }> {
    const options = { ...this.#deadline.request, start, ...(end && { end }), keysOnly: true };
    // The pages need not show one state, and a shard move must not stop the delete.
    let count = 0;
    for (let from: Uint8Array | undefined = start; from !== undefined;) {
      const page: RangePage = await rangePage(this.#caller, { ...options, start: from });
      this.#last = page;
      const next = page.items[limit - count];
      if (next !== undefined) return { count: limit, nextKey: next.key };
      count += page.items.length;
      from = nextKeyOf(page);
    }
    return { count };
  }

  async #delete(interval: KeyInterval, extent: SpreadExtent): Promise<void> {
    for (let left: readonly Guarded[] = extent.parts ?? [interval]; left.length > 0;) {
      const { map } = await this.#shards.view(this.#deadline.request);
      const shares = left.flatMap(({ from, ...part }) =>
        (part.scope === undefined ? sectionsOf(map.prefixes, part) : [part])
          .flatMap((section) => sharesOf(map, section))
          .map((share) => ({ ...share, from })),
      );
      left = await this.#deleteShares(shares, extent);
      if (left.length > 0) await pauseBeforeRetry(this.#caller.timers, MOVED_RETRY_MS, this.#deadline.signal);
    }
  }

  /** Returns the parts to retry elsewhere. Commands are sent concurrently unless they depend on earlier counts. */
  async #deleteShares(shares: readonly (Share & Guarded)[], extent: SpreadExtent): Promise<Guarded[]> {
    const sent: Promise<Guarded[]>[] = [];
    for (const share of shares) {
      sent.push(this.#deleteShare(share, extent));
      if (Number.isFinite(extent.limit)) await sent.at(-1);
    }
    await Promise.allSettled(sent);
    return (await Promise.all(sent)).flat();
  }

  async #deleteShare(share: Share & Guarded, { limit, stepKeys }: SpreadExtent): Promise<Guarded[]> {
    if (this.count >= limit) return [];
    const { group, scope, from: createdBefore } = share;
    const extent = {
      limit: limit - this.count,
      stepKeys,
      createdBefore,
      scope: scope && encodeShape(SCOPE, scope),
    };
    try {
      const reply = await this.#caller
        .in(group)
        .change<"clear-range">(() => clearOperation(share, extent), this.#deadline.concurrentRequest);
      this.#last = reply;
      this.count += reply.count;
      this.#before[group] = Math.min(this.#before[group] ?? Number.POSITIVE_INFINITY, revisionBefore(reply));
      if (reply.lastKey !== undefined) this.lastKeys.push(reply.lastKey);
      return [];
    } catch (error) {
      this.#isDoubtful ||= error instanceof KvdError && error.failure.outcome === "unknown";
      if (!hasCode(error, "moved") && !hasCode(error, "cross_shard")) throw error;
      return [share];
    }
  }
}

/** A delete without keys does not create a revision. */
export function revisionBefore({ revision, count }: Answered & { readonly count: number }): number {
  return count > 0 ? revision - 1 : revision;
}
