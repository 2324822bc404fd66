import { assert } from "../../base/assert.ts";
import { TICK_MS } from "../../base/limits.ts";

interface Outstanding {
  readonly sequence: number;
  startedMs: number;
}

/** How long a slow write is remembered, so that a slow disk is still reported between writes. */
const REMEMBERED_MS = 2000;
/** Step interval while a write is outstanding. */
const WATCH_MS = 2 * TICK_MS;

/**
 * Tracks the disk latency of urgent writes. A pending write counts with its current age, so that a hung disk is
 * detected before the write completes.
 */
export class WriteAge {
  /** The urgent batches that are not durable yet, in ascending order. */
  private readonly _outstanding: Outstanding[] = [];
  /** The slowest recent write; 0 until a write has taken measurable time. */
  private _longestMs = 0;
  private _longestEndedMs = 0;

  onWrites(sequence: number, nowMs: number): void {
    assert(sequence > (this._outstanding.at(-1)?.sequence ?? 0), "write batches are issued in order");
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

  /** Call with the time since the last step. A late step's delay is not attributed to the disk. */
  onStep(sinceMs: number): void {
    if (sinceMs > WATCH_MS + TICK_MS) for (const write of this._outstanding) write.startedMs += sinceMs;
  }

  /** Age of the oldest pending write, or 0 if there is none. */
  ageMs(nowMs: number): number {
    const oldest = this._outstanding[0];
    return oldest === undefined ? 0 : nowMs - oldest.startedMs;
  }

  /** The slowest recently completed write. The result is capped, because one hung write says little about the next. */
  get longestMs(): number {
    return Math.min(this._longestMs, REMEMBERED_MS / 2);
  }

  /** The greater of `ageMs` and the duration of the slowest recent write. */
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
