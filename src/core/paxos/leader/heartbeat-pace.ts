/**
 * The heartbeat interval. Each heartbeat wakes every member, and that is most of what a quiet cluster costs.
 *
 * A busy leader uses HEARTBEAT_MS. An idle leader slows down as far as all members allow. Each
 * member names the longest period that its election timeout tolerates, in its answer to a round. Each heartbeat names the
 * period until the next one, so a follower knows when that is overdue.
 *
 * An answer allows only one slow period. So a member that is silent or behind restores the short interval, and a lossy path
 * still gets many heartbeats within one timeout. A member before 0.7.0 names no period, and so allows none.
 */
import type { NodeId } from "../../base/ids.ts";
import { HEARTBEAT_MS, HEARTBEAT_MS_MAX, HEARTBEATS_PER_LEASE } from "../../base/limits.ts";

const HEARTBEATS_PER_TIMEOUT = 5;

/** The longest period that a member with this election timeout allows. */
export function periodMsMaxOf(electionTimeoutMs: number): number {
  return Math.min(HEARTBEAT_MS_MAX, Math.floor(electionTimeoutMs / HEARTBEATS_PER_TIMEOUT));
}

/** A leader's heartbeat interval. */
export class HeartbeatPace {
  private readonly _periodMsMax: number;
  /** The maximum interval that each member has allowed since the last round. */
  private readonly _allowedMs = new Map<NodeId, number>();
  private _periodMs = HEARTBEAT_MS;

  /** `periodMsMax` is what the leader's own timeout allows. */
  constructor(periodMsMax: number) {
    this._periodMsMax = periodMsMax;
  }

  /** The next heartbeat is due this long after the last one. */
  get periodMs(): number {
    return this._periodMs;
  }

  /** Call for the answer of a member that has all chosen slots. */
  allow(member: NodeId, periodMsMax = HEARTBEAT_MS): void {
    this._allowedMs.set(member, periodMsMax);
  }

  /** Call when the leader has work. Restores the short heartbeat interval. */
  quicken(): void {
    this._periodMs = HEARTBEAT_MS;
    if (this._allowedMs.size > 0) this._allowedMs.clear();
  }

  /** Chooses the next interval after an idle leader's heartbeat round. `leaseMs` is 0 if leases are off. */
  slowDown(members: readonly NodeId[], leaseMs: number): void {
    let periodMs = this._periodMsMax;
    if (leaseMs > 0) periodMs = Math.min(periodMs, Math.floor(leaseMs / HEARTBEATS_PER_LEASE));
    for (const member of members) periodMs = Math.min(periodMs, this._allowedMs.get(member) ?? HEARTBEAT_MS);
    this._periodMs = Math.max(HEARTBEAT_MS, periodMs);
    this._allowedMs.clear();
  }
}
