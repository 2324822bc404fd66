import type { GroupId, NodeId } from "../../../core/base/ids.ts";
import { BALLOT_ZERO, NOBODY, slot } from "../../../core/base/ids.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { isUnfit } from "../../../core/paxos/fitness.ts";
import type { Message } from "../../../core/paxos/messages.ts";
import type { QuiescenceMessage } from "../../../core/wire/members/quiescence-codec.ts";
import { Consensus } from "../replica/consensus.ts";
import { State } from "../state/state.ts";
import { BorrowedClock, type RootTime } from "./borrowed-clock.ts";
import { Group } from "./group.ts";
import type { GroupHost } from "./group-context.ts";
import { LeaderBalance } from "./leader-balance.ts";

/** A leader lets its group quiesce after this long without a request. */
const QUIET_MS = 1_000;
/** A leader gives way once it has been unable to serve for this long, and tries again at the longer interval. */
const UNABLE_MS = 2_000;
const GIVE_WAY_MS = 5_000;

/**
 * A group other than the root group at this node. It is quiescent while it has nothing to do: it gets no ticks and sends
 * nothing, until a request or a message wakes it, or something in it grows too old. A member that misses the quiescence
 * message calls an election, which wakes all, so a lost message costs only time.
 */
export class HostedGroup {
  readonly group: Group;
  readonly time: BorrowedClock;
  readonly #clock: Clock;

  #activeMs: number;
  #balance = new LeaderBalance();

  constructor(context: GroupHost, id: GroupId, root: RootTime) {
    const { options, storage, crypto, clock, bounds } = context;
    this.#clock = clock;
    this.#activeMs = clock.nowMs();

    const consensus = new Consensus(id, context, options);
    const state = new State(id, { storage, crypto, bounds, log: consensus }, consensus.view.chosen);
    const head = { applied: slot(0), revision: state.machine.revision, leader: undefined };
    this.time = new BorrowedClock(root, clock);
    this.group = new Group(context, { consensus, state, time: this.time, head });
  }

  /** The member that should lead so that leaders are evenly balanced. */
  get preferredLeader(): NodeId {
    return this.#balance.preferred;
  }

  set preferredLeader(member: NodeId) {
    if (member !== this.#balance.preferred) this.#balance = new LeaderBalance(member);
  }

  get isQuiescent(): boolean {
    return this.group.consensus.clock.isPaused;
  }

  /** Wakes the group at all of its members, and keeps it awake for a while. */
  wake(): void {
    if (this.isQuiescent) this.group.peerSender.sendWake();
    this.#wakeHere();
  }

  /** Call before delivering a protocol message to the group. */
  onMessage(from: NodeId, message: Message): void {
    if (message.kind !== "heartbeat-ack") this.#wakeHere();
    else if (from === this.preferredLeader)
      this.#balance.onProgress(message.progress, this.group.consensus.view.chosen, this.#clock.nowMs());
  }

  onQuiescence({ ballot, chosen }: QuiescenceMessage): void {
    if (ballot === BALLOT_ZERO) return this.#wakeHere();
    const { view } = this.group.consensus;
    if (view.ballot === ballot && view.chosen === chosen && this.group.isSettled)
      return this.group.consensus.clock.pause();
    // This member is behind, and needs the leader.
    this.#wakeHere();
    this.group.peerSender.sendWake();
  }

  /** A tick while the group is awake. */
  tick(nowMs: number): void {
    const { group } = this;
    const { view } = group.consensus;
    // No heartbeat follows the quiescence message, or it would wake the others again.
    if (view.serving && nowMs - this.#activeMs >= QUIET_MS && this.group.isSettled) {
      if (this.#balanceInMs() === 0) group.placement.postpone(this.preferredLeader);
      group.peerSender.withdraw(view);
      group.peerSender.sendQuiescence(view.ballot, view.chosen);
      return this.group.consensus.clock.pause();
    }
    group.tick();
    if (!group.consensus.view.serving) return;
    const { placement } = group;
    if (this.#balance.isReady(nowMs) && this.#balanceInMs() === 0)
      placement.handOver(this.preferredLeader, "preferred");
    else if (this.time.unableMs >= UNABLE_MS && placement.attemptAgeMs >= GIVE_WAY_MS) this.#giveWay();
    else return;
    this.#activeMs = nowMs;
  }

  /** Runs maintenance on a quiescent group. Returns the cluster time at which it is next due. */
  lookAfter(timeMs: number): number {
    const { state, queries, reclaimer, writes, isLeading } = this.group;
    const dueMs = Math.min(
      state.machine.dueMs,
      isLeading ? writes.order.compactor.dueMs : Number.POSITIVE_INFINITY,
    );
    const hasChores = state.durable < state.applied || queries.isWaiting || reclaimer.isTrimming;
    const wakeMs = Math.min(dueMs, timeMs + this.#balanceInMs());
    if (timeMs >= wakeMs) this.wake();
    else if (hasChores) this.group.keepHouse();
    return hasChores ? timeMs : wakeMs;
  }

  /**
   * This node cannot tell who reaches the root group's leader, and two that do not could pass leadership back and forth. So the
   * successor is random. The announced reason keeps it from returning leadership soon for balance.
   */
  #giveWay(): void {
    const { consensus, context, placement } = this.group;
    const fit = consensus.successors.filter(({ fitness }) => !isUnfit(fitness));
    if (fit.length > 0) placement.handOver(fit[context.random.below(fit.length)]?.id, "unfit");
  }

  /** The time until this node should transfer leadership for balance. */
  #balanceInMs(): number {
    const { isLeading, context, placement } = this.group;
    const isOwed = isLeading && this.preferredLeader !== NOBODY && this.preferredLeader !== context.self;
    return isOwed ? placement.welcomesInMs(this.preferredLeader) : Number.POSITIVE_INFINITY;
  }

  #wakeHere(): void {
    this.#activeMs = this.#clock.nowMs();
    this.group.consensus.clock.resume();
  }
}
