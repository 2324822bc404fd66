import type { Step } from "../../../node/runtime/base/step.ts";

/** Whether a follower has learned a slot in this step from the leader's vote and its own. */
export function hasCountedVotes({ input, effects, view }: Pick<Step, "input" | "effects" | "view">): boolean {
  if (effects.chosen.length === 0 || view.role !== "follower") return false;
  if (input.kind !== "received") return input.kind === "durable";
  return input.message.kind === "accepted" && view.chosen > input.message.progress.learned;
}
