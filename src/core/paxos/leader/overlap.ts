// A read that arrives during a round trip must use a later one. On a low-latency path, reads wait and share the next round trip,
// which saves most messages. On a high-latency path that would add half a round trip, so they start their own immediately.

/** Below this round-trip time, waiting is cheaper than sending extra messages. */
const LONG_MS = 5;
/** On a low-latency path, a message is presumed lost after this long. */
const OVERDUE_MS = 25;
/** This many round trips may start at any time. As many more are spaced out, so that a burst of reads cannot use them all. */
const TRIPS = 8;
/** The estimate drops immediately but rises slowly, because a busy process inflates individual samples. */
const RISE = 1 / 16;

/** Decides whether reads begin a round trip while others are in progress. */
export class Overlap {
  /** The estimated round-trip time. It never exceeds the latest sample. */
  private _tripMs = 0;

  onTripEnded(tookMs: number): void {
    this._tripMs = Math.min(tookMs, this._tripMs + RISE * (tookMs - this._tripMs));
  }

  /** `underWay` is ordered oldest first. */
  allows(underWay: readonly { readonly sentMs: number }[], nowMs: number): boolean {
    const latest = underWay.at(-1);
    if (latest === undefined) return true;
    if (underWay.length >= 2 * TRIPS) return false;
    if (this._tripMs < LONG_MS) return nowMs - latest.sentMs >= OVERDUE_MS;
    return underWay.length < TRIPS || nowMs - latest.sentMs >= this._tripMs / TRIPS;
  }
}
