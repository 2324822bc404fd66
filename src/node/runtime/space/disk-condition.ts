import type { Fitness } from "../../../core/paxos/fitness.ts";
import type { NodeBase } from "../replica/context.ts";
import type { State } from "../state/state.ts";
import type { Space } from "./space.ts";

/** The current condition of the node's disks, which all its groups share. */
export interface DiskCondition {
  readonly fitness: Fitness;
  /** False while the disk has no room for entries, or while they would pile up in memory behind a stalled log. */
  readonly storesEntries: boolean;
}

export const SOUND_DISK: DiskCondition = { fitness: "fit", storesEntries: true };

/** Checks free space and stalled writes, and raises or clears the corresponding alarms. */
export function examineDisks(
  { space, storage, alarms }: Pick<NodeBase, "alarms" | "storage"> & { readonly space: Space },
  states: readonly Pick<State, "bytes" | "isStalled">[],
): DiskCondition {
  space.look({ logBytes: storage.logBytes(), stateBytes: states.reduce((sum, { bytes }) => sum + bytes, 0) });
  const isLogStalled = storage.isLogStalled();
  const isStalled = isLogStalled || states.some((state) => state.isStalled);
  if (isStalled)
    alarms.raise(
      "disk_stalled",
      `the disk is stalled: a write to the ${isLogStalled ? "log" : "state"} has been pending for seconds; this node waits for up to disk.timeout`,
    );
  else alarms.clear("disk_stalled");
  return {
    fitness: isStalled ? "stalled" : space.fitness,
    storesEntries: !isLogStalled && space.fitness !== "exhausted",
  };
}

/** Raises or clears the alarm for files that were deleted or replaced under the node. */
export function examineFiles({ ownFiles, alarms }: Pick<NodeBase, "alarms" | "ownFiles">): void {
  const loss = ownFiles?.loss();
  if (loss === undefined) alarms.clear("files_lost");
  else
    alarms.raise(
      "files_lost",
      `${loss}, so this node may not start again; save a snapshot before you stop it`,
    );
}
