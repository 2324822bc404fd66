import {
  type Bounds,
  breadthFirst,
  type Searched,
  type Slices,
  type StateSpace,
} from "../explore/breadth-first.ts";
import { type BrokenRule, ruleBrokenBy } from "../explore/broken-rule.ts";
import { digestLanes } from "../explore/digest.ts";
import { TupleTable } from "../explore/tuple-table.ts";
import type { Model } from "./model.ts";

/** A shortest sequence of moves from the initial state to a violation. */
export interface BrokenPath<Move> {
  readonly broken: BrokenRule;
  readonly steps: readonly Move[];
}

export interface ModelResult<Move> extends Searched<BrokenPath<Move>> {
  readonly transitions: number;
}

/** Searches all states of a model, breadth first. */
export function* searchModel<State, Move>(
  model: Model<State, Move>,
  bounds: Bounds,
): Slices<ModelResult<Move>> {
  const broken = ruleBrokenBy(() => model.check(model.initial()));
  if (broken !== undefined)
    return {
      end: { kind: "broken", counterExample: { broken, steps: [] } },
      states: 1,
      depth: 0,
      transitions: 0,
    };
  const space = new ModelSpace(model);
  const searched = yield* breadthFirst(space, bounds);
  return { ...searched, transitions: space.transitions };
}

/** Stores only a 128-bit key digest, the parent and the incoming move for each state. */
class ModelSpace<State, Move> implements StateSpace<BrokenPath<Move>> {
  transitions = 0;
  readonly #model: Model<State, Move>;
  readonly #digests = new TupleTable(4);
  /** The initial state has no origin. */
  readonly #origins: ({ readonly parent: number; readonly move: Move } | undefined)[] = [undefined];

  constructor(model: Model<State, Move>) {
    this.#model = model;
    this.#addIfNew(model.initial());
  }

  size(): number {
    return this.#digests.size;
  }

  expand(parent: number): BrokenPath<Move> | undefined {
    const model = this.#model;
    const path = this.#pathTo(parent);
    const state = this.#replay(path);
    for (const move of model.moves(state)) {
      this.transitions++;
      const next = model.copy?.(state) ?? this.#replay(path);
      const broken = ruleBrokenBy(() => {
        model.apply(next, move);
        if (!this.#addIfNew(next)) return;
        this.#origins.push({ parent, move });
        model.check(next);
      });
      if (broken !== undefined) return { broken, steps: [...path, move] };
    }
    return undefined;
  }

  #addIfNew(state: State): boolean {
    return this.#digests.add(new Int32Array(digestLanes(this.#model.key(state))));
  }

  #pathTo(index: number): readonly Move[] {
    const path: Move[] = [];
    for (let origin = this.#origins[index]; origin !== undefined; origin = this.#origins[origin.parent]) {
      path.push(origin.move);
    }
    return path.reverse();
  }

  #replay(path: readonly Move[]): State {
    const state = this.#model.initial();
    for (const move of path) this.#model.apply(state, move);
    return state;
  }
}
