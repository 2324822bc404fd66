// A live value follows the states of a watch with `now`, and validates each one. It skips none, even when it is behind: the
// last good value is then the same in every process.

import { copyBytes } from "../../core/base/bytes.ts";
import { failure, KvdError } from "../../core/base/errors.ts";
import type { Clock, Timers } from "../../core/base/seams.ts";
import { utf8Text } from "../../core/base/text/utf8.ts";
import { pause } from "../../core/calls/pause.ts";
import { shownKey } from "../../core/kv/key-text.ts";
import { bytesOf } from "../arguments/key-bytes.ts";
import { misuse, type Names, shown, validateOptions } from "../arguments/misuse.ts";
import type { Bytes } from "../options.ts";
import { json } from "../text.ts";
import type { CurrentWatch } from "../watches/current-watch.ts";
import { type Item, type State, statesOf } from "../watches/states.ts";
import type { Watches } from "../watches/watches.ts";
import { refuseOpenPrefix, treeOf } from "./document.ts";
import { parserOf, type Schema } from "./schema.ts";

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
  /** Called for an invalid change, an outage, and an error that ends the updates. It must not throw. By default, the process emits a warning. */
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
  onError: "function",
  timeoutMs: "timeout",
  signal: "signal",
};

/** A backlog is validated in slices of this length, so that timers run in between and locks are renewed. */
const SLICE_MS = 10;

interface LiveSource {
  readonly watches: Watches;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly warn: ((message: string) => void) | undefined;
}

/** A validated value that follows a key or a prefix. It keeps the process running until it is closed. */
export class Live<Value> implements AsyncIterable<Value> {
  readonly #parse: (state: State) => Promise<Value>;
  readonly #report: (error: KvdError) => void;
  #watch: CurrentWatch | undefined;
  #good: { readonly value: Value; readonly revision: number | undefined } | undefined;
  #invalid: KvdError | undefined;
  #outage: KvdError | undefined;
  #end: { readonly error?: unknown } | undefined;
  readonly #waiting: (() => void)[] = [];

  private constructor(options: LiveOptions<Value>, { warn }: LiveSource) {
    this.#parse = stateParser(options);
    this.#report = options.onError ?? (({ message }) => warn?.(message));
  }

  /** Resolves once there is a first value. */
  static async open<Value>(source: LiveSource, options: LiveOptions<Value>): Promise<Live<Value>> {
    validateOptions("option", options, NAMES);
    const live = new Live(options, source);
    try {
      await live.#start(source, options, "linearizable");
    } catch (error) {
      if (!options.allowStale || !(error instanceof KvdError && error.failure.retryable)) throw error;
      live.#outage = error;
      await live.#start(source, options, "sequential");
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

  /** False from five to ten seconds into an outage until a node responds again, and once the updates have ended. */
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
   * Yields the value now, and after each valid change. A slow reader gets only the latest. Throws if the updates cannot
   * continue, as after the loss of a permission. Leaving the loop does not stop them.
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

  async #start(
    source: LiveSource,
    { key, prefix = "", timeoutMs, signal }: LiveOptions<Value>,
    consistency: "linearizable" | "sequential",
  ): Promise<void> {
    const watch = source.watches.beginNow({
      ...(key === undefined ? { prefix } : { key }),
      ...(timeoutMs !== undefined && { timeoutMs }),
      ...(signal && { signal }),
      consistency,
      progress: true,
      onOutage: (error) => this.#onOutage(error),
    });
    this.#watch = watch;
    const states = statesOf(watch);
    try {
      const { value: first } = await states.next();
      if (first === undefined) throw signal?.reason;
      this.#good = { value: await this.#parse(first), revision: first.revision };
      void this.#follow(states, source);
    } catch (error) {
      watch.close();
      throw error;
    }
  }

  #onOutage(error: KvdError): void {
    if (this.#good === undefined) throw error;
    this.#outage = error;
    this.#report(error);
  }

  async #follow(states: AsyncIterable<State>, { clock, timers }: LiveSource): Promise<void> {
    let busyMs = 0;
    try {
      for await (const state of states) {
        this.#outage = undefined;
        const startMs = clock.nowMs();
        if (state.isNew) await this.#take(state);
        busyMs += clock.nowMs() - startMs;
        if (busyMs < SLICE_MS) continue;
        busyMs = 0;
        await pause(timers, 0);
      }
      this.#finish({});
    } catch (error) {
      this.#finish({ error });
      if (!(error instanceof KvdError)) throw error;
      // A watch retries every other retryable error, so this one says that the application has closed the client.
      if (!error.failure.retryable) this.#report(error);
    }
  }

  async #take(state: State): Promise<void> {
    try {
      const value = await this.#parse(state);
      if (this.#end !== undefined) return;
      this.#good = { value, revision: state.revision };
      this.#invalid = undefined;
      this.#wake();
    } catch (error) {
      this.#invalid = error as KvdError;
      this.#report(this.#invalid);
    }
  }

  #finish(end: { readonly error?: unknown }): void {
    this.#end ??= end;
    this.#watch?.close();
    this.#wake();
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

/** Throws `bad_request` for invalid options. The result rejects with `bad_value` for an invalid state. */
function stateParser<Value>(options: LiveOptions<Value>): (state: State) => Promise<Value> {
  const { key, prefix, format = key === undefined ? "text" : "json" } = options;
  if ((key === undefined) === (prefix === undefined)) throw misuse("pass either a key or a prefix");
  if (format !== "json" && format !== "text")
    throw misuse(`format is ${shown(format)}; expected json or text`);
  const name = bytesOf(key ?? prefix);
  if (key === undefined) refuseOpenPrefix(name);
  const parse = parserOf(options.schema);
  const read = (item: Item | undefined): unknown =>
    format === "json" ? json(item) : item && (utf8Text(item.value) ?? copyBytes(item.value));
  return async ({ items, revision }) => {
    try {
      return await parse(
        key === undefined ? treeOf(items.values(), name, read) : read([...items.values()][0]),
      );
    } catch (cause) {
      const what = `${shownKey(name)} is ${items.size === 0 ? "empty" : "invalid"}${revision ? ` at revision ${revision}` : ""}`;
      const message = `${what}: ${cause instanceof Error ? cause.message : cause}`;
      throw Object.assign(new KvdError(failure("bad_value", "not_applied", message)), { cause });
    }
  };
}
