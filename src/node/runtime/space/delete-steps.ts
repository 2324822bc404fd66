// A delete takes space until it is compacted, because it adds a change and a tombstone for each key. The steps of a large range
// delete could use up the whole reserve, and the node could then not even flush the compaction that frees space. So a leader
// shortens the steps of a new delete, and postpones a later step that does not fit. That delete continues once space is freed or
// the history is compacted.

import { KEY_BYTES_MAX, TXN_DELETED_BYTES_MAX } from "../../../core/base/limits.ts";
import type { GroupContext } from "../group-context.ts";
import { encodedCommand } from "../requests/writes/encoded-command.ts";
import type { Admitted } from "../requests/writes/proposals.ts";

type Context = Pick<GroupContext, "state" | "space" | "group">;

/** A deleted key is stored as a change, an index entry and a tombstone. Long keys also fill branch pages, which doubles that. */
const KEY_COPIES = 6;
const KEY_OVERHEAD_BYTES = 320;

/** Shorter steps would save little space, and take very long. */
export const SHORTENED_STEP_KEYS_MIN = 100;

/** The size of a command that would need as much space as one step. Half, because a command is stored in the log too. */
export function bytesOfStep(keys: number, keyBytesTotal: number): number {
  return (keys * KEY_OVERHEAD_BYTES + KEY_COPIES * Math.min(keyBytesTotal, TXN_DELETED_BYTES_MAX)) / 2;
}

/** `bytesOfStep` for the next step of the oldest unfinished delete, or 0. Its first key stands for the others. */
export function deleteStepBytes({ state }: Context): number {
  const [clearing] = state.machine.clearings;
  return clearing === undefined
    ? 0
    : bytesOfStep(clearing.stepKeys, clearing.stepKeys * clearing.start.length);
}

/**
 * Shortens the steps of a range delete until the first one fits, because that one cannot be postponed. A small delete stays
 * whole even below the threshold for postponing, since reads of its range would have to wait.
 */
export function withFittingSteps(admitted: Admitted, { state, space, group }: Context): Admitted {
  const { identity, operation, payload } = admitted.command;
  if (operation.kind !== "clear-range") return admitted;
  let { stepKeys } = operation;
  if (space.fitsDelete(group, bytesOfStep(stepKeys, stepKeys * KEY_BYTES_MAX))) return admitted;
  const lengths: number[] = [];
  for (const [key] of state.reader.heads(operation.start, operation.end))
    if (lengths.push(key.length) > stepKeys) break;
  const firstStepBytes = (): number => {
    const step = lengths.slice(0, stepKeys);
    return bytesOfStep(
      step.length,
      step.reduce((sum, length) => sum + length, 0),
    );
  };
  if (lengths.length <= stepKeys && space.isSmallDelete(group, firstStepBytes())) return admitted;
  while (stepKeys > 2 * SHORTENED_STEP_KEYS_MIN && !space.fitsDelete(group, firstStepBytes()))
    stepKeys = Math.ceil(stepKeys / 2);
  if (stepKeys === operation.stepKeys) return admitted;
  return { ...admitted, ...encodedCommand(identity, { ...operation, stepKeys }), sentPayload: payload };
}

export function isDeletePostponed(context: Context): boolean {
  const bytes = deleteStepBytes(context);
  return bytes > 0 && !context.space.fitsDelete(context.group, bytes);
}
