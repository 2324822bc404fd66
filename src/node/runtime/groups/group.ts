import { assert } from "../../../core/base/assert.ts";
import { failure } from "../../../core/base/errors.ts";
import { type GroupId, NOBODY, type NodeId, ROOT_GROUP, type Slot } from "../../../core/base/ids.ts";
import { HEARTBEAT_MS } from "../../../core/base/limits.ts";
import type { Effects, Input, Write } from "../../../core/paxos/effects.ts";
import { isWorse } from "../../../core/paxos/fitness.ts";
import { RESPONSIVE_MS } from "../../../core/paxos/leader/failure-detector.ts";
import type { Received } from "../../../core/wire/members/received.ts";
import { Reclaimer } from "../history/reclaimer.ts";
import { LeaderPlacement } from "../leading/leader-placement.ts";
import { LagAlarm } from "../metrics/lag-alarm.ts";
import type { GroupClock } from "../replica/cluster-clock.ts";
import type { Consensus } from "../replica/consensus.ts";
import type { GroupCore } from "../replica/context.ts";
import { Notices } from "../replica/notices.ts";
import { Agreement } from "../replication/agreement.ts";
import { PeerSender } from "../replication/peer-sender.ts";
import type { Replies } from "../replies/replies.ts";
import { Snapshots } from "../snapshots/snapshots.ts";
import { type DiskCondition, SOUND_DISK } from "../space/disk-condition.ts";
import { ElectionEntries } from "../space/election-entries.ts";
import { UnappliedEntries } from "../space/unapplied-entries.ts";
import { flushRank } from "../state/flusher.ts";
import type { State } from "../state/state.ts";
import type { AwaitedSlots } from "../writes/awaited-slots.ts";
import { Writes } from "../writes/writes.ts";
import { Applier } from "./applier.ts";
import { type GroupContext, type GroupHost, groupContext } from "./group-context.ts";
import { Queries } from "./queries.ts";

const LEFT_BEHIND = failure(
  "behind",
  "not_applied",
  "this node's disk is full or stalled, so it lacks the latest changes; try another node",
);

/**
 * One consensus group at this node. Each input goes through `step`, which performs the protocol's effects in this
 * order: messages, writes, messages that wait for the writes, chosen slots, answers.
 */
export class Group {
  readonly id: GroupId;
  readonly context: GroupContext;
  readonly consensus: Consensus;
  readonly state: State;
  readonly time: GroupClock;
  readonly replies: Replies;
  readonly writes: Writes;
  readonly queries: Queries;
  readonly snapshots: Snapshots;
  readonly reclaimer: Reclaimer;
  readonly placement: LeaderPlacement;
  readonly peerSender: PeerSender;
  readonly electionEntries = new ElectionEntries();
  /** The reads and writes that this node has accepted for the group. */
  requests = 0;
  readonly #agreement: Agreement;
  readonly #unapplied = new UnappliedEntries();
  readonly #applier: Applier;
  /** When each member last acknowledged a heartbeat of this node. */
  readonly #ackedMs = new Map<NodeId, number>();
  readonly #notices: Notices;
  /** Root group only. Otherwise a rejoining node would raise hundreds of alarms, one per group. */
  readonly #lag: LagAlarm | undefined;
  /** The values last passed to the protocol. */
  #leaseMs = 0;
  #logKeptFrom: Slot | undefined;
  #isLogCheap = false;
  #disk = SOUND_DISK;
  #fetchesElection = false;
  /** The watermark of the last heartbeat. */
  #chosenAtLeader = 0;
  /** The highest watermark received with any value. */
  #chosenWithValues = 0;

  constructor(node: GroupHost, core: GroupCore) {
    const context = groupContext(node, core);
    const { consensus, state } = context;
    this.id = context.group;
    this.context = context;
    this.consensus = consensus;
    this.state = state;
    this.time = context.time;
    this.replies = context.replies;
    this.#agreement = new Agreement(context);
    this.#notices = new Notices(context);
    this.placement = new LeaderPlacement(context, this.#notices, (input) => this.step(input));
    this.#lag = this.id === ROOT_GROUP ? new LagAlarm(context.alarms) : undefined;
    this.peerSender = new PeerSender(context, this.#agreement);
    this.writes = new Writes(context);
    this.reclaimer = new Reclaimer(context);
    this.queries = new Queries(context);
    this.snapshots = new Snapshots(context, this.peerSender, this.#notices);
    this.#applier = new Applier(context, this.queries, this.snapshots, this.writes);
    context.disks.onOpened(this.id, consensus.view);
    this.step(state.isLost ? { kind: "state-lost" } : { kind: "state-durable", watermark: state.durable });
  }

  /** The names of the voting members. */
  get voters(): readonly string[] {
    return this.context.groupRoster.members
      .filter(({ role }) => role === "voter")
      .map(({ id }) => this.context.roster.nameOf(id));
  }

  /** Whether this node's log has diverged from a leader's. The log must then be preserved, so the group ignores all messages. */
  get isSetAside(): boolean {
    return this.#agreement.isSetAside;
  }

  get awaitedSlots(): AwaitedSlots {
    return this.#applier.awaited;
  }

  get disk(): DiskCondition {
    return this.#disk;
  }

  /** The size of the writes that this node has admitted or accepted, and will apply. A snapshot takes the place of the latter. */
  get pendingBytes(): number {
    const { needed, end } = this.consensus.view;
    return (
      this.writes.pendingBytes + this.#unapplied.bytesFrom(needed === undefined ? this.state.applied : end)
    );
  }

  /** Whether this node fetches the entries of an election, although its disk is exhausted. */
  get fetchesElection(): boolean {
    return this.#fetchesElection;
  }

  /** Whether work may begin that creates, opens or scans files. On a stalled disk, such a call would block the whole node. */
  get mayUseFiles(): boolean {
    return this.#disk.fitness !== "stalled";
  }

  /** Whether disk problems keep this node from following the group. Its clients must then use another node. */
  get isLeftBehind(): boolean {
    const { fitness, storesEntries } = this.#disk;
    if (!storesEntries && this.consensus.view.chosen < this.#chosenAtLeader) return true;
    return fitness === "stalled" && !this.state.hasCapacity && this.state.applied < this.#chosenAtLeader;
  }

  /** Whether the state has every change that was acknowledged before any value that this node has received. */
  get isCaughtUp(): boolean {
    return this.#chosenWithValues <= (this.state.isLost ? 0 : this.state.applied);
  }

  get isLeading(): boolean {
    return this.consensus.view.role === "leader";
  }

  /** The members that have recently replied to this leader. Links stay up much longer after a peer dies. */
  get answering(): readonly NodeId[] {
    const sinceMs = this.consensus.clock.nowMs() - 2 * RESPONSIVE_MS;
    return [...this.#ackedMs].filter(([, atMs]) => atMs > sinceMs).map(([id]) => id);
  }

  /** Whether a leader is known, nothing is in progress, and every command is applied and answered. */
  get isSettled(): boolean {
    const { leader, chosen, end, damaged, needed } = this.consensus.view;
    if (leader === NOBODY || chosen !== end || damaged > 0 || needed !== undefined) return false;
    return !this.#applier.isPaused && this.context.proposals.isEmpty && this.state.applied === chosen;
  }

  /** The time until the group needs a tick; 0 or less if it needs one now. */
  get dueInMs(): number {
    if (this.#applier.isPaused) return 0;
    const { dueInMs } = this.consensus;
    return dueInMs <= 2 * HEARTBEAT_MS
      ? dueInMs
      : Math.min(dueInMs, Math.max(HEARTBEAT_MS, this.#choreInMs()));
  }

  /** Handles a member's message and its piggybacked data: cluster time and the sender's state hash. */
  receive(from: NodeId, { message, state, timeMs, resultsLevel, expiriesLevel = 0, space }: Received): void {
    // An old copy of a disk may have forgotten a promise, so its own vote must not complete a quorum.
    if (message.kind === "accepted" && !this.context.vouching.mayVote) return;
    // A member that cannot store entries requests an empty range. The log is not retained for it.
    if (message.kind === "fetch" && message.range?.end !== message.from) {
      if (this.peerSender.isComing(from, this.consensus.view.promised, message.from)) return;
      this.snapshots.pins.onLogFetch(from, message.from, this.context.clock.nowMs());
    }
    if (message.kind === "accept" || message.kind === "chosen" || message.kind === "promise") {
      const chosen = message.kind === "accept" ? message.chosen : message.learned;
      this.#chosenWithValues = Math.max(this.#chosenWithValues, chosen);
    }
    if (message.kind === "heartbeat") {
      this.#chosenAtLeader = message.chosen;
      this.electionEntries.onHeartbeat(message);
    }
    // If the operator chose this node, its current cost becomes the baseline.
    if (message.kind === "hand-over" && this.id === ROOT_GROUP) this.context.survey.beginRound();
    if (message.kind === "heartbeat-ack") {
      this.#ackedMs.set(from, this.consensus.clock.nowMs());
      const slots = { learned: message.progress.learned, applied: this.state.applied };
      this.context.memberSpace.onReport(from, slots, space);
      // A member that stores nothing also drops no results, and its level would stay forever.
      const isStoring = !isWorse(message.progress.fitness ?? "fit", "critical");
      if (resultsLevel && isStoring)
        this.context.resultLevels.hear(from, resultsLevel, this.context.clock.nowMs());
      this.context.expiryLevels.hear(from, isStoring ? expiriesLevel : 0, this.context.clock.nowMs());
    }
    if ("progress" in message) this.writes.voteSharing.onProgress(from, message.progress);
    // A leader of an earlier ballot may be ahead of its successor's time.
    if (message.kind === "heartbeat" && message.ballot >= this.consensus.view.promised)
      this.time.hear(timeMs, message.ballot);
    this.step({ kind: "received", from, message });
    // A node that is set aside or has no state has an alarm of its own.
    if (message.kind === "heartbeat" && !this.isSetAside && !this.state.isLost)
      this.#lag?.onHeartbeat(message.chosen);
    if (state === undefined || this.isSetAside) return;
    // A different hash proves a wrong state only if the logs are equal. The protocol does not compare them for a heartbeat
    // with an old ballot, or at a watermark whose digest this node lacks.
    if (message.kind === "heartbeat" && message.digest !== this.consensus.digestAt(message.chosen)) return;
    if (this.#agreement.onHeard(from, message.kind, state, this.context.clock.nowMs()))
      this.placement.handOver();
  }

  /** Passes one input to the protocol, and performs its effects. */
  step(input: Input): void {
    this.#follow(this.#take(input));
  }

  onDisk(disk: DiskCondition): void {
    this.#disk = disk;
    this.#fetchesElection = this.#lacksElection();
    this.step({
      kind: "fitness",
      fitness: disk.fitness,
      storesEntries: disk.storesEntries || this.#fetchesElection,
    });
  }

  /** Truncates the log by one step, without waiting for a tick. False if it is as short as it can be for now. */
  truncateLog(): boolean {
    const { firstKept } = this.consensus.view;
    this.#keepLog(this.context.clock.nowMs());
    this.step({ kind: "tick" });
    return this.consensus.view.firstKept > firstKept;
  }

  /** Call when these writes, and all earlier ones, are durable. */
  onDurable(writeSequence: number, writes: readonly Write[]): void {
    let installed: Slot | undefined;
    for (const write of writes) {
      if (write.kind === "entry")
        this.peerSender.durableEnd = Math.max(this.peerSender.durableEnd, write.entry.slot + 1);
      if (write.kind === "learned")
        assert(
          write.watermark <= this.consensus.view.chosen,
          "I15: the log on disk is never ahead of the replica",
        );
      if (write.kind === "install") installed = write.watermark;
      if (write.kind === "learned" || write.kind === "install") this.state.onLearned(write.watermark);
    }
    if (installed !== undefined) this.#applier.onInstalled(this.consensus.view.chosen);
    this.step({ kind: "durable", writeSequence });
    if (installed !== undefined) this.step({ kind: "state-durable", watermark: installed });
  }

  /** Processes the work gathered during this iteration, which `groups` share. True when there is more to do at once. */
  endIteration(groups = 1): boolean {
    const { queries, state, placement, writes } = this;
    if (queries.hasWork) this.#requestReadIndex();
    const isBehind = state.isBehind && this.#applier.run(groups);
    this.#followLease();
    if (placement.hasWork) placement.run(this.#disk.fitness);
    if (writes.hasWork) this.#propose();
    return (queries.hasWork && queries.run()) || isBehind;
  }

  /** Checks all timeouts. */
  tick(): void {
    if (this.#lacksElection() !== this.#fetchesElection) this.onDisk(this.#disk);
    this.peerSender.withdraw(this.consensus.view);
    const effects = this.#take({ kind: "tick" });
    this.#applier.isPaused = false;
    this.#follow(effects);
    this.keepHouse();
    this.placement.run(this.#disk.fitness);
    if (this.time.isLeading) this.#compact();
    this.writes.wake();
    this.queries.wake();
  }

  /** The part of a tick that also runs during quiescence: read timeouts, snapshots and on-disk state maintenance. */
  keepHouse(): void {
    const nowMs = this.context.clock.nowMs();
    this.queries.expire();
    if (this.mayUseFiles) this.snapshots.tick(nowMs);
    this.#install();
    this.#keepLog(nowMs);
    this.#lag?.tick(this.state.applied, nowMs);
    this.reclaimer.tick();
    this.writes.order.deletes.tick();
    if (this.context.space.callsFor("flush", this.id)) this.state.hurryTo(this.state.applied);
    this.state.setReserve(this.context.space.reserveBytes);
    if (this.context.space.callsFor("hold-state", this.id)) return;
    const rank = flushRank(this.context.groupRoster.members, this.context.self, this.consensus.view.leader);
    if (this.context.storage.raiseFormat(this.state.machine))
      this.state.flush(nowMs, this.#onFlushed, rank, this.context.measures.stateCommits);
    this.state.trim();
  }

  /** The time until there is work that advances with each tick, and so should not wait for a slow heartbeat. */
  #choreInMs(): number {
    const { state, queries, snapshots, reclaimer, context, time } = this;
    if (queries.isReading || context.commits.isGathering) return 0;
    if (state.isFlushing || snapshots.isWriting || reclaimer.isTrimming) return 0;
    return this.isLeading ? state.machine.dueMs - time.timeMs : Number.POSITIVE_INFINITY;
  }

  #lacksElection(): boolean {
    return this.#disk.fitness === "exhausted" && this.electionEntries.areMissing(this.consensus.view);
  }

  #take(input: Input): Effects {
    const effects = this.consensus.step(input);
    this.#noteLeader();
    return effects;
  }

  #follow(effects: Effects): void {
    this.#perform(effects);
    const { role, settled, epoch } = this.consensus.view;
    // A leader that moves to a higher round is briefly a candidate, and keeps its proposals.
    if (role === "follower") this.writes.stopLeading();
    if (this.id === ROOT_GROUP && this.context.roster.update(this.consensus.membership, settled === epoch))
      this.#noteLeader();
  }

  #perform(effects: Effects): void {
    for (const notice of effects.notices) {
      if (notice.kind === "serving") this.writes.onServing(this.consensus.view.chosen);
      if (notice.kind === "membership-changed")
        this.#agreement.onMembership(this.consensus.membership.members);
      if (notice.kind === "disagreement") this.#agreement.onDisagreement(notice);
      if (notice.kind === "probe") this.peerSender.probe(notice.leader);
      else this.#notices.add(notice);
    }
    for (const broadcast of effects.messages) this.peerSender.broadcast(broadcast);
    if (!this.isLeading) this.#unapplied.add(effects.writes, this.consensus.view.chosen);
    if (!this.context.commits.add(this.id, effects)) this.peerSender.send(effects.messagesAfterWrites);
    if (effects.chosen.length > 0) this.#applier.add(effects.chosen);
    for (const { id, index } of effects.reads) this.queries.onOutcome(id, index);
  }

  #requestReadIndex(): void {
    if (this.isLeftBehind) this.queries.refuseAll(LEFT_BEHIND);
    const id = this.queries.askFor();
    if (id !== undefined) this.step({ kind: "read", id });
  }

  #compact(): void {
    const { order } = this.writes;
    const expired = order.compactor.due();
    if (expired !== undefined) order.compactTo(expired);
    // A single full disk does not justify discarding history on all members.
    const expendable = this.consensus.mustStepAside() ? undefined : this.reclaimer.compactionDue();
    if (expendable !== undefined) order.compactTo(expendable);
  }

  #propose(): void {
    this.writes.prepare();
    while (this.consensus.canPropose) {
      const batch = this.writes.next();
      if (batch === undefined) return;
      const { bytes, sharesVote } = batch;
      const effects = this.#take({ kind: "propose", bytes, ...(sharesVote && { sharesVote }) });
      assert(effects.proposed !== undefined, "I10: a proposal that was allowed got a slot");
      this.writes.onProposed(effects.proposed, batch);
      this.#perform(effects);
    }
  }

  /** Tells the protocol when an applied slot has changed the length of the leader lease. */
  #followLease(): void {
    const { leaderLeaseMs: leaseMs } = this.state.machine;
    if (leaseMs === this.#leaseMs) return;
    this.#leaseMs = leaseMs;
    this.step({ kind: "lease", leaseMs });
  }

  /** Passes the protocol the first slot to retain for snapshots, and whether the log may grow. */
  #keepLog(nowMs: number): void {
    const from = this.snapshots.logNeededFrom(nowMs);
    const isCheap = this.snapshots.isLogCheap;
    if (from === this.#logKeptFrom && isCheap === this.#isLogCheap) return;
    this.#logKeptFrom = from;
    this.#isLogCheap = isCheap;
    this.step({ kind: "keep-log", from, isCheap });
  }

  /** Replaces the current state with one built from a snapshot, once no flush or snapshot is being written. */
  #install(): void {
    const { state, snapshots } = this;
    const ready = this.isSetAside ? undefined : snapshots.ready;
    if (state.life === "defragmenting" || state.life === "replacing") return;
    state.enter(ready === undefined ? "live" : "draining");
    if (ready === undefined || state.isFlushing || snapshots.isWriting) return;
    state.enter("replacing");
    const { watermark, digest, membership } = ready.manifest;
    this.step({ kind: "install", watermark, digest, membership, state: ready.state });
  }

  readonly #onFlushed = (watermark: Slot): void => this.step({ kind: "state-durable", watermark });

  #noteLeader(): void {
    this.replies.head.leader = this.context.roster.hintOf(this.consensus.view.leader);
  }
}
