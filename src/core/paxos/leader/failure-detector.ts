/**
 * The failure detector. It reacts immediately to proof of a crash, and otherwise waits for a timeout. Followers use it
 * to monitor the leader, and vice versa.
 *
 * - *Proof.* When a process dies, its host refuses packets to its port. Such a member is suspected at once. This
 *   requires traffic, so a follower probes a leader whose heartbeat is overdue. A forwarded request has the same
 *   effect, so a waiting client does not depend on the heartbeat interval.
 * - *Silence.* A frozen process, a dead machine and a network partition look the same as a busy member. So a silent member is
 *   suspected only after the node's `election_timeout`.
 *
 * False positives are possible: a firewall can reject packets for a live member, and timeouts may differ between
 * members. The member's next message clears the suspicion. So it only starts or grants a pre-vote, or makes a leader
 * step down. Promises, leases and reads never rely on it. Source: Chandra and Toueg 1996, "Unreliable failure detectors
 * for reliable distributed systems".
 */
import type { NodeId } from "../../base/ids.ts";
import { HEARTBEAT_MS, TICK_MS } from "../../base/limits.ts";

/** A heartbeat is overdue this long after its interval. The margin allows for the leader's tick granularity. */
const OVERDUE_MS = 2 * TICK_MS;
/**
 * A member gets a new task only if it responded within this time, which is stricter than not being suspected. A longer
 * heartbeat interval extends the time by the difference.
 */
export const RESPONSIVE_MS = 6 * HEARTBEAT_MS;

interface Contact {
  heardMs: number;
  /** When the member's next message is expected. */
  expectedMs: number;
  /** The member's status since its last message. */
  state: "heard" | "probed" | "refused";
}

/** Tracks which members appear to be alive. Times are on the local monotonic clock. */
export class FailureDetector {
  readonly timeoutMs: number;
  /** Exactly the members heard from since `_sinceMs`, which is the time of the last reset. */
  private readonly _contacts = new Map<NodeId, Contact>();
  private _sinceMs: number;

  constructor(timeoutMs: number, nowMs: number) {
    this.timeoutMs = timeoutMs;
    this._sinceMs = nowMs;
  }

  /** `periodMs` is the time until the next heartbeat. */
  onHeard(member: NodeId, nowMs: number, periodMs = HEARTBEAT_MS): void {
    const contact = this._contacts.get(member);
    const expectedMs = nowMs + periodMs;
    if (contact === undefined) this._contacts.set(member, { heardMs: nowMs, expectedMs, state: "heard" });
    else {
      contact.heardMs = nowMs;
      contact.expectedMs = expectedMs;
      contact.state = "heard";
    }
  }

  onRefused(member: NodeId): void {
    const contact = this._contacts.get(member);
    if (contact !== undefined) contact.state = "refused";
  }

  /** Clears all state and restarts monitoring. */
  reset(nowMs: number): void {
    this._contacts.clear();
    this._sinceMs = nowMs;
  }

  /** Whether a full timeout has passed since monitoring began. Until then, a silent member may still be alive. */
  hasWaited(nowMs: number): boolean {
    return nowMs - this._sinceMs >= this.timeoutMs;
  }

  /** Whether the member has been heard from and is not suspected. */
  trusts(member: NodeId, nowMs: number): boolean {
    const contact = this._contacts.get(member);
    return contact !== undefined && contact.state !== "refused" && nowMs - contact.heardMs < this.timeoutMs;
  }

  /** Whether the member is suspected because its port refused a packet, before its timeout has expired. */
  hasProof(member: NodeId, nowMs: number): boolean {
    const contact = this._contacts.get(member);
    return contact?.state === "refused" && nowMs - contact.heardMs < this.timeoutMs;
  }

  isResponsive(member: NodeId, nowMs: number): boolean {
    const lateMs = nowMs - (this._contacts.get(member)?.expectedMs ?? Number.NEGATIVE_INFINITY);
    return lateMs < RESPONSIVE_MS - HEARTBEAT_MS;
  }

  /** When the member's next heartbeat is overdue; undefined if it is probed, refused or unknown. */
  overdueMs(member: NodeId): number | undefined {
    const contact = this._contacts.get(member);
    return contact?.state === "heard" ? contact.expectedMs + OVERDUE_MS : undefined;
  }

  /** Returns true once per period of silence, when the member should be probed. The transport retransmits lost probes. */
  takeProbe(member: NodeId, nowMs: number): boolean {
    const contact = this._contacts.get(member);
    if (contact?.state !== "heard" || nowMs < contact.expectedMs + OVERDUE_MS) return false;
    contact.state = "probed";
    return true;
  }
}
