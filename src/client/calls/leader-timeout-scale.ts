import type { KnownNode } from "./directory.ts";

const FACTOR_MAX = 4;
/** The factor returns to 1 after this long without a silence. */
const LASTS_MS = 10_000;

/**
 * Scales the time after which a silent leader counts as dead. A leader that still leads after a time-out was only
 * overloaded, and reconnecting would add to its load. So each time-out doubles the next one, until the leader changes.
 */
export class LeaderTimeoutScale {
  #leader: KnownNode | undefined;
  #factor = 1;
  #untilMs = 0;

  /** Call regularly with the leader, if one is known. */
  tick(leader: KnownNode | undefined, nowMs: number): void {
    const isReplaced = leader !== undefined && leader !== this.#leader;
    if (isReplaced || nowMs >= this.#untilMs) this.#factor = 1;
    this.#leader = leader ?? this.#leader;
  }

  /** Multiplies the time that this node may be silent. */
  factorFor(node: KnownNode): number {
    return node === this.#leader ? this.#factor : 1;
  }

  onSilent(node: KnownNode, nowMs: number): void {
    if (node !== this.#leader) return;
    this.#factor = Math.min(FACTOR_MAX, 2 * this.#factor);
    this.#untilMs = nowMs + LASTS_MS;
  }
}
