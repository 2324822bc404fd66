// Timeouts for the client's failure detector (`links.ts`). For fast failover, a node with pending requests is probed
// early, and dropped if the probe also times out. An overloaded node is slow too, and mass reconnects would add to its
// load, so a node that reports being busy gets longer timeouts. A false positive costs only a retry, because each write
// is executed once.

/** An unresponsive node is probed after `probeMs` and considered down after `silenceMs`. */
export interface Limits {
  readonly probeMs: number;
  readonly silenceMs: number;
  /** The minimum time before the transport probes for a lost packet. */
  readonly repeatMs: number;
}

/** For a node that has pending requests and has not reported being busy. */
export const PRESSING: Limits = { probeMs: 150, silenceMs: 400, repeatMs: 0 };
/** For busy nodes and long-polling links, so that thousands of watchers do not flood a node with probes. */
const WAITING: Limits = { probeMs: 500, silenceMs: 1_300, repeatMs: 0 };
/** A node is considered busy for this long after reporting it, and for the wait it announced. */
const BUSY_MS = 2_000;
/** Announced waits are clamped to this range, because they are estimates and the node may fail meanwhile. */
const WAIT_MS = { min: 400, max: 1_000 };

/** One node's silence timeouts, based on its reported load. Times use the client's monotonic clock. */
export class NodeTimeouts {
  #busy = WAITING;
  #untilMs = 0;

  /** The limits that apply while the node is busy, and their expiry. */
  get busy(): Limits & { readonly untilMs: number } {
    return { ...this.#busy, untilMs: this.#untilMs };
  }

  isBusy(nowMs: number): boolean {
    return nowMs < this.#untilMs;
  }

  /**
   * Limits are fixed when a silence begins, or the node could be dropped without a probe. `isAnswerDue` is false if the
   * node has only requests that it may hold open.
   */
  limits(isAnswerDue: boolean, quietSinceMs: number): Limits {
    if (this.isBusy(quietSinceMs)) return this.#busy;
    return isAnswerDue ? PRESSING : WAITING;
  }

  /** Handles a probe response. `holds` is true if the node is still processing requests from this client. */
  onProbeAnswered(holds: boolean, nowMs: number): void {
    if (!this.isBusy(nowMs)) this.#busy = WAITING;
    if (holds) this.#untilMs = Math.max(this.#untilMs, nowMs + BUSY_MS);
    // Keep the notice, because the node does not resend it for the next request.
    else if (this.#busy === WAITING) this.#untilMs = 0;
  }

  onWaitNotice(waitMs: number, nowMs: number): void {
    const repeatMs = Math.max(WAIT_MS.min, Math.min(WAIT_MS.max, waitMs));
    const probeMs = Math.max(WAITING.probeMs, 2 * Math.min(WAIT_MS.max, waitMs));
    // Allow time to resend the probe, because an overloaded node drops packets.
    this.#busy = { probeMs, repeatMs, silenceMs: probeMs + repeatMs + PRESSING.silenceMs };
    this.#untilMs = nowMs + repeatMs + BUSY_MS;
  }
}
