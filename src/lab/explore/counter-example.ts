import { AssertionError } from "../../base/assert.ts";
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

/** The steps from the beginning to a broken rule. No shorter way exists. */
export interface CounterExample {
  readonly broken: BrokenRule;
  readonly steps: readonly SearchStep[];
}

export interface Retracing {
  readonly moves: GroupMoves;
  /** Replaces a group by the symmetric group that the search stores for it. */
  readonly normalize: (group: Group) => void;
  /** The rule that is broken by the move, or by the group that it leads to. */
  readonly brokenBy: (next: Group, move: Move) => BrokenRule | undefined;
}

/**
 * Walks again from `trail[0]` through the groups of `trail`, and then takes the step that breaks a rule. The
 * search stores groups with renamed members, while the steps of a counter-example must all use the same
 * names.
 */
export function retrace(trail: readonly Group[], retracing: Retracing): CounterExample {
  const group = (trail[0] as Group).slice();
  const steps: SearchStep[] = [];
  for (const wanted of trail.slice(1)) {
    const isWanted = (next: Group): true | undefined => {
      const normal = next.slice();
      retracing.normalize(normal);
      return normal.every((state, index) => state === wanted[index]) ? true : undefined;
    };
    advance(group, steps, retracing.moves, (next, move) =>
      move.to === undefined ? undefined : isWanted(next),
    );
  }
  const broken = advance(group, steps, retracing.moves, retracing.brokenBy);
  return { broken, steps };
}

/** Makes the first move for which `accept` returns a result, and returns that result. */
function advance<Answer>(
  group: Group,
  steps: SearchStep[],
  moves: GroupMoves,
  accept: (next: Group, move: Move) => Answer | undefined,
): Answer {
  let answer: Answer | undefined;
  let step: SearchStep | undefined;
  const next = group.slice();
  moves.each(group, (member, move) => {
    next.set(group);
    if (move.to !== undefined) next[member] = move.to;
    answer = accept(next, move);
    step = { member: member + 1, state: group[member] as number, event: move.event };
    return answer !== undefined;
  });
  if (answer === undefined || step === undefined)
    throw new AssertionError("the path to a violation can be replayed");
  steps.push(step);
  group.set(next);
  return answer;
}
