import { toHex } from "../../core/base/bytes.ts";
import { type Failure, hasCode, KvdError } from "../../core/base/errors.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { throughOutages } from "../../core/calls/outages.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import type { KeyChange, WatchEvent } from "../replies.ts";
import { type Listing, listLanes } from "./listing.ts";
import { SpreadWatch } from "./spread-watch.ts";
import type { WatchPlan, WatchSource } from "./watch-poll.ts";
import { eventsOf, markMidDelete, pollPage, WAIT_MS } from "./watch-poll.ts";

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
  #from: number;
  #skip = 0;
  /** Used once the root group reports that it does not own all the keys. */
  #spread: SpreadWatch | undefined;
  /** Changes already reported for incomplete revisions. They are redelivered if the keys are split meanwhile. */
  readonly #partial = new Map<string, number>();

  /** `onEnd` is called exactly once when the watch ends. */
  constructor(plan: WatchPlan, source: WatchSource, onEnd: () => void) {
    this.#plan = plan;
    this.#source = source;
    this.#onEnd = onEnd;
    this.#from = plan.from;
    this.#first = plan.position === undefined ? this.#ask(0) : this.#beginSpread().first();
    this.started = this.#first.then(([event]) => this.#startOf(event));
    // The iteration reports the same error.
    this.started.catch(() => undefined);
  }

  /**
   * Where to resume after the last complete revision that was reported: pass it as the option `cursor`. Undefined
   * unless the watch spans several tags of a sharded prefix; such a watch cannot be resumed from a revision. Read it
   * after `started`.
   */
  get cursor(): string | undefined {
    return this.#spread?.cursor;
  }

  /** The first revision of this key that the watch will report. Call it after `started`, and before the iteration. */
  async firstRevisionOf(key: Uint8Array): Promise<number> {
    return this.#spread?.nextRevisionOf(key) ?? this.started;
  }

  /** Internal: whether some revision has been reported only in part. */
  static isMidRevision(watch: Watch): boolean {
    return watch.#partial.size > 0;
  }

  /** Internal: whether the cursor of a sharded watch is past this change. */
  static hasPassed(watch: Watch, { key, revision }: KeyChange): boolean {
    return (watch.#spread?.nextRevisionOf(key) ?? 0) > revision;
  }

  /** Internal: names the keys and the group of the last event's page, if there is a cursor. Equal names have the same changes. */
  static laneName(watch: Watch): string | undefined {
    const lane = watch.#spread?.lane;
    return (
      lane &&
      [lane.group, lane.scope?.shards.toString(16), toHex(lane.start), lane.end && toHex(lane.end)].join()
    );
  }

  /** Internal: whether a group has yet to answer the first request of a sharded watch. */
  static awaitsFirstPages(watch: Watch): boolean {
    return watch.#spread?.awaitsFirstPages ?? false;
  }

  /** Internal: the keys as of the last reported revision. A sharded watch has its own for each group. */
  static list(watch: Watch, revision: number, keysOnly: boolean): Listing {
    const { start, end } = watch.#plan;
    const lanes = watch.#spread?.marks ?? [{ start, end, from: revision + 1, group: ROOT_GROUP }];
    return listLanes(watch.#source, lanes, { ...watch.#plan, keysOnly, signal: watch.#stop.signal });
  }

  /** Internal: declares that a new watch continues an earlier one, as a watch with a cursor does. */
  static markResumed(watch: Watch): void {
    watch.#plan.isResumed = true;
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
    try {
      for (
        let page = await this.#unlessEnded(this.#first).catch((error: unknown) => this.#retryStart(error));
        page !== undefined;
        page = await this.#nextPage()
      ) {
        for (const event of page) {
          if (this.#hasEnded()) return;
          this.#spread?.pass(event);
          if (event.kind === "progress") this.#endRevision(event.revision);
          if (event.kind === "progress" ? this.#plan.progress : this.#isNew(event)) yield event;
        }
      }
    } finally {
      this.close();
    }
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
    const read = async (): Promise<Page> =>
      this.#hasEnded() ? undefined : await (this.#spread?.next() ?? this.#ask(WAIT_MS));
    return this.#unlessEnded(
      throughOutages(read, this.#source.timers, this.#stop.signal, (error, isFirst) => {
        if (isFirst) this.#plan.onOutage?.(error);
      }),
    );
  }

  async #ask(waitMs: number): Promise<readonly WatchEvent[]> {
    const { start, end } = this.#plan;
    const poll = { start, end, from: this.#from, skip: this.#skip, waitMs };
    try {
      const reply = await pollPage(this.#source, this.#plan, poll, { signal: this.#stop.signal });
      this.#from = reply.next;
      this.#skip = reply.skip;
      const events = eventsOf(reply.events, reply.next);
      if (reply.midDelete) markMidDelete(events);
      return events;
    } catch (error) {
      if (!hasCode(error, "moved")) throw error;
      return this.#beginSpread().first();
    }
  }

  #beginSpread(): SpreadWatch {
    this.#spread = new SpreadWatch(this.#plan, this.#source, { from: this.#from, signal: this.#stop.signal });
    return this.#spread;
  }

  #isNew({ key, revision, endsRevision }: Exclude<WatchEvent, { kind: "progress" }>): boolean {
    if (endsRevision && this.#partial.size === 0) return true;
    const text = keyText(key);
    const isNew = this.#partial.get(text) !== revision;
    if (!endsRevision) this.#partial.set(text, revision);
    else this.#endRevision(revision);
    return isNew;
  }

  #endRevision(revision: number): void {
    for (const [key, at] of this.#partial)
      if ((this.#spread?.nextRevisionOf(textBytes(key)) ?? revision + 1) > at) this.#partial.delete(key);
  }

  /** The requested revision, or else the one after the store's revision at the start. */
  #startOf(first: WatchEvent | undefined): number {
    if (this.#plan.from > 0) return this.#plan.from;
    return first === undefined ? this.#from : first.revision + 1;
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
