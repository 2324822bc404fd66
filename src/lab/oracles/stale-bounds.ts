import { firstAtLeast } from "../../core/base/lists.ts";

/** The floating-point tolerance for comparing a time with a bound. */
const ROUNDING_MS = 0.001;

/** Monotonic clock readings, keyed by member name. */
export type ClockReadings = ReadonlyMap<string, number>;

/**
 * Records each member's clock when a slot is first learned. A node measures staleness on its own clock, which may
 * drift, jump, or stop during a suspend.
 */
export class StaleBounds {
  readonly #read: () => ClockReadings;
  /** Item `i` belongs to slot `i + 1`. */
  readonly #learned: ClockReadings[] = [];

  constructor(read: () => ClockReadings) {
    this.#read = read;
  }

  /** Called when the next slot is learned. */
  onLearned(): void {
    this.#learned.push(this.#read());
  }

  /** Call when a read is sent, and pass the result to `floorOf` when the response arrives. */
  readings(): ClockReadings {
    return this.#read();
  }

  /** The minimum watermark for a response from `name`, given request time `asked` and maximum age `ageMs`. */
  floorOf(name: string, asked: ClockReadings, ageMs: number): number {
    const beforeMs = (asked.get(name) ?? 0) - ageMs - ROUNDING_MS;
    return firstAtLeast(this.#learned, beforeMs, (clocks) => clocks.get(name) ?? 0) + 1;
  }
}
