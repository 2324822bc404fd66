// A watch with `now` keeps its reader's copy of a range true. It begins an ordinary watch, lists the keys as they were just
// before that one's first revision, and then passes its events on. If the history has been compacted past it, it does the
// same again, and reports only how the new list differs from what the reader knows. For that it remembers each key's revision.

import { type Failure, hasCode, KvdError } from "../../core/base/errors.ts";
import type { Timers } from "../../core/base/seams.ts";
import { pauseForOutage } from "../../core/calls/outages.ts";
import { keyText, textBytes } from "../../core/kv/key-text.ts";
import { bytesOf, withOwnKeys } from "../arguments/key-bytes.ts";
import { misuse } from "../arguments/misuse.ts";
import type { Bytes, GetOptions, RangeOptions, WatchOptions } from "../options.ts";
import type { GetReply, RangePage, WatchEvent } from "../replies.ts";
import type { Watch } from "./watch.ts";

/** With more than this in keys, the watch forgets them, and throws `compacted` like any other. */
const KNOWN_BYTES_MAX = 128 * 2 ** 20;
const ENTRY_BYTES = 64;
/** A list does not tell how a key has come to be. */
const LISTED = {
  previousRevision: 0,
  time: undefined,
  author: undefined,
  previous: undefined,
  endsRevision: true,
} as const;

type Item = Pick<RangePage["items"][number], "key" | "record">;
type Events = AsyncGenerator<WatchEvent, void, undefined>;

/** The methods of a client that such a watch uses. */
export interface CurrentSource {
  watch(options: WatchOptions): Watch;
  get(key: Bytes, options: GetOptions): Promise<GetReply>;
  scan(options: RangeOptions): AsyncIterable<Item>;
}

/** A watch that begins with the current keys, and catches up by itself after a compaction. It can be iterated once. */
export class CurrentWatch implements AsyncIterable<WatchEvent> {
  /** Resolves to the first revision after the initial keys. Rejects with a KvdError if no node answers in time. */
  readonly started: Promise<number>;
  readonly #source: CurrentSource;
  readonly #options: WatchOptions;
  readonly #timers: Timers;
  #watch: Watch;
  /** The last reported revision of each key that exists. */
  #known: Map<string, number> | undefined = new Map();
  #knownBytes = 0;
  #isListing = true;
  #isInitial = true;
  readonly #stop = new AbortController();
  readonly #onEnd: () => void;
  #failure: KvdError | undefined;

  /** Throws a KvdError for invalid options. */
  constructor(options: WatchOptions, source: CurrentSource, timers: Timers, onEnd: () => void) {
    if ((options.from ?? options.at ?? options.cursor) !== undefined)
      throw misuse("now begins with the current keys, so it excludes from, at and cursor");
    this.#options = { ...withOwnKeys(options), signal: this.#stop.signal };
    this.#source = source;
    this.#timers = timers;
    this.#onEnd = onEnd;
    this.#watch = source.watch(this.#options);
    this.started = this.#watch.started;
  }

  /** As `Watch.cursor`. Undefined while keys are being listed. */
  get cursor(): string | undefined {
    return this.#isListing ? undefined : this.#watch.cursor;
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
            this.#remember(event);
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
    const isOutage =
      this.#isListing && !this.#isInitial && error instanceof KvdError && error.failure.retryable;
    if (this.#known === undefined || !(isOutage || hasCode(error, "compacted"))) throw error;
    if (isOutage) this.#options.onOutage?.(error);
    this.#watch.close();
    if (this.#isListing) await pauseForOutage(this.#timers, this.#stop.signal);
    this.#isListing = true;
    this.#watch = this.#source.watch(this.#options);
  }

  async *#listAndFollow(): Events {
    const watch = this.#watch;
    const listed = { ...LISTED, ...(this.#isInitial && ({ initial: true } as const)) };
    const missing = new Set(this.#known?.keys());
    for await (const { key, record } of this.#list((await watch.started) - 1)) {
      const [name, revision] = [keyText(key), record.modRevision];
      missing.delete(name);
      // The watch itself reports a key that has changed since it began.
      if (this.#known?.get(name) !== revision && revision < (await watch.firstRevisionOf(key)))
        yield { kind: "put", key, record, revision, ...listed };
    }
    for (const key of Array.from(missing, textBytes))
      yield { kind: "delete", key, revision: (await watch.firstRevisionOf(key)) - 1, ...listed };
    this.#isListing = false;
    this.#isInitial = false;
    yield* watch;
  }

  async *#list(revision: number): AsyncIterable<Item> {
    const { key, previous, progress, onOutage, from, cursor, ...range } = this.#options;
    // Groups have no common revision to read at.
    const options = revision === 0 || this.#watch.cursor !== undefined ? range : { ...range, revision };
    if (key === undefined) return yield* this.#source.scan(options);
    const { record } = await this.#source.get(key, options);
    if (record !== undefined) yield { key: bytesOf(key), record };
  }

  #remember(event: WatchEvent): void {
    const known = this.#known;
    if (known === undefined || event.kind === "progress") return;
    const { size } = known;
    if (event.kind === "put") known.set(keyText(event.key), event.revision);
    else known.delete(keyText(event.key));
    this.#knownBytes += (known.size - size) * (event.key.length + ENTRY_BYTES);
    if (this.#knownBytes > KNOWN_BYTES_MAX) this.#known = undefined;
  }
}
