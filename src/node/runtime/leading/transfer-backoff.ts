// Each leadership transfer stalls writes, so a member that has lost or wasted its leadership waits before it gets it again. Every
// member keeps this record, because any of them may lead next.

import type { NodeId } from "../../../core/base/ids.ts";

/** The wait in seconds after the first, second and later occurrences of each setback. */
const WAITS = {
  /** A transfer to the member was started. If another is needed, that one has failed or has not lasted. */
  tried: [2, 4, 8, 16, 32, 64],
  /** It stopped, or an election replaced it. The first time is usually a restart. */
  lost: [5, 30, 120, 480, 1_920],
  /** It gave up leadership because it was slow or ineligible, or in a failover. */
  degraded: [30, 60, 120, 240, 480],
  /** The transfer did harm, or did not help. */
  wasted: [300, 600, 1_200, 2_400, 4_800],
};
/** A setback is forgotten after twice its wait, plus this. */
const MEMORY_MS = 10 * 60_000;
/** A leader whose write cost has grown by this factor since a setback has a new fault, and need not wait. */
const NEW_FAULT_FACTOR = 4;

type Setback = keyof typeof WAITS;

interface Wait {
  readonly member: NodeId;
  readonly setback: Setback;
  readonly costMs: number;
  count: number;
  lengthMs: number;
  sinceMs: number;
}

/** How long each member of a group has to wait for leadership. Times are monotonic. */
export class TransferBackoff {
  #waits: Wait[] = [];

  /** `costMs` is the write cost under the leader that remains. `streak` overrides the number of occurrences. */
  add(
    member: NodeId,
    setback: Setback,
    nowMs: number,
    { costMs = Number.POSITIVE_INFINITY, streak = 0 } = {},
  ): void {
    this.#waits = this.#waits.filter(({ sinceMs, lengthMs }) => nowMs - sinceMs < 2 * lengthMs + MEMORY_MS);
    const [earlier] = this.#of(member, setback);
    const count = streak || (earlier?.count ?? 0) + 1;
    const lengthMs = 1_000 * Math.max(...WAITS[setback].slice(0, count));
    this.#waits = this.#waits.filter((wait) => wait !== earlier);
    this.#waits.push({ member, setback, costMs, count, lengthMs, sinceMs: nowMs });
  }

  /** Withdraws the last occurrence of one setback, or of each. */
  excuse(member: NodeId, setback?: Setback): void {
    for (const wait of this.#of(member, setback)) {
      if (wait.lengthMs > 0) wait.count--;
      wait.lengthMs = 0;
    }
  }

  /** Call when a member is degraded or unresponsive. After a fault, it has to stay healthy throughout its wait. */
  onRelapse(member: NodeId, nowMs: number): void {
    for (const wait of [...this.#of(member, "lost"), ...this.#of(member, "degraded")])
      if (nowMs < wait.sinceMs + wait.lengthMs) wait.sinceMs = nowMs;
  }

  /** The remaining wait, if a write now costs `costMs`; 0 if there is none. */
  leftMs(member: NodeId, nowMs: number, costMs = 0): number {
    const waits = this.#of(member).filter((wait) => costMs <= NEW_FAULT_FACTOR * wait.costMs);
    return Math.max(0, ...waits.map(({ sinceMs, lengthMs }) => sinceMs + lengthMs - nowMs));
  }

  #of(member: NodeId, setback?: Setback): readonly Wait[] {
    return this.#waits.filter((wait) => wait.member === member && wait.setback === (setback ?? wait.setback));
  }
}
