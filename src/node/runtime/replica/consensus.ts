import { assert } from "../../../core/base/assert.ts";
import { type GroupId, type NodeId, ROOT_GROUP, type Slot } from "../../../core/base/ids.ts";
import { LEASE_MS_MAX } from "../../../core/base/limits.ts";
import { SuspensionClock } from "../../../core/base/suspension-clock.ts";
import type { Effects, Input, ReplicaView } from "../../../core/paxos/effects.ts";
import type { QuorumSpace } from "../../../core/paxos/fitness.ts";
import type { Successor } from "../../../core/paxos/leader/best-leader.ts";
import { RESPONSIVE_MS } from "../../../core/paxos/leader/failure-detector.ts";
import type { LogEntry, LogReader } from "../../../core/paxos/log/log-reader.ts";
import type { ChangeRefusal } from "../../../core/paxos/membership/change-refusal.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import { Replica } from "../../../core/paxos/replica.ts";
import { MEMBERSHIP_CODEC } from "../../../core/wire/members/membership-codec.ts";
import type { NodeDeps } from "../base/node-deps.ts";
import type { NodeOptions } from "../base/node-options.ts";
import type { ReplicaArguments } from "../base/node-recorder.ts";
import type { StepObserver } from "../base/step.ts";
import { PausingClock } from "./pausing-clock.ts";

/** The replica of one group, and its view after the last step. Only `Group` calls `step`, and performs the effects. */
export class Consensus implements LogReader {
  readonly group: GroupId;
  readonly #replica: Replica;
  readonly clock: PausingClock;
  readonly #onStep: StepObserver | undefined;
  readonly #suspensions: SuspensionClock;
  #usesLeases = false;
  #view: ReplicaView;

  constructor(group: GroupId, deps: NodeDeps, { tail, windowSlots, electionTimeoutMs }: NodeOptions) {
    const { storage, clock, random, crypto } = deps;
    const nowMs = clock.nowMs();
    this.group = group;
    this.clock = new PausingClock(clock);
    this.#suspensions = new SuspensionClock(clock);
    this.#onStep = deps.onStep;
    const made: ReplicaArguments = [
      {
        self: storage.identity.node,
        tail,
        windowSlots,
        electionTimeoutMs,
        // Non-root groups stop sending heartbeats entirely when idle.
        maySlowDown: group === ROOT_GROUP,
        isRestarted: storage.identity.startCount > 1,
      },
      { random, crypto, log: storage.logReader(group), codec: MEMBERSHIP_CODEC },
      storage.recoverLog(group),
      nowMs,
    ];
    this.#replica = deps.recorder?.openReplica(group, ...made) ?? new Replica(...made);
    this.#view = this.#replica.view(nowMs);
  }

  /** As of the last step. */
  get view(): ReplicaView {
    return this.#view;
  }

  /** The time until the replica needs a tick; 0 or less if it needs one now. */
  get dueInMs(): number {
    const inMs = this.#replica.dueMs - this.clock.nowMs();
    return inMs > 0 ? inMs + this.clock.leftMs : inMs;
  }

  get membership(): Membership {
    return this.#replica.membership;
  }

  /** Whether the cluster has been bootstrapped, which fixes its members' disk identities. */
  get isBootstrapped(): boolean {
    return this.#replica.isFounded;
  }

  /** Whether this node is the leader and its proposal window has a free slot. */
  get canPropose(): boolean {
    return this.#replica.canPropose(0);
  }

  /** See `Replica.mayShareVotes`. */
  get mayShareVotes(): boolean {
    return this.#replica.mayShareVotes;
  }

  /** See `Replica.visible`. */
  get visible(): Slot | undefined {
    return this.#replica.visible;
  }

  /** See `Replica.digestAt`. */
  digestAt(watermark: Slot): number | undefined {
    return this.#replica.digestAt(watermark);
  }

  /** See `Replica.mustStepAside`. */
  mustStepAside(voter?: NodeId): boolean {
    return this.#replica.mustStepAside(voter);
  }

  /** See `Replica.successors`. */
  get successors(): readonly Successor[] {
    return this.#replica.successors;
  }

  /** The followers' disk space level. Always `enough` unless this node is the leader. */
  get quorumSpace(): QuorumSpace {
    return this.#replica.quorumSpace;
  }

  /** Why the membership cannot be changed to these members now, or undefined if it can. */
  changeRefusal(next: Membership): ChangeRefusal | undefined {
    // Right after quiescence, a member that failed in the meantime still counts as responsive.
    return this.clock.runningMs < 2 * RESPONSIVE_MS ? "busy" : this.#replica.changeRefusal(next);
  }

  /** Reads a log entry. A damaged entry is then fetched from other members. */
  read(slot: Slot): LogEntry | "damaged" | undefined {
    return this.#replica.read(slot);
  }

  step(input: Input): Effects {
    this.#usesLeases ||= input.kind === "lease";
    // A suspend invalidates the leader's lease. On other members, a clock jump would expire a grant too early.
    const suspendedMs = this.#usesLeases ? this.#suspensions.notice() : 0;
    if (this.#view.role === "leader") this.clock.advance(Math.min(suspendedMs, LEASE_MS_MAX));
    const nowMs = this.clock.nowMs();
    const effects = this.#replica.step(input, nowMs);
    this.#view = this.#replica.view(nowMs);
    assert(
      this.#view.leaseUntilMs <= nowMs || !this.clock.isPaused,
      "I26: the clock of a lease never stands still",
    );
    this.#onStep?.({ group: this.group, nowMs, input, effects, view: this.#view });
    return effects;
  }
}
