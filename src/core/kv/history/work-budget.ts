/** Value bytes per additional unit of work, to account for checksum verification. */
export const BYTES_PER_WORK = 2048;

/** The work budget for one event loop iteration, measured in changes scanned. */
export class WorkBudget {
  readonly #most: number;
  #spent = 0;

  constructor(most: number) {
    this.#most = most;
  }

  get spent(): number {
    return this.#spent;
  }

  get isSpent(): boolean {
    return this.#spent >= this.#most;
  }

  /** Work is charged afterward, so the last step may exceed the budget. */
  spend(amount: number): void {
    this.#spent += amount;
  }
}
