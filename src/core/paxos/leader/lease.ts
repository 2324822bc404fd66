/**
 * The leader lease, which lets reads skip the quorum round trip. Without it, every read needs a quorum check
 * (`read-index.ts`). A lease provides that check in advance. A voter that grants a lease ignores other nodes' Prepares
 * until it expires. Quorums intersect, so no other leader can be elected during a quorum's grants.
 *
 * Clocks need not be synchronized. A voter counts from the moment it receives the heartbeat, and the leader from the
 * moment it sent it, which is earlier. The leader also subtracts the maximum clock drift. So its lease expires before
 * any grant. Greater clock drift can only cause stale reads.
 *
 * Source: Gray and Cheriton 1989, "Leases"; Chandra, Griesemer, Redstone 2007, "Paxos Made Live", 5.2.
 */
import { assert } from "../../base/assert.ts";
import { BALLOT_ZERO, type Ballot, type NodeId } from "../../base/ids.ts";
import { LEASE_MS_MAX } from "../../base/limits.ts";
import type { QuorumSystem } from "../membership/quorum.ts";

/** Maximum assumed clock drift, as a fraction. */
const RATE_ERROR = 0.005;
/** Safety margin that the leader subtracts from its lease, to cover other clock errors. */
const MARGIN_MS = 10;
/** Number of heartbeat rounds tracked. Earlier rounds are older than the longest lease. */
const ROUNDS_MAX = 64;

/**
 * How long a leader may rely on a lease of `leaseMs`. The result is measured on the leader's clock, and the lease on
 * the acceptor's.
 */
export function reliedOnMs(leaseMs: number): number {
  return (leaseMs * (1 - RATE_ERROR)) / (1 + RATE_ERROR) - MARGIN_MS;
}

interface Grant {
  readonly ballot: Ballot;
  readonly untilMs: number;
}

/**
 * The leases that this acceptor has granted. Prepares from other nodes are ignored while one is active. Grants are not
 * on disk, so a restarted process assumes that an earlier one had just granted the longest lease to an unknown node.
 */
export class LeaseGrants {
  private readonly _startedUntilMs: number;
  /** The latest grant to each leader. Expired ones stay, and bind nobody. */
  private readonly _grants = new Map<NodeId, Grant>();
  /** The cluster's lease duration as of the last applied slot; 0 if leases are disabled. */
  settingMs = 0;

  /** `isRestarted`: an earlier process on this disk may have granted a lease. */
  constructor(isRestarted: boolean, nowMs: number) {
    this._startedUntilMs = isRestarted ? nowMs + LEASE_MS_MAX : nowMs;
  }

  /** Grants the lease requested by a heartbeat at `ballot`. Refuses unless both nodes have applied the same setting. */
  grant(leader: NodeId, ballot: Ballot, leaseMs: number, nowMs: number): boolean {
    if (leaseMs === 0 || leaseMs !== this.settingMs) return false;
    this._grants.set(leader, { ballot, untilMs: nowMs + leaseMs });
    return true;
  }

  /**
   * Whether to respond to a Prepare from `candidate`. A grant to the leader of `handedOver` no longer binds, because
   * that leader gave up its lease before the leadership transfer.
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
 * The leader lease for one ballot. It starts at the send time of a heartbeat round that a quorum has granted. While it
 * is valid, no other node can have been elected, so this leader's watermark is authoritative.
 */
export class LeaderLease {
  private readonly _self: NodeId;
  private readonly _quorum: QuorumSystem;
  /** At most ROUNDS_MAX rounds that no quorum has granted yet, ascending. All requested `_leaseMs`. */
  private _rounds: Round[] = [];
  private _leaseMs = 0;
  /** The highest round that each voter has granted. */
  private readonly _granted = new Map<NodeId, number>();
  /** Only grows while `_leaseMs` stays the same. A new duration resets it and `_rounds`. */
  private _untilMs = Number.NEGATIVE_INFINITY;

  constructor(self: NodeId, quorum: QuorumSystem) {
    this._self = self;
    this._quorum = quorum;
  }

  /** Lease expiry on the leader's clock. */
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
    assert(round > (this._rounds.at(-1)?.round ?? 0), "I26: leases are requested in ascending rounds");
    this._rounds.push({ round, sentMs: nowMs });
    if (this._rounds.length > ROUNDS_MAX) this._rounds.shift();
    this._settle();
  }

  /** Call when a voter grants the lease requested in `round`. */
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
