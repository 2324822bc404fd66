import { assert, unreachable } from "../../base/assert.ts";
import { BALLOT_ZERO, type Ballot, type NodeId, nodeOf } from "../../base/ids.ts";
import type { BallotCeiling } from "../ballot-ceiling.ts";
import type { PromiseMessage, RejectMessage } from "../messages.ts";
import type { Election } from "./election.ts";
import { Leadership, type LeadershipDeps } from "./leadership.ts";
import { PhaseOne } from "./phase-one.ts";

/** Retransmission interval for unanswered Prepares. */
const RESEND_MS = 200;

interface Preparing {
  readonly kind: "preparing";
  readonly phaseOne: PhaseOne;
  /** The previous leader's ballot in a leadership transfer, or BALLOT_ZERO. */
  readonly handOver: Ballot;
  /** The write batch containing this node's promise. */
  readonly ownSequence: number;
  /** The last heartbeat round sent at this ballot, or 0 if none. */
  readonly lastRound: number;
  resendMs: number;
}

type ProposerState =
  { readonly kind: "idle" } | Preparing | { readonly kind: "leading"; readonly leadership: Leadership };

const IDLE: ProposerState = { kind: "idle" };

export interface ProposerDeps extends Omit<LeadershipDeps, "others" | "quorum"> {
  readonly election: Election;
  readonly ceiling: BallotCeiling;
}

/**
 * The proposer, which is either idle, preparing a ballot or acting as leader. Source: Lamport 2001, 2.2 and 3; van
 * Renesse and Altinbuken 2015, "Paxos Made Moderately Complex", 2.4 (scouts and commanders in one).
 */
export class Proposer {
  private readonly _deps: ProposerDeps;
  /** Unless idle, its ballot is the acceptor's promise between steps. Promising another node ends it. */
  private _state: ProposerState = IDLE;
  /** The configuration's `entriesLearned` that `_state` is based on. The two are equal after `settle`. */
  private _entriesLearned: number;

  constructor(deps: ProposerDeps) {
    this._deps = deps;
    this._entriesLearned = deps.configuration.entriesLearned;
  }

  get kind(): ProposerState["kind"] {
    return this._state.kind;
  }

  get leadership(): Leadership | undefined {
    return this._state.kind === "leading" ? this._state.leadership : undefined;
  }

  /** When the next Prepare retransmission is due. */
  get resendMs(): number {
    return this._state.kind === "preparing" ? this._state.resendMs : Number.POSITIVE_INFINITY;
  }

  /** The current ballot, or BALLOT_ZERO when idle. */
  get ballot(): Ballot {
    switch (this._state.kind) {
      case "idle":
        return BALLOT_ZERO;
      case "preparing":
        return this._state.phaseOne.ballot;
      case "leading":
        return this._state.leadership.ballot;
      default:
        return unreachable(this._state);
    }
  }

  /**
   * Begins phase 1 at a new ballot. The Prepare is sent once this node's own promise is on disk, so that no
   * round is used twice.
   */
  prepare(handOver: Ballot, nowMs: number): void {
    const { acceptor, ceiling, configuration, election, log, outbox, self } = this._deps;
    const { quorum } = configuration;
    assert(quorum.isVoter(self), "I13: only a voter becomes a candidate");
    this._leave("took a higher ballot");
    const ballot = ceiling.next(self);
    acceptor.promise(ballot);
    election.onPromised(nowMs);
    const from = log.learned;
    const ownSequence = outbox.sequence;
    const phaseOne = new PhaseOne({ ballot, self, quorum, from, ownSequence });
    const resendMs = nowMs + RESEND_MS;
    this._state = { kind: "preparing", phaseOne, handOver, ownSequence, lastRound: 0, resendMs };
    this._entriesLearned = configuration.entriesLearned;
    outbox.notice({ kind: "became-candidate", ballot });
    for (const voter of quorum.voters) {
      if (voter !== self) outbox.sendAfterWrites(voter, { kind: "prepare", ballot, from, handOver });
    }
  }

  onPromise(from: NodeId, page: PromiseMessage, nowMs: number): void {
    const state = this._state;
    if (page.ballot !== this.ballot) return;
    if (state.kind === "leading") state.leadership.onPromise(from, page);
    if (state.kind !== "preparing") return;
    if (!state.phaseOne.onPromise(from, page)) return;
    this._deps.election.restart(nowMs);
    this._learnReported(state.phaseOne);
    this._pull(state, from);
  }

  onReject(from: NodeId, reject: RejectMessage, nowMs: number): void {
    const state = this._state;
    if (reject.ballot !== this.ballot) return;
    if (state.kind === "preparing" && state.phaseOne.onReject(from)) {
      this._state = IDLE;
      this._deps.election.onBallotFailed(nowMs);
    } else if (state.kind === "leading" && state.leadership.onReject(from, reject.promised)) {
      this.stepDown("a quorum promised a higher ballot", nowMs);
    }
  }

  onDurable(sequence: number): void {
    if (this._state.kind === "preparing") this._state.phaseOne.onDurable(sequence);
    else if (this._state.kind === "leading") this._state.leadership.onDurable(sequence);
  }

  /** Call after a process pause. A leader resumes serving once a quorum has responded again. */
  onPause(): void {
    if (this._state.kind === "leading") this._state.leadership.onPause();
  }

  onTick(nowMs: number): void {
    const state = this._state;
    if (state.kind === "preparing") {
      if (this._deps.election.isDue(nowMs)) {
        this._state = IDLE;
        this._deps.election.onBallotFailed(nowMs);
      } else if (nowMs >= state.resendMs) {
        state.resendMs = nowMs + RESEND_MS;
        for (const voter of this._deps.configuration.quorum.voters) this._pull(state, voter);
      }
    } else if (state.kind === "leading" && state.leadership.onTick()) {
      this.stepDown("no quorum answered within the time-out", nowMs);
    }
  }

  /** Abandons any ballot below `ballot`, which belongs to another node. */
  yieldTo(ballot: Ballot, nowMs: number): void {
    if (this._state.kind === "idle" || this.ballot >= ballot) return;
    this.stepDown(`n${nodeOf(ballot)} has a higher ballot`, nowMs);
  }

  stepDown(reason: string, nowMs: number): void {
    this._leave(reason);
    this._deps.election.restart(nowMs);
  }

  /** Advances as far as the responses received allow. Called at the end of each step. */
  settle(nowMs: number): void {
    if (this.leadership?.isOverruled === true)
      this.stepDown("a later leader got another value chosen", nowMs);
    this._followMembership(nowMs);
    if (this._state.kind === "preparing") this._tryToLead(this._state, nowMs);
    const { leadership } = this;
    const step = leadership?.settle();
    if (step === "prepare-again") this.prepare(BALLOT_ZERO, nowMs);
    if (step === "recover-more" && leadership !== undefined)
      this._startOver(this._asPreparing(leadership), nowMs);
    // The code above may have started another phase 1, in which this node alone may form a quorum.
    if (this._followMembership(nowMs) || step === "recover-more") this.settle(nowMs);
  }

  /** True when membership entries were learned since the last call. This invalidates earlier votes. */
  private _followMembership(nowMs: number): boolean {
    const { configuration, self } = this._deps;
    if (this._entriesLearned === configuration.entriesLearned) return false;
    this._entriesLearned = configuration.entriesLearned;
    const state = this._state;
    if (state.kind === "idle") return true;
    const isVoter = configuration.quorum.isVoter(self);
    if (!isVoter && state.kind === "leading") state.leadership.resign();
    if (!isVoter) this.stepDown("a chosen entry removed this node's vote", nowMs);
    else if (state.kind === "preparing") this._startOver(state, nowMs);
    else if (!state.leadership.canGoOn) this.stepDown("a later leader has changed the membership", nowMs);
    else this._startOver(this._asPreparing(state.leadership), nowMs);
    return true;
  }

  private _asPreparing(leadership: Leadership): Omit<Preparing, "phaseOne" | "resendMs"> {
    leadership.end();
    // A leader's own promise is on disk.
    return { kind: "preparing", handOver: BALLOT_ZERO, ownSequence: 0, lastRound: leadership.round };
  }

  /**
   * Repeats phase 1 at the unchanged ballot, from the learned watermark on and with the current voters. Acceptors that
   * have already promised this ballot respond without a disk write.
   */
  private _startOver(before: Omit<Preparing, "phaseOne" | "resendMs">, nowMs: number): void {
    const { acceptor, configuration, election, log, self } = this._deps;
    const { quorum } = configuration;
    const { ownSequence } = before;
    assert(acceptor.promised === this.ballot, "I9: phase 1 is repeated at the unchanged ballot");
    const phaseOne = new PhaseOne({
      ballot: acceptor.promised,
      self,
      quorum,
      from: log.learned,
      ownSequence,
    });
    phaseOne.onDurable(log.durableSequence);
    const state: Preparing = { ...before, phaseOne, resendMs: nowMs + RESEND_MS };
    this._state = state;
    election.restart(nowMs);
    for (const voter of quorum.voters) this._pull(state, voter);
  }

  private _leadershipDeps(): LeadershipDeps {
    const { configuration } = this._deps;
    return {
      ...this._deps,
      quorum: configuration.quorum,
      get others() {
        return configuration.recipients;
      },
    };
  }

  private _leave(reason: string): void {
    if (this._state.kind === "leading") {
      this._state.leadership.end();
      this._deps.outbox.notice({ kind: "stepped-down", ballot: this.ballot, reason });
    }
    this._state = IDLE;
  }

  private _pull(state: Preparing, voter: NodeId): void {
    const { log, outbox } = this._deps;
    const { phaseOne, handOver } = state;
    const from = phaseOne.wantedFrom(voter, log.learned);
    if (from === undefined || from >= phaseOne.windowEnd(log) || !phaseOne.isOwnPromiseDurable) return;
    outbox.send(voter, { kind: "prepare", ballot: phaseOne.ballot, from, handOver });
  }

  /** Learns the values reported as chosen. They remain chosen even if this ballot fails. */
  private _learnReported(phaseOne: PhaseOne): void {
    const { log, learner } = this._deps;
    for (;;) {
      const value = phaseOne.chosenAt(log.learned);
      if (value === undefined) break;
      learner.learn(log.learned, value);
    }
    phaseOne.forgetBelow(log.learned);
  }

  private _tryToLead({ phaseOne, lastRound }: Preparing, nowMs: number): void {
    this._learnReported(phaseOne);
    const { acceptor, configuration, log, election, outbox } = this._deps;
    if (configuration.entriesLearned !== this._entriesLearned) return;
    const recovered = phaseOne.select(log);
    if (recovered === undefined) return;
    assert(acceptor.promised === phaseOne.ballot, "I9: a leader's own promise is its ballot");
    const leadership = new Leadership(phaseOne.ballot, this._leadershipDeps(), {
      recovered,
      isWhole: phaseOne.isWhole(recovered, log),
      nowMs,
      lastRound,
    });
    this._state = { kind: "leading", leadership };
    election.onBallotWon();
    outbox.notice({ kind: "became-leader", ballot: phaseOne.ballot });
    leadership.startRound();
  }
}
