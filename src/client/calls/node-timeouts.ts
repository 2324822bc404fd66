// The timeouts of a client's failure detector (`links.ts`). A node that owes an answer gets a probe soon, and is given up if
// that brings no answer either, so a failover is quick. But an overloaded node is slow too, and if all its clients
// reconnected they would overload it further. So a node that has said that it is busy gets longer. A wrong suspicion costs
// only a repeat, because each write is executed once.

/** A quiet node gets a probe after `probeMs`, and counts as dead after `silenceMs`. */
export interface Limits {
  readonly probeMs: number;
  readonly silenceMs: number;
  /** The transport asks no sooner whether a packet has arrived. */
  readonly repeatMs: number;
}

/** For a node that owes an answer, and has given no reason to be slow. */
export const PRESSING: Limits = { probeMs: 150, silenceMs: 400, repeatMs: 0 };
/** For a busy node, and for links that only wait, so that thousands of watchers do not keep a node busy with probes. */
const WAITING: Limits = { probeMs: 500, silenceMs: 1_300, repeatMs: 0 };
/** A node counts as busy for this long after it has said so, and for the wait that it has announced. */
const BUSY_MS = 2_000;
/** An announced wait counts within these bounds: it is only a guess, and the node may die meanwhile. */
const WAIT_MS = { min: 400, max: 1_000 };

/** How long one node may be quiet, by what it has said about its load. Times are on the client's monotonic clock. */
export class NodeTimeouts {
  #busy = WAITING;
  #untilMs = 0;

  /** The limits that hold while the node is busy, and when that ends. */
  get busy(): Limits & { readonly untilMs: number } {
    return { ...this.#busy, untilMs: this.#untilMs };
  }

  isBusy(nowMs: number): boolean {
    return nowMs < this.#untilMs;
  }

  /**
   * The limits of a silence are those of its beginning, or the node could be given up without a probe. `isAnswerDue` is
   * false if the node has only requests that it may hold open.
   */
  limits(isAnswerDue: boolean, quietSinceMs: number): Limits {
    if (this.isBusy(quietSinceMs)) return this.#busy;
    return isAnswerDue ? PRESSING : WAITING;
  }

  /** The node has answered a probe. `holds`: it still works on requests of this client. */
  onProbeAnswered(holds: boolean, nowMs: number): void {
    if (!this.isBusy(nowMs)) this.#busy = WAITING;
    if (holds) this.#untilMs = Math.max(this.#untilMs, nowMs + BUSY_MS);
    // A notice stays, because the node relies on that and does not repeat it for the next request.
    else if (this.#busy === WAITING) this.#untilMs = 0;
  }

  onWaitNotice(waitMs: number, nowMs: number): void {
    const repeatMs = Math.max(WAIT_MS.min, Math.min(WAIT_MS.max, waitMs));
    const probeMs = Math.max(WAITING.probeMs, 2 * Math.min(WAIT_MS.max, waitMs));
    // There must be time to repeat a lost probe, because an overloaded node loses packets.
    this.#busy = { probeMs, repeatMs, silenceMs: probeMs + repeatMs + PRESSING.silenceMs };
    this.#untilMs = nowMs + repeatMs + BUSY_MS;
  }
}
