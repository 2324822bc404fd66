/** The discovered states, numbered from 0 in discovery order. */
export interface StateSpace<Found> {
  size(): number;
  /** Adds the new successors of state `index`. Returns a counterexample if an invariant is violated. */
  expand(index: number): Found | undefined;
}

export interface Bounds {
  /** The search stops at this many states. */
  readonly statesMax: number;
  /** The maximum search depth. */
  readonly depthMax: number;
}

export interface Progress {
  readonly states: number;
  /** The depth of the state being expanded. */
  readonly depth: number;
}

export type SearchEnd<Found> =
  | { readonly kind: "exhausted" | "depth-reached" | "states-reached" | "interrupted" }
  | { readonly kind: "broken"; readonly counterExample: Found };

export interface Searched<Found> extends Progress {
  readonly end: SearchEnd<Found>;
}

/** A search that runs in slices: each `next` runs one slice, and `next(true)` ends the search early. */
export type Slices<Result> = Generator<Progress, Result, boolean>;

const TIME_SLICE_STATES = 2_048;

/** Searches from the initial state. The first counterexample is a shortest one. */
export function* breadthFirst<Found>(space: StateSpace<Found>, bounds: Bounds): Slices<Searched<Found>> {
  let depth = 0;
  let levelEnd = 1;
  const ended = (end: SearchEnd<Found>): Searched<Found> => ({ end, depth, states: space.size() });
  for (let index = 0; index < space.size(); index++) {
    if (index === levelEnd) {
      depth++;
      levelEnd = space.size();
      if (depth >= bounds.depthMax) return ended({ kind: "depth-reached" });
    }
    if (index % TIME_SLICE_STATES === 0) {
      const isInterrupted = yield { states: space.size(), depth };
      if (isInterrupted) return ended({ kind: "interrupted" });
    }
    const counterExample = space.expand(index);
    if (counterExample !== undefined)
      return { ...ended({ kind: "broken", counterExample }), depth: depth + 1 };
    if (space.size() >= bounds.statesMax) return ended({ kind: "states-reached" });
  }
  return ended({ kind: "exhausted" });
}

/** Runs all slices without yielding. */
export function searchToEnd<Result>(slices: Slices<Result>): Result {
  for (;;) {
    const slice = slices.next(false);
    if (slice.done === true) return slice.value;
  }
}
