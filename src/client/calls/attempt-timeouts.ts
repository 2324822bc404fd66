import { ROOT_GROUP } from "../../core/base/ids.ts";
import type { Call, CallPhase } from "./call.ts";
import type { Directory, KnownNode } from "./directory.ts";
import type { Links } from "./links.ts";

/** After this long an attempt is retried elsewhere, unless its node still holds it. The timeout doubles each time. */
export const ATTEMPT_TIMEOUT_MS = 2_000;
/** The timeout at a node that forwards the request is shorter, because its leader may be dead. */
const FORWARD_TIMEOUT_MS = 500;
/** The timeout at a replica that is behind the session's token, as after a restart. Another may answer sooner. */
const LAGGING_TIMEOUT_MS = 500;
/** How long a node's report stays valid, when it has the attempt pending and when it does not. */
const HELD_MS = 1_000;
const NOT_HELD_MS = 200;

type Sent = Extract<CallPhase, { kind: "sent" }>;

/** Decides when an attempt without an answer counts as lost, although its node is alive. */
export class AttemptTimeouts {
  readonly #directory: Directory;
  readonly #links: Links;

  constructor(directory: Directory, links: Links) {
    this.#directory = directory;
    this.#links = links;
  }

  /** The timeout of the call's next attempt, if it goes to `node`. */
  of(call: Call, node: KnownNode): number {
    const isForwarded =
      call.options.target.kind === "leader" && node !== this.#directory.leaderOf(call.group);
    return doubled(isForwarded ? FORWARD_TIMEOUT_MS : ATTEMPT_TIMEOUT_MS, call);
  }

  /** Call regularly. An overdue request for data may only be waiting in the queue, so this first asks its node. */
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
   * Whether the call's replica has reported a lag since it was asked, and another one could take the call. In any
   * other case an early retry would only add to the load.
   */
  #isHeldUpByLag({ options, group }: Call, { node, id, token }: Sent, nowMs: number): boolean {
    if (options.target.kind !== "replica" || options.waitMs || group !== ROOT_GROUP) return false;
    if (node.repliedAfterId < id || node.applied >= token) return false;
    if (this.#directory.nextToOpen(nowMs) !== undefined) return true;
    return [...this.#directory.nodes()].some((other) => other !== node && other.phase.kind === "up");
  }
}

/** Doubles a timeout for each attempt of the call that got no answer, up to 16 times `baseMs`. */
function doubled(baseMs: number, call: Call): number {
  return baseMs << Math.min(call.abandoned.length, 4);
}
