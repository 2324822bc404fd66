/**
 * The leader lease, which lets reads skip the quorum round trip. Without it, the leader asks a quorum before each read
 * whether it still leads (`read-index.ts`). With it, the voters say so in advance. Each voter that grants a lease answers no
 * other node's Prepare for its length. Any two quorums share a voter, so nobody else can lead while a quorum's grants last.
 *
 * No clocks are compared. A voter counts from the moment it receives the heartbeat, and the leader from the moment it sent
 * it, which is earlier. The leader also subtracts the maximum clock drift. So its lease ends before any of the grants.
 * A clock that errs by more can make a read stale, but never affects a write.
 *
 * Source: Gray and Cheriton 1989, "Leases"; Chandra, Griesemer, Redstone 2007, "Paxos Made Live", 5.2.
 */
import { BALLOT_ZERO, type Ballot, type NodeId } from "../../base/ids.ts";
import { LEASE_MS_MAX } from "../../base/limits.ts";
import type { QuorumSystem } from "../membership/quorum.ts";

/** The largest error assumed for the rate of a clock, as a fraction. */
const RATE_ERROR = 0.005;
/** Safety margin that the leader subtracts from its lease, to cover other clock errors. */
const MARGIN_MS = 10;
/** Heartbeat rounds that are remembered. Older ones were sent longer ago than the longest lease. */
const ROUNDS_MAX = 64;

/**
 * How long a leader may rely on a lease of `leaseMs`. The result is for its own clock, the lease runs on the
 * acceptor's.
 */
export function reliedOnMs(leaseMs: number): number {
  return (leaseMs * (1 - RATE_ERROR)) / (1 + RATE_ERROR) - MARGIN_MS;
}

interface Grant {
  readonly ballot: Ballot;
  readonly untilMs: number;
}

/**
 * The leases that this acceptor has granted. While one lasts, no Prepare of another node is answered. Grants
 * are not on disk, so a restarted process assumes that an earlier one had just granted the longest lease to
 * an unknown node.
 */
export class LeaseGrants {
  private readonly _startedUntilMs: number;
  private readonly _grants = new Map<NodeId, Grant>();
  /** The length of leases in this cluster, as far as this node has applied the log; 0 when leases are off. */
  settingMs = 0;

  /** `isRestarted`: an earlier process on this disk may have granted a lease. */
  constructor(isRestarted: boolean, nowMs: number) {
    this._startedUntilMs = isRestarted ? nowMs + LEASE_MS_MAX : nowMs;
  }

  /**
   * Grants the lease that a heartbeat of `ballot` asks for. Refuses unless both nodes have applied the same
   * setting.
   */
  grant(leader: NodeId, ballot: Ballot, leaseMs: number, nowMs: number): boolean {
    if (leaseMs === 0 || leaseMs !== this.settingMs) return false;
    this._grants.set(leader, { ballot, untilMs: nowMs + leaseMs });
    return true;
  }

  /**
   * Whether a Prepare of `candidate` may be answered. A grant to the leader of `handedOver` no longer binds,
   * because that leader gave up its lease before the leadership transfer.
   */
  allows(candidate: NodeId, handedOver: Ballot, nowMs: number): boolean {
    if (nowMs < this._startedUntilMs) return false;
    for (const [leader, { ballot, untilMs }] of this._grants) {
      const isBinding = leader !== candidate && nowMs < untilMs;
      if (isBinding && (handedOver === BALLOT_ZERO || ballot !== handedOver)) return false;
    }
    return true;
  }
}

interface Round {
  readonly round: number;
  readonly sentMs: number;
}

/**
 * The lease of the leader of one ballot. It counts from the moment at which the leader sent a heartbeat round
 * that a quorum has granted. While it lasts no other node can have been elected, so this leader's watermark
 * is the group's.
 */
export class LeaderLease {
  private readonly _self: NodeId;
  private readonly _quorum: QuorumSystem;
  /** Ascending. All of them asked for a lease of `_leaseMs`. */
  private _rounds: Round[] = [];
  private _leaseMs = 0;
  private readonly _granted = new Map<NodeId, number>();
  private _untilMs = Number.NEGATIVE_INFINITY;

  constructor(self: NodeId, quorum: QuorumSystem) {
    this._self = self;
    this._quorum = quorum;
  }

  /** The end of the lease on the leader's own clock. */
  get untilMs(): number {
    return this._untilMs;
  }

  onRound(round: number, leaseMs: number, nowMs: number): void {
    if (leaseMs !== this._leaseMs) {
      this._rounds = [];
      this._leaseMs = leaseMs;
      this._untilMs = Number.NEGATIVE_INFINITY;
    }
    if (leaseMs === 0) return;
    this._rounds.push({ round, sentMs: nowMs });
    if (this._rounds.length > ROUNDS_MAX) this._rounds.shift();
    this._settle();
  }

  /** Call when a voter has granted the lease that the heartbeat of `round` asked for. */
  onGranted(voter: NodeId, round: number): void {
    if (round <= (this._granted.get(voter) ?? 0)) return;
    this._granted.set(voter, round);
    this._settle();
  }

  private _settle(): void {
    while (this._rounds.length > 0) {
      const last = this._rounds.findLast(({ round }) => this._isGranted(round));
      if (last === undefined) return;
      this._untilMs = Math.max(this._untilMs, last.sentMs + reliedOnMs(this._leaseMs));
      this._rounds = this._rounds.filter(({ round }) => round > last.round);
    }
  }

  private _isGranted(round: number): boolean {
    let set = this._quorum.bitOf(this._self);
    for (const [voter, granted] of this._granted) {
      if (granted >= round) set |= this._quorum.bitOf(voter);
    }
    return this._quorum.isQuorum(set);
  }
}
