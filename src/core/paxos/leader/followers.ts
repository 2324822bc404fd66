import type { NodeId, Slot } from "../../base/ids.ts";
import { type Fitness, isClearlyFitter, isUnfit, isWorse, type QuorumSpace } from "../fitness.ts";
import type { QuorumSystem, VoterSet } from "../membership/quorum.ts";
import type { Progress } from "../messages.ts";
import type { Successor } from "./best-leader.ts";
import { FailureDetector } from "./failure-detector.ts";

/**
 * The leader's view of the progress and liveness of other members, including learners, during its ballot. Source:
 * Ongaro 2014, 6.2 (check-quorum).
 */
export class Followers {
  private readonly _self: NodeId;
  /** Per member, `learned` and `epoch` never decrease. The other values may be from a reordered message. */
  private readonly _progress = new Map<NodeId, Progress>();
  private readonly _detector: FailureDetector;

  constructor(self: NodeId, timeoutMs: number, nowMs: number) {
    this._self = self;
    this._detector = new FailureDetector(timeoutMs, nowMs);
  }

  note(from: NodeId, progress: Progress, nowMs: number, periodMs?: number): void {
    this._detector.onHeard(from, nowMs, periodMs);
    const known = this._progress.get(from);
    // Acknowledgements may be reordered, but a member's watermarks never decrease.
    if (known !== undefined && known.learned > progress.learned) {
      // A member that has restarted on a full disk may stay below its old watermark.
      if (known.fitness !== progress.fitness)
        this._progress.set(from, { ...known, fitness: progress.fitness ?? "fit" });
      return;
    }
    const isOlder = known !== undefined && known.epoch > progress.epoch;
    this._progress.set(from, isOlder ? { ...progress, epoch: known.epoch } : progress);
  }

  /** Call after a process pause to discard earlier liveness information. Voters get one timeout to respond again. */
  onPause(nowMs: number): void {
    this._detector.reset(nowMs);
  }

  /** Whether this leader is in contact with a quorum, which it must be to serve requests. */
  hasQuorum(quorum: QuorumSystem, nowMs: number): boolean {
    return quorum.isQuorum(this._votersWhere(quorum, (voter) => this._detector.trusts(voter, nowMs)));
  }

  /** Whether this leader has not heard from a quorum for a full timeout. */
  hasLostQuorum(quorum: QuorumSystem, nowMs: number): boolean {
    return this._detector.hasWaited(nowMs) && !this.hasQuorum(quorum, nowMs);
  }

  /** 0 until the node has responded. */
  learned(node: NodeId): number {
    return this._progress.get(node)?.learned ?? 0;
  }

  /**
   * The minimum durable state watermark of `others` and this node (`own`). A member that has not reported during this
   * ballot may still need the entire log.
   */
  stateDurableEverywhere(others: readonly NodeId[], own: Slot): Slot {
    let lowest = own;
    for (const node of others) {
      const stateDurable = this._progress.get(node)?.stateDurable ?? (1 as Slot);
      if (stateDurable < lowest) lowest = stateDurable;
    }
    return lowest;
  }

  /** This leader, plus the responsive voters that can store entries. */
  working(quorum: QuorumSystem, nowMs: number): VoterSet {
    return this._votersWhere(
      quorum,
      (voter) => this._detector.isResponsive(voter, nowMs) && isWorse("exhausted", this.fitness(voter)),
    );
  }

  /** Whether every other voter has responded recently, and has a disk that is neither full nor stalled. */
  areAllFit(quorum: QuorumSystem, nowMs: number): boolean {
    const isFit = (voter: NodeId): boolean =>
      this._detector.isResponsive(voter, nowMs) && !isUnfit(this.fitness(voter));
    return quorum.voters.every((voter) => voter === this._self || isFit(voter));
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

  /** Such a voter would never campaign, so writes would block until the leadership transfer failed. */
  lacksState(node: NodeId): boolean {
    return this._progress.get(node)?.lacksState === true;
  }

  fitness(node: NodeId): Fitness {
    return this._progress.get(node)?.fitness ?? "fit";
  }

  /** The healthiest responsive voter that has a state, other than this node. Ties go to the most up-to-date one. */
  best(voters: readonly NodeId[], nowMs: number): NodeId | undefined {
    let best: NodeId | undefined;
    for (const voter of voters) {
      if (voter === this._self || !this._detector.isResponsive(voter, nowMs) || this.lacksState(voter))
        continue;
      if (best === undefined || this._isBetter(voter, best)) best = voter;
    }
    return best;
  }

  /** The other voters that were heard from recently, have a state, and have learned this far. */
  successors(quorum: QuorumSystem, learnedMin: number, nowMs: number): readonly Successor[] {
    return [...this._progress].flatMap(([id, { learned, lacksState, writeAgeMs, fitness = "fit" }]) => {
      const isReady = quorum.isVoter(id) && !lacksState && learned >= learnedMin;
      return isReady && this._detector.isResponsive(id, nowMs) ? [{ id, fitness, writeAgeMs }] : [];
    });
  }

  /** The other eligible voters that are clearly healthier than this fitness level. */
  fitterThan(fitness: Fitness, quorum: QuorumSystem, nowMs: number): readonly NodeId[] {
    const mayLead = (voter: NodeId): boolean =>
      voter !== this._self && this._mayBeUp(voter, nowMs) && !this.lacksState(voter);
    return quorum.voters.filter((voter) => mayLead(voter) && isClearlyFitter(this.fitness(voter), fitness));
  }

  /** Whether a quorum could store a new leader's first entry. If not, a leadership transfer would stop reads too. */
  canElect(quorum: QuorumSystem, own: Fitness, nowMs: number): boolean {
    return this._hasQuorumAbove("exhausted", own, quorum, nowMs);
  }

  /** If a quorum lacks only a member that is down or stalled, space is not the problem: writes wait for that member. */
  quorumSpace(quorum: QuorumSystem, nowMs: number): QuorumSpace {
    if (!quorum.voters.some((voter) => isWorse(this.fitness(voter), "full"))) return "enough";
    if (this._hasQuorumAbove("critical", "fit", quorum, nowMs)) return "enough";
    if (this._hasQuorumAbove("exhausted", "fit", quorum, nowMs)) return "critical";
    const withSpace = this._votersWhere(quorum, (voter) => this.fitness(voter) !== "exhausted");
    return quorum.isQuorum(withSpace) ? "enough" : "exhausted";
  }

  private _hasQuorumAbove(level: Fitness, own: Fitness, quorum: QuorumSystem, nowMs: number): boolean {
    const isAbove = (voter: NodeId): boolean =>
      this._mayBeUp(voter, nowMs) && isWorse(level, this.fitness(voter));
    return quorum.isQuorum(this._votersWhere(quorum, isAbove, isWorse(level, own)));
  }

  /** A new leader gives each voter one timeout to respond. */
  private _mayBeUp(voter: NodeId, nowMs: number): boolean {
    return this._detector.trusts(voter, nowMs) || !this._detector.hasWaited(nowMs);
  }

  private _isBetter(one: NodeId, other: NodeId): boolean {
    if (this.fitness(one) === this.fitness(other)) return this.learned(one) > this.learned(other);
    return isWorse(this.fitness(other), this.fitness(one));
  }

  private _votersWhere(quorum: QuorumSystem, holds: (voter: NodeId) => boolean, own = true): VoterSet {
    let set: VoterSet = 0;
    for (const voter of quorum.voters) {
      if (voter === this._self ? own : holds(voter)) set |= quorum.bitOf(voter);
    }
    return set;
  }
}
