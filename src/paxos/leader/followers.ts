import type { NodeId, Slot } from "../../base/ids.ts";
import { ELECTION_TIMEOUT_MS_MIN, HEARTBEAT_MS } from "../../base/limits.ts";
import type { QuorumSystem, VoterSet } from "../membership/quorum.ts";
import type { Progress } from "../messages.ts";

/** Only a voter heard of within this time is picked as the target of a hand-over. */
const LATELY_MS = 4 * HEARTBEAT_MS;

/** The progress that the other members, voters or not, have reported to the leader during its ballot. */
export class Followers {
  private readonly _self: NodeId;
  private readonly _progress = new Map<NodeId, Progress>();
  private readonly _heardMs = new Map<NodeId, number>();

  constructor(self: NodeId) {
    this._self = self;
  }

  note(from: NodeId, progress: Progress, nowMs: number): void {
    this._heardMs.set(from, nowMs);
    const known = this._progress.get(from);
    // Acknowledgements may overtake each other, but a member's watermarks only rise.
    if (known !== undefined && known.learned > progress.learned) return;
    const isOlder = known !== undefined && known.epoch > progress.epoch;
    this._progress.set(from, isOlder ? { ...progress, epoch: known.epoch } : progress);
  }

  /** Call after a pause of this process, so that earlier messages no longer count. */
  forgetHeard(): void {
    this._heardMs.clear();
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

  /** The voters that have answered within one time-out, and this leader. */
  answered(quorum: QuorumSystem, nowMs: number): VoterSet {
    return this._votersWhere(quorum, (voter) => this._agoMs(voter, nowMs) < ELECTION_TIMEOUT_MS_MIN);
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

  /** The most advanced of `voters` that was heard of lately, except this node. */
  best(voters: readonly NodeId[], nowMs: number): NodeId | undefined {
    let best: NodeId | undefined;
    let bestLearned = -1;
    for (const voter of voters) {
      const learned = this._progress.get(voter)?.learned ?? -1;
      const isHeard = this._agoMs(voter, nowMs) < LATELY_MS;
      if (voter === this._self || !isHeard || learned <= bestLearned) continue;
      best = voter;
      bestLearned = learned;
    }
    return best;
  }

  private _agoMs(node: NodeId, nowMs: number): number {
    return nowMs - (this._heardMs.get(node) ?? Number.NEGATIVE_INFINITY);
  }

  private _votersWhere(quorum: QuorumSystem, holds: (voter: NodeId) => boolean, own = true): VoterSet {
    let set: VoterSet = 0;
    for (const voter of quorum.voters) {
      if (voter === this._self ? own : holds(voter)) set |= quorum.bitOf(voter);
    }
    return set;
  }
}
