import { equalBytes } from "../../core/base/bytes.ts";
import { compacted, failure, hasCode, KvdError } from "../../core/base/errors.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { PAST_MOVES_MAX } from "../../core/base/limits.ts";
import { pauseBeforeRetry } from "../../core/calls/pause.ts";
import { shownKey } from "../../core/kv/key-text.ts";
import { locate } from "../../core/kv/shards/location.ts";
import type { ShardMap } from "../../core/kv/shards/map.ts";
import { groupOf } from "../../core/kv/shards/map.ts";
import type { Scope } from "../../core/kv/shards/shard.ts";
import type { EventItem } from "../../core/wire/reply-messages.ts";
import { LINEARIZABLE } from "../../core/wire/request-messages.ts";
import { MOVED_RETRY_MS } from "../calls/sections.ts";
import { REPLICA } from "../calls/target.ts";
import type { WatchEvent } from "../replies.ts";
import type { PollTimes, WatchPage, WatchPlan, WatchSource } from "./watch-poll.ts";
import { eventsOf, markMidDelete, pollPage } from "./watch-poll.ts";
import {
  advanced,
  type Cursor,
  cursorAt,
  hasOneRevision,
  type Lane,
  lanesOf,
  type Mark,
  nextRevisionOf,
  placedMarks,
  type Unfinished,
  type WatchPosition,
} from "./watch-position.ts";

/** After this many consecutive `moved` responses to one lane with no move in progress, assume a needed move was pruned. */
const LOST_AFTER = 100;

/** A lane's request, kept until its response is consumed. */
interface LanePoll {
  readonly lane: Lane;
  readonly waitMs: number;
  readonly stop: AbortController;
  outcome?: { readonly page: WatchPage } | { readonly error: unknown };
}

/** A change that is yet to be reported, and its number among the lane's changes of its revision. */
interface Numbered {
  readonly item: EventItem;
  readonly number: number;
}

/**
 * A watch over keys that span, or once spanned, multiple groups. It polls each group, and follows a shard to its next
 * owner only when the former one has reported all of its changes.
 */
export class SpreadWatch {
  readonly #plan: WatchPlan;
  readonly #source: WatchSource;
  readonly #signal: AbortSignal;
  /** In start order, so that a busy group cannot starve the others. */
  readonly #polls = new Map<string, LanePoll>();
  #position: WatchPosition;
  #unfinished: Unfinished | undefined;
  /** The lane whose page is being read, the revision at which that page ends, and the numbers of its remaining events. */
  #reading: { readonly lane: Lane; readonly next: number; readonly numbers: Iterator<Numbered> } | undefined;
  /**
   * Where the next page begins, if that is within a revision. It is read before all others, so that the events of one revision
   * stay together. The last new change is held back, because the rest of the revision may have been reported already.
   */
  #rest: (Unfinished & { readonly held: readonly Numbered[] }) | undefined;
  /** False while all keys have one tag, because a revision is then enough to resume the watch. */
  #spansTags: boolean;
  /** By `placeOf`, because the pages of other lanes say nothing about a refused one. */
  readonly #movedInARow = new Map<string, number>();
  /** The groups whose last poll has failed. */
  readonly #failed = new Set<Lane["group"]>();
  #onOutcome: (() => void) | undefined;

  constructor(plan: WatchPlan, source: WatchSource, signal: AbortSignal) {
    this.#plan = plan;
    this.#source = source;
    this.#signal = signal;
    const { marks, unfinished } = plan.cursor;
    this.#position = marks;
    this.#unfinished = unfinished;
    this.#rest = unfinished && { ...unfinished, held: [] };
    this.#spansTags = !hasOneRevision(plan.cursor);
    signal.addEventListener("abort", () => this.#keepOnly(new Map()), { once: true });
  }

  get cursor(): Cursor {
    if (this.#spansTags) return { marks: this.#position, unfinished: this.#unfinished };
    return cursorAt(this.#plan, { from: this.#position[0]?.from ?? 0, skip: this.#unfinished?.skip ?? 0 });
  }

  get isMidRevision(): boolean {
    return this.#unfinished !== undefined;
  }

  /** The position, divided among the groups that have the next changes. */
  get marks(): readonly Lane[] {
    return placedMarks(this.#source.map, this.#position);
  }

  /** Whether some of the requests of `first` are still pending. */
  get awaitsFirstPages(): boolean {
    return this.#polls.values().some(({ waitMs }) => waitMs === 0);
  }

  get awaitsGroup(): boolean {
    return this.#failed.size > 0 && this.marks.some(({ group }) => this.#failed.has(group));
  }

  /** Returns the first unreported revision for a key. */
  nextRevisionOf(key: Uint8Array): number {
    return nextRevisionOf(this.#position, key);
  }

  /** Resolves to the first events once all groups report their start revision. Rejects after the plan's timeout. */
  async first(): Promise<readonly WatchEvent[]> {
    let isLate = false;
    const timer = this.#source.timers.after(this.#plan.timeoutMs, () => {
      isLate = true;
    });
    try {
      for (;;) {
        const events = await this.#page({ waitMs: 0, timeoutMs: this.#plan.timeoutMs });
        if (events !== undefined && this.#position.every(({ from }) => from > 0)) return events;
        if (isLate || this.#signal.aborted)
          throw new KvdError(
            failure("timeout", "not_applied", "some groups in this watch did not respond in time"),
          );
      }
    } finally {
      timer.cancel();
    }
  }

  /** The next events of any one group; empty after a wait for a move. Call `pass` for each of them. */
  async next(times: PollTimes = this.#plan): Promise<readonly WatchEvent[]> {
    return (await this.#page(times)) ?? [];
  }

  /** Call before delivering an event. */
  pass(event: WatchEvent): void {
    if (this.#reading === undefined || event.kind === "progress") return;
    const { lane, numbers } = this.#reading;
    const { revision: from, endsRevision } = event;
    const skip = numbers.next().value.number;
    if (endsRevision || this.#unfinished?.from !== from)
      this.#position = advanced(this.#position, lane, endsRevision ? from + 1 : from);
    this.#unfinished = endsRevision ? undefined : { ...lane, from, skip };
  }

  async #page(times: PollTimes): Promise<readonly WatchEvent[] | undefined> {
    this.#endPage();
    // A cached map may lack the move that returned the keys to the root group.
    if (this.#foreignPrefix() !== undefined)
      await this.#source.fetchMap(REPLICA, LINEARIZABLE, {
        timeoutMs: times.timeoutMs,
        signal: this.#signal,
      });
    const rest = this.#rest;
    const lanes = rest === undefined ? this.#lanes() : new Map([["rest", this.#laneOf(rest)]]);
    // The other polls outlast an unfinished revision. An idle lane whose poll is always canceled would fall out of the history.
    if (rest === undefined) this.#keepOnly(lanes);
    for (const [name, lane] of lanes)
      if (!this.#polls.has(name) && !this.#signal.aborted) this.#polls.set(name, this.#poll(lane, times));
    const { lane, outcome } = (await this.#answered(lanes)) ?? {};
    if (lane === undefined || outcome === undefined) return undefined;
    if ("error" in outcome) return this.#onError(lane, outcome.error);
    this.#failed.delete(lane.group);
    const { events: items, next, skip } = outcome.page;
    const unreported = numbered(items, lane.from, rest?.skip ?? 0).filter(
      ({ item }) => item.revision >= this.nextRevisionOf(item.key),
    );
    const ready = [...(rest?.held ?? []), ...unreported];
    const held = ready.at(-1)?.item.revision === next ? ready.splice(-1) : [];
    const events = eventsOf(
      ready.map(({ item }) => item),
      next,
    );
    if (outcome.page.midDelete) markMidDelete(events);
    this.#movedInARow.delete(placeOf(lane));
    this.#reading = { lane, next, numbers: ready.values() };
    this.#rest = skip === 0 ? undefined : { ...lane, from: next, skip, held };
    if (events[0]?.kind === "progress") this.#endPage();
    return events;
  }

  #endPage(): void {
    if (this.#reading === undefined) return;
    const { lane, next } = this.#reading;
    this.#position = advanced(this.#position, lane, next);
    if (this.#unfinished?.from !== next) this.#unfinished = undefined;
    this.#reading = undefined;
  }

  /** The count in a revision applies only to the same keys, so they stay in one lane even if they have parted since. */
  #laneOf({ start, end, scope, from }: Unfinished): Lane {
    const mark = { start, end, from, ...(scope && { scope }) };
    return { ...mark, group: this.#placed([mark])[0]?.group ?? ROOT_GROUP };
  }

  /** Throws if a group that had the next changes is gone. */
  #placed(position: WatchPosition): readonly Lane[] {
    const map = this.#source.map;
    const marks = placedMarks(map, position);
    const gone = marks.find(({ group }) => group !== ROOT_GROUP && groupOf(map, group) === undefined);
    if (gone !== undefined) throw forgotten(map, gone);
    return marks;
  }

  #lanes(): ReadonlyMap<string, Lane> {
    const map = this.#source.map;
    const marks = this.#placed(this.#position);
    const foreign = this.#foreignPrefix();
    if (foreign !== undefined) {
      const message = `${shownKey(foreign)} is sharded, and each group has its own revisions: resume from the cursor of a watch, not from a revision`;
      throw new KvdError(failure("cross_shard", "not_applied", message));
    }
    this.#spansTags ||= this.#spreadPrefix(marks) !== undefined;
    this.#position = marks;
    const starting = marks.filter(({ from }) => from === 0);
    return lanesOf(map, starting.length > 0 ? starting : marks);
  }

  #spreadPrefix(marks: WatchPosition): Uint8Array | undefined {
    return marks.find(({ scope }) => scope && locate([scope], this.#plan).kind === "spread")?.scope?.prefix;
  }

  /** A watch over several tags can start from a revision only if the root group held all of them at that revision. */
  #foreignPrefix(): Uint8Array | undefined {
    if (this.#spansTags) return undefined;
    const map = this.#source.map;
    const isOfRoot = ({ from, ...section }: Mark): boolean => {
      // Shards that arrived at that very revision were there, even if they have left with the next one.
      const past = map.past.filter(({ to, adoptedAt }) => to !== ROOT_GROUP || adoptedAt !== from - 1);
      return (
        from <= 1 ||
        placedMarks({ ...map, past }, [{ ...section, from: from - 1 }]).every(
          ({ group }) => group === ROOT_GROUP,
        )
      );
    };
    const prefix = this.#spreadPrefix(placedMarks(map, this.#position));
    return prefix === undefined || this.#position.every(isOfRoot) ? undefined : prefix;
  }

  #keepOnly(lanes: ReadonlyMap<string, Lane>): void {
    for (const [name, { stop }] of this.#polls) {
      if (lanes.has(name)) continue;
      this.#polls.delete(name);
      stop.abort();
    }
    this.#onOutcome?.();
  }

  #poll(lane: Lane, { waitMs, timeoutMs }: PollTimes): LanePoll {
    const poll: LanePoll = { lane, waitMs, stop: new AbortController() };
    const { signal } = poll.stop;
    const skip = this.#rest?.skip ?? 0;
    void pollPage(this.#source, this.#plan, { ...lane, skip, waitMs, timeoutMs }, { signal, mayShare: true })
      .then(
        (page) => {
          poll.outcome = { page };
        },
        async (error: unknown) => {
          // Only this lane waits for the move.
          if (hasCode(error, "moved")) await pauseBeforeRetry(this.#source.timers, MOVED_RETRY_MS, signal);
          poll.outcome = { error };
        },
      )
      .then(() => this.#onOutcome?.());
    return poll;
  }

  /** Returns the first completed poll of these lanes, or undefined if the watch was closed. */
  async #answered(lanes: ReadonlyMap<string, Lane>): Promise<LanePoll | undefined> {
    while (this.#polls.size > 0) {
      for (const [name, poll] of this.#polls)
        if (lanes.has(name) && poll.outcome !== undefined && this.#polls.delete(name)) return poll;
      await new Promise<void>((resolve) => {
        this.#onOutcome = resolve;
      });
    }
    return undefined;
  }

  #onError(lane: Lane, error: unknown): undefined {
    if (!(error instanceof KvdError && hasCode(error, "moved"))) {
      this.#failed.add(lane.group);
      throw error;
    }
    const map = this.#source.map;
    const { oldest = 0 } = error.failure;
    const lost = this.marks.find(
      (mark) => mark.group === lane.group && mark.from < oldest && wasReleased(map, mark),
    );
    if (lost !== undefined) throw forgotten(map, lost);
    if (map.move !== undefined || map.past.length < PAST_MOVES_MAX) return;
    const count = (this.#movedInARow.get(placeOf(lane)) ?? 0) + 1;
    if (count > LOST_AFTER) throw forgotten(map, lane);
    this.#movedInARow.set(placeOf(lane), count);
  }
}

/** Numbers the changes of a page that begins after `skip` changes of revision `from`. */
function numbered(items: readonly EventItem[], from: number, skip: number): readonly Numbered[] {
  let [revision, number] = [from, skip];
  return items.map((item) => {
    number = item.revision === revision ? number + 1 : 1;
    revision = item.revision;
    return { item, number };
  });
}

function placeOf({ group, from }: Lane): string {
  return `${group} ${from}`;
}

/** Whether the lane's group has given its shards away since `from`, so that no other group has its next changes. */
function wasReleased({ past }: ShardMap, { group, from, scope }: Lane): boolean {
  return past.some((move) => move.from === group && move.releasedAt > from && isOfScope(move, scope));
}

function isOfScope({ prefix, shards }: Scope, scope: Scope | undefined): boolean {
  return scope !== undefined && equalBytes(prefix, scope.prefix) && (shards & scope.shards) !== 0n;
}

/** The error for a lane whose changes are lost: their group was removed or has compacted them, or the map has dropped their move. */
function forgotten({ past }: ShardMap, { from, scope }: Lane): KvdError {
  const last = past.findLast((move) => isOfScope(move, scope));
  return new KvdError(compacted(from, Math.max(from, last?.adoptedAt ?? 0) + 1));
}
