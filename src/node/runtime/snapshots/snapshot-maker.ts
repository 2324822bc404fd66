import type { Slot } from "../../../core/base/ids.ts";
import {
  SNAPSHOT_HASH_BYTES,
  SNAPSHOT_PERIOD_BYTES,
  SNAPSHOT_PERIOD_SLOTS,
} from "../../../core/base/limits.ts";
import type { SnapshotManifest } from "../../storage/snapshot.ts";
import type { SnapshotPeriod } from "../base/node-options.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Space } from "../space/space.ts";

export const SNAPSHOT_PERIOD: SnapshotPeriod = {
  slots: SNAPSHOT_PERIOD_SLOTS,
  bytes: SNAPSHOT_PERIOD_BYTES,
};

/** The retry delay after a snapshot was aborted for lack of space. */
const NO_SPACE_MS = 10_000;

interface Context extends Pick<GroupBase, "clock" | "random" | "snapshotStorage" | "state"> {
  readonly space: Space;
}

/**
 * Creates snapshots of this node's state: periodically if the node retains one, and on demand when a member or an
 * operator needs a newer one.
 */
export class SnapshotMaker {
  readonly #context: Context;
  readonly #period: SnapshotPeriod;
  /** The bytes applied since the last snapshot started. */
  #bytes = 0;
  #wanted: Slot | undefined;
  /** When the last snapshot was aborted for lack of space. Cleared after the retry delay. */
  #droppedMs: number | undefined;
  /** The most recently started snapshot. Members refer to it by this id until it has a manifest. */
  begun: { readonly id: Uint8Array; readonly manifest?: SnapshotManifest } | undefined;
  /** Whether a snapshot is due but does not fit on the disk. */
  lacksSpace = false;
  /** The resource limit that the last snapshot hit, if the cause was not disk space. */
  limit: string | undefined;
  /** Set to force a new snapshot, however recent the last one is. Becomes `refused` if the disk has no space. */
  renewal: "wanted" | "begun" | "done" | "refused" = "done";

  constructor(context: Context, period: SnapshotPeriod) {
    this.#context = context;
    this.#period = period;
  }

  /** Call with the size of each applied value. */
  note(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Requests a snapshot that covers all slots below `least`. */
  want(least: Slot): void {
    if (this.#wanted === undefined || least > this.#wanted) this.#wanted = least;
  }

  /** The size of a snapshot of the applied state. */
  get bytesMax(): number {
    const { state } = this.#context;
    return state.snapshotBytesMax + state.snapshotGrowthBytes;
  }

  /** Whether the disk has space for another snapshot. */
  get hasSpace(): boolean {
    return this.#droppedMs === undefined && this.#context.space.hasSpaceFor(this.bytesMax);
  }

  /** Whether much more was applied since the last snapshot than a new one takes, and as much again would fill the disk. */
  get savesSpace(): boolean {
    return !this.#context.space.hasSpaceFor(this.#bytes) && this.#bytes > 2 * this.bytesMax;
  }

  /** Whether the last snapshot is much larger than a new one would be, as it is after many deletes. */
  get isOversized(): boolean {
    return (this.#context.snapshotStorage.latest?.bytes ?? 0) > 2 * this.bytesMax;
  }

  /** Begins a snapshot if one is due. If `isPeriodic`, it is also due when the last one is old. */
  tick(nowMs: number, isPeriodic: boolean): void {
    const { snapshotStorage, space, clock, random } = this.#context;
    if (this.#droppedMs !== undefined && nowMs - this.#droppedMs >= NO_SPACE_MS) this.#droppedMs = undefined;
    const isRenewing = this.renewal === "wanted";
    const isDue =
      !snapshotStorage.isWriting && (isRenewing || (isPeriodic && this.#isOld()) || this.#isWanted());
    this.lacksSpace = isDue && !this.hasSpace;
    if (isDue && isRenewing) this.renewal = this.lacksSpace ? "refused" : "begun";
    if (!isDue || this.lacksSpace) return;
    const bytes = this.#bytes;
    this.limit = undefined;
    this.#bytes = 0;
    const id = random.bytes(SNAPSHOT_HASH_BYTES);
    this.begun = { id };
    const onWritten = (manifest: SnapshotManifest): void => {
      this.begun = { id, manifest };
      if (this.#wanted !== undefined && manifest.watermark >= this.#wanted) this.#wanted = undefined;
      if (this.renewal === "begun") this.renewal = "done";
    };
    snapshotStorage.write(onWritten, {
      fits: (chunkBytes) => space.canSpare(chunkBytes),
      onDropped: (limit) => {
        this.limit = limit;
        this.#bytes += bytes;
        this.#droppedMs = clock.nowMs();
        if (this.renewal === "begun") this.renewal = "refused";
      },
    });
  }

  /** The watermark of the last snapshot. Without a snapshot, the entire log must be retained. */
  #from(): number {
    return this.#context.snapshotStorage.latest?.watermark ?? 1;
  }

  #isWanted(): boolean {
    const { snapshotStorage, state } = this.#context;
    if (this.#wanted === undefined) return false;
    if (snapshotStorage.latest === undefined || this.#from() < this.#wanted)
      return state.durable >= this.#wanted;
    this.#wanted = undefined;
    return false;
  }

  #isOld(): boolean {
    const { snapshotStorage, state } = this.#context;
    const { slots, bytes } = this.#period;
    const age = state.durable - this.#from();
    // Do not rewrite a large state for a few small values.
    return (
      (age >= slots || (this.#bytes >= bytes && age > 0)) &&
      this.#bytes * 2 >= (snapshotStorage.latest?.bytes ?? 0)
    );
  }
}
