import { type Failure, KvdError } from "../base/errors.ts";
import { EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX } from "../base/limits.ts";
import type { Timers } from "../base/seams.ts";
import type { KeyInterval } from "../kv/key-record.ts";
import type { Consistency, EventItem, ReplyBody, Request } from "../wire/client-messages.ts";
import type { KeyChange, WatchEvent } from "./replies.ts";

/** How long a node waits for a change before it reports progress. */
const WAIT_MS = 5_000;
/** The pause before a failed poll is retried. */
const PAUSE_MS = 250;

export type WatchPage = Extract<ReplyBody, { kind: "events" }>;

/** One long-poll request of a watch. */
export interface Poll {
  readonly request: (id: number, timeoutMs: number) => Request;
  /** Includes `waitMs`. */
  readonly timeoutMs: number;
  /** For how long the node may wait before it answers. */
  readonly waitMs: number;
  readonly signal: AbortSignal;
}

export interface WatchDeps {
  /** One page, from whichever node can give it; rejects with a KvdError. */
  readonly ask: (poll: Poll) => Promise<WatchPage>;
  readonly timers: Timers;
  /** How the current revision is read for a watch that starts now. */
  readonly consistency: () => Consistency;
}

export interface WatchPlan extends KeyInterval {
  /** The first revision to report; 0 means the next one. */
  readonly from: number;
  readonly previous: boolean;
  readonly progress: boolean;
  /** The timeout of the first reply. After that, the watch retries indefinitely. */
  readonly timeoutMs: number;
}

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
  readonly #deps: WatchDeps;
  readonly #stop = new AbortController();
  readonly #onEnd: () => void;
  #phase: Phase = { kind: "open" };
  #first: Promise<readonly WatchEvent[]>;
  #from: number;
  #skip = 0;

  /** `onEnd` is called once, when it has ended for whatever reason. */
  constructor(plan: WatchPlan, deps: WatchDeps, onEnd: () => void) {
    this.#plan = plan;
    this.#deps = deps;
    this.#onEnd = onEnd;
    this.#from = plan.from;
    this.#first = this.#ask(0, plan.timeoutMs);
    this.started = this.#first.then(([event]) => this.#startOf(event));
    // The iteration reports the same error.
    this.started.catch(() => undefined);
  }

  /** Stops polling and ends the iteration. Idempotent. */
  close(): void {
    this.#end({ kind: "closed" });
  }

  /** Ends it, and makes the iteration throw. */
  fail(reason: Failure): void {
    this.#end({ kind: "failed", error: new KvdError(reason) });
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<WatchEvent, void, undefined> {
    try {
      for (let page = await this.#firstPage(); page !== undefined; page = await this.#nextPage()) {
        for (const event of page) {
          if (this.#hasEnded()) return;
          if (event.kind !== "progress" || this.#plan.progress) yield event;
        }
      }
    } finally {
      this.close();
    }
  }

  async #firstPage(): Promise<readonly WatchEvent[] | undefined> {
    try {
      return await this.#first;
    } catch (error) {
      if (this.#hasEnded()) return undefined;
      throw error;
    }
  }

  async #nextPage(): Promise<readonly WatchEvent[] | undefined> {
    // Lets the first page be garbage-collected.
    this.#first = Promise.resolve([]);
    while (!this.#hasEnded()) {
      try {
        return await this.#ask(WAIT_MS, WAIT_MS + this.#plan.timeoutMs);
      } catch (error) {
        if (this.#hasEnded()) return undefined;
        if (!(error instanceof KvdError) || !error.failure.retryable) throw error;
        await this.#pause();
      }
    }
    return undefined;
  }

  async #ask(waitMs: number, timeoutMs: number): Promise<readonly WatchEvent[]> {
    const { start, end, previous } = this.#plan;
    const page = { limit: EVENTS_PAGE_MAX, bytesMax: EVENTS_PAGE_BYTES_MAX, waitMs };
    const [from, skip] = [this.#from, this.#skip];
    const request = (id: number, leftMs: number): Request => {
      const consistency = this.#deps.consistency();
      return {
        kind: "watch",
        id,
        timeoutMs: leftMs,
        start,
        end,
        from,
        skip,
        previous,
        ...page,
        consistency,
      };
    };
    const reply = await this.#deps.ask({ request, timeoutMs, waitMs, signal: this.#stop.signal });
    this.#from = reply.next;
    this.#skip = reply.skip;
    return eventsOf(reply.events, reply.next);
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

  #pause(): Promise<void> {
    const { signal } = this.#stop;
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        signal.removeEventListener("abort", end);
        resolve();
      };
      const timer = this.#deps.timers.after(PAUSE_MS, end);
      signal.addEventListener("abort", end);
    });
  }

  #end(phase: Phase): void {
    if (this.#phase.kind !== "open") return;
    this.#phase = phase;
    this.#stop.abort();
    this.#onEnd();
  }
}

/** An empty page becomes a progress event. */
function eventsOf(items: readonly EventItem[], next: number): readonly WatchEvent[] {
  if (items.length === 0) return [{ kind: "progress", revision: next - 1 }];
  return items.map((item, index) => {
    const endsRevision = (items[index + 1]?.revision ?? next) > item.revision;
    return { ...changeOf(item), previous: item.previous, endsRevision };
  });
}

export function changeOf({ key, revision, previousRevision, record }: EventItem): KeyChange {
  if (record === undefined) return { kind: "delete", key, revision, previousRevision };
  return { kind: "put", key, revision, previousRevision, record };
}
