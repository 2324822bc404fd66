import { hasCode, KvdError } from "../../base/errors.ts";
import { SLOT_KEYS_MAX } from "../../base/limits.ts";
import type { Clock, Timers } from "../../base/seams.ts";
import { encodeShape } from "../../base/shape.ts";
import type { OperationOf } from "../../kv/command.ts";
import type { KeyInterval } from "../../kv/key-record.ts";
import { wrongCount } from "../../kv/operations/delete-range.ts";
import { SCOPE } from "../../kv/shards/shard.ts";
import { Deadline } from "../arguments/deadline.ts";
import { keyAfter } from "../arguments/key-bytes.ts";
import type { Caller } from "../calls/caller.ts";
import { pause } from "../calls/pause.ts";
import type { Section, Share } from "../calls/sections.ts";
import { MOVED_RETRY_MS, sectionsOf, sharesOf } from "../calls/sections.ts";
import type { RequestOptions } from "../options.ts";
import type { Answered, DeleteRangeReply } from "../replies.ts";
import type { Shards } from "../shards.ts";
import type { Ranges } from "./ranges.ts";

export interface SpreadDeleteSource {
  readonly caller: Caller;
  readonly shards: Pick<Shards, "view">;
  readonly ranges: Pick<Ranges, "page">;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Deletes a range that spans several groups, one group after the other. */
export class SpreadDelete {
  /** The keys that are known to be deleted. */
  count = 0;
  readonly #source: SpreadDeleteSource;
  readonly #deadline: Deadline;
  #last: Answered = { revision: 0, servedBy: "" };
  #isDoubtful = false;
  readonly #before: Record<number, number> = {};

  constructor(source: SpreadDeleteSource, options: RequestOptions) {
    this.#source = source;
    this.#deadline = new Deadline(options, source);
  }

  /** Deletes the first `limit` keys. If `isExact`, it counts first and refuses another number; that is not atomic. */
  async run({ start, end }: KeyInterval, limit: number, isExact: boolean): Promise<DeleteRangeReply> {
    try {
      const found = Number.isFinite(limit)
        ? await this.#survey({ start, end }, isExact ? SLOT_KEYS_MAX + 1 : limit)
        : undefined;
      if (isExact && found !== undefined && found.count !== limit)
        throw new KvdError(wrongCount(found.count, limit));
      await this.#delete({ start, end: found?.nextKey ?? end }, limit);
      const { revision, servedBy } = this.#last;
      return {
        count: this.count,
        more: found?.nextKey !== undefined,
        before: this.#before,
        revision,
        servedBy,
      };
    } catch (error) {
      throw this.#isDoubtful && error instanceof KvdError
        ? new KvdError({ ...error.failure, outcome: "unknown" })
        : error;
    } finally {
      this.#deadline.end();
    }
  }

  /** Counts up to `limit` keys, and finds the first one after them. */
  async #survey(
    { start: first, end }: KeyInterval,
    limit: number,
  ): Promise<{ count: number; nextKey?: Uint8Array }> {
    for (let count = 0, start = first; ; ) {
      const page = await this.#source.ranges.page({
        ...this.#deadline.request,
        start,
        ...(end && { end }),
        keysOnly: true,
      });
      this.#last = page;
      for (const { key } of page.items) {
        if (count === limit) return { count, nextKey: key };
        count++;
        start = keyAfter(key);
      }
      if (!page.more) return { count };
    }
  }

  async #delete(interval: KeyInterval, limit: number): Promise<void> {
    const { shards, timers } = this.#source;
    for (let left: readonly Section[] = [interval]; left.length > 0; ) {
      const { map } = await shards.view(this.#deadline.request);
      const sections = left.flatMap((section) =>
        section.scope === undefined ? sectionsOf(map.prefixes, section) : section,
      );
      const refused: Section[] = [];
      for (const share of sections.flatMap((section) => sharesOf(map, section))) {
        const start = await this.#deleteShare(share, limit);
        if (start !== undefined) refused.push({ ...share, start });
      }
      left = refused;
      if (left.length > 0) await pause(timers, MOVED_RETRY_MS, this.#deadline.signal);
    }
  }

  /** Returns the key from which the rest has to be deleted elsewhere; undefined when nothing is left. */
  async #deleteShare(share: Share, limit: number): Promise<Uint8Array | undefined> {
    let start: Uint8Array | undefined = share.start;
    try {
      while (start !== undefined && this.count < limit)
        start = await this.#step({ ...share, start }, Math.min(SLOT_KEYS_MAX, limit - this.count));
      return undefined;
    } catch (error) {
      if (!hasCode(error, "moved") && !hasCode(error, "cross_shard")) throw error;
      this.#isDoubtful ||= error instanceof KvdError && error.failure.outcome === "unknown";
      return start;
    }
  }

  /** Returns the key at which the next step begins. */
  async #step({ start, end, group, scope }: Share, limit: number): Promise<Uint8Array | undefined> {
    const operation: OperationOf<"delete-range" | "delete-shards"> =
      scope === undefined
        ? { kind: "delete-range", start, end, extent: { kind: "up-to", keys: limit } }
        : { kind: "delete-shards", start, end, limit, scope: encodeShape(SCOPE, scope) };
    const reply = await this.#source.caller
      .in(group)
      .change<typeof operation.kind>(() => operation, this.#deadline.request);
    this.#last = reply;
    this.count += reply.count;
    this.#before[group] ??= revisionBefore(reply);
    if (reply.kind === "delete-shards") return reply.nextKey;
    return reply.more ? start : undefined;
  }
}

/** A step that deletes nothing takes no revision. */
export function revisionBefore({ revision, count }: Answered & { readonly count: number }): number {
  return count > 0 ? revision - 1 : revision;
}
