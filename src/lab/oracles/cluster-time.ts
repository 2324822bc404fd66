import { demand } from "./violation.ts";

/** The maximum rate at which a leader slows cluster time that is ahead of its wall clock. */
export const SLEW_MAX = 0.01;
/** The tolerance for rounding errors. */
const ROUNDING_MS = 2;

interface Anchor {
  readonly stampMs: number;
  readonly atMs: number;
}

type Leadership = "began-time" | "goes-on";

/**
 * Checks that cluster time advances no faster than the fastest monotonic clock, however wall clocks jump (I25). It may
 * start at any value, because the first leader takes it from its wall clock.
 */
export class ClusterTimeOracle {
  readonly #rateMax: number;
  readonly #leaderships = new Map<number, Leadership>();
  #anchor: Anchor | undefined;

  /** `rateMax` is the rate of the fastest member's clock. */
  constructor(rateMax: number) {
    this.#rateMax = rateMax;
  }

  /** Called when the member becomes able to propose. `timeMs` is the current cluster time. */
  onServing(member: number, timeMs: number): void {
    if (this.#leaderships.has(member)) return;
    this.#leaderships.set(member, timeMs === 0 ? "began-time" : "goes-on");
  }

  /** Called when the member becomes a follower or goes down. */
  onDeposed(member: number): void {
    this.#leaderships.delete(member);
  }

  /** `stampMs` is cluster time, `atMs` is true time. */
  onProposed(member: number, stampMs: number, atMs: number): void {
    const anchor = this.#anchor;
    const isInBounds = anchor !== undefined && stampMs <= this.#latest(anchor, atMs);
    if (isInBounds) return;
    demand(
      anchor === undefined || this.#leaderships.get(member) === "began-time",
      "I25 cluster time keeps pace with real time",
      () =>
        `n${member + 1} advanced cluster time by ${stampMs - (anchor?.stampMs ?? 0)} ms in ${atMs - (anchor?.atMs ?? 0)} ms`,
    );
    this.#anchor = { stampMs, atMs };
  }

  #latest(anchor: Anchor, atMs: number): number {
    return anchor.stampMs + (atMs - anchor.atMs) * this.#rateMax + ROUNDING_MS;
  }
}
