/** One seed's contribution to a run's totals. */
export interface Tallied {
  readonly events: number;
  readonly virtualMs: number;
  readonly operations: number;
  readonly counts: ReadonlyMap<string, number>;
  readonly failure: object | undefined;
}

/** Totals across seeds, in constant memory. */
export class Tally {
  seeds = 0;
  failures = 0;
  events = 0;
  virtualMs = 0;
  operations = 0;
  readonly counts = new Map<string, number>();

  add({ events, virtualMs, operations, counts, failure }: Tallied): void {
    this.seeds += 1;
    this.failures += failure === undefined ? 0 : 1;
    this.events += events;
    this.virtualMs += virtualMs;
    this.operations += operations;
    for (const [name, count] of counts) this.counts.set(name, (this.counts.get(name) ?? 0) + count);
  }
}
