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

/** Large periodic snapshots take at most one part in this many of a member's time. */
const TIME_PARTS = 20;
const SMALL_BYTES_MAX = 64 * 1024 * 1024;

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
  /** When the last snapshot was begun, and how long it was seen being written. */
  #beganMs = 0;
  #tookMs = 0;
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

  /** Begins a snapshot if one is due. The log begins at `firstKept`. */
  tick(nowMs: number, firstKept: Slot): void {
    const { snapshots } = this.#deps;
    if (snapshots.isWriting) this.#tookMs = nowMs - this.#beganMs;
    const isDue = !snapshots.isWriting && this.#isDue(this.#isPausing(nowMs, firstKept));
    this.lacksRoom = isDue && !this.hasRoom;
    if (!isDue || this.lacksRoom) return;
    this.#bytes = 0;
    this.#beganMs = nowMs;
    this.#tookMs = 0;
    snapshots.write(() => undefined);
  }

  /**
   * Under steady load a large state would be written again without a break, which halves the rate of writes. That gains
   * nothing when the log is truncated faster, because a snapshot cannot rebuild the state without the slots after it.
   */
  #isPausing(nowMs: number, firstKept: Slot): boolean {
    const { latest } = this.#deps.snapshots;
    if (latest === undefined || latest.bytes <= SMALL_BYTES_MAX || latest.watermark >= firstKept)
      return false;
    return nowMs - this.#beganMs < TIME_PARTS * this.#tookMs;
  }

  #isDue(isPausing: boolean): boolean {
    const { snapshots, state } = this.#deps;
    const { latest } = snapshots;
    const { durable } = state;
    const from = latest?.watermark ?? 1;
    if (latest !== undefined && this.#wanted !== undefined && from >= this.#wanted) this.#wanted = undefined;
    if (this.#wanted !== undefined && durable >= this.#wanted) return true;
    const { slots, bytes } = this.#period;
    const isOld = durable - from >= slots || (this.#bytes >= bytes && durable > from);
    // A large state is not written anew for a few small values.
    return isOld && !isPausing && this.#bytes * 2 >= (latest?.bytes ?? 0);
  }
}
