import type { Slot } from "../../../base/ids.ts";
import { SNAPSHOT_PERIOD_BYTES, SNAPSHOT_PERIOD_SLOTS } from "../../../base/limits.ts";
import type { SnapshotStorage } from "../../../storage/snapshot.ts";
import type { Space } from "../../health/space.ts";
import type { State } from "../state.ts";

/** How much is applied before a snapshot is replaced: until either is reached. */
export interface SnapshotPeriod {
  readonly slots: number;
  /** Bytes of the values that were applied. */
  readonly bytes: number;
}

export const SNAPSHOT_PERIOD: SnapshotPeriod = {
  slots: SNAPSHOT_PERIOD_SLOTS,
  bytes: SNAPSHOT_PERIOD_BYTES,
};

export interface SnapshotMakerDeps {
  readonly snapshots: SnapshotStorage;
  readonly state: Pick<State, "durable" | "snapshotBytesMax">;
  readonly space: Pick<Space, "hasRoomFor">;
}

/**
 * Makes snapshots of this node's state: from time to time, so that a restart finds one, and when a member or an
 * operator needs one that reaches further.
 */
export class SnapshotMaker {
  readonly #deps: SnapshotMakerDeps;
  readonly #period: SnapshotPeriod;
  /** Bytes of values that were applied since the last snapshot was begun. */
  #bytes = 0;
  #wanted: Slot | undefined;
  /** A snapshot is due, and the disk has no room for it. */
  lacksRoom = false;

  constructor(deps: SnapshotMakerDeps, period: SnapshotPeriod) {
    this.#deps = deps;
    this.#period = period;
  }

  /** Call with the size of each applied value. */
  note(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Asks for a snapshot that holds all slots below `least`. */
  want(least: Slot): void {
    if (this.#wanted === undefined || least > this.#wanted) this.#wanted = least;
  }

  /** Whether the disk has room for one more. A full disk ends the process. */
  get hasRoom(): boolean {
    const { space, state } = this.#deps;
    return space.hasRoomFor(state.snapshotBytesMax);
  }

  /** Begins a snapshot if one is due. */
  tick(): void {
    const { snapshots } = this.#deps;
    const isDue = !snapshots.isWriting && this.#isDue();
    this.lacksRoom = isDue && !this.hasRoom;
    if (!isDue || this.lacksRoom) return;
    this.#bytes = 0;
    snapshots.write(() => undefined);
  }

  #isDue(): boolean {
    const { snapshots, state } = this.#deps;
    const { latest } = snapshots;
    const { durable } = state;
    const from = latest?.watermark ?? 1;
    if (latest !== undefined && this.#wanted !== undefined && from >= this.#wanted) this.#wanted = undefined;
    if (this.#wanted !== undefined && durable >= this.#wanted) return true;
    const { slots, bytes } = this.#period;
    const isOld = durable - from >= slots || (this.#bytes >= bytes && durable > from);
    // A large state is not written anew for a few small values.
    return isOld && this.#bytes * 2 >= (latest?.bytes ?? 0);
  }
}
