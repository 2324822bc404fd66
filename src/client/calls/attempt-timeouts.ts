import { ROOT_GROUP } from "../../core/base/ids.ts";
import type { Call, CallPhase } from "./call.ts";
import type { Directory, KnownNode } from "./directory.ts";
import type { Links } from "./links.ts";

/** Timeout before retrying on another node, unless the attempt is still pending. The timeout doubles each time. */
export const ATTEMPT_TIMEOUT_MS = 2_000;
/** Forwarded requests use a shorter timeout, because the leader may be down. */
const FORWARD_TIMEOUT_MS = 500;
/** Timeout for a replica that lags the session token, e.g. after a restart. Another may respond sooner. */
const LAGGING_TIMEOUT_MS = 500;
/** How long a probe result stays valid, depending on whether the attempt was pending. */
const HELD_MS = 1_000;
const NOT_HELD_MS = 200;

type Sent = Extract<CallPhase, { kind: "sent" }>;

/** Decides when an unanswered attempt on a live node is considered lost. */
export class AttemptTimeouts {
  readonly #directory: Directory;
  readonly #links: Links;

  constructor(directory: Directory, links: Links) {
    this.#directory = directory;
    this.#links = links;
  }

  /** Returns the timeout for the call's next attempt on `node`. */
  of(call: Call, node: KnownNode): number {
    const isForwarded =
      call.options.target.kind === "leader" && node !== this.#directory.leaderOf(call.group);
    return doubled(isForwarded ? FORWARD_TIMEOUT_MS : ATTEMPT_TIMEOUT_MS, call);
  }

  /** Call periodically. An overdue data request may just be queued, so its node is probed first. */
  isLost(call: Call, phase: Sent, nowMs: number): boolean {
    const { node, id, atMs, timeoutMs } = phase;
    const isLagging = this.#isHeldUpByLag(call, phase, nowMs);
    if (nowMs - atMs < (isLagging ? doubled(LAGGING_TIMEOUT_MS, call) : timeoutMs)) return false;
    if (call.ticket === undefined) return true;
    const { held } = node;
    const isHeld = held.from !== undefined && held.from <= id;
    const isOutdated = nowMs - held.atMs > (isHeld ? HELD_MS : NOT_HELD_MS);
    if (isOutdated) this.#links.probe(node, nowMs);
    if (isOutdated || isHeld) return false;
    if (!this.#links.mayBeSending(node, call.ticket.job.bytes)) return true;
    call.phase = { ...phase, atMs: nowMs };
    return false;
  }

  /**
   * Whether the replica has reported lag since the request was sent, and another replica is available. Otherwise an
   * early retry would only add load.
   */
  #isHeldUpByLag({ options, group }: Call, { node, id, token }: Sent, nowMs: number): boolean {
    if (options.target.kind !== "replica" || options.waitMs || group !== ROOT_GROUP) return false;
    if (node.repliedAfterId < id || node.applied >= token) return false;
    if (this.#directory.nextToOpen(nowMs) !== undefined) return true;
    return [...this.#directory.nodes()].some((other) => other !== node && other.phase.kind === "up");
  }
}

/** Doubles the timeout for each unanswered attempt, up to 16 times `baseMs`. */
function doubled(baseMs: number, call: Call): number {
  return baseMs << Math.min(call.abandoned.length, 4);
}
