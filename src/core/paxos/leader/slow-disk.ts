/** When a leader's own write is older than this, its disk will soon hold up the whole group. */
export const SLOW_WRITE_MS = 75;
/**
 * The least time between a hand-over and the next one for a slow disk. Otherwise leadership would go round in
 * circles where all disks are slow.
 */
const AGAIN_MS = 60_000;
/** A disk must be worse for this long. Under load any disk has a slow write now and then. */
export const LASTING_MS = 2_000;
/** Earlier slow writes are forgotten after this long without a new one. */
const GAP_MS = 400;

/** Decides whether a leader should hand over because its disk is slower than another member's. */
export class SlowDisk {
  private _handedOverMs = Number.NEGATIVE_INFINITY;
  /** The first and the last time of the present run of slow writes. */
  private _slowSinceMs = Number.NEGATIVE_INFINITY;
  private _slowUntilMs = Number.NEGATIVE_INFINITY;

  /** Call after every hand-over, whatever its reason. */
  onHandOver(nowMs: number): void {
    this._handedOverMs = nowMs;
  }

  /**
   * Call for each report of a member. `writeAgeMs` is the age of this node's outstanding write, `theirsMs` the time
   * that the member reports for its own.
   */
  isWorse(writeAgeMs: number, theirsMs: number, nowMs: number): boolean {
    if (writeAgeMs <= SLOW_WRITE_MS || theirsMs >= writeAgeMs / 2) return false;
    if (nowMs - this._slowUntilMs > GAP_MS) this._slowSinceMs = nowMs;
    this._slowUntilMs = nowMs;
    return this.hasLasted && nowMs - this._handedOverMs >= AGAIN_MS;
  }

  get hasLasted(): boolean {
    return this._slowUntilMs - this._slowSinceMs >= LASTING_MS;
  }
}
