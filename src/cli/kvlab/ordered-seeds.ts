/** How to run many seeds. */
export interface SeriesOptions<Outcome> {
  readonly first: number;
  /** Undefined means that the run goes on until `isOver`. */
  readonly last: number | undefined;
  /** How many seeds may be under way, or done and waiting for a lower one. */
  readonly ahead: number;
  readonly run: (seed: number) => Promise<Outcome>;
  /** No further seed is begun once this holds. */
  readonly isOver: () => boolean;
}

/** Yields the outcomes in the order of their seeds, even if they finish in another order. Stops at `interrupt`. */
export async function* outcomesInOrder<Outcome>(
  options: SeriesOptions<Outcome>,
  interrupt: Promise<"interrupted">,
): AsyncGenerator<Outcome> {
  const { first, last, ahead, run, isOver } = options;
  const started: Promise<Outcome>[] = [];
  let next = first;
  for (;;) {
    while (started.length < ahead && (last === undefined || next <= last) && !isOver()) {
      const outcome = run(next++);
      // The promise is awaited later. Until then its rejection must not count as unhandled.
      outcome.catch(() => undefined);
      started.push(outcome);
    }
    const oldest = started.shift();
    if (oldest === undefined) return;
    const outcome = await Promise.race([oldest, interrupt]);
    if (outcome === "interrupted") return;
    yield outcome as Outcome;
  }
}
