import type { Fault } from "./broken-core.ts";

/** A fault of the protocol, the scenario that must find it, and the rules that may break first. */
export interface KnownFault {
  readonly name: string;
  readonly scenario: string;
  readonly rules: readonly string[];
  readonly faults: readonly Fault[];
}

const fault = (file: string, sound: string, broken: string): Fault => ({ file, sound, broken });

export const KNOWN_FAULTS: readonly KnownFault[] = [
  {
    name: "a quorum of one",
    scenario: "two-ballots",
    rules: ["I9"],
    faults: [fault("membership/quorum.js", "Math.floor(this.voters.length / 2) + 1", "1")],
  },
  {
    name: "a promise that is not written",
    scenario: "two-ballots",
    rules: ["I8", "I6"],
    faults: [fault("outbox.js", 'this._writes.push({ kind: "promised", ballot });', "")],
  },
  {
    name: "an answer before its write",
    scenario: "slow-disk",
    rules: ["I8"],
    faults: [
      fault(
        "outbox.js",
        "this._messagesAfterWrites.push({ to, message });",
        "this._messages.push({ to: [to], message });",
      ),
    ],
  },
  {
    name: "learning by watermark at another ballot",
    scenario: "watermark",
    rules: ["I31", "I1"],
    faults: [fault("log/learner.js", "(entry.ballot !== this._leaderBallot && !entry.chosen)", "false")],
  },
  {
    name: "damaged counted as empty",
    scenario: "damage",
    rules: ["I7", "I1"],
    faults: [fault("leader/phase-one.js", "collected.damaged.add(report.slot);", ";")],
  },
  {
    name: "the own damaged record counted as empty",
    scenario: "damage",
    rules: ["I7", "I1"],
    faults: [
      fault(
        "leader/phase-one.js",
        "this.isOwnPromiseDurable && !log.isDamaged(slot)",
        "this.isOwnPromiseDurable",
      ),
    ],
  },
  {
    name: "the value of the lowest ballot proposed again",
    scenario: "rivals",
    rules: ["I7", "I1"],
    faults: [
      fault("leader/phase-one.js", "isChosen || ballot > known.ballot", "isChosen || ballot < known.ballot"),
      fault(
        "leader/phase-one.js",
        "best === undefined || own.ballot > best.ballot",
        "best === undefined || own.ballot < best.ballot",
      ),
      fault("leader/phase-one.js", "assert(own.ballot < best.ballot, `I5", "assert(true, `I5"),
    ],
  },
  {
    name: "a read answered without a round",
    scenario: "reads",
    rules: ["I28"],
    faults: [fault("leader/read-index.js", "position.isConfirmed(first.round)", "true")],
  },
  {
    name: "a heartbeat answered below the promise",
    scenario: "reads",
    rules: ["I28", "I6"],
    faults: [
      fault(
        "replica.js",
        'message.ballot < this._acceptor.promised) {\n            this._acceptor.reject(from, message.ballot, "heartbeat");',
        "false) {",
      ),
    ],
  },
  {
    name: "a heartbeat answered while a higher promise is being written",
    scenario: "slow-reads",
    rules: ["I28", "I6"],
    faults: [
      fault(
        "replica.js",
        'message.ballot < this._acceptor.promised) {\n            this._acceptor.reject(from, message.ballot, "heartbeat");',
        "message.ballot < this._acceptor.promised && this._log.durableSequence >= this._outbox.sequence - 1) {",
      ),
    ],
  },
  {
    name: "a read answered before an entry of the own ballot is chosen",
    scenario: "early-reads",
    rules: ["I28"],
    faults: [
      fault(
        "leader/leadership.js",
        "this._phaseTwo.isSettled && this._followers.hasQuorum(this._deps.quorum, nowMs)",
        "this._followers.hasQuorum(this._deps.quorum, nowMs)",
      ),
    ],
  },
  {
    name: "a read that joins a round under way",
    scenario: "two-reads",
    rules: ["I28"],
    faults: [
      fault(
        "leader/read-index.js",
        "this._waiting.push({ from, id, arrivedMs: nowMs });",
        "(this._rounds[0]?.readers ?? this._waiting).push({ from, id, arrivedMs: nowMs });",
      ),
    ],
  },
  {
    name: "an answer to an older question taken for the newer one",
    scenario: "asked-again",
    rules: ["I28"],
    faults: [fault("leader/remote-read.js", "id === reply.id && ", "")],
  },
  {
    name: "a question taken for a vote whatever its ballot",
    scenario: "voted-reads",
    rules: ["I28"],
    faults: [fault("leader/leadership.js", "held === this.ballot", "held !== undefined")],
  },
  {
    name: "a learner's question taken for a vote",
    scenario: "learner-reads",
    rules: ["I28"],
    faults: [fault("leader/leadership.js", "quorum.isQuorumOfTwo(self, from)", "true")],
  },
  {
    name: "an answer that also serves later questions",
    scenario: "overlapping-reads",
    rules: ["I28"],
    faults: [fault("leader/remote-read.js", "splice(0, at + 1)", "splice(0)")],
  },
  {
    name: "a page that closes up over a damaged slot",
    scenario: "fetch-damaged",
    rules: ["I1"],
    faults: [
      fault(
        "log/catch-up.js",
        'if (entry === undefined || entry === "damaged")\n                break;',
        'if (entry === "damaged")\n                continue;\n            if (entry === undefined)\n                break;',
      ),
    ],
  },
  {
    name: "an answer to an older ballot of its own counted",
    scenario: "second-reign",
    rules: ["I1"],
    faults: [
      fault(
        "replica.js",
        "if (ballot === this._proposer.ballot)\n            this._proposer.leadership?.onAccepted",
        "if (nodeOf(ballot) !== from)\n            this._proposer.leadership?.onAccepted",
      ),
    ],
  },
  {
    name: "a slot that nobody reported left out",
    scenario: "gap",
    rules: ["I9"],
    faults: [
      fault(
        "leader/phase-one.js",
        "selected.push({ slot, value });",
        "if (value !== NOOP) selected.push({ slot, value });",
      ),
      fault(
        "leader/phase-two.js",
        'assert(recovered.slot === this._next, "I9: recovered slots leave no gap");',
        "this._next = recovered.slot;",
      ),
    ],
  },
  {
    name: "a lost record repaired with what one acceptor reports",
    scenario: "repair",
    rules: ["I1"],
    faults: [
      fault(
        "leader/phase-one.js",
        "this.chosenAt(slot) !== undefined || this._quorum.isQuorum(this._definiteAt(slot, log))",
        "true",
      ),
    ],
  },
  {
    name: "a late hand-over obeyed",
    scenario: "hand-over",
    rules: ["hand-over"],
    faults: [
      fault(
        "replica.js",
        "nodeOf(message.ballot) === from && message.ballot === this._election.leaderBallot",
        "nodeOf(message.ballot) === from",
      ),
      fault(
        "replica.js",
        "if (!isOurLeader || message.ballot < this._acceptor.promised)",
        "if (!isOurLeader)",
      ),
      fault("leader/hand-over.js", " || (call.ballot !== BALLOT_ZERO && promised > call.ballot)", ""),
    ],
  },
  {
    name: "an Accept taken below the promise",
    scenario: "two-ballots",
    rules: ["I6"],
    faults: [
      fault(
        "acceptor.js",
        'if (ballot < this._promised) {\n            this.reject(from, ballot, "accept");',
        "if (false) {",
      ),
      fault(
        "acceptor.js",
        'assert(ballot === this._promised, "I6: accepted only at the promised ballot");',
        "",
      ),
    ],
  },
  {
    name: "a slot chosen above a gap",
    scenario: "gap",
    rules: ["I14", "I1", "I7"],
    faults: [
      fault(
        "leader/phase-two.js",
        "const slot = log.learned;\n            const proposal = this._open.get(slot);\n            if (proposal === undefined || !quorum.isQuorum(proposal.acceptedBy))",
        "const [slot, proposal] = [...this._open].find(([, { acceptedBy }]) => quorum.isQuorum(acceptedBy)) ?? [log.learned];\n            if (proposal === undefined)",
      ),
    ],
  },
  {
    name: "proposing after the hand-over was sent",
    scenario: "hand-over",
    rules: ["hand-over"],
    faults: [
      fault(
        "leader/leadership.js",
        "!this._phaseTwo.isSettled || this._handOver.isUnderWay || ",
        "!this._phaseTwo.isSettled || ",
      ),
    ],
  },
  {
    name: "a Prepare before the own promise is on disk",
    scenario: "slow-disk",
    rules: ["I8"],
    faults: [
      fault(
        "leader/proposer.js",
        'outbox.sendAfterWrites(voter, { kind: "prepare"',
        'outbox.send(voter, { kind: "prepare"',
      ),
    ],
  },
  {
    name: "the own acceptance counted before it is on disk",
    scenario: "slow-disk",
    rules: ["I1"],
    faults: [
      fault("leader/phase-two.js", "acceptedBy: 0,", "acceptedBy: this._deps.quorum.bitOf(this._deps.self),"),
    ],
  },
  {
    name: "a late proposal for a chosen slot called accepted",
    scenario: "outlived",
    rules: ["I7"],
    faults: [
      fault("acceptor.js", "if (equalValues(held.value, value))\n            return false;", "return false;"),
    ],
  },
  {
    name: "a pre-vote that promises",
    scenario: "pre-votes",
    rules: ["I36"],
    faults: [
      fault(
        "replica.js",
        "const granted = this._isWelcome(from, message);",
        "const granted = this._isWelcome(from, message);\n        if (granted) this._acceptor.promise(message.ballot);",
      ),
    ],
  },
  {
    name: "a voter swapped in one entry",
    scenario: "swap",
    rules: ["I9", "I1"],
    faults: [
      fault(
        "membership/membership-step.js",
        "if (one === undefined || more !== undefined)\n        return false;",
        "if (one === undefined)\n        return false;",
      ),
    ],
  },
  {
    name: "slots above a membership entry proposed before it is chosen",
    scenario: "remove",
    rules: ["I10"],
    faults: [
      fault("leader/phase-two.js", 'this._isBarred = value.kind === "membership";', ""),
      fault("leader/membership-change.js", 'return this._state.kind !== "none";', "return false;"),
    ],
  },
  {
    name: "acks counted against an old membership",
    scenario: "grow",
    rules: ["I9", "I1"],
    faults: [
      fault(
        "membership/configuration.js",
        "this._governing = governing;\n        this._quorum = new QuorumSystem(membership);",
        "this._governing = governing;",
      ),
    ],
  },
  {
    name: "phase 1 not repeated with the new voters",
    scenario: "grow",
    rules: ["I9", "I1"],
    faults: [
      fault(
        "leader/phase-one.js",
        "!this._quorum.isQuorum(this._promised) || !this.isOwnPromiseDurable",
        "!this.isOwnPromiseDurable",
      ),
      fault("leader/phase-one.js", "this._quorum.isQuorum(this._complete) ?", "true ?"),
      fault(
        "leader/phase-one.js",
        "if (!this._quorum.isConclusive(this._definiteAt(slot, log)))\n            return undefined;",
        "",
      ),
    ],
  },
  {
    name: "a change called settled before a majority has it",
    scenario: "remove",
    rules: ["settled"],
    faults: [
      fault(
        "leader/membership-change.js",
        "if (!quorum.isQuorum(followers.reported(quorum, epoch, ownEpoch)))\n            return;",
        "",
      ),
    ],
  },
  {
    name: "votes of a member without a vote",
    scenario: "learner",
    rules: ["I1", "I9"],
    faults: [
      fault(
        "membership/quorum.js",
        "return index === undefined ? 0 : 1 << index;",
        "return index === undefined ? 1 << 29 : 1 << index;",
      ),
      fault(
        "leader/leadership.js",
        "if (!this._deps.quorum.isVoter(from))\n            return;\n        this._phaseTwo",
        "this._phaseTwo",
      ),
    ],
  },
  {
    name: "a round used again after a crash",
    scenario: "crash",
    rules: ["I8", "I5", "I4"],
    faults: [
      fault(
        "ballot-ceiling.js",
        "this._highest = highest;\n    }\n    get",
        "this._highest = 0;\n    }\n    get",
      ),
    ],
  },
];
