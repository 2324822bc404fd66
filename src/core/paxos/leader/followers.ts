import type { NodeId, Slot } from "../../base/ids.ts";
import type { QuorumSystem, VoterSet } from "../membership/quorum.ts";
import type { Progress } from "../messages.ts";
import { FailureDetector } from "./failure-detector.ts";

/**
 * What the other members, voters or not, have reported to the leader during its ballot, and which of them it trusts.
 * Source: Ongaro 2014, 6.2 (check-quorum).
 */
export class Followers {
  private readonly _self: NodeId;
  private readonly _progress = new Map<NodeId, Progress>();
  private readonly _detector: FailureDetector;

  constructor(self: NodeId, timeoutMs: number, nowMs: number) {
    this._self = self;
    this._detector = new FailureDetector(timeoutMs, nowMs);
  }

  note(from: NodeId, progress: Progress, nowMs: number): void {
    this._detector.onHeard(from, nowMs);
    const known = this._progress.get(from);
    // Acknowledgements may overtake each other, but a member's watermarks only rise.
    if (known !== undefined && known.learned > progress.learned) return;
    const isOlder = known !== undefined && known.epoch > progress.epoch;
    this._progress.set(from, isOlder ? { ...progress, epoch: known.epoch } : progress);
  }

  /** Call after a pause of this process: nothing heard before it counts. The voters get one time-out to answer again. */
  onPause(nowMs: number): void {
    this._detector.reset(nowMs);
  }

  /** Whether this leader trusts a quorum. Only then may it serve. */
  hasQuorum(quorum: QuorumSystem, nowMs: number): boolean {
    return quorum.isQuorum(this._votersWhere(quorum, (voter) => this._detector.trusts(voter, nowMs)));
  }

  /** Whether this leader has heard no quorum for a whole time-out. */
  hasLostQuorum(quorum: QuorumSystem, nowMs: number): boolean {
    return this._detector.hasWaited(nowMs) && !this.hasQuorum(quorum, nowMs);
  }

  /** 0 until the node was heard of. */
  learned(node: NodeId): number {
    return this._progress.get(node)?.learned ?? 0;
  }

  /**
   * The lowest durable state among `others` and this node, which has `own`. A member that was not heard of
   * during this ballot may still need the whole log.
   */
  stateDurableEverywhere(others: readonly NodeId[], own: Slot): Slot {
    let lowest = own;
    for (const node of others) {
      const stateDurable = this._progress.get(node)?.stateDurable ?? (1 as Slot);
      if (stateDurable < lowest) lowest = stateDurable;
    }
    return lowest;
  }

  /** The voters that have answered lately, and this leader. */
  answered(quorum: QuorumSystem, nowMs: number): VoterSet {
    return this._votersWhere(quorum, (voter) => this._detector.isResponsive(voter, nowMs));
  }

  /**
   * The voters that are known to have the membership of `epoch` on disk. `ownEpoch` is the one on this node's
   * disk.
   */
  reported(quorum: QuorumSystem, epoch: number, ownEpoch: number): VoterSet {
    return this._votersWhere(
      quorum,
      (voter) => (this._progress.get(voter)?.epoch ?? 0) >= epoch,
      ownEpoch >= epoch,
    );
  }

  /** Such a voter would never stand, and the group would take no writes until the hand-over has failed. */
  lacksState(node: NodeId): boolean {
    return this._progress.get(node)?.lacksState === true;
  }

  /** The most advanced of `voters` that was heard of lately and has a state, except this node. */
  best(voters: readonly NodeId[], nowMs: number): NodeId | undefined {
    let best: NodeId | undefined;
    let bestLearned = -1;
    for (const voter of voters) {
      const learned = this._progress.get(voter)?.learned ?? -1;
      const isHeard = this._detector.isResponsive(voter, nowMs);
      if (voter === this._self || !isHeard || this.lacksState(voter) || learned <= bestLearned) continue;
      best = voter;
      bestLearned = learned;
    }
    return best;
  }

  private _votersWhere(quorum: QuorumSystem, holds: (voter: NodeId) => boolean, own = true): VoterSet {
    let set: VoterSet = 0;
    for (const voter of quorum.voters) {
      if (voter === this._self ? own : holds(voter)) set |= quorum.bitOf(voter);
    }
    return set;
  }
}
