import { type Fitness, isUnfit } from "../fitness.ts";
import type { Outbox } from "../outbox.ts";
import { HAND_OVER_MS_MAX } from "./hand-over.ts";
import type { Leadership } from "./leadership.ts";

/** A hand-over holds up all writes. After one has failed, deletes get at least as much time as it took. */
const RETRY_MS = 2 * HAND_OVER_MS_MAX;

/** Makes an unfit leader hand over to a clearly fitter voter. It outlives a ballot, because a failed hand-over ends one. */
export class SteppingAside {
  private _triedMs = Number.NEGATIVE_INFINITY;

  onTick(leadership: Leadership | undefined, fitness: Fitness, outbox: Outbox, nowMs: number): void {
    if (leadership === undefined || !isUnfit(fitness) || nowMs - this._triedMs < RETRY_MS) return;
    const target = leadership.successorFor(fitness);
    if (target === undefined) return;
    this._triedMs = nowMs;
    outbox.notice({ kind: "steps-aside", ballot: leadership.ballot, target, fitness });
    leadership.beginHandOver(target);
  }
}
