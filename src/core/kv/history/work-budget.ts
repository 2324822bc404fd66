import type { Bound } from "../../base/bounds.ts";

/** Value bytes per additional unit of work, to account for checksum verification. */
export const BYTES_PER_WORK = 2048;

/** The work budget for one event loop iteration, measured in changes scanned. */
export class WorkBudget {
  readonly #bound: Bound;
  #spent = 0;

  constructor(bound: Bound) {
    this.#bound = bound;
  }

  get spent(): number {
    return this.#spent;
  }

  get isSpent(): boolean {
    return this.#bound.isReachedBy(this.#spent);
  }

  /** Work is charged afterward, so the last step may exceed the budget. */
  spend(amount: number): void {
    this.#spent += amount;
  }
}
