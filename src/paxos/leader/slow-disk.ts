import { ELECTION_TIMEOUT_MS_MIN } from "../../base/limits.ts";

/** When a leader's own write is older than this, its disk will soon hold up the whole group. */
export const SLOW_WRITE_MS = ELECTION_TIMEOUT_MS_MIN / 4;
/**
 * The least time between a hand-over and the next one for a slow disk. Otherwise leadership would go round in
 * circles where all disks are slow.
 */
const AGAIN_MS = 60_000;

/** Decides whether a leader should hand over because its disk is slower than another member's. */
export class SlowDisk {
  private _handedOverMs = Number.NEGATIVE_INFINITY;

  /** Call after every hand-over, whatever its reason. */
  onHandOver(nowMs: number): void {
    this._handedOverMs = nowMs;
  }

  /**
   * `writeAgeMs` is the age of this node's outstanding write, `theirsMs` the time that the other member
   * reports for its own.
   */
  isWorse(writeAgeMs: number, theirsMs: number, nowMs: number): boolean {
    if (writeAgeMs <= SLOW_WRITE_MS || theirsMs >= writeAgeMs / 2) return false;
    return nowMs - this._handedOverMs >= AGAIN_MS;
  }
}
