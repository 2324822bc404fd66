import { present } from "../../core/base/assert.ts";
import { type Failure, hasCode, KvdError } from "../../core/base/errors.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { throughOutages } from "../../core/calls/outages.ts";
import type { WatchEvent } from "../replies.ts";
import { type Listing, listLanes } from "./listing.ts";
import { SpreadWatch } from "./spread-watch.ts";
import { formatCursor } from "./watch-cursor.ts";
import type { PollTimes, WatchPlan, WatchSource } from "./watch-poll.ts";
import { eventsOf, markMidDelete, pollPage } from "./watch-poll.ts";
import { type Cursor, cursorAt, hasOneRevision, type Offset } from "./watch-position.ts";

/** A reader learns of an outage's end from the next event. A poll without any wait would be answered even without a leader. */
const OUTAGE_WAIT_MS = 1_000;

/** Undefined once the watch has ended. */
type Page = readonly WatchEvent[] | undefined;

type Phase =
  | { readonly kind: "open" }
  /** Closed by the caller. */
  | { readonly kind: "closed" }
  | { readonly kind: "failed"; readonly error: KvdError };

/**
 * A running watch, which can be iterated once. It reports every change exactly once and in order, even when
 * nodes fail. The next page is requested only after the previous one was read, so a slow reader holds one
 * page. The iteration ends on `close` or abort, and throws if the watch cannot continue.
 */
export class Watch implements AsyncIterable<WatchEvent> {
  /**
   * Resolves to the first watched revision. Every change requested after that is reported. Rejects with a
   * KvdError if no node answers in time.
   */
  readonly started: Promise<number>;
  readonly #plan: WatchPlan;
  readonly #source: WatchSource;
  readonly #stop = new AbortController();
  readonly #onEnd: () => void;
  #phase: Phase = { kind: "open" };
  #first: Promise<readonly WatchEvent[]>;
  /** In the root group: where the next page begins, and where the next event does. */
  #fetched: Offset;
  #reported: Offset;
  /** Used once the root group reports that it does not own all the keys. */
  #spread: SpreadWatch | undefined;

  /** `onEnd` is called exactly once when the watch ends. */
  constructor(plan: WatchPlan, source: WatchSource, onEnd: () => void) {
    this.#plan = plan;
    this.#source = source;
    this.#onEnd = onEnd;
    const { marks, unfinished } = plan.cursor;
    const from = marks.reduce((lowest, mark) => Math.min(lowest, mark.from), Number.POSITIVE_INFINITY);
    this.#fetched = { from, skip: unfinished?.skip ?? 0 };
    this.#reported = this.#fetched;
    this.#first = hasOneRevision(plan.cursor)
      ? this.#ask({ waitMs: 0, timeoutMs: plan.timeoutMs })
      : this.#beginSpread(plan.cursor);
    // A watch that starts now begins with a progress event.
    this.started = this.#first.then(([event]) => from || (event?.revision ?? 0) + 1);
    // The iteration reports the same error.
    this.started.catch(() => undefined);
  }

  /**
   * The position after the last event. Pass it as the option `cursor` to continue without a gap or a repeat, even within a
   * revision. It is defined once `started` has resolved.
   */
  get cursor(): string | undefined {
    const cursor = Watch.cursorOf(this);
    return cursor.marks.some(({ from }) => from === 0) ? undefined : formatCursor(cursor);
  }

  /** The first revision of this key that the watch will report. Call it after `started`, and before the iteration. */
  async firstRevisionOf(key: Uint8Array): Promise<number> {
    return this.#spread?.nextRevisionOf(key) ?? this.started;
  }

  /** Internal: `cursor` without the cost of formatting it. */
  static cursorOf(watch: Watch): Cursor {
    const now = watch.#spread?.cursor ?? cursorAt(watch.#plan, watch.#reported);
    const start = watch.#plan.cursor;
    const isChosen = start.isChosen && hasOneRevision(now) && now.marks[0]?.from === start.marks[0]?.from;
    return isChosen ? { ...now, isChosen } : now;
  }

  /** Internal: whether a revision has been reported only in part. */
  static isMidRevision(watch: Watch): boolean {
    return watch.#spread?.isMidRevision ?? watch.#reported.skip > 0;
  }

  /** Internal: whether a group has yet to answer the first request of a sharded watch. */
  static awaitsFirstPages(watch: Watch): boolean {
    return watch.#spread?.awaitsFirstPages ?? false;
  }

  /** Internal: whether a group has not answered since it failed to. The others may be reporting changes meanwhile. */
  static awaitsGroup(watch: Watch): boolean {
    return watch.#spread?.awaitsGroup ?? false;
  }

  /** Internal: the keys as of the last reported revision. A sharded watch has its own for each group. */
  static list(watch: Watch, revision: number, keysOnly: boolean): Listing {
    const { start, end } = watch.#plan;
    const lanes = watch.#spread?.marks ?? [{ start, end, from: revision + 1, group: ROOT_GROUP }];
    return listLanes(watch.#source, lanes, { ...watch.#plan, keysOnly, signal: watch.#stop.signal });
  }

  /** Stops polling and ends the iteration. Idempotent. */
  close(): void {
    this.#end({ kind: "closed" });
  }

  /** Ends the watch, and makes the iteration throw. */
  fail(reason: Failure): void {
    this.#end({ kind: "failed", error: new KvdError(reason) });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<WatchEvent, void, undefined> {
    // Events leave the list as they are read, so that a waiting watch keeps none alive.
    let unread: WatchEvent[] | undefined;
    const keep = (page: Page): void => {
      unread = page?.toReversed();
    };
    try {
      keep(await this.#unlessEnded(this.#first).catch((error: unknown) => this.#retryStart(error)));
      while (unread !== undefined && !this.#hasEnded()) {
        if (unread.length === 0) keep(await this.#nextPage());
        else if (this.#reports(present(unread.at(-1), "not empty"))) yield present(unread.pop(), "not empty");
        else unread.pop();
      }
    } finally {
      this.close();
    }
  }

  /** Passes an event, and returns whether the reader gets it. */
  #reports(event: WatchEvent): boolean {
    this.#pass(event);
    return event.kind !== "progress" || (this.#plan.progress && !Watch.isMidRevision(this));
  }

  async #unlessEnded(page: Promise<Page>): Promise<Page> {
    try {
      return await page;
    } catch (error) {
      if (this.#hasEnded()) return undefined;
      throw error;
    }
  }

  #retryStart(error: unknown): Promise<Page> {
    if (!this.#plan.retriesStart?.(error)) throw error;
    this.#plan.onOutage?.(error);
    return this.#nextPage();
  }

  #nextPage(): Promise<Page> {
    // Lets the first page be garbage-collected.
    this.#first = Promise.resolve([]);
    const { waitMs, timeoutMs, lateMs = timeoutMs, onOutage } = this.#plan;
    let times: PollTimes = { waitMs, timeoutMs: lateMs };
    const read = async (): Promise<Page> =>
      this.#hasEnded() ? undefined : await (this.#spread?.next(times) ?? this.#ask(times));
    return this.#unlessEnded(
      throughOutages(read, this.#source.timers, this.#stop.signal, (error, isFirst) => {
        if (!isFirst || onOutage === undefined) return;
        times = { waitMs: Math.min(waitMs, OUTAGE_WAIT_MS), timeoutMs };
        onOutage(error);
      }),
    );
  }

  async #ask(times: PollTimes): Promise<readonly WatchEvent[]> {
    const { start, end } = this.#plan;
    const poll = { start, end, ...this.#fetched, ...times };
    try {
      const reply = await pollPage(this.#source, this.#plan, poll, {
        signal: this.#stop.signal,
        mayShare: true,
      });
      this.#fetched = { from: reply.next, skip: reply.skip };
      if (poll.from === 0) this.#reported = this.#fetched;
      const events = eventsOf(reply.events, reply.next);
      if (reply.midDelete) markMidDelete(events);
      return events;
    } catch (error) {
      if (!hasCode(error, "moved")) throw error;
      return this.#beginSpread(cursorAt(this.#plan, this.#fetched));
    }
  }

  #beginSpread(cursor: Cursor): Promise<readonly WatchEvent[]> {
    this.#spread = new SpreadWatch({ ...this.#plan, cursor }, this.#source, this.#stop.signal);
    return this.#spread.first();
  }

  /** Moves the cursor past an event. */
  #pass(event: WatchEvent): void {
    if (this.#spread !== undefined) return this.#spread.pass(event);
    const { revision } = event;
    const { from, skip } = this.#reported;
    if (event.kind !== "progress" && !event.endsRevision)
      this.#reported = { from: revision, skip: revision === from ? skip + 1 : 1 };
    else if (revision >= from) this.#reported = { from: revision + 1, skip: 0 };
  }

  /** Throws if the watch has failed. */
  #hasEnded(): boolean {
    if (this.#phase.kind === "failed") throw this.#phase.error;
    return this.#phase.kind === "closed";
  }

  #end(phase: Phase): void {
    if (this.#phase.kind !== "open") return;
    this.#phase = phase;
    this.#stop.abort();
    this.#onEnd();
  }
}
