import { TICK_MS } from "../../base/limits.ts";

interface Outstanding {
  readonly sequence: number;
  startedMs: number;
}

/** A slow write is remembered for this long, because a slow disk is slow between two writes as well. */
const REMEMBERED_MS = 2000;
/** While a write is outstanding, the replica asks for a step this often. */
const WATCH_MS = 2 * TICK_MS;

/**
 * How long urgent writes take on their way to the disk. An outstanding write counts by its age, so that a
 * hanging disk shows before the write ends.
 */
export class WriteAge {
  private readonly _outstanding: Outstanding[] = [];
  /** The longest write that ended lately; 0 before the first that took any time. */
  private _longestMs = 0;
  private _longestEndedMs = 0;

  onWrites(sequence: number, nowMs: number): void {
    this._outstanding.push({ sequence, startedMs: nowMs });
  }

  onDurable(sequence: number, nowMs: number): void {
    this._remember(this.ageMs(nowMs), nowMs);
    while ((this._outstanding[0]?.sequence ?? Number.POSITIVE_INFINITY) <= sequence)
      this._outstanding.shift();
  }

  /** The time until the next step is due. Only steps during a write tell a slow disk from a busy process. */
  get dueInMs(): number {
    return this._outstanding.length > 0 ? WATCH_MS : Number.POSITIVE_INFINITY;
  }

  /** Call with the time since the last step. If the step is late, that time is not the disk's fault, and does not count. */
  onStep(sinceMs: number): void {
    if (sinceMs > WATCH_MS + TICK_MS) for (const write of this._outstanding) write.startedMs += sinceMs;
  }

  /** Age of the oldest write that is not on disk yet; 0 without one. */
  ageMs(nowMs: number): number {
    const oldest = this._outstanding[0];
    return oldest === undefined ? 0 : nowMs - oldest.startedMs;
  }

  /** The longest of the last writes that have ended. One hung write says little about the next, so the result has a bound. */
  get longestMs(): number {
    return Math.min(this._longestMs, REMEMBERED_MS / 2);
  }

  /** The same age, or the duration of the longest write that ended lately, whichever is more. */
  latelyMs(nowMs: number): number {
    const isRemembered = nowMs - this._longestEndedMs < REMEMBERED_MS;
    return Math.max(this.ageMs(nowMs), isRemembered ? this._longestMs : 0);
  }

  private _remember(tookMs: number, nowMs: number): void {
    if (tookMs <= 0) return;
    if (tookMs < this._longestMs && nowMs - this._longestEndedMs < REMEMBERED_MS) return;
    this._longestMs = tookMs;
    this._longestEndedMs = nowMs;
  }
}
