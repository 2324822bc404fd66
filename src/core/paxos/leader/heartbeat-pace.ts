/**
 * The heartbeat interval. Each heartbeat wakes every member, which dominates an idle cluster's CPU usage.
 *
 * A busy leader uses HEARTBEAT_MS. An idle leader uses the longest interval that all members allow. Each member's
 * response reports the longest interval that it tolerates. Each heartbeat carries the interval until the next, so
 * followers can tell when it is overdue.
 *
 * A response permits only one long interval. So a member that is silent or behind restores the short interval, and a
 * lossy path still gets many heartbeats within one timeout.
 */
import type { NodeId } from "../../base/ids.ts";
import { HEARTBEAT_MS, HEARTBEAT_MS_MAX, HEARTBEATS_PER_LEASE } from "../../base/limits.ts";

const HEARTBEATS_PER_TIMEOUT = 5;

/** The maximum heartbeat interval for this election timeout. */
export function periodMsMaxOf(electionTimeoutMs: number): number {
  return Math.min(HEARTBEAT_MS_MAX, Math.floor(electionTimeoutMs / HEARTBEATS_PER_TIMEOUT));
}

/** A leader's heartbeat interval. */
export class HeartbeatPace {
  private readonly _periodMsMax: number;
  /** The maximum interval that each member has allowed since the last round. */
  private readonly _allowedMs = new Map<NodeId, number>();
  /** At least HEARTBEAT_MS. Longer only if this leader and every member allowed it before the last round. */
  private _periodMs = HEARTBEAT_MS;

  /** `periodMsMax` is the limit derived from the leader's own timeout. */
  constructor(periodMsMax: number) {
    this._periodMsMax = periodMsMax;
  }

  /** The current heartbeat interval. */
  get periodMs(): number {
    return this._periodMs;
  }

  /** Call on a response from a fully caught-up member. */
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
