import type { Timers } from "../../core/base/seams.ts";

/** The calls that begin in one pass of the event loop, by default. They take a few milliseconds. */
export const PASS_CALLS = 32;
/** The TLS handshakes that begin in one pass of the event loop. Each takes a millisecond or more. */
export const PASS_HANDSHAKES = 2;
/** Beyond this many, each further call begins at once, so that the limits of later stages see it. */
export const WAITING_CALLS_MAX = 4_096;
/** Calls wait for at most this long while connections are accepted. Then as many calls may begin as connections have come. */
export const ACCEPTING_MS = 20;
/** The connections that the system keeps until they are accepted. A client beyond them tries again only after a second. */
export const LISTEN_BACKLOG = 4_096;

/**
 * Spreads the beginnings of many calls over several passes of the event loop, one line after the other. One pass can
 * bring thousands of calls to the gateway or the door, and no answer or renewal would pass while it handles them all.
 * Handshakes, refusals and the responses of streams count as calls here.
 */
export class Intake {
  readonly #timers: Pick<Timers, "soon">;
  readonly #passCalls: number;
  /** In the order of their turns. */
  readonly #lines = new Map<unknown, (() => void)[]>();
  #waiting = 0;
  /** The calls that may still begin. To save callbacks, this count starts anew only after it has reached 0. */
  #left: number;
  /** The connections that were accepted while no call began, and when the first one was. */
  readonly #accepted = { count: 0, sinceMs: 0 };
  #skipsPass = false;

  constructor(timers: Pick<Timers, "soon">, passCalls = PASS_CALLS) {
    this.#timers = timers;
    this.#passCalls = passCalls;
    this.#left = passCalls;
  }

  /** Calls with the same `key` wait in one line. */
  add(key: unknown, begin: () => void): void {
    if (this.#left > 0 || this.#waiting >= WAITING_CALLS_MAX) return this.#begin(begin);
    const line = this.#lines.get(key) ?? [];
    line.push(begin);
    this.#lines.set(key, line);
    this.#waiting++;
  }

  /** Counts the call that has just begun as this many more, because it has proved expensive. */
  charge(calls: number): void {
    if (this.#left <= 0) return;
    this.#left -= calls;
    if (this.#left <= 0) this.#timers.soon(this.#onPassEnded);
  }

  /**
   * Call for each new connection. Node accepts only one in a pass, so a busy intake begins no calls while more arrive.
   * Behind long passes, the last of a thousand connections would wait for seconds, and it may be a check of health.
   */
  onAccepted(nowMs: number): void {
    if (this.#waiting === 0) return;
    if (this.#accepted.count++ === 0) this.#accepted.sinceMs = nowMs;
    this.#skipsPass = nowMs - this.#accepted.sinceMs < ACCEPTING_MS;
  }

  #begin(begin: () => void): void {
    this.charge(1);
    begin();
  }

  readonly #onPassEnded = (): void => {
    if (this.#skipsPass) {
      this.#skipsPass = false;
      return this.#timers.soon(this.#onPassEnded);
    }
    this.#left = Math.max(this.#passCalls, this.#accepted.count);
    this.#accepted.count = 0;
    for (const [key, line] of this.#lines) {
      if (this.#left <= 0) return;
      this.#lines.delete(key);
      if (line.length > 1) this.#lines.set(key, line);
      this.#waiting--;
      this.#begin(line.shift() as () => void);
    }
    this.#left = Math.min(this.#left, this.#passCalls);
  };
}
