import { TICK_MS } from "../../base/limits.ts";

/** The smallest burst allowance. Source: RFC 9002, 7.7. */
const BURST_DATAGRAMS = 10;

/**
 * Paces background packets over the round trip. It has no timer: waiting packets leave with the next acknowledgement or
 * tick, so a burst may contain one tick's worth of bytes.
 */
export class Pace {
  #bytes = 0;
  #atMs = Number.NEGATIVE_INFINITY;

  /** Whether more data may be sent now. */
  get isOpen(): boolean {
    return this.#bytes > 0;
  }

  /** Adds the allowance for the time since the last call. */
  advance(nowMs: number, bytesPerMs: number, datagramBytes: number): void {
    const most = Math.max(BURST_DATAGRAMS * datagramBytes, bytesPerMs * TICK_MS);
    this.#bytes = Math.min(most, this.#bytes + (nowMs - this.#atMs) * bytesPerMs);
    this.#atMs = nowMs;
  }

  spend(bytes: number): void {
    this.#bytes -= bytes;
  }
}
