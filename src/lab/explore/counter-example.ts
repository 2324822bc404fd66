import { assert, present } from "../../core/base/assert.ts";
import type { BrokenRule } from "./broken-rule.ts";
import type { Group, GroupMoves } from "./group-moves.ts";
import type { Move } from "./member-table.ts";
import type { MemberEvent } from "./scenario.ts";

/** One step of a member; `state` is its state before the step. */
export interface SearchStep {
  readonly member: number;
  readonly state: number;
  readonly event: MemberEvent;
}

/** A shortest sequence of steps from the initial state to a violation. */
export interface CounterExample {
  readonly broken: BrokenRule;
  readonly steps: readonly SearchStep[];
}

/** The invariant violated by the transition or by the resulting state. */
type BrokenBy = (next: Group, move: Move) => BrokenRule | undefined;

/** Drives a group along one path, and records the steps. */
export class Walk {
  readonly steps: SearchStep[] = [];
  readonly moves: GroupMoves;
  readonly brokenBy: BrokenBy;
  /** The invariant that the last step violated. */
  broken: BrokenRule | undefined;
  readonly #group: Group;

  /** Mutates `group`. */
  constructor(group: Group, moves: GroupMoves, brokenBy: BrokenBy) {
    this.#group = group;
    this.moves = moves;
    this.brokenBy = brokenBy;
  }

  /** Applies the first matching transition. Returns false if there is none. */
  step(isWanted: (member: number, move: Move, next: Group) => boolean): boolean {
    const group = this.#group;
    return this.moves.each(group, (index, move) => {
      const state = group[index] as number;
      const next = group.with(index, move.to ?? state);
      if (!isWanted(index + 1, move, next)) return false;
      this.steps.push({ member: index + 1, state, event: move.event });
      group.set(next);
      this.broken = this.brokenBy(next, move);
      return true;
    });
  }
}

/**
 * Replays `trail` from `trail[0]`, then takes the violating step. The search stores groups with renamed members, while
 * the steps of a counterexample must all use the same names. `normalize` replaces a group by the symmetric group that
 * the search stores for it.
 */
export function retrace(walk: Walk, trail: readonly Group[], normalize: (group: Group) => void): BrokenRule {
  for (const wanted of trail.slice(1)) {
    const isFound = walk.step((_, move, next) => {
      if (move.to === undefined) return false;
      const normal = next.slice();
      normalize(normal);
      return normal.every((state, index) => state === wanted[index]);
    });
    assert(isFound, "the path to a violation can be replayed");
  }
  walk.step((_, move, next) => walk.brokenBy(next, move) !== undefined);
  return present(walk.broken, "the path to a violation can be replayed");
}
