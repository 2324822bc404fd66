import { assert, unreachable } from "../base/assert.ts";
import {
  BALLOT_ZERO,
  type Ballot,
  NOBODY,
  type NodeId,
  nodeOf,
  offsetSlot,
  type Slot,
  slot,
} from "../base/ids.ts";
import {
  CANDIDATE_LAG_SLOTS_MAX,
  ELECTION_TIMEOUT_MS,
  FIRST_ID_LIMIT,
  HEARTBEAT_MS,
} from "../base/limits.ts";
import { pauseMsOf } from "../base/pauses.ts";
import type { Crypto, Random } from "../base/seams.ts";
import { Acceptor } from "./acceptor.ts";
import { BallotCeiling } from "./ballot-ceiling.ts";
import type { Effects, Input, ReplicaView } from "./effects.ts";
import { type Fitness, isUnfit, type QuorumSpace } from "./fitness.ts";
import type { Successor } from "./leader/best-leader.ts";
import { Election } from "./leader/election.ts";
import { TakeOver } from "./leader/hand-over.ts";
import { periodMsMaxOf } from "./leader/heartbeat-pace.ts";
import { LeaseGrants } from "./leader/lease.ts";
import { Proposer } from "./leader/proposer.ts";
import { type Asking, RemoteRead } from "./leader/remote-read.ts";
import { WriteAge } from "./leader/write-age.ts";
import { CatchUp } from "./log/catch-up.ts";
import { Learner } from "./log/learner.ts";
import { Log } from "./log/log.ts";
import type { LogEntry, LogReader, RecoveredLog } from "./log/log-reader.ts";
import type { LogTailBounds } from "./log/log-tail.ts";
import { Truncation } from "./log/truncation.ts";
import type { ChangeRefusal } from "./membership/change-refusal.ts";
import { Configuration } from "./membership/configuration.ts";
import type { Membership } from "./membership/membership.ts";
import type { MembershipCodec } from "./membership/membership-entry.ts";
import {
  type AcceptedMessage,
  type AcceptMessage,
  type HandOverMessage,
  type HeartbeatAckMessage,
  type HeartbeatMessage,
  type Message,
  NO_ROUND,
  type PrepareMessage,
  type PreVoteMessage,
  type PreVoteReplyMessage,
  type Progress,
  type ReadIndexMessage,
  type RejectMessage,
} from "./messages.ts";
import { Outbox } from "./outbox.ts";
import { Peers } from "./peers.ts";

const WITHOUT_BOUNDS: LogTailBounds = { slots: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY };

export interface ReplicaOptions {
  /** Need not be a member yet: a joining node learns its membership from the log. */
  readonly self: NodeId;
  /** Log retention limits for lagging members. Unlimited by default. */
  readonly tail?: LogTailBounds;
  /** WINDOW_SLOTS by default. Simulations lower it so that short runs exceed it. */
  readonly windowSlots?: number | undefined;
  /** Whether an earlier process on this disk may have granted a lease; false by default. */
  readonly isRestarted?: boolean;
  /** How long the failure detector waits before suspecting a silent member. Defaults to ELECTION_TIMEOUT_MS. */
  readonly electionTimeoutMs?: number | undefined;
  /** Whether heartbeats may slow down while the leader has no work; false by default. */
  readonly maySlowDown?: boolean;
}

export interface ReplicaDeps {
  readonly random: Random;
  readonly crypto: Pick<Crypto, "crc32">;
  readonly log: LogReader;
  readonly codec: MembershipCodec;
}

/**
 * A group's Paxos replica on one member. Dispatches each input to the protocol components and collects the effects.
 * Deterministic for the same inputs, times and random numbers.
 */
export class Replica {
  private readonly _self: NodeId;
  private readonly _outbox = new Outbox();
  private readonly _writeAge = new WriteAge();
  private readonly _grants: LeaseGrants;
  private readonly _configuration: Configuration;
  private readonly _log: Log;
  private readonly _ceiling: BallotCeiling;
  private readonly _peers = new Peers();
  private readonly _learner: Learner;
  private readonly _acceptor: Acceptor;
  private readonly _election: Election;
  private readonly _truncation: Truncation;
  private readonly _catchUp: CatchUp;
  private readonly _remoteRead: RemoteRead;
  private readonly _takeOver = new TakeOver();
  private readonly _proposer: Proposer;
  private readonly _periodMsMax: number;
  /** The heartbeat interval announced in the leader's last message. */
  private _periodMs = HEARTBEAT_MS;
  /** Without a state, a node votes and learns, but cannot become leader until it installs a snapshot. */
  private _hasState = true;
  private _fitness: Fitness = "fit";
  /** The time of the latest step. It never decreases. */
  private _nowMs: number;
  /** Equals the configuration's between steps. A difference means that the voters may have changed. */
  private _entriesLearned: number;

  /** `recovered` is the log at startup. The caller is responsible for applying its learned slots. */
  constructor(options: ReplicaOptions, deps: ReplicaDeps, recovered: RecoveredLog, nowMs: number) {
    const { self, electionTimeoutMs = ELECTION_TIMEOUT_MS } = options;
    this._self = self;
    this._nowMs = nowMs;
    this._periodMsMax = options.maySlowDown ? periodMsMaxOf(electionTimeoutMs) : HEARTBEAT_MS;
    const outbox = this._outbox;
    const { codec } = deps;
    const configuration = new Configuration({ self, codec, outbox }, recovered.membership, recovered.learned);
    this._configuration = configuration;
    // Earlier grants are irrelevant in a single-member group.
    this._grants = new LeaseGrants(options.isRestarted === true && configuration.others.length > 0, nowMs);
    this._entriesLearned = configuration.entriesLearned;
    const log = new Log(deps.log, recovered, options.windowSlots);
    this._log = log;
    this._ceiling = new BallotCeiling(recovered.promised);
    this._learner = new Learner({ self, crypto: deps.crypto, log, outbox, configuration }, recovered.digest);
    const progress = () => this._progress();
    this._acceptor = new Acceptor({ log, outbox, ceiling: this._ceiling, progress }, recovered);
    this._election = new Election(configuration, deps.random, electionTimeoutMs, nowMs);
    this._truncation = new Truncation(log, outbox, options.tail ?? WITHOUT_BOUNDS);
    this._catchUp = new CatchUp({ log, learner: this._learner, peers: this._peers, outbox, configuration });
    this._remoteRead = new RemoteRead(outbox, deps.random.below(FIRST_ID_LIMIT), electionTimeoutMs);
    this._proposer = new Proposer({
      self,
      log,
      outbox,
      configuration,
      codec,
      electionTimeoutMs,
      periodMsMax: this._periodMsMax,
      learner: this._learner,
      acceptor: this._acceptor,
      truncation: this._truncation,
      grants: this._grants,
      election: this._election,
      ceiling: this._ceiling,
    });
  }

  /** Processes one input at monotonic time `nowMs`. The caller must carry out the effects, in order. */
  step(input: Input, nowMs: number): Effects {
    assert(nowMs >= this._nowMs, "monotonic time runs backwards");
    // The caller checked the change after the last step. It is dropped if a member has since become unresponsive.
    assert(
      input.kind !== "change" || this.changeRefusal(input.membership) === undefined,
      "I12: one change at a time, and only when safe",
    );
    const sinceMs = nowMs - this._nowMs;
    this._nowMs = nowMs;
    this._proposer.leadership?.onStep(nowMs);
    this._writeAge.onStep(sinceMs);
    // A running replica gets an input about once a period; see `dueMs`.
    const gapMsMax = (this._proposer.leadership?.periodMs ?? this._periodMs) + HEARTBEAT_MS;
    const pauseMs = pauseMsOf(sinceMs - gapMsMax);
    if (pauseMs > 0) this._onPause(pauseMs);
    const isElecting =
      this._acceptor.promised > this._election.leaderBallot && this._proposer.kind !== "leading";
    this._election.commitMs = isElecting ? this._writeAge.longestMs : 0;
    this._route(input);
    this._settle();
    const effects = this._outbox.take();
    if (effects.urgent && effects.writeSequence > 0) this._writeAge.onWrites(effects.writeSequence, nowMs);
    return effects;
  }

  /** The earliest deadline of any role. One always exists, because a heartbeat is always due to be sent or received. */
  get dueMs(): number {
    const nowMs = this._nowMs;
    return Math.min(
      this._proposer.leadership?.dueMs ?? this._election.dueMs(this._mayStand(), nowMs),
      this._proposer.resendMs,
      this._remoteRead.dueMs(this._election.leader(nowMs)),
      this._catchUp.dueMs(nowMs),
      nowMs + this._writeAge.dueInMs,
    );
  }

  /** Whether a batch of `bytes` fits the window now. If not, the caller keeps the batch and may add to it. */
  canPropose(bytes: number): boolean {
    return this._proposer.leadership?.canPropose(bytes) ?? false;
  }

  /** Whether this node is the leader, and may let a follower learn a slot from its vote. */
  get mayShareVotes(): boolean {
    return this._proposer.leadership?.mayShareVotes ?? false;
  }

  /** The leader's visible watermark: no member can have learned more at its ballot. Undefined on other members. */
  get visible(): Slot | undefined {
    return this._proposer.leadership?.visible;
  }

  /** The chain digest at a watermark that this process has recently passed. */
  digestAt(watermark: Slot): number | undefined {
    return this._learner.digestAt(watermark);
  }

  /** Whether this node is the leader and knows that `voter` would have to transfer leadership to a healthier voter. */
  mustStepAside(voter = this._self): boolean {
    return this._proposer.leadership?.mustStepAside(voter, this._fitness) ?? false;
  }

  /** The voters that this node could transfer leadership to now. Empty unless it is the leader. */
  get successors(): readonly Successor[] {
    return this._proposer.leadership?.successors(this._fitness) ?? [];
  }

  /** The followers' disk space status. Always `enough` unless this node is the leader. */
  get quorumSpace(): QuorumSpace {
    return this._proposer.leadership?.quorumSpace ?? "enough";
  }

  /** The membership in effect at the learned watermark. */
  get membership(): Membership {
    return this._configuration.membership;
  }

  /**
   * Whether the log has decided which disks belong to the cluster. Before that nothing is served, and every
   * voter is needed.
   */
  get isFounded(): boolean {
    return this._configuration.isFounded;
  }

  /** Returns the reason for rejecting a change to `next`, or undefined if a `change` input is allowed. */
  changeRefusal(next: Membership): ChangeRefusal | undefined {
    const leadership = this._proposer.leadership;
    return leadership === undefined ? "not-serving" : leadership.changeRefusal(next);
  }

  /**
   * The entry of a slot, from memory or disk. A record that fails verification is marked as damaged and fetched from
   * other members.
   */
  read(slot: Slot): LogEntry | "damaged" | undefined {
    return this._log.read(slot);
  }

  view(nowMs: number): ReplicaView {
    const leadership = this._proposer.leadership;
    const heard = this._election.leader(nowMs);
    return {
      role:
        leadership !== undefined ? "leader" : this._proposer.kind === "preparing" ? "candidate" : "follower",
      serving: leadership?.isServingAt(nowMs) ?? false,
      ballot:
        leadership?.ballot ?? (heard === NOBODY ? this._acceptor.promised : this._election.leaderBallot),
      promised: this._acceptor.promised,
      acceptedMax: this._acceptor.acceptedMax,
      leader: leadership !== undefined ? this._self : heard,
      chosen: this._log.learned,
      firstKept: this._log.firstKept,
      end: this._log.end,
      digest: this._learner.digest,
      leaseUntilMs: leadership?.leaseUntilMs ?? 0,
      inFlight: leadership?.inFlight ?? 0,
      damaged: this._log.damagedCount,
      needed: this._neededSnapshot(),
      epoch: this._configuration.epoch,
      settled: this._configuration.settled,
    };
  }

  private _route(input: Input): void {
    switch (input.kind) {
      case "tick":
        return this._onTick();
      case "received":
        // Accept messages from any cluster node: acceptors respond to every request, and only voters are counted.
        if (input.from === this._self) return;
        this._onReceived(input.from, input.message);
        return this._giveWayTo(input.from);
      case "refused":
        return this._onRefused(input.member);
      case "propose":
        return this._onPropose(input);
      case "durable":
        return this._onDurable(input.writeSequence);
      case "read":
        return this._onRead(input.id);
      case "state-durable":
        return this._truncation.onStateDurable(input.watermark);
      case "state-lost":
        this._hasState = false;
        return;
      case "fitness":
        this._fitness = input.fitness;
        this._election.isUnfit = isUnfit(input.fitness);
        this._catchUp.isPaused = !input.storesEntries;
        return;
      case "install":
        return this._onInstall(input);
      case "keep-log":
        return this._truncation.keep(input);
      case "shorten-log":
        return this._truncation.stopKeepingBelow(this._log.learned - input.keep);
      case "hand-over":
        return this._proposer.leadership?.beginHandOver(
          input.to === NOBODY ? undefined : input.to,
          input.costMs,
        );
      case "lease":
        this._grants.settingMs = input.leaseMs;
        return;
      case "stand":
        if (this._proposer.kind === "idle" && this._mayStand()) this._takeOver.onOperatorRequest(this._nowMs);
        return;
      case "change":
        return this._proposer.leadership?.beginChange(input.membership);
      default:
        return unreachable(input);
    }
  }

  private _onReceived(from: NodeId, message: Message): void {
    switch (message.kind) {
      case "prepare":
        return this._onPrepare(from, message);
      case "promise":
        this._ceiling.raise(message.ballot);
        this._peers.note(from, message.learned, message.firstKept);
        return this._proposer.onPromise(from, message, this._nowMs);
      case "reject":
        return this._onReject(from, message);
      case "accept":
        return this._onAccept(from, message);
      case "accepted":
        return this._onAccepted(from, message);
      case "heartbeat":
        return this._onHeartbeat(from, message);
      case "heartbeat-ack":
        return this._onHeartbeatAck(from, message);
      case "pre-vote":
        return this._onPreVote(from, message);
      case "pre-vote-reply":
        return this._onPreVoteReply(from, message);
      case "fetch":
        return this._catchUp.onFetch(from, message);
      case "chosen":
        return this._catchUp.onChosen(from, message, this._election.leader(this._nowMs), this._nowMs);
      case "hand-over":
        return this._onHandOver(from, message);
      case "read-index":
        return this._onReadIndex(from, message);
      case "read-index-reply":
        return this._remoteRead.onReply(message, this._asking(from));
      default:
        return unreachable(message);
    }
  }

  private _onTick(): void {
    const leader = this._election.leader(this._nowMs);
    this._proposer.onTick(this._nowMs);
    this._learner.onTick();
    this._catchUp.onTick(leader, this._nowMs);
    this._dropUnrepairable();
    this._remoteRead.onTick(this._asking(leader));
    this._truncation.onTick();
    if (this._election.takeProbe(this._nowMs)) this._outbox.notice({ kind: "probe", leader });
    this._preVoteIfDue();
  }

  private _onRefused(member: NodeId): void {
    if (member !== this._election.leader(this._nowMs)) return;
    this._election.onLeaderRefused(this._nowMs);
    this._preVoteIfDue();
  }

  private _preVoteIfDue(): void {
    if (this._proposer.kind !== "idle" || !this._mayStand()) return;
    if (this._election.isGivingWay(this._nowMs) && this._peers.isAnyAbove(this._log.learned)) return;
    if (this._election.isDue(this._nowMs)) this._startPreVote();
  }

  /**
   * Members that are even further behind can elect this node, but it would serve only after it has caught up. It
   * therefore defers to a voter that is far ahead.
   */
  private _giveWayTo(member: NodeId): void {
    const isLed = this._election.leader(this._nowMs) !== NOBODY;
    if (isLed || !this._peers.isFarAhead(member, this._log.learned)) return;
    if (!this._configuration.quorum.isVoter(member) || !this._election.giveWay(this._nowMs)) return;
    this._proposer.stepDown(`n${member} is far ahead`, this._nowMs);
  }

  private _mayStand(): boolean {
    return this._hasState && this._configuration.role === "voter" && !this._isLeftBehind();
  }

  /** A candidate must store every slot that it missed, and this node's disk has no space for them. */
  private _isLeftBehind(): boolean {
    return this._catchUp.isPaused && this._peers.isAnyAbove(this._log.learned);
  }

  private _neededSnapshot(): Slot | undefined {
    const { firstKept } = this._log;
    if (!this._hasState) return firstKept;
    const missing = this._log.missingFrom(this._truncation.stateDurable);
    return this._catchUp.needsSnapshotFor(missing) ? offsetSlot(missing, 1) : undefined;
  }

  /**
   * Discards a damaged record that no member can replace, when the state covers its slot. All slots below it
   * are dropped too.
   */
  private _dropUnrepairable(): void {
    const damaged = this._log.damagedBelowLearned();
    if (damaged === undefined || damaged >= this._truncation.stateDurable) return;
    if (this._catchUp.needsSnapshotFor(damaged)) this._truncation.stopKeepingBelow(damaged + 1);
  }

  /** A leader or candidate that lacks chosen values cannot make progress, so it steps down. */
  private _onInstall({ watermark, digest, membership, state }: Extract<Input, { kind: "install" }>): void {
    const needed = this._neededSnapshot();
    assert(needed !== undefined && watermark >= needed, "I19: only a state that is needed is installed");
    if (this._proposer.kind !== "idle") this._proposer.stepDown("installs a snapshot", this._nowMs);
    this._outbox.writeInstall({ watermark, digest, state });
    this._configuration.install(watermark, membership);
    this._learner.install(watermark, digest);
    this._hasState = true;
  }

  /**
   * A paused process receives nothing. The silence must not start an election, but a leader must not keep serving
   * either.
   */
  private _onPause(pauseMs: number): void {
    this._election.onPause(pauseMs);
    this._proposer.onPause();
  }

  private _onPropose({ bytes, sharesVote }: Extract<Input, { kind: "propose" }>): void {
    const leadership = this._proposer.leadership;
    // Any batch may follow canPropose(0), so the window's bytes may be exceeded by this one batch.
    assert(leadership?.isOpen(0) === true, "I40: proposed only while canPropose()");
    this._outbox.reportProposed(leadership.propose({ kind: "batch", bytes }, sharesVote));
  }

  private _onDurable(sequence: number): void {
    this._log.onDurable(sequence);
    this._writeAge.onDurable(sequence, this._nowMs);
    this._proposer.onDurable(sequence);
    this._learner.advance();
  }

  private _onRead(id: number): void {
    const leadership = this._proposer.leadership;
    if (leadership !== undefined) leadership.read(this._self, id);
    else this._remoteRead.ask(id, this._asking(this._election.leader(this._nowMs)));
  }

  private _asking(leader: NodeId): Asking {
    const [{ promised }, { leaderBallot }] = [this._acceptor, this._election];
    return { leader, ballot: promised > leaderBallot ? promised : leaderBallot, nowMs: this._nowMs };
  }

  private _onReadIndex(from: NodeId, { id, ballot }: ReadIndexMessage): void {
    const leadership = this._proposer.leadership;
    if (leadership !== undefined) leadership.read(from, id, ballot);
    else this._outbox.send(from, { kind: "read-index-reply", id, index: undefined });
  }

  private _onPrepare(from: NodeId, message: PrepareMessage): void {
    if (nodeOf(message.ballot) !== from || !this._mayAnswer(from, message)) return;
    if (this._acceptor.onPrepare(from, message) === "rejected") return;
    this._proposer.yieldTo(message.ballot, this._nowMs);
    // Ignore a late copy of the Prepare that elected the current leader.
    if (message.ballot > this._election.leaderBallot) this._election.onPromised(this._nowMs);
  }

  /**
   * A granted lease forbids a promise to another node (I27). Refusals, and further pages for a ballot already
   * promised, are allowed.
   */
  private _mayAnswer(from: NodeId, { ballot, handOver }: PrepareMessage): boolean {
    return ballot <= this._acceptor.promised || this._mayPromise(from, handOver);
  }

  private _mayPromise(candidate: NodeId, handOver: Ballot): boolean {
    const isOurs = handOver === this._election.leaderBallot && this._acceptor.promised <= handOver;
    return this._grants.allows(candidate, isOurs ? handOver : BALLOT_ZERO, this._nowMs);
  }

  private _onAccept(from: NodeId, message: AcceptMessage): void {
    if (nodeOf(message.ballot) !== from) return;
    if (this._acceptor.onAccept(from, message) === "rejected") return;
    this._follow(from, message);
  }

  private _onAccepted(from: NodeId, message: AcceptedMessage): void {
    const { ballot, slots, progress } = message;
    this._peers.note(from, progress.learned);
    if (ballot === this._proposer.ballot) this._proposer.leadership?.onAccepted(from, slots, progress);
    else if (nodeOf(ballot) === from && ballot === this._acceptor.promised) this._learner.hearVote(message);
  }

  private _onHeartbeat(from: NodeId, message: HeartbeatMessage): void {
    if (nodeOf(message.ballot) !== from) return;
    if (message.ballot < this._acceptor.promised) {
      this._acceptor.reject(from, message.ballot, "heartbeat");
      return;
    }
    this._follow(from, message);
    if (this._learner.contradicts(message.chosen, message.digest))
      return this._outbox.notice({
        kind: "disagreement",
        member: from,
        below: message.chosen,
        isLeader: true,
      });
    this._truncation.onEverywhere(message.durableEverywhere);
    this._configuration.onSettled(message.settled);
    if (message.round === NO_ROUND) return;
    this._outbox.send(from, {
      kind: "heartbeat-ack",
      ballot: message.ballot,
      round: message.round,
      digest: this._learner.digest,
      granted: this._grants.grant(from, message.ballot, message.leaseMs, this._nowMs),
      progress: this._progress(),
      ...(this._periodMsMax > HEARTBEAT_MS && { periodMsMax: this._periodMsMax }),
    });
  }

  private _onHeartbeatAck(from: NodeId, message: HeartbeatAckMessage): void {
    this._peers.note(from, message.progress.learned);
    if (message.ballot !== this._proposer.ballot) return;
    this._proposer.leadership?.onHeartbeatAck(from, message);
    const { learned } = message.progress;
    const digest = this._learner.digestAt(learned) ?? message.digest;
    if (digest === message.digest) return;
    this._outbox.notice({ kind: "disagreement", member: from, below: learned, isLeader: false });
    // The member is behind, so it cannot compare digests at this node's watermark. A heartbeat with the digest at its
    // own watermark makes it notice the difference before it catches up.
    this._outbox.send(from, {
      kind: "heartbeat",
      ballot: message.ballot,
      round: this._proposer.leadership?.round ?? message.round,
      chosen: learned,
      digest,
      durableEverywhere: slot(1),
      serving: false,
      leaseMs: 0,
      settled: this._configuration.settled,
    });
  }

  /** Call on a message from a leader whose ballot is at least this node's promise. */
  private _follow(leader: NodeId, from: Pick<HeartbeatMessage, "ballot" | "chosen" | "periodMs">): void {
    this._ceiling.raise(from.ballot);
    this._proposer.yieldTo(from.ballot, this._nowMs);
    if (from.ballot !== this._election.leaderBallot) {
      this._outbox.notice({ kind: "following", leader, ballot: from.ballot });
    }
    this._periodMs = from.periodMs ?? HEARTBEAT_MS;
    this._election.onLeaderHeard(from.ballot, this._nowMs, this._periodMs);
    this._peers.note(leader, from.chosen);
    this._learner.hearWatermark(from.ballot, from.chosen);
  }

  private _onReject(from: NodeId, message: RejectMessage): void {
    if (this._ceiling.isJump(message.promised)) {
      const text = `n${from} has promised a round that jumps too far: ${message.promised}`;
      if (this._ceiling.shouldAlarm(message.promised)) this._outbox.notice({ kind: "alarm", text });
      return;
    }
    this._ceiling.raise(message.promised);
    this._proposer.onReject(from, message, this._nowMs);
  }

  private _startPreVote(): void {
    const ballot = this._ceiling.next(this._self);
    this._election.startPreVote(ballot, this._self, this._nowMs);
    const others = this._configuration.quorum.voters.filter((voter) => voter !== this._self);
    this._outbox.broadcast(others, { kind: "pre-vote", ballot, learned: this._log.learned });
  }

  private _onPreVote(from: NodeId, message: PreVoteMessage): void {
    if (nodeOf(message.ballot) !== from) return;
    this._peers.note(from, message.learned);
    const granted = this._isWelcome(from, message);
    // The candidate may have proof that the leader is dead. This node needs its own proof, so it probes the leader now.
    const leader = this._election.leader(this._nowMs);
    if (leader !== NOBODY && leader !== from) this._outbox.notice({ kind: "probe", leader });
    const { promised } = this._acceptor;
    const learned = this._log.learned;
    this._outbox.send(from, { kind: "pre-vote-reply", ballot: message.ballot, granted, promised, learned });
  }

  /** Decides whether to grant a pre-vote, and changes no state (I36). */
  private _isWelcome(from: NodeId, message: PreVoteMessage): boolean {
    // A non-voter cannot become leader, unless it has a newer membership than this node.
    if (!this._configuration.quorum.isVoter(from) && message.learned <= this._log.learned) return false;
    if (message.ballot <= this._acceptor.promised || this._ceiling.isJump(message.ballot)) return false;
    if (this._proposer.leadership !== undefined || this._election.objectsTo(from, this._nowMs)) return false;
    const isRecoverable = message.learned >= this._log.firstKept;
    return isRecoverable && message.learned + CANDIDATE_LAG_SLOTS_MAX >= this._log.learned;
  }

  private _onPreVoteReply(from: NodeId, message: PreVoteReplyMessage): void {
    this._peers.note(from, message.learned);
    if (!this._ceiling.isJump(message.promised)) this._ceiling.raise(message.promised);
    if (message.granted) this._election.onPreVoteGranted(from, message.ballot);
  }

  private _onHandOver(from: NodeId, message: HandOverMessage): void {
    const isOurLeader = nodeOf(message.ballot) === from && message.ballot === this._election.leaderBallot;
    if (!isOurLeader || message.ballot < this._acceptor.promised) return;
    if (this._proposer.kind !== "idle" || !this._mayStand()) return;
    this._learner.hearWatermark(message.ballot, message.chosen);
    this._takeOver.onHandOver(message.ballot, message.chosen, this._nowMs);
  }

  private _settle(): void {
    this._learner.concludeFounding();
    this._followMembership();
    if (this._proposer.kind === "idle") this._stand();
    this._proposer.settle(this._nowMs);
    this._followMembership();
  }

  private _followMembership(): void {
    if (this._entriesLearned === this._configuration.entriesLearned) return;
    this._entriesLearned = this._configuration.entriesLearned;
    this._election.onMembership(this._nowMs);
    this._peers.retain(this._configuration.recipients);
  }

  private _stand(): void {
    if (this._configuration.role !== "voter" || this._isLeftBehind()) return;
    const mayStand = (handedOver: Ballot): boolean => this._mayPromise(this._self, handedOver);
    const marks = { learned: this._log.learned, promised: this._acceptor.promised };
    const handOver = this._takeOver.take(marks, this._nowMs, mayStand);
    if (handOver !== undefined) this._proposer.prepare(handOver, this._nowMs);
    else if (this._election.granted !== undefined && mayStand(BALLOT_ZERO))
      this._proposer.prepare(BALLOT_ZERO, this._nowMs);
  }

  private _progress(): Progress {
    return {
      learned: this._log.learned,
      stateDurable: this._truncation.stateDurable,
      writeAgeMs: this._writeAge.latelyMs(this._nowMs),
      epoch: this._configuration.durableEpoch(this._log.durableSequence),
      ...(!this._hasState && { lacksState: true }),
      ...(this._fitness !== "fit" && { fitness: this._fitness }),
    };
  }
}
