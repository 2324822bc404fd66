import type { GroupId, NodeId } from "../../base/ids.ts";
import { BALLOT_ZERO, NOBODY, slot } from "../../base/ids.ts";
import { HEARTBEAT_MS, IN_FLIGHT_SLOTS_MAX } from "../../base/limits.ts";
import type { Clock } from "../../base/seams.ts";
import type { Message } from "../../paxos/messages.ts";
import type { RestMessage } from "../../wire/shard-codec.ts";
import type { ClusterClock } from "../cluster-clock.ts";
import { Consensus } from "../consensus.ts";
import type { SharedParts } from "../group.ts";
import { Group } from "../group.ts";
import { State } from "../state/state.ts";
import { BorrowedClock } from "./borrowed-clock.ts";
import { PausingClock } from "./pausing-clock.ts";

/** A leader lets its group rest after this long without a request. */
const QUIET_MS = 1_000;
/** A member that was heard this lately is alive. */
const LATELY_MS = 3 * HEARTBEAT_MS;
/** Nodes may disagree on who is alive, so a leader waits this long before it hands over for balance again. */
const HAND_OVER_PAUSE_MS = 10_000;

/**
 * A group besides home at this node. It rests while it has nothing to do: it gets no ticks and sends nothing, until a
 * request or a message wakes it. A member that misses the leader's word calls an election, which wakes all, so a lost
 * message costs only time.
 */
export class HostedGroup {
  readonly group: Group;
  /** The member that should lead, for an even spread. */
  preferredLeader: NodeId = NOBODY;
  readonly #clock: Clock;
  readonly #protocolClock: PausingClock;
  #activeMs: number;
  /** When the preferred leader last said that it keeps up. */
  #preferredHeardMs = Number.NEGATIVE_INFINITY;
  #handedOverMs = Number.NEGATIVE_INFINITY;
  /** The size of the state at a watermark: asking the disk for it would be most of a resting group's cost. */
  #size = { durable: 0, bytes: 0 };

  constructor(id: GroupId, homeTime: ClusterClock, shared: SharedParts) {
    const { node, options } = shared;
    const { storage, crypto, clock } = node;
    this.#clock = clock;
    this.#activeMs = clock.nowMs();
    this.#protocolClock = new PausingClock(clock);
    const consensus = new Consensus(id, { ...node, clock: this.#protocolClock }, options.tail);
    const state = new State(id, { storage, crypto, log: consensus }, consensus.view.chosen);
    const head = { applied: slot(0), revision: state.machine.revision, leader: undefined };
    this.group = new Group({ consensus, state, time: new BorrowedClock(homeTime, clock), head }, shared);
  }

  get isResting(): boolean {
    return this.#protocolClock.isPaused;
  }

  get stateBytes(): number {
    const { state } = this.group;
    if (this.#size.durable !== state.durable) this.#size = { durable: state.durable, bytes: state.bytes };
    return this.#size.bytes;
  }

  /** Wakes the group at all of its members, and keeps it awake for a while. */
  wake(): void {
    if (this.isResting) this.group.mail.sendRest(BALLOT_ZERO, slot(0));
    this.#wakeHere();
  }

  /** Call before the group gets a message of the protocol. */
  onMessage(from: NodeId, message: Message): void {
    if (message.kind !== "heartbeat-ack") return this.#wakeHere();
    const keepsUp = message.progress.learned + IN_FLIGHT_SLOTS_MAX >= this.group.consensus.view.chosen;
    if (from === this.preferredLeader && keepsUp) this.#preferredHeardMs = this.#clock.nowMs();
  }

  onRest({ ballot, chosen }: RestMessage): void {
    if (ballot === BALLOT_ZERO) return this.#wakeHere();
    const { view } = this.group.consensus;
    if (view.ballot === ballot && view.chosen === chosen && this.#isSettled)
      return this.#protocolClock.pause();
    // This member is behind, and needs the leader.
    this.#wakeHere();
    this.group.mail.sendRest(BALLOT_ZERO, slot(0));
  }

  /** A tick while the group is awake. */
  tick(nowMs: number): void {
    const { group } = this;
    const { view } = group.consensus;
    group.mail.withdraw(view);
    // No heartbeat follows the word to rest, or it would wake the others again.
    if (view.serving && nowMs - this.#activeMs >= QUIET_MS && this.#isSettled) {
      group.mail.sendRest(view.ballot, view.chosen);
      return this.#protocolClock.pause();
    }
    group.tick();
    if (
      !group.isLeading ||
      nowMs - this.#preferredHeardMs > LATELY_MS ||
      nowMs - this.#handedOverMs < HAND_OVER_PAUSE_MS
    )
      return;
    if (!group.consensus.view.serving) return;
    this.#handedOverMs = nowMs;
    this.#activeMs = nowMs;
    group.handOver(this.preferredLeader);
  }

  /** Looks after a resting group. Returns the cluster time at which that is needed again. */
  lookAfter(timeMs: number): number {
    const { state, queries, consensus } = this.group;
    const { dueMs } = state.machine;
    const hasChores = state.durable < state.applied || queries.isWaiting;
    const owesHandOver =
      this.group.isLeading &&
      this.preferredLeader !== NOBODY &&
      this.preferredLeader !== consensus.view.leader;
    const retryMs = owesHandOver ? timeMs + this.#activeMs + HAND_OVER_PAUSE_MS - this.#clock.nowMs() : dueMs;
    const wakeMs = Math.min(dueMs, retryMs);
    if (timeMs >= wakeMs) this.wake();
    else if (hasChores) this.group.keepHouse();
    return hasChores ? timeMs : wakeMs;
  }

  get #isSettled(): boolean {
    const { isIdle, isWriting, state, consensus } = this.group;
    return isIdle && !isWriting && state.applied === consensus.view.chosen;
  }

  #wakeHere(): void {
    this.#activeMs = this.#clock.nowMs();
    this.#protocolClock.resume();
  }
}
