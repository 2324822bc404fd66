import { firstAtLeast } from "../../core/base/lists.ts";

/** Clocks are doubles, so a time this close to a bound may lie on either side of it. */
const ROUNDING_MS = 0.001;

/** Readings of the members' monotonic clocks, by the members' names. */
export type ClockReadings = ReadonlyMap<string, number>;

/**
 * Remembers what each member's clock showed when a slot was first learned. A node measures the staleness of a read by
 * its own clock, which may drift, leap, or stop with its machine.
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

  /**
   * The watermark that an answer of `name` must have applied, if it was asked for at `asked` and is at most
   * `ageMs` old.
   */
  floorOf(name: string, asked: ClockReadings, ageMs: number): number {
    const beforeMs = (asked.get(name) ?? 0) - ageMs - ROUNDING_MS;
    return firstAtLeast(this.#learned, beforeMs, (clocks) => clocks.get(name) ?? 0) + 1;
  }
}
