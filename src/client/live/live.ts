// A live value follows the states of a watch with `now`, and validates each one. It skips none, even when it is behind: the
// last good value is then the same in every process. Only the application ends it. If the watch fails, as after the rotation of
// a key, a new one takes over.

import { copyBytes } from "../../core/base/bytes.ts";
import { failure, KvdError } from "../../core/base/errors.ts";
import type { Clock, Timers } from "../../core/base/seams.ts";
import { utf8Text } from "../../core/base/text/utf8.ts";
import { pause, pauseBeforeRetry } from "../../core/calls/pause.ts";
import { shownKey } from "../../core/kv/key-text.ts";
import { bytesOf } from "../arguments/key-bytes.ts";
import { misuse, type Names, shown, validateOptions } from "../arguments/misuse.ts";
import { ownCopy } from "../arguments/own-copy.ts";
import type { Bytes } from "../options.ts";
import { json } from "../text.ts";
import { CurrentWatch } from "../watches/current-watch.ts";
import { type Item, type State, States } from "../watches/states.ts";
import type { Watches } from "../watches/watches.ts";
import { parserOf, type Schema } from "./schema.ts";
import { refuseOpenPrefix, treeOf } from "./tree-keys.ts";

/** Either `key` or `prefix` is required. */
export interface LiveOptions<Value> {
  /** The schema gets this key's value, or undefined while the key is absent. */
  readonly key?: Bytes;
  /** The schema gets an object with the keys of this prefix, nested at each `/`. */
  readonly prefix?: Bytes;
  readonly schema: Schema<Value>;
  /** How each value is read; by default `json` for a key, and `text` for a prefix. What is not UTF-8 stays a Uint8Array. */
  readonly format?: "json" | "text";
  /** If no quorum responds in time, starts with what one node has. `isCurrent` is then false. */
  readonly allowStale?: boolean;
  /** Puts the validator's messages into errors. They may quote values, so by default an error only names the settings. */
  readonly showValues?: boolean;
  /** Called for an invalid change, and at the start of an outage or a loss of access. It must not throw. By default, the process emits a warning. */
  readonly onError?: (error: KvdError) => void;
  /** How long to wait for the cluster at the start. */
  readonly timeoutMs?: number;
  /** Ends the updates, like `close`. */
  readonly signal?: AbortSignal;
}

const NAMES: Names<LiveOptions<unknown>> = {
  key: true,
  prefix: true,
  schema: true,
  format: true,
  allowStale: "flag",
  showValues: "flag",
  onError: "function",
  timeoutMs: "timeout",
  signal: "signal",
};

/** A backlog is validated in slices of this length, so that timers run in between and locks are renewed. */
const SLICE_MS = 10;

/** Together with the wait of a poll, this bounds the time until an outage is noticed. */
const LATE_MS = 5_000;
/** A refused watch needs a new key or permission, which takes a while. */
const REOPEN_MS = 1_000;

/** Makes a value of a state, or throws if that is invalid. */
export type StateReader<Value> = (state: State) => Value | Promise<Value>;
export interface FollowOptions extends Omit<LiveOptions<unknown>, "schema"> {
  /** Whether a write counts as a change even if the values stay the same. */
  readonly wantsEveryChange?: boolean;
}

interface LiveSource {
  readonly watches: Watches;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly warn?: ((message: string) => void) | undefined;
}

/** A validated value that follows a key or a prefix. It keeps the process running until it is closed. */
export class Live<Value> implements AsyncIterable<Value> {
  readonly #source: LiveSource;
  readonly #options: FollowOptions;
  readonly #read: StateReader<Value>;
  readonly #states = new States();
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  readonly #report: (error: KvdError) => void;
  #good: { readonly value: Value; readonly revision: number | undefined } | undefined;
  #invalid: KvdError | undefined;
  #outage: KvdError | undefined;
  #end: { readonly error?: unknown } | undefined;
  readonly #waiting: (() => void)[] = [];

  private constructor(source: LiveSource, options: FollowOptions, read: StateReader<Value>) {
    this.#source = source;
    this.#options = options;
    this.#read = read;
    this.#signal = AbortSignal.any([this.#stop.signal, ...(options.signal ? [options.signal] : [])]);
    this.#report = options.onError ?? (({ message }) => source.warn?.(message));
  }

  /** Resolves once there is a first value. */
  static async open<Value>(source: LiveSource, options: LiveOptions<Value>): Promise<Live<Value>> {
    validateOptions("option", options, NAMES);
    return Live.ofStates(source, options, schemaReader(options));
  }

  /** Like `open`, with a reader in place of a schema. */
  static async ofStates<Value>(
    source: LiveSource,
    options: FollowOptions,
    read: StateReader<Value>,
  ): Promise<Live<Value>> {
    const { key, prefix, allowStale } = options;
    if ((key === undefined) === (prefix === undefined)) throw misuse("pass either a key or a prefix");
    if (prefix !== undefined) refuseOpenPrefix(bytesOf(prefix));
    const live = new Live(source, ownCopy({ ...options }), read);
    try {
      await live.#start("linearizable");
    } catch (error) {
      if (!allowStale || !(error instanceof KvdError && error.failure.retryable)) throw error;
      await live.#start("sequential", error);
    }
    return live;
  }

  /** The latest valid value. */
  get value(): Value {
    return this.#good?.value as Value;
  }

  /** A revision at which the keys had this value. Undefined if they span the groups of a sharded prefix. */
  get revision(): number | undefined {
    return this.#good?.revision;
  }

  /** Why the stored state is not in use: `bad_value` from an invalid change until the next valid one. */
  get error(): KvdError | undefined {
    return this.#invalid;
  }

  /** False from five to ten seconds into an outage until all keys are followed again, while access is refused, and after `close`. */
  get isCurrent(): boolean {
    return this.#outage === undefined && this.#end === undefined;
  }

  /** Stops the updates, and ends every iteration. `value` remains. Idempotent. */
  close(): void {
    this.#finish({});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  /**
   * Yields the value now, and after each valid change. A slow reader gets only the latest. Throws if the client is
   * closed. Leaving the loop does not stop the updates.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<Value, void, undefined> {
    for (let seen: unknown; this.#end === undefined;) {
      if (seen === this.#good) await new Promise<void>((resolve) => this.#waiting.push(resolve));
      else {
        seen = this.#good;
        yield this.value;
      }
    }
    if ("error" in this.#end) throw this.#end.error;
  }

  async #start(consistency: "linearizable" | "sequential", outage?: KvdError): Promise<void> {
    const watch = this.#watch(consistency);
    const states = this.#states.of(watch);
    try {
      const { value: first } = await states.next();
      if (first === undefined) throw this.#options.signal?.reason;
      this.#good = { value: await this.#valueOf(first), revision: first.revision };
      if (outage !== undefined) this.#onOutage(outage);
      void this.#follow(watch, states);
    } catch (error) {
      watch.close();
      throw error;
    }
  }

  #watch(consistency: "linearizable" | "sequential"): CurrentWatch {
    const { key, prefix = "", timeoutMs } = this.#options;
    return this.#source.watches.beginNow({
      ...(key === undefined ? { prefix } : { key }),
      ...(timeoutMs !== undefined && { timeoutMs }),
      signal: this.#signal,
      consistency,
      progress: true,
      lateMs: LATE_MS,
      onOutage: (error) => this.#onOutage(error),
    });
  }

  #onOutage(error: KvdError): void {
    if (this.#good === undefined) throw error;
    const isNew = this.#outage?.failure.retryable !== error.failure.retryable;
    this.#outage = error;
    if (isNew) this.#report(error);
  }

  async #follow(first: CurrentWatch, firstStates: AsyncIterable<State>): Promise<void> {
    const { watches, timers } = this.#source;
    for (let [watch, states] = [first, firstStates]; ; states = this.#states.of(watch)) {
      try {
        await this.#takeAll(watch, states);
        return this.#finish({});
      } catch (error) {
        if (!(error instanceof KvdError)) throw error;
        if (!watches.isClosed) {
          this.#onOutage(error);
          await pauseBeforeRetry(timers, REOPEN_MS, this.#signal);
        }
        if (watches.isClosed) return this.#finish({ error });
        watch = this.#watch("linearizable");
      }
    }
  }

  async #takeAll(watch: CurrentWatch, states: AsyncIterable<State>): Promise<void> {
    const { clock, timers } = this.#source;
    let busyMs = 0;
    for await (const state of states) {
      if (!CurrentWatch.awaitsGroup(watch)) this.#outage = undefined;
      const startMs = clock.nowMs();
      if (state.isNew || (this.#options.wantsEveryChange && state.change?.time)) await this.#take(state);
      busyMs += clock.nowMs() - startMs;
      if (busyMs < SLICE_MS) continue;
      busyMs = 0;
      await pause(timers, 0);
    }
  }

  async #take(state: State): Promise<void> {
    try {
      const value = await this.#valueOf(state);
      if (this.#end !== undefined) return;
      this.#good = { value, revision: state.revision };
      this.#invalid = undefined;
      this.#wake();
    } catch (error) {
      this.#invalid = error as KvdError;
      this.#report(this.#invalid);
    }
  }

  /** Rejects with `bad_value`. */
  async #valueOf(state: State): Promise<Value> {
    try {
      return await this.#read(state);
    } catch (cause) {
      const { items, revision } = state;
      const { key, prefix = "" } = this.#options;
      const what = `${shownKey(bytesOf(key ?? prefix))} is ${items.size === 0 ? "empty" : "invalid"}${revision ? ` at revision ${revision}` : ""}`;
      const message = `${what}: ${cause instanceof Error ? cause.message : cause}`;
      throw Object.assign(new KvdError(failure("bad_value", "not_applied", message)), { cause });
    }
  }

  #finish(end: { readonly error?: unknown }): void {
    this.#end ??= end;
    this.#stop.abort();
    this.#wake();
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

/** Throws `bad_request` for an invalid format or schema. */
function schemaReader<Value>(options: LiveOptions<Value>): StateReader<Value> {
  const { prefix, format = prefix === undefined ? "json" : "text", showValues = false } = options;
  if (format !== "json" && format !== "text")
    throw misuse(`format is ${shown(format)}; expected json or text`);
  const parse = parserOf(options.schema, showValues);
  const read = (item: Item | undefined): unknown =>
    format === "json" ? json(item) : item && (utf8Text(item.value) ?? copyBytes(item.value));
  if (prefix === undefined) return ({ items }) => parse(read([...items.values()][0]));
  const name = copyBytes(bytesOf(prefix));
  return ({ items }) => parse(treeOf(items.values(), name, read));
}
