// A watch with `now` maintains a live copy. It starts an ordinary watch, lists the keys as of that watch's position, and then
// forwards its events. After a compaction it starts over, and reports only how the new listing differs from the copy.
//
// The reader may publish its copy at `endsRevision` and at progress events, so both appear only where the copy is a state that
// the store had. That is often known only afterwards, as at the end of a listing, so the latest change is held back until then.

import { type Failure, hasCode, KvdError } from "../../core/base/errors.ts";
import type { Timers } from "../../core/base/seams.ts";
import { pauseForOutage, throughOutages } from "../../core/calls/outages.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import { misuse } from "../arguments/misuse.ts";
import { ownCopy } from "../arguments/own-copy.ts";
import type { WatchOptions } from "../options.ts";
import type { WatchEvent } from "../replies.ts";
import { fingerprintOf, KnownKeys } from "./known-keys.ts";
import { Watch } from "./watch.ts";
import { formatCursor } from "./watch-cursor.ts";
import { midDeletePosition } from "./watch-poll.ts";
import type { Cursor } from "./watch-position.ts";

/** A listing does not include the change that produced each key. */
const LISTED = {
  previousRevision: 0,
  time: undefined,
  author: undefined,
  previous: undefined,
  endsRevision: false,
} as const;

type Change = Exclude<WatchEvent, { kind: "progress" }>;
type Events = AsyncGenerator<WatchEvent, void, undefined>;

interface CurrentSource {
  readonly timers: Timers;
  watch(options: WatchOptions): Watch;
  /** Whether the iteration retries after `started` has rejected with this error. */
  retriesStart(error: unknown): boolean;
}

/** A watch that starts with the current keys and resynchronizes after a compaction. It can be iterated once. */
export class CurrentWatch implements AsyncIterable<WatchEvent> {
  /** See `Watch.started`. It resolves before the keys are listed, so it does not signal that the copy is ready. */
  readonly started: Promise<number>;
  readonly #source: CurrentSource;
  readonly #options: WatchOptions;
  readonly #wantsProgress: boolean;
  readonly #known = new KnownKeys();
  #watch: Watch;
  #held: { readonly change: Change; readonly cursor: Cursor | undefined } | undefined;
  #cursor: Cursor | undefined;
  #isInitial = true;
  readonly #stop = new AbortController();
  readonly #onEnd: () => void;
  #failure: KvdError | undefined;

  /** Throws a KvdError for invalid options. */
  constructor(options: WatchOptions, source: CurrentSource, onEnd: () => void) {
    if ((options.from ?? options.at ?? options.cursor) !== undefined)
      throw misuse("now starts with the current keys, so it cannot be combined with from, at or cursor");
    this.#options = ownCopy({ ...options, progress: true, signal: this.#stop.signal });
    this.#source = source;
    this.#wantsProgress = options.progress ?? false;
    this.#onEnd = onEnd;
    this.#watch = source.watch(this.#options);
    this.started = this.#watch.started;
  }

  /** See `Watch.cursor`. Undefined while keys are being listed. */
  get cursor(): string | undefined {
    return this.#cursor && formatCursor(this.#cursor);
  }

  /** Internal: see `Watch.awaitsGroup`. */
  static awaitsGroup(watch: CurrentWatch): boolean {
    return Watch.awaitsGroup(watch.#watch);
  }

  /** Ends the iteration. Idempotent. */
  close(): void {
    this.#stop.abort();
    this.#onEnd();
  }

  /** Ends the watch, and makes the iteration throw. */
  fail(reason: Failure): void {
    this.#failure = new KvdError(reason);
    this.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  async *[Symbol.asyncIterator](): Events {
    const { signal } = this.#stop;
    try {
      while (!signal.aborted) {
        try {
          for await (const event of this.#listAndFollow()) {
            if (signal.aborted) break;
            yield event;
          }
        } catch (error) {
          if (!signal.aborted) await this.#beginAgain(error);
        }
      }
      if (this.#failure !== undefined) throw this.#failure;
    } finally {
      this.close();
    }
  }

  async #beginAgain(error: unknown): Promise<void> {
    if (this.#known.records === undefined || !hasCode(error, "compacted")) throw error;
    this.#watch.close();
    this.#cursor = undefined;
    await pauseForOutage(this.#source.timers, this.#stop.signal);
    this.#watch = this.#source.watch(this.#options);
  }

  /** Resolves to the inner watch's first revision, recreating the watch until it starts. */
  #start(): Promise<number> {
    let hasFailed = false;
    const start = (): Promise<number> => {
      if (hasFailed) this.#watch = this.#source.watch(this.#options);
      return this.#watch.started;
    };
    return throughOutages(start, this.#source.timers, this.#stop.signal, (error, isFirst) => {
      if (this.#watch.started === this.started && !this.#source.retriesStart(error)) throw error;
      hasFailed = true;
      this.#watch.close();
      if (isFirst) this.#options.onOutage?.(error);
    });
  }

  async *#listAndFollow(): Events {
    for await (const change of this.#differences((await this.#start()) - 1)) yield* this.#hold(change);
    this.#known.needsVerifying = false;
    const watch = this.#watch;
    // The first event is a progress event, which completes the listing.
    for await (const event of watch) {
      if (event.kind !== "progress") yield* this.#hold(event, Watch.cursorOf(watch));
      const midDelete = midDeletePosition(event);
      if (midDelete !== undefined) this.#known.needsVerifying = true;
      // Verification lists all keys, so it runs at most once per page.
      if (midDelete === "inner" || Watch.isMidRevision(watch)) continue;
      if (await this.#known.awaitsDeletes(() => Watch.list(watch, event.revision, true))) continue;
      const released = this.#release(true);
      this.#cursor = Watch.cursorOf(watch);
      yield* released;
      if (event.kind === "progress" && this.#wantsProgress)
        yield this.#isInitial ? { ...event, ready: true } : event;
      this.#isInitial = false;
    }
  }

  /** Yields the changes that bring the copy up to the inner watch's start revision. */
  async *#differences(revision: number): AsyncIterable<Change> {
    const listed = { ...LISTED, ...(this.#isInitial && ({ initial: true } as const)) };
    const missing = new Set(this.#known.records?.keys());
    for await (const { key, record } of Watch.list(this.#watch, revision, false)) {
      const name = keyText(key);
      missing.delete(name);
      if (this.#known.records?.get(name) !== fingerprintOf(record))
        yield { kind: "put", key, record, revision: record.modRevision, ...listed };
    }
    for (const key of Array.from(missing, textBytes))
      yield { kind: "delete", key, revision: (await this.#watch.firstRevisionOf(key)) - 1, ...listed };
  }

  /** Buffers a change and returns the previously buffered one. */
  #hold(change: Change, cursor?: Cursor): readonly Change[] {
    const released = this.#release(false);
    this.#known.apply(change);
    this.#held = { change, cursor };
    return released;
  }

  #release(endsRevision: boolean): readonly Change[] {
    const held = this.#held;
    this.#held = undefined;
    if (held === undefined) return [];
    this.#cursor = held.cursor;
    return [Object.assign(held.change, { endsRevision })];
  }
}
