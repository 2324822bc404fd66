import { assert } from "../../base/assert.ts";
import type { NodeId } from "../../base/ids.ts";
import { IN_FLIGHT_SLOTS_MAX } from "../../base/limits.ts";
import type { Log } from "../log/log.ts";
import type { ChangeRefusal } from "../membership/change-refusal.ts";
import type { Configuration } from "../membership/configuration.ts";
import type { Membership } from "../membership/membership.ts";
import type { MembershipEntry } from "../membership/membership-entry.ts";
import { isStep, namesDisksOf } from "../membership/membership-step.ts";
import { QuorumSystem } from "../membership/quorum.ts";
import type { Outbox } from "../outbox.ts";
import type { Followers } from "./followers.ts";

/** Timeout for proposing a membership change, which blocks new writes while pending. */
const DRAIN_MS = 600;

type ChangeState =
  | { readonly kind: "none" }
  /** Nothing new is proposed until everything in flight is chosen. */
  | { readonly kind: "draining"; readonly next: Membership; readonly untilMs: number }
  /** The entry is proposed. Once it is chosen a new Leadership begins, at the same ballot or a later one. */
  | { readonly kind: "proposed" };

const NONE: ChangeState = { kind: "none" };

export interface ChangeOverDeps {
  readonly self: NodeId;
  /** The quorums of the membership in effect when this leadership began. */
  readonly quorum: QuorumSystem;
  readonly configuration: Configuration;
  readonly log: Log;
  readonly outbox: Outbox;
  readonly followers: Followers;
}

/** The leader state and callbacks needed for a membership change. */
export interface MembershipChangeLeader {
  readonly isServing: boolean;
  readonly isHandingOver: boolean;
  /** Whether every slot below the next one is chosen and applied. */
  readonly isDrained: boolean;
  readonly startRound: () => number;
  readonly proposeMembership: (entry: MembershipEntry) => void;
}

/**
 * The leader's side of membership changes. There is one change at a time: its entry is proposed after
 * everything else, and the next change waits until this one is settled.
 */
export class MembershipChange {
  private readonly _deps: ChangeOverDeps;
  /** Goes from `none` to `draining`, and then back or on to `proposed`, which is final. */
  private _state: ChangeState = NONE;

  constructor(deps: ChangeOverDeps) {
    this._deps = deps;
  }

  get isUnderWay(): boolean {
    return this._state.kind !== "none";
  }

  begin(next: Membership, nowMs: number): void {
    assert(!this.isUnderWay, "I12: a change begins only while no other is under way");
    this._state = { kind: "draining", next, untilMs: nowMs + DRAIN_MS };
  }

  /** Returns the reason for rejecting a change to `next`, if any. */
  refusal(next: Membership, leader: MembershipChangeLeader, nowMs: number): ChangeRefusal | undefined {
    const { configuration, followers, log, quorum, self } = this._deps;
    // A new cluster serves nothing until its log records the members' disks, and no other change is possible before
    // that.
    const isReady = configuration.isFounded
      ? leader.isServing
      : leader.isDrained && namesDisksOf(configuration.membership, next);
    if (!isReady) return "not-serving";
    if (leader.isHandingOver) return "busy";
    if (!configuration.isSettled) return "unsettled";
    const entry = { replaces: configuration.epoch, membership: next };
    if (!isStep(configuration.membership, entry)) return "no-step";
    const nextQuorum = new QuorumSystem(next);
    const answered = followers.working(nextQuorum, nowMs);
    const fresh = nextQuorum.voters.filter((voter) => !quorum.isVoter(voter));
    const isBehind = fresh.some((voter) => followers.learned(voter) + IN_FLIGHT_SLOTS_MAX < log.learned);
    if (isBehind) return "behind";
    if (!nextQuorum.isQuorum(answered)) return "no-quorum";
    // Check this last, to avoid a leadership transfer for a change that would be rejected anyway.
    if (!nextQuorum.isVoter(self)) return "removes-leader";
    // A silent learner may be gone permanently, even if it had caught up. It would become a voter that never answers.
    const isSilent = fresh.some((voter) => (answered & nextQuorum.bitOf(voter)) === 0);
    return isSilent ? "behind" : undefined;
  }

  settle(leader: MembershipChangeLeader, nowMs: number): void {
    this._settleLast(leader);
    if (this._state.kind !== "draining") return;
    const { configuration, outbox } = this._deps;
    const { next, untilMs } = this._state;
    const reason = this.refusal(next, leader, nowMs);
    if (reason === undefined && !leader.isDrained && nowMs < untilMs) return;
    if (reason === undefined && leader.isDrained) {
      this._state = { kind: "proposed" };
      leader.proposeMembership({ replaces: configuration.epoch, membership: next });
    } else {
      this._state = NONE;
      outbox.notice({ kind: "change-dropped", epoch: next.epoch, reason: reason ?? "busy" });
    }
  }

  /** Once a majority has the last change on disk, the members that it removed are no longer needed. */
  private _settleLast(leader: MembershipChangeLeader): void {
    const { configuration, followers, log, outbox, quorum } = this._deps;
    if (configuration.isSettled) return;
    const { epoch } = configuration;
    const ownEpoch = configuration.durableEpoch(log.durableSequence);
    if (!quorum.isQuorum(followers.reported(quorum, epoch, ownEpoch))) return;
    // This round sends the removed members the chosen watermark one last time.
    leader.startRound();
    configuration.onSettled(epoch);
    outbox.notice({ kind: "membership-settled", epoch });
  }
}
