/** Counts dropped packets by reason, for the metrics. */
export class Drops {
  readonly #counts = new Map<string, number>();
  /** All reasons seen so far, sorted. */
  #reasons: readonly string[] = [];

  count(reason: string): void {
    this.#counts.set(reason, (this.#counts.get(reason) ?? 0) + 1);
  }

  /** A copy, sorted by reason. */
  sorted(): ReadonlyMap<string, number> {
    if (this.#reasons.length < this.#counts.size) this.#reasons = [...this.#counts.keys()].sort();
    return new Map(this.#reasons.map((reason) => [reason, this.#counts.get(reason) ?? 0]));
  }
}
