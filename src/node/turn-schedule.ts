import type { Timers } from "../base/seams.ts";

/** One pass of the event loop reads at most 32 datagrams. After this many with requests, more are probably waiting. */
export const CROWD_DATAGRAMS = 8;
/** A turn ends after this many passes at the latest, so that it gathers requests for only a few milliseconds. */
export const PASSES_MAX = 8;

/**
 * Ends a turn once the datagrams that already wait are taken. Requests of different clients share no datagram, so
 * without further passes a crowd of them would be cut into small batches, each with a commit and a round of messages.
 */
export class TurnSchedule {
  readonly #timers: Pick<Timers, "soon">;
  readonly #onDue: () => void;
  /** The passes of the scheduled turn, the present one included; 0 when none is scheduled. */
  #passes = 0;
  #requests = 0;

  constructor(timers: Pick<Timers, "soon">, onDue: () => void) {
    this.#timers = timers;
    this.#onDue = onDue;
  }

  get isScheduled(): boolean {
    return this.#passes > 0;
  }

  /** Call for each datagram that held a request. */
  onRequests(): void {
    this.#requests++;
  }

  schedule(): void {
    if (this.#passes === 0) this.#nextPass();
  }

  #nextPass(): void {
    this.#passes++;
    this.#timers.soon(this.#onPassEnded);
  }

  readonly #onPassEnded = (): void => {
    const isCrowded = this.#requests >= CROWD_DATAGRAMS;
    this.#requests = 0;
    if (isCrowded && this.#passes < PASSES_MAX) return this.#nextPass();
    this.#passes = 0;
    this.#onDue();
  };
}
