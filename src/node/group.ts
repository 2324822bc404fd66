import { assert } from "../base/assert.ts";
import { NOBODY, type NodeId, type Slot } from "../base/ids.ts";
import type { Clock } from "../base/seams.ts";
import type { Effects, Input, Write } from "../paxos/effects.ts";
import type { LinkRights } from "./access/link-rights.ts";
import type { ClusterClock } from "./cluster-clock.ts";
import type { CommitQueue } from "./commit-queue.ts";
import type { Consensus } from "./consensus.ts";
import type { Health } from "./health/health.ts";
import { Notices } from "./health/notices.ts";
import type { Mail } from "./members/mail.ts";
import type { Roster } from "./members/roster.ts";
import type { NodeDeps } from "./node-deps.ts";
import type { Replies } from "./replies.ts";
import type { HistoryWindow } from "./requests/compaction.ts";
import { Queries } from "./requests/queries.ts";
import { Writes } from "./requests/writes.ts";
import type { SnapshotPeriod } from "./state/snapshots/snapshot-maker.ts";
import { Snapshots } from "./state/snapshots/snapshots.ts";
import type { State } from "./state/state.ts";

/** Slots applied before the loop gets its turn. */
const SLOTS_PER_TURN_MAX = 64;

export interface GroupDeps {
  readonly node: NodeDeps;
  readonly health: Health;
  readonly history: HistoryWindow;
  readonly snapshotPeriod: SnapshotPeriod;
  readonly consensus: Consensus;
  readonly state: State;
  readonly time: ClusterClock;
  readonly commits: CommitQueue;
  readonly roster: Roster;
  readonly mail: Mail;
  readonly replies: Replies;
  readonly rights: LinkRights;
}

/**
 * All that one consensus group has at this node. Each input goes through `step`: the protocol says what must follow,
 * and that is done here, in order: messages, writes, the messages that wait for them, what is chosen, answers.
 */
export class Group {
  readonly consensus: Consensus;
  readonly state: State;
  readonly time: ClusterClock;
  readonly replies: Replies;
  readonly writes: Writes;
  readonly queries: Queries;
  readonly snapshots: Snapshots;
  readonly #clock: Clock;
  readonly #commits: CommitQueue;
  readonly #roster: Roster;
  readonly #mail: Mail;
  readonly #notices: Notices;
  /** As the protocol was told last. */
  #leaseMs = 0;
  #logKeptFrom: Slot | undefined;

  constructor(deps: GroupDeps) {
    const { node, health, history, consensus, state, time, commits, roster, mail, replies, rights } = deps;
    const { clock, random, storage, log, keys } = node;
    const { alarms, counters, measures, space } = health;
    this.consensus = consensus;
    this.state = state;
    this.time = time;
    this.replies = replies;
    this.#clock = clock;
    this.#commits = commits;
    this.#roster = roster;
    this.#mail = mail;
    this.#notices = new Notices({ log, alarms, counters, measures, roster });
    const founder = keys?.founder;
    this.writes = new Writes({ clock, random, consensus, state, time, replies, space, founder, history });
    this.queries = new Queries({ clock, consensus, state, time, replies, rights });
    this.snapshots = new Snapshots({
      self: storage.identity.node,
      snapshots: storage.snapshots(consensus.group),
      period: deps.snapshotPeriod,
      consensus,
      state,
      mail,
      alarms,
      space,
    });
    this.step(state.isLost ? { kind: "state-lost" } : { kind: "state-durable", watermark: state.durable });
  }

  /** Tells the protocol one thing that happened, and does all that follows from it. */
  step(input: Input): void {
    this.#follow(this.#take(input));
  }

  /** These writes are on disk, and all that were made before them. */
  onDurable(writeSequence: number, writes: readonly Write[]): void {
    let installed: Slot | undefined;
    for (const write of writes) {
      if (write.kind === "install") installed = write.watermark;
      if (write.kind === "learned" || write.kind === "install") this.state.onLearned(write.watermark);
    }
    if (installed !== undefined) this.#onInstalled();
    this.step({ kind: "durable", writeSequence });
    if (installed !== undefined) this.step({ kind: "state-durable", watermark: installed });
  }

  /** The end of a turn: does together what was gathered during it. True when there is more to do at once. */
  endTurn(): boolean {
    const readId = this.queries.askFor();
    if (readId !== undefined) this.step({ kind: "read", id: readId });
    const isBehind = this.#apply();
    this.#followLease();
    this.#propose();
    return this.queries.run() || isBehind;
  }

  /** Whether a leader is known and nothing is under way. */
  get isIdle(): boolean {
    const { leader, chosen, end, damaged, needed } = this.consensus.view;
    return leader !== NOBODY && chosen === end && damaged === 0 && needed === undefined;
  }

  /** Checks all time-outs. True when this node leads and has sent its heartbeat. */
  tick(): boolean {
    const effects = this.#take({ kind: "tick" });
    this.#follow(effects);
    const nowMs = this.#clock.nowMs();
    this.queries.expire();
    this.snapshots.tick(nowMs);
    this.#install();
    this.#keepLog(nowMs);
    this.state.flush(nowMs, this.#onFlushed);
    return effects.messages.some(({ message }) => message.kind === "heartbeat");
  }

  /** Gives leadership up, to `to` or to the best follower. */
  handOver(to: NodeId = NOBODY): void {
    this.step({ kind: "hand-over", to });
  }

  #take(input: Input): Effects {
    const effects = this.consensus.step(input);
    this.#noteLeader();
    return effects;
  }

  #follow(effects: Effects): void {
    this.#perform(effects);
    const { role, settled, epoch } = this.consensus.view;
    // A leader that takes a higher round is a candidate for a moment, and its proposals live on.
    if (role === "follower") this.writes.stopLeading();
    if (this.#roster.update(this.consensus.membership, settled === epoch)) this.#noteLeader();
  }

  #perform(effects: Effects): void {
    for (const notice of effects.notices) {
      if (notice.kind === "serving") this.writes.onServing(this.consensus.view.chosen);
      this.#notices.add(notice);
    }
    for (const broadcast of effects.messages) this.#mail.broadcast(broadcast);
    if (!this.#commits.add(this.consensus.group, effects)) this.#mail.send(effects.messagesAfterWrites);
    if (effects.chosen.length > 0) {
      this.state.add(effects.chosen);
      // Other slots wait for the end of the turn, so that the next write of the log can begin first.
      if (this.writes.isWaiting) this.#apply();
    }
    for (const { id, index } of effects.reads) this.queries.onOutcome(id, index);
  }

  /** Applies what is chosen, slot by slot, and answers those who wait for it. True when there is more to do at once. */
  #apply(): boolean {
    const { state, writes } = this;
    for (let count = 0; count < SLOTS_PER_TURN_MAX; count++) {
      const value = state.next();
      if (value === undefined) return false;
      const settled = writes.settle(state.applied, value);
      const outcomes = state.apply(value, settled?.kind === "mine" ? settled.proposed.batch : undefined);
      this.#noteState();
      this.queries.onApplied();
      this.snapshots.onApplied(value.bytes.length);
      writes.onApplied(value, settled, outcomes);
    }
    return state.isBehind;
  }

  #propose(): void {
    this.writes.prepare();
    while (this.consensus.canPropose) {
      const batch = this.writes.next();
      if (batch === undefined) return;
      const effects = this.#take({ kind: "propose", bytes: batch.bytes });
      assert(effects.proposed !== undefined, "I10: a proposal that was allowed got a slot");
      this.writes.onProposed(effects.proposed, batch);
      this.#perform(effects);
    }
  }

  /** Tells the protocol how long the log has made the leader's lease. */
  #followLease(): void {
    const { leaderLeaseMs: leaseMs } = this.state.machine;
    if (leaseMs === this.#leaseMs) return;
    this.#leaseMs = leaseMs;
    this.step({ kind: "lease", leaseMs });
  }

  /** Tells the protocol from where the log must be kept, because it continues a snapshot. */
  #keepLog(nowMs: number): void {
    const from = this.snapshots.logNeededFrom(nowMs);
    if (from === this.#logKeptFrom) return;
    this.#logKeptFrom = from;
    this.step({ kind: "keep-log", from });
  }

  /** Puts a state that was built from a snapshot in the place of the present one, once nothing is written to that. */
  #install(): void {
    const { state, snapshots } = this;
    const { ready } = snapshots;
    state.hold(ready !== undefined);
    if (ready === undefined || state.isReplaced || state.isFlushing || snapshots.isWriting) return;
    state.beginReplacement();
    snapshots.installing();
    const { watermark, digest, membership } = ready.manifest;
    this.step({ kind: "install", watermark, digest, membership, state: ready.state });
  }

  #onInstalled(): void {
    this.state.endReplacement(this.consensus.view.chosen);
    this.#noteState();
    this.snapshots.installed();
    this.time.onApplied();
    this.queries.onInstalled();
  }

  readonly #onFlushed = (watermark: Slot): void => this.step({ kind: "state-durable", watermark });

  /** From now on replies tell of the state as it is now. */
  #noteState(): void {
    const { head } = this.replies;
    head.applied = this.state.applied;
    head.revision = this.state.machine.revision;
  }

  #noteLeader(): void {
    this.replies.head.leader = this.#roster.hintOf(this.consensus.view.leader);
  }
}
