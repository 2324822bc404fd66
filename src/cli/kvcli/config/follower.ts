// `watch --write` and `run` hand the latest valid state of some keys to a job. A job that fails gets the next state at once, or
// the same one again after a delay, because the cause may be the value or the machine.

import { isDeepStrictEqual } from "node:util";
import { Client } from "../../../client/client.ts";
import type { Live, StateReader } from "../../../client/live/live.ts";
import { hasCode, KvdError } from "../../../core/base/errors.ts";
import { pauseBeforeRetry } from "../../../core/calls/pause.ts";
import { SystemTimers } from "../../../system/io/system-timers.ts";
import type { Run } from "../../shared/program/command.ts";
import { print, warn } from "../../shared/program/output.ts";
import { timeLimitOf, timeoutOf } from "../../shared/session/session.ts";

const RETRY_MS_MIN = 1_000;
const RETRY_MS_MAX = 60_000;
const START_RETRY_MS = 2_000;
const LOOK_MS = 500;

export const FOLLOWER_OPTIONS = {
  "allow-stale": { type: "boolean", describe: "without a quorum, start with the state that one node has" },
  "allow-empty": { type: "boolean", describe: "accept a prefix without keys" },
} as const;

export interface Followed<Value> {
  readonly keys: { readonly key: Uint8Array } | { readonly prefix: Uint8Array };
  /** Throws for a state that the job cannot use, and quotes no value. */
  readonly read: StateReader<Value>;
  /** Ends the updates. */
  readonly signal: AbortSignal;
}

/** The latest valid state of some keys. */
export class Follower<Value> implements Disposable {
  readonly #run: Run;
  readonly #live: Live<Value>;
  readonly #looking = new SystemTimers().every(LOOK_MS, () => this.#tellRecovery());
  #value: Value;
  #outdated = new AbortController();
  #hasEnded = false;
  #wasCurrent = true;
  #retryMs = RETRY_MS_MIN;

  private constructor(run: Run, live: Live<Value>) {
    this.#run = run;
    this.#live = live;
    this.#value = live.value;
    void this.#follow();
  }

  /** Waits out an outage or an invalid state, unless the command has `--once` or `--timeout`. Undefined if the signal fires. */
  static async start<Value>(
    run: Run,
    client: Client,
    { keys, read, signal }: Followed<Value>,
  ): Promise<Follower<Value> | undefined> {
    let told: string | undefined;
    const onError = (error: KvdError): void =>
      warn(
        run,
        `${hasCode(error, "bad_value") ? "a change is ignored" : "changes are delayed"}: ${error.message}`,
      );
    const options = {
      ...keys,
      // Users put the same value again to force a reload.
      wantsEveryChange: "key" in keys,
      signal,
      onError,
      allowStale: run.args.flag("allow-stale"),
      timeoutMs: timeoutOf(run),
    };
    while (!signal.aborted) {
      try {
        return new Follower(run, await Client.liveStates(client, options, read));
      } catch (error) {
        if (signal.aborted) break;
        if (!(error instanceof KvdError) || run.args.flag("once") || timeLimitOf(run) !== undefined)
          throw error;
        if (!error.failure.retryable && !hasCode(error, "bad_value")) throw error;
        const problem = hasCode(error, "bad_value") ? `${error.cause}` : "outage";
        if (told !== problem) warn(run, `${error.message}; still trying`);
        told = problem;
      }
      await pauseBeforeRetry(new SystemTimers(), START_RETRY_MS, signal);
    }
    return undefined;
  }

  get value(): Value {
    return this.#value;
  }

  get revision(): number | undefined {
    return this.#live.revision;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Fires when the present value is replaced, or the updates end. */
  get outdated(): AbortSignal {
    return this.#outdated.signal;
  }

  /** Reports a job's failure, and waits until the next attempt. `outdated` is that of the job's value. */
  async retry(failure: string, outdated: AbortSignal): Promise<void> {
    warn(this.#run, `${failure}; trying again in ${this.#retryMs / 1000} s, or at the next change`);
    const delayMs = this.#retryMs;
    this.#retryMs = Math.min(2 * delayMs, RETRY_MS_MAX);
    await pauseBeforeRetry(new SystemTimers(), delayMs, outdated);
  }

  /** Makes the next failure count as the first. */
  forgetFailures(): void {
    this.#retryMs = RETRY_MS_MIN;
  }

  /** Ends the updates. */
  [Symbol.dispose](): void {
    this.#looking.cancel();
    this.#live.close();
  }

  async #follow(): Promise<void> {
    try {
      for await (const value of this.#live) {
        if (isDeepStrictEqual(value, this.#value)) continue;
        const outdated = this.#outdated;
        [this.#value, this.#outdated] = [value, new AbortController()];
        this.forgetFailures();
        outdated.abort();
      }
    } catch (error) {
      // The command is ending, and has closed its client.
      if (!(error instanceof KvdError)) throw error;
    }
    this.#hasEnded = true;
    this.#outdated.abort();
  }

  #tellRecovery(): void {
    const isCurrent = this.#live.isCurrent && this.#live.error === undefined;
    if (isCurrent && !this.#wasCurrent) print(this.#run, { note: "kvcli: the state is current again\n" });
    this.#wasCurrent = isCurrent;
  }
}
