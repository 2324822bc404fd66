/** A quiet node gets a probe after `probeMs`, and counts as dead after `silenceMs`. */
export interface Limits {
  readonly probeMs: number;
  readonly silenceMs: number;
}

/** For a node that owes an answer, and has given no reason to be slow. */
export const PRESSING: Limits = { probeMs: 150, silenceMs: 400 };
/** For a busy node, and for links that only wait, so that thousands of watchers do not keep a node busy with probes. */
const WAITING: Limits = { probeMs: 500, silenceMs: 1_300 };
/** A node counts as busy for this long after it has said so. */
const BUSY_MS = 2_000;
/** No announced wait delays a probe for longer, because the node may die meanwhile. */
const PROBE_MS_MAX = 2_000;

/** How long one node may be quiet, by what it has said about its load. Times are on the client's monotonic clock. */
export class Patience {
  #holdsUntilMs = 0;
  #announced = WAITING;
  #announcedUntilMs = 0;

  isBusy(nowMs: number): boolean {
    return nowMs < this.#holdsUntilMs || nowMs < this.#announcedUntilMs;
  }

  /** `isAnswerDue` is false if the node has only requests that it may hold open. */
  limits(isAnswerDue: boolean, nowMs: number): Limits {
    if (nowMs < this.#announcedUntilMs) return this.#announced;
    return isAnswerDue && !this.isBusy(nowMs) ? PRESSING : WAITING;
  }

  /** The node has answered a probe. `holds`: it still works on requests of this client. */
  onProbeAnswered(holds: boolean, nowMs: number): void {
    this.#holdsUntilMs = holds ? nowMs + BUSY_MS : 0;
  }

  /** The node has announced a wait. Returns how long probes should wait from now on, and until when. */
  onWaitNotice(waitMs: number, nowMs: number): { readonly probeMs: number; readonly untilMs: number } {
    // The wait is a guess, and needless probes from a crowd would make it longer.
    const probeMs = Math.max(WAITING.probeMs, Math.min(PROBE_MS_MAX, 2 * waitMs));
    this.#announced = { probeMs, silenceMs: Math.max(WAITING.silenceMs, probeMs + WAITING.probeMs) };
    this.#announcedUntilMs = nowMs + probeMs + BUSY_MS;
    return { probeMs, untilMs: this.#announcedUntilMs };
  }
}
