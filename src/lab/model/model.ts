import type { Story } from "./story.ts";

/**
 * A system whose states can be searched. All methods are deterministic. `apply` and `check` report a broken
 * invariant with `demandRule` or with a failed `assert`; any other error is a mistake in the model.
 */
export interface Model<State, Move> {
  /** Returns a new state on each call. */
  initial(): State;
  /** Returns the enabled moves. A move must not refer to this state, because it is applied to copies of it. */
  moves(state: State): readonly Move[];
  /** Changes the state in place. */
  apply(state: State, move: Move): void;
  /** States with equal keys are searched only once, so the key must cover all that the other methods read. */
  key(state: State): string;
  /** Checks the invariants. */
  check(state: State): void;
  /**
   * An optional optimization. Without it the search rebuilds each state from `initial`, so a model may use real state
   * machines that cannot be copied.
   */
  copy?(state: State): State;
}

/** A model that `kvlab explore --scenario NAME` can search. */
export interface ModelScenario<State = unknown, Move = unknown> extends Model<State, Move> {
  readonly name: string;
  readonly about: string;
  /** Describes a sequence of moves from the initial state. The last move may violate an invariant. */
  describe(moves: readonly Move[]): Story;
}
