import { type Fitness, isUnfit } from "../fitness.ts";
import type { Outbox } from "../outbox.ts";
import { HAND_OVER_MS_MAX } from "./hand-over.ts";
import type { Leadership } from "./leadership.ts";

/** A hand-over holds up all writes. After one has failed, deletes get at least as much time as it took. */
const RETRY_MS = 2 * HAND_OVER_MS_MAX;
/** A leader that has been full for this long is not about to free space. */
const LASTING_MS = 3_000;
/** A tight successor may soon be full too. This pause keeps the lead from circling among such members. */
const TIGHT_RETRY_MS = 60_000;

/**
 * Makes an unfit leader hand over to a clearly fitter voter. A leader that stays full also hands over to a tight one, which
 * can still take writes. This object outlives a ballot, because a failed hand-over ends one.
 */
export class SteppingAside {
  private _triedMs = Number.NEGATIVE_INFINITY;
  /** Since when this node has been both leading and full. */
  private _fullSinceMs: number | undefined;

  onTick(leadership: Leadership | undefined, fitness: Fitness, outbox: Outbox, nowMs: number): void {
    this._fullSinceMs = leadership && fitness === "full" ? (this._fullSinceMs ?? nowMs) : undefined;
    if (leadership === undefined || !isUnfit(fitness) || nowMs - this._triedMs < RETRY_MS) return;
    const acceptsTight =
      nowMs - (this._fullSinceMs ?? nowMs) >= LASTING_MS && nowMs - this._triedMs >= TIGHT_RETRY_MS;
    // A tight voter is clearly fitter than a critical one, so asking at that level includes it.
    const target = leadership.successorFor(acceptsTight ? "critical" : fitness);
    if (target === undefined) return;
    this._triedMs = nowMs;
    outbox.notice({ kind: "steps-aside", ballot: leadership.ballot, target, fitness });
    leadership.beginHandOver(target);
  }
}
