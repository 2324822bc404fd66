import { demand } from "./violation.ts";

/**
 * Checks availability (I46): while a majority can communicate, and one of them has the data, a write succeeds within a
 * bounded time. The run says when a fault has left such a majority, and reports the writes of its clients.
 */
export class ServiceOracle {
  readonly #nowMs: () => number;
  readonly #outageMsMax: number;
  #fault = "the start";
  #faultMs: number;
  #copyingMs = 0;
  #servedMs: number | undefined;

  constructor(nowMs: () => number, outageMsMax: number) {
    this.#nowMs = nowMs;
    this.#outageMsMax = outageMsMax;
    this.#faultMs = nowMs();
  }

  /** Whether a write that began after the last fault has succeeded. */
  get isServed(): boolean {
    return this.#servedMs !== undefined;
  }

  /**
   * Records a fault after which the surviving majority must serve. If none of its members has all the data, the
   * deadline is extended by `copyingMs`.
   */
  onFault(fault: string, copyingMs = 0): void {
    this.#copyingMs = copyingMs;
    this.#fault = fault;
    this.#faultMs = this.#nowMs();
    this.#servedMs = undefined;
  }

  /** Records a successful write. One started before the fault is ignored, as it may already have been chosen. */
  onWritten(beganMs: number): void {
    if (beganMs >= this.#faultMs) this.#servedMs = this.#nowMs();
  }

  /** Call frequently while clients are writing. */
  check(): void {
    const outageMs = this.#nowMs() - (this.#servedMs ?? this.#faultMs);
    demand(
      outageMs <= this.#outageMsMax + this.#copyingMs,
      "I46 a majority serves",
      () => `after ${this.#fault}, no write succeeded for ${Math.round(outageMs)} ms`,
    );
  }
}
