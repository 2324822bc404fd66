import { keyAfter } from "../../core/base/bytes.ts";
import { type Failure, failure, KvdError } from "../../core/base/errors.ts";
import { invalidKeyReason, invalidRangeReason } from "../../core/kv/arguments/invalid-reasons.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { consistencyOf } from "../arguments/freshness.ts";
import { bytesOf, intervalOf } from "../arguments/key-bytes.ts";
import { misuse, positiveRevision } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import { atOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import type { WatchOptions } from "../options.ts";
import { CurrentWatch } from "./current-watch.ts";
import { Watch } from "./watch.ts";
import { parseCursor } from "./watch-cursor.ts";
import { cursorAt } from "./watch-position.ts";

const WAIT_MS = 5_000;

/** Tracks a client's watches. */
export class Watches {
  readonly #caller: Caller;
  readonly #open = new Set<Watch | CurrentWatch>();
  readonly #hasConnected: () => boolean;
  #isClosed = false;

  constructor(caller: Caller, hasConnected: () => boolean) {
    this.#hasConnected = hasConnected;
    this.#caller = caller;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Throws a KvdError for invalid options. */
  begin(options: WatchOptions): Watch {
    const consistency = consistencyOf(options, READ_NAMES.watch);
    const { signal, from, cursor } = options;
    if (from !== undefined && cursor !== undefined) throw misuse("from and cursor are mutually exclusive");
    const interval = watchedInterval(options);
    const start =
      cursor === undefined
        ? {
            ...cursorAt(interval, { from: from === undefined ? 0 : positiveRevision(from), skip: 0 }),
            isChosen: true,
          }
        : parseCursor(String(cursor).trim(), interval);
    let restores: number | undefined;
    const plan = {
      ...interval,
      ...atOf(options, "from", "cursor"),
      cursor: start,
      previous: options.previous ?? false,
      progress: options.progress ?? false,
      waitMs: options.waitMs ?? WAIT_MS,
      timeoutMs: options.timeoutMs ?? this.#caller.timeoutMs,
      lateMs: options.lateMs,
      consistency,
      onOutage: options.onOutage,
      isResumed: start.isChosen !== true,
      wasRestored: (): boolean => {
        restores ??= this.#caller.restores;
        return restores !== this.#caller.restores;
      },
      // Without a fixed position, a late start would silently skip changes.
      ...((from ?? cursor) !== undefined && { retriesStart: this.#retriesStart(options) }),
    };
    return this.#keep(signal, (onEnd) => new Watch(plan, this.#caller, onEnd));
  }

  /** Like `begin`, for a watch that reports the current keys first. */
  beginNow(options: WatchOptions): CurrentWatch {
    const source = {
      watch: (inner: WatchOptions) => this.begin(inner),
      retriesStart: this.#retriesStart(options),
      timers: this.#caller.timers,
    };
    return this.#keep(options.signal, (onEnd) => new CurrentWatch(options, source, onEnd));
  }

  /** A client that has never connected may have wrong endpoints, so its watches fail fast. */
  #retriesStart({ timeoutMs }: WatchOptions): (error: unknown) => error is KvdError {
    return (error): error is KvdError =>
      error instanceof KvdError &&
      error.failure.retryable &&
      timeoutMs === undefined &&
      !this.#isClosed &&
      this.#hasConnected();
  }

  #keep<Kept extends Watch | CurrentWatch>(
    signal: AbortSignal | undefined,
    open: (onEnd: () => void) => Kept,
  ): Kept {
    const close = (): void => watch.close();
    const watch = open(() => {
      this.#open.delete(watch);
      signal?.removeEventListener("abort", close);
    });
    this.#open.add(watch);
    signal?.addEventListener("abort", close);
    if (signal?.aborted === true) close();
    return watch;
  }

  /** Makes every iteration throw, so that readers do not mistake this for a normal end. */
  failAll(): void {
    this.#isClosed = true;
    const reason = failure("unavailable", "not_applied", "the client was closed");
    for (const watch of this.#open) watch.fail(reason);
  }
}

/** The interval of a key, a prefix or a range. Throws `bad_request` for an invalid one. */
export function watchedInterval(
  options: Pick<WatchOptions, "key" | "prefix" | "start" | "end">,
): KeyInterval {
  if (options.key === undefined) {
    const interval = intervalOf(options);
    refuse(invalidRangeReason(interval));
    return interval;
  }
  if (options.prefix !== undefined || options.start !== undefined || options.end !== undefined)
    throw misuse("key cannot be combined with prefix, start or end");
  const key = bytesOf(options.key);
  refuse(invalidKeyReason(key));
  return { start: key, end: keyAfter(key) };
}

function refuse(reason: Failure | undefined): void {
  if (reason !== undefined) throw new KvdError(reason);
}
