// Reads that arrive during a round trip have to take a later one. On a short path they wait for its end and share the next,
// which saves most messages. On a long path that wait would add half a round trip, so they begin their own at once.

/** On a shorter path, the wait costs less than the further messages would. */
const LONG_MS = 5;
/** A trip on a short path is probably lost after this long. */
const OVERDUE_MS = 25;
/** So many trips may begin at any time. As many again keep their distance, so that a burst of reads cannot use up all. */
const TRIPS = 8;
/** The estimate falls at once, but rises slowly, because a busy process lengthens single trips. */
const RISE = 1 / 16;

/** Decides whether reads begin a round trip while others are under way. */
export class Overlap {
  private _tripMs = 0;

  onTripEnded(tookMs: number): void {
    this._tripMs = Math.min(tookMs, this._tripMs + RISE * (tookMs - this._tripMs));
  }

  /** `underWay` has the oldest trip first. */
  allows(underWay: readonly { readonly sentMs: number }[], nowMs: number): boolean {
    const latest = underWay.at(-1);
    if (latest === undefined) return true;
    if (underWay.length >= 2 * TRIPS) return false;
    if (this._tripMs < LONG_MS) return nowMs - latest.sentMs >= OVERDUE_MS;
    return underWay.length < TRIPS || nowMs - latest.sentMs >= this._tripMs / TRIPS;
  }
}
