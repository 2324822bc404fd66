import { assert } from "../../base/assert.ts";
import { type Slot, slot } from "../../base/ids.ts";
import type { Outbox } from "../outbox.ts";
import type { Log } from "./log.ts";
import { LogTail, type LogTailBounds } from "./log-tail.ts";

/** Maximum slots per truncation step, which bounds the number of rows deleted. */
const STEP_SLOTS_MAX = 500;
/** Number of truncation steps per tail, chosen so that each step is worth a write. */
const STEPS_PER_TAIL = 20;

/**
 * Truncates the log below this node's durable state. Slots that every other member's state also covers are dropped
 * immediately. The rest is retained while replaying it is cheaper than a snapshot. After that, only a tail is kept for
 * slightly lagging members. A member that lacks a truncated slot needs a snapshot.
 */
export class Truncation {
  private readonly _log: Log;
  private readonly _outbox: Outbox;
  private readonly _bounds: LogTailBounds;
  private readonly _tail: LogTail;
  /** Only grows. No slot at or above it is truncated (I17). */
  private _stateDurable: Slot = slot(1);
  /** Only grows, so a member that joins later may be below it. It is 1 until progress is known. */
  private _everywhere: Slot = slot(1);
  /** The first slot retained for a snapshot that is in use; infinity if there is none. */
  private _keptFrom = Number.POSITIVE_INFINITY;
  private _isCheap = false;
  /** Slots below this one need not be kept for other members. It only grows. */
  private _unwanted = 0;
  /** The log's `learnedBytes` at the last truncation. */
  private _truncatedAtBytes = 0;

  constructor(log: Log, outbox: Outbox, bounds: LogTailBounds) {
    this._log = log;
    this._outbox = outbox;
    this._bounds = bounds;
    this._tail = new LogTail(bounds, log.learned);
  }

  /** The watermark of this node's durable state. */
  get stateDurable(): Slot {
    return this._stateDurable;
  }

  /** The known minimum durable state watermark across all members. */
  get everywhere(): Slot {
    return this._everywhere;
  }

  onStateDurable(watermark: Slot): void {
    if (watermark > this._stateDurable) this._stateDurable = watermark;
  }

  onEverywhere(watermark: Slot): void {
    if (watermark > this._everywhere) this._everywhere = watermark;
  }

  /** Keeps everything from `from` on, even if every member has it. While the log is cheap, it may outgrow its tail. */
  keep({ from, isCheap }: { readonly from: Slot | undefined; readonly isCheap: boolean }): void {
    this._keptFrom = from ?? Number.POSITIVE_INFINITY;
    this._isCheap = isCheap;
  }

  /** Call when slots below `below` need not be kept for other members anymore. */
  stopKeepingBelow(below: number): void {
    this._unwanted = Math.max(this._unwanted, below);
  }

  onTick(): void {
    const { learned, firstKept, learnedBytes } = this._log;
    const boundedFrom = this._tail.from(learned, learnedBytes);
    // A long log cannot help a member that needs slots before its start. At startup, member progress is unknown.
    const isUseful = this._everywhere >= firstKept || this._everywhere === 1;
    const tailFrom = this._isCheap && isUseful ? 0 : boundedFrom;
    const allowed = Math.min(this._stateDurable, learned, this._keptFrom);
    const unwanted = Math.min(this._unwanted, allowed);
    const limit = Math.min(Math.max(this._everywhere, tailFrom, unwanted), allowed);
    const step = Math.min(STEP_SLOTS_MAX, Math.max(1, Math.floor(this._bounds.slots / STEPS_PER_TAIL)));
    // Less than a full step, in both slots and bytes, is truncated only on request, and never more than requested.
    const isLarge = learnedBytes - this._truncatedAtBytes >= this._bounds.bytes / STEPS_PER_TAIL;
    const worthIt = isLarge || limit >= firstKept + step ? limit : unwanted;
    const below = Math.min(worthIt, firstKept + STEP_SLOTS_MAX);
    if (below <= firstKept) return;
    assert(below <= this._stateDurable, "I17: only slots that the durable state holds are truncated");
    assert(below <= this._keptFrom, "the log after a snapshot in use is kept");
    this._truncatedAtBytes = learnedBytes;
    this._log.truncate(slot(below));
    this._outbox.writeTruncate(slot(below));
  }
}
