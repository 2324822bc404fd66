import type { Batch } from "../../core/kv/command.ts";
import { executionKey } from "./reference/model.ts";
import { demand } from "./violation.ts";

/** Timestamps have millisecond resolution, so batches within one millisecond are indistinguishable. */
const ROUNDING_MS = 4;

/**
 * Checks that nothing expires early (I25). Between the proposals of any two slots, cluster time must advance no more
 * than the fastest clock did, across all changes of leader. So a key or lease of T ms lives for at least T divided
 * by the fastest clock's rate, in true time, from the proposal that creates it to the proposal that ends it.
 *
 * `ClusterTimeOracle` checks the rate of cluster time over the whole run. This class checks every interval, because cluster time
 * that has fallen behind must not catch up at the cost of a lease.
 */
export class EarlyExpiryOracle {
  readonly #rateMax: number;
  readonly #slackMs: number;
  /** The true time at which each batch was first proposed. */
  readonly #proposedMs = new Map<string, number>();
  /** The minimum observed offset of cluster time from the fastest clock. */
  #leadMinMs = Number.POSITIVE_INFINITY;
  /** The latest proposal among the slots so far. A deposed leader's batch may be chosen after newer ones. */
  #atMs = Number.NEGATIVE_INFINITY;

  /** `clockRateMax` is the rate of the fastest member's clock. `slackMs` is how far a leader's clock may lag and catch up. */
  constructor(clockRateMax: number, slackMs = ROUNDING_MS) {
    this.#slackMs = slackMs;
    this.#rateMax = clockRateMax;
  }

  /** `atMs` is true time plus all monotonic clock jumps. */
  onProposed(batch: Batch, atMs: number): void {
    const name = nameOf(batch);
    if (!this.#proposedMs.has(name)) this.#proposedMs.set(name, atMs);
  }

  /** Called for the next slot that holds a batch, with the cluster time after it, and the time from which its TTLs count. */
  onApplied(slot: number, batch: Batch, timeMs: number, startMs = timeMs): void {
    const proposedMs = this.#proposedMs.get(nameOf(batch));
    if (proposedMs === undefined) return;
    this.#atMs = Math.max(this.#atMs, proposedMs);
    const leadMs = timeMs - this.#atMs * this.#rateMax;
    demand(
      leadMs <= this.#leadMinMs + this.#slackMs,
      "I25 nothing expires early",
      () => `by slot ${slot}, cluster time had run ${leadMs - this.#leadMinMs} ms ahead of the fastest clock`,
    );
    this.#leadMinMs = Math.min(this.#leadMinMs, leadMs + startMs - timeMs);
  }
}

function nameOf({ stampMs, wallMs, commands }: Batch): string {
  const identity = commands[0]?.identity;
  const first = identity === undefined ? "" : executionKey(identity.client, identity.sequence);
  return `${stampMs} ${wallMs} ${commands.length} ${first}`;
}
