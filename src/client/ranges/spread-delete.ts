import { keyAfter } from "../../core/base/bytes.ts";
import { hasCode, KvdError } from "../../core/base/errors.ts";
import type { GroupId } from "../../core/base/ids.ts";
import { SLOT_KEYS_MAX } from "../../core/base/limits.ts";
import { encodeShape } from "../../core/base/shape.ts";
import { clearOperation, clearOrStep } from "../../core/calls/clear.ts";
import { pause } from "../../core/calls/pause.ts";
import type { IdOptions } from "../../core/calls/request-id.ts";
import type { OperationOf } from "../../core/kv/command.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { wrongCount } from "../../core/kv/operations/delete-range.ts";
import { SCOPE } from "../../core/kv/shards/shard.ts";
import { Deadline } from "../arguments/deadline.ts";
import type { Caller } from "../calls/caller.ts";
import type { Section, Share } from "../calls/sections.ts";
import { MOVED_RETRY_MS, sectionsOf, sharesOf } from "../calls/sections.ts";
import type { RequestOptions } from "../options.ts";
import type { Answered, DeleteRangeReply } from "../replies.ts";
import type { Shards } from "../shards.ts";
import { rangePage } from "./ranges.ts";

export interface SpreadExtent {
  readonly limit: number;
  /** Counts first, and fails if the count differs from `limit`. The check is not atomic. */
  readonly isExact: boolean;
  readonly stepKeys: number | undefined;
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
      await this.#delete({ start, end: found?.nextKey ?? end }, extent);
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
    for (let count = 0, from = start; ; ) {
      const page = await rangePage(this.#caller, { ...options, start: from });
      this.#last = page;
      const next = page.items[limit - count];
      if (next !== undefined) return { count: limit, nextKey: next.key };
      count += page.items.length;
      if (!page.more) return { count };
      from = keyAfter(page.items.at(-1)?.key ?? from);
    }
  }

  async #delete(interval: KeyInterval, extent: SpreadExtent): Promise<void> {
    for (let left: readonly Section[] = [interval]; left.length > 0; ) {
      const { map } = await this.#shards.view(this.#deadline.request);
      const sections = left.flatMap((section) =>
        section.scope === undefined ? sectionsOf(map.prefixes, section) : section,
      );
      left = await this.#deleteShares(
        sections.flatMap((section) => sharesOf(map, section)),
        extent,
      );
      if (left.length > 0) await pause(this.#caller.timers, MOVED_RETRY_MS, this.#deadline.signal);
    }
  }

  /** Returns the parts to retry elsewhere. Commands are sent concurrently unless they depend on earlier counts. */
  async #deleteShares(shares: readonly Share[], extent: SpreadExtent): Promise<Section[]> {
    const sent: Promise<Section[]>[] = [];
    for (const share of shares) {
      sent.push(this.#deleteShare(share, extent));
      if (Number.isFinite(extent.limit)) await sent.at(-1);
    }
    await Promise.allSettled(sent);
    return (await Promise.all(sent)).flat();
  }

  async #deleteShare(share: Share, { limit, stepKeys }: SpreadExtent): Promise<Section[]> {
    let start: Uint8Array | undefined = share.start;
    try {
      if (this.count >= limit) return [];
      const stepLimit = (): number => Math.min(SLOT_KEYS_MAX, limit - this.count);
      start = await clearOrStep(
        {},
        (id) => this.#clear(share, { limit: limit - this.count, stepKeys }, id),
        (id) => this.#step(share, stepLimit(), id),
      );
      while (start !== undefined && this.count < limit)
        start = await this.#step({ ...share, start }, stepLimit());
      return [];
    } catch (error) {
      this.#isDoubtful ||= error instanceof KvdError && error.failure.outcome === "unknown";
      if (!hasCode(error, "moved") && !hasCode(error, "cross_shard")) throw error;
      return start === undefined ? [] : [{ ...share, start }];
    }
  }

  /** Like `#step`, but runs to completion. */
  async #clear(share: Share, extent: Omit<SpreadExtent, "isExact">, id: IdOptions): Promise<undefined> {
    const operation = clearOperation(share, {
      ...extent,
      scope: share.scope && encodeShape(SCOPE, share.scope),
    });
    const { lastKey } = await this.#send(operation, share.group, id);
    if (lastKey !== undefined) this.lastKeys.push(lastKey);
  }

  /** Returns the key at which the next step begins. */
  async #step(
    { start, end, group, scope }: Share,
    limit: number,
    id: IdOptions = {},
  ): Promise<Uint8Array | undefined> {
    const operation: OperationOf<"delete-range" | "delete-shards"> =
      scope === undefined
        ? { kind: "delete-range", start, end, extent: { kind: "up-to", keys: limit } }
        : { kind: "delete-shards", start, end, limit, scope: encodeShape(SCOPE, scope) };
    const reply = await this.#send(operation, group, id);
    if (reply.kind === "delete-shards") return reply.nextKey;
    return reply.more ? start : undefined;
  }

  async #send<Kind extends "clear-range" | "delete-range" | "delete-shards">(
    operation: OperationOf<Kind>,
    group: GroupId,
    id: IdOptions,
  ) {
    const reply = await this.#caller
      .in(group)
      .change<Kind>(() => operation, { ...this.#deadline.concurrentRequest, ...id });
    const counted = reply as Answered & { readonly count: number };
    this.#last = counted;
    this.count += counted.count;
    this.#before[group] = Math.min(this.#before[group] ?? Number.POSITIVE_INFINITY, revisionBefore(counted));
    return reply;
  }
}

/** A step that deletes nothing does not create a revision. */
export function revisionBefore({ revision, count }: Answered & { readonly count: number }): number {
  return count > 0 ? revision - 1 : revision;
}
