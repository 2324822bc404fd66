import { assert } from "../../core/base/assert.ts";
import { BrokenRule } from "./broken-rule.ts";
import type { Walk } from "./counter-example.ts";
import type { GroupMoves } from "./group-moves.ts";
import type { MemberEvent, PreludeStep } from "./scenario.ts";

/** The step limit for a prelude. Exceeding it indicates a bug in the prelude. */
const STEPS_MAX = 1000;

/**
 * Drives a group to the search's initial state. Stops at the first violated invariant and returns it, if any. Messages
 * are never lost or delayed here, so an impossible step violates `progress`.
 */
export function playPrelude(walk: Walk, prelude: readonly PreludeStep[]): BrokenRule | undefined {
  for (const part of prelude) {
    const step = () => walk.step((member, { event }) => belongsTo(part, member, event, walk.moves));
    if (part.kind === "settle") {
      while (walk.broken === undefined && step())
        assert(walk.steps.length < STEPS_MAX, "a prelude comes to an end");
    } else if (!step()) return new BrokenRule("progress", `n${part.member} cannot ${part.kind}`);
    if (walk.broken !== undefined) return walk.broken;
  }
  return undefined;
}

function belongsTo(part: PreludeStep, member: number, event: MemberEvent, moves: GroupMoves): boolean {
  if (part.kind === "settle") {
    if (!part.members.includes(member)) return false;
    if (event.kind !== "deliver") return event.kind === "disk";
    const { from, message } = moves.sent(event.message);
    if (message.kind === "accept" && message.slot < (part.fromSlot ?? 0)) return false;
    return part.members.includes(from) && part.only?.includes(message.kind) !== false;
  }
  if (member !== part.member) return false;
  if (part.kind !== "lose") return event.kind === part.kind;
  return event.kind === "restart" && event.damaged === part.slot;
}
