// A delete takes space until it is compacted, because it adds a change and a tombstone for each key. The steps of a large range
// delete could use up the whole reserve, and the node could then not even flush the compaction that frees space. So a leader
// postpones a step that does not fit. The delete continues once space is freed or the history is compacted.

import type { GroupContext } from "../group-context.ts";

type Context = Pick<GroupContext, "state" | "space" | "group">;

/** Until its flush, a deleted key is held as a change, an index entry and a tombstone, with about this overhead. */
const KEY_COPIES = 3;
const KEY_OVERHEAD_BYTES = 320;

/** The size of a command that would need as much space as the next step, or 0. Its first key stands for the others. */
export function deleteStepBytes({ state }: Context): number {
  const [clearing] = state.machine.clearings;
  if (clearing === undefined) return 0;
  // Half, because a command is stored in the log too.
  return (clearing.stepKeys * (KEY_OVERHEAD_BYTES + KEY_COPIES * clearing.start.length)) / 2;
}

export function isDeletePostponed(context: Context): boolean {
  const bytes = deleteStepBytes(context);
  return bytes > 0 && !context.space.fitsDelete(context.group, bytes);
}
