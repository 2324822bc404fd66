import { failure, KvdError } from "../../core/base/errors.ts";
import type { Clock, Timer, Timers } from "../../core/base/seams.ts";
import type { Requester, RequestOptions } from "../options.ts";

/** The abort reason of a deadline that has passed. */
class Expired extends Error {}

/** Why `signal` has fired, for an error message. */
export function abortCause(signal: AbortSignal | undefined): string {
  return signal?.reason instanceof Expired ? signal.reason.message : "aborted by the caller";
}

/** A timeout and an abort signal that span several requests. */
export class Deadline {
  readonly #clock: Clock;
  readonly #over = new AbortController();
  readonly #outer: AbortSignal | undefined;
  readonly #requester: Requester | undefined;
  readonly #endMs: number;
  readonly #timeoutMs: number | undefined;
  readonly #timer: Timer | undefined;
  readonly #onAbort = (): void => this.#over.abort(this.#outer?.reason);

  /** Without `timeoutMs`, only `signal` ends the wait. */
  constructor(options: RequestOptions, deps: { readonly clock: Clock; readonly timers: Timers }) {
    const { timeoutMs, signal } = options;
    this.#requester = options.requester;
    this.#clock = deps.clock;
    this.#timeoutMs = timeoutMs;
    this.#endMs = timeoutMs === undefined ? Number.POSITIVE_INFINITY : deps.clock.nowMs() + timeoutMs;
    const expire = (): void => this.#over.abort(new Expired(`timed out after ${timeoutMs} ms`));
    this.#timer = timeoutMs === undefined ? undefined : deps.timers.after(timeoutMs, expire);
    this.#outer = signal;
    signal?.addEventListener("abort", this.#onAbort, { once: true });
    if (signal?.aborted === true) this.#onAbort();
  }

  /** Fires on timeout or abort. */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  /** Options that limit one request to the remaining time. */
  get request(): RequestOptions {
    const common = { signal: this.#over.signal, ...(this.#requester && { requester: this.#requester }) };
    if (this.#timeoutMs === undefined) return common;
    return { ...common, timeoutMs: Math.max(1, this.#endMs - this.#clock.nowMs()) };
  }

  /** Like `request`, for concurrent requests. Node warns of a leak if they all listen to one signal. */
  get concurrentRequest(): RequestOptions {
    return { ...this.request, signal: AbortSignal.any([this.signal]) };
  }

  /** Throws after a timeout or abort. `what` describes the wait. */
  check(what: string): void {
    if (!this.#over.signal.aborted) return;
    throw new KvdError(failure("timeout", "not_applied", `${what}: ${abortCause(this.signal)}`));
  }

  /** Releases the timer and the listener. */
  end(): void {
    this.#timer?.cancel();
    this.#outer?.removeEventListener("abort", this.#onAbort);
  }
}

/** Extracts the timeout and signal from a call's options, to pass on to each of its requests. */
export function requestOptionsOf({ timeoutMs, signal }: RequestOptions): RequestOptions {
  return { ...(timeoutMs !== undefined && { timeoutMs }), ...(signal && { signal }) };
}
