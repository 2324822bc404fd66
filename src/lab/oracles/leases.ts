import { type Ballot, formatBallot } from "../../core/base/ids.ts";
import type { Step } from "../../node/runtime/base/step.ts";
import { demand } from "./violation.ts";

export interface LeasesOptions {
  readonly names: readonly string[];
  /** Returns the true time in ms. */
  readonly trueMs: () => number;
  /** The rate of each member's monotonic clock relative to true time. */
  readonly clockRates: readonly number[];
}

interface Held {
  readonly ballot: Ballot;
  /** In true time. */
  readonly untilMs: number;
}

/**
 * Checks in true time that no member becomes leader while another leader relies on its lease (I26), provided that all
 * clocks drift no more than leases allow. So a reader never sees a value that another leader has replaced.
 *
 * One exception is allowed. After a pause, a member may learn late that a majority once promised it a ballot below
 * that of the lease's holder. It then considers itself the leader, but can choose nothing, and must not get a lease.
 */
export class Leases {
  readonly #options: LeasesOptions;
  readonly #held = new Map<number, Held>();

  constructor(options: LeasesOptions) {
    this.#options = options;
  }

  /** `index` is 0-based: index 0 is member 1. */
  onStep(index: number, { effects, view, nowMs }: Step): void {
    for (const notice of effects.notices) {
      if (notice.kind === "became-leader")
        this.#demandAlone(index, notice.ballot, (held) => held < notice.ballot);
    }
    const leftMs = view.leaseUntilMs - nowMs;
    if (leftMs <= 0) {
      this.#held.delete(index);
      return;
    }
    const { trueMs, clockRates } = this.#options;
    const untilMs = trueMs() + leftMs / (clockRates[index] ?? 1);
    if (!this.#held.has(index)) this.#demandAlone(index, view.ballot, () => true);
    this.#held.set(index, { ballot: view.ballot, untilMs });
  }

  onDeath(index: number): void {
    this.#held.delete(index);
  }

  #demandAlone(index: number, own: Ballot, isRival: (held: Ballot) => boolean): void {
    const { names, trueMs } = this.#options;
    for (const [other, { ballot, untilMs }] of this.#held) {
      const leftMs = untilMs - trueMs();
      demand(
        other === index || leftMs <= 0 || !isRival(ballot),
        "I26 one leader lease at a time",
        () =>
          `${names[index]} leads at ${formatBallot(own)}, and for ${leftMs} ms more ` +
          `${names[other]} relies on its lease at ${formatBallot(ballot)}`,
      );
    }
  }
}
