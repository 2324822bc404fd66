import { BALLOT_ZERO, nodeOf } from "../../../src/core/base/ids.ts";
import { IN_FLIGHT_SLOTS_MAX } from "../../../src/core/base/limits.ts";
import { Acceptor } from "../../../src/core/paxos/acceptor.ts";
import { Election } from "../../../src/core/paxos/leader/election.ts";
import { FailureDetector } from "../../../src/core/paxos/leader/failure-detector.ts";
import { HandOver, TakeOver } from "../../../src/core/paxos/leader/hand-over.ts";
import { Heartbeats } from "../../../src/core/paxos/leader/heartbeats.ts";
import { Leadership } from "../../../src/core/paxos/leader/leadership.ts";
import * as lease from "../../../src/core/paxos/leader/lease.ts";
import { PhaseTwo } from "../../../src/core/paxos/leader/phase-two.ts";
import { ReadIndex } from "../../../src/core/paxos/leader/read-index.ts";
import { RemoteRead } from "../../../src/core/paxos/leader/remote-read.ts";
import { QuorumSystem } from "../../../src/core/paxos/membership/quorum.ts";
import { Replica } from "../../../src/core/paxos/replica.ts";
import { Recommendation } from "../../../src/node/runtime/leading/recommendation.ts";
import { TransferBackoff } from "../../../src/node/runtime/leading/transfer-backoff.ts";
import { TransferCheck } from "../../../src/node/runtime/leading/transfer-check.ts";
import { during, override, overrideGetter, silence } from "../../framework/override.ts";
import { explorer, type Mutant, SWARM, testFile } from "./mutant.ts";

function answerStaleHeartbeats(isAffected: (replica: Replica) => boolean): void {
  let isHidden = false;
  overrideGetter(Acceptor.prototype, "promised", (promised) => (isHidden ? BALLOT_ZERO : promised));
  override(Replica.prototype, "step", (step, replica) => (input, nowMs) => {
    isHidden = input.kind === "received" && input.message.kind === "heartbeat" && isAffected(replica);
    const effects = step(input, nowMs);
    isHidden = false;
    return effects;
  });
}

/** Rules of leaders: how they serve reads, and when they stop leading. */
export const LEADING_MUTANTS: readonly Mutant[] = [
  {
    name: "leader-lease-too-long",
    breaks: "a leader relies on its lease for five seconds too long",
    invariants: [26],
    detectors: [SWARM, testFile("core/paxos/leader/lease")],
    apply() {
      override(lease, "reliedOnMs", (reliedOnMs) => (leaseMs) => reliedOnMs(leaseMs) + 5000);
    },
  },
  {
    name: "grant-not-kept",
    breaks: "an acceptor promises another ballot while a lease that it has granted forbids it",
    invariants: [27],
    detectors: [SWARM, testFile("core/paxos/leader/lease")],
    apply() {
      override(lease.LeaseGrants.prototype, "allows", () => () => true);
    },
  },
  {
    name: "refusal-ends-grant",
    breaks: "an acceptor takes a refusal of the leader's port for the end of the lease that it has granted",
    invariants: [27],
    detectors: [SWARM, testFile("core/paxos/leader/failure-detector")],
    apply() {
      const refused = new WeakSet<Replica>();
      let isWaived = false;
      override(Replica.prototype, "step", (step, replica) => (input, nowMs) => {
        if (input.kind === "refused") refused.add(replica);
        if (input.kind === "received" && input.message.kind === "heartbeat") refused.delete(replica);
        isWaived = refused.has(replica);
        return step(input, nowMs);
      });
      override(
        lease.LeaseGrants.prototype,
        "allows",
        (allows) =>
          (...asked) =>
            isWaived || allows(...asked),
      );
    },
  },
  {
    name: "pre-vote-on-hearsay",
    breaks: "a voter grants a pre-vote although it trusts the leader",
    invariants: [],
    detectors: [testFile("core/paxos/leader/failure-detector")],
    apply() {
      override(Election.prototype, "objectsTo", () => () => false);
    },
  },
  {
    name: "silence-is-proof",
    breaks: "an overdue heartbeat counts as a refusal",
    invariants: [],
    detectors: [testFile("core/paxos/leader/failure-detector")],
    apply() {
      override(Election.prototype, "takeProbe", (takeProbe, election) => (nowMs) => {
        if (takeProbe(nowMs)) election.onLeaderRefused(nowMs);
        return false;
      });
    },
  },
  {
    name: "leader-not-probed",
    breaks: "a follower sends nothing that a dead leader's port could refuse",
    invariants: [],
    detectors: [testFile("core/paxos/leader/failure-detector")],
    apply() {
      override(FailureDetector.prototype, "takeProbe", () => () => false);
    },
  },
  {
    name: "read-not-confirmed",
    breaks: "a read gets its index before a quorum has confirmed it",
    invariants: [28],
    detectors: [SWARM, explorer("reads")],
    apply() {
      override(Leadership.prototype, "isConfirmed", () => () => true);
    },
  },
  {
    name: "read-confirmed-by-an-older-round",
    breaks: "the answer to an older heartbeat confirms a read that came later",
    invariants: [29],
    detectors: [SWARM, explorer("reads")],
    apply() {
      override(
        Heartbeats.prototype,
        "isConfirmed",
        (isConfirmed) => (round) => isConfirmed(Math.min(round, 1)),
      );
    },
  },
  {
    name: "question-votes-at-any-ballot",
    breaks: "a follower's question counts as its vote although it has promised a higher ballot",
    invariants: [29],
    detectors: [explorer("voted-reads")],
    apply: () =>
      override(
        Leadership.prototype,
        "read",
        (read, { ballot }) =>
          (from, id, held) =>
            read(from, id, held && ballot),
      ),
  },
  {
    name: "serves-before-own-entry",
    breaks: "a leader serves before an entry of its own ballot is chosen",
    invariants: [30],
    detectors: [SWARM, explorer("early-reads")],
    apply() {
      const isAsked = during(Leadership.prototype, "isServingAt");
      overrideGetter(PhaseTwo.prototype, "isSettled", (isSettled) => isSettled || isAsked());
    },
  },
  {
    name: "window-exceeded",
    breaks: "a leader proposes one slot more than may be in flight",
    invariants: [40],
    detectors: [testFile("core/paxos/leader/phase-two")],
    apply() {
      silence("I40");
      override(
        PhaseTwo.prototype,
        "hasCapacity",
        (hasCapacity, phase) => (bytes) => hasCapacity(bytes) || phase.inFlight === IN_FLIGHT_SLOTS_MAX,
      );
    },
  },
  {
    name: "proposes-after-hand-over",
    breaks: "a leader goes on proposing while it hands over",
    invariants: [],
    detectors: [SWARM, explorer("hand-over")],
    apply() {
      const isAsked = during(Leadership.prototype, "isOpen");
      overrideGetter(HandOver.prototype, "isUnderWay", (isUnderWay) => isUnderWay && !isAsked());
    },
  },
  {
    name: "late-hand-over-obeyed",
    breaks: "a node stands when a former leader asks it to, although another one leads",
    invariants: [],
    detectors: [explorer("hand-over")],
    apply() {
      // The request passes the replica's check as one of the present leader, and then gets its own ballot back.
      let asked = BALLOT_ZERO;
      override(
        TakeOver.prototype,
        "onHandOver",
        (onHandOver) =>
          (_ballot, ...rest) =>
            onHandOver(asked, ...rest),
      );
      override(
        TakeOver.prototype,
        "take",
        (take) =>
          ({ learned }, ...rest) =>
            take({ learned, promised: BALLOT_ZERO }, ...rest),
      );
      override(Replica.prototype, "step", (step, replica) => (input, nowMs) => {
        if (input.kind !== "received" || input.message.kind !== "hand-over") return step(input, nowMs);
        asked = input.message.ballot;
        const ballot = replica.view(nowMs).promised;
        return step({ ...input, from: nodeOf(ballot), message: { ...input.message, ballot } }, nowMs);
      });
    },
  },
  {
    name: "leadership-goes-round",
    breaks: "a move that has not helped does not delay the next one",
    invariants: [50],
    detectors: [testFile("lab/leading-trial.nightly")],
    apply: () => override(TransferBackoff.prototype, "leftMs", () => () => 0),
  },
  {
    name: "harmful-transfer-stays",
    breaks: "a transfer that has made requests much slower is not reverted",
    invariants: [50],
    detectors: [testFile("node/runtime/leading/leader-placement.nightly")],
    apply: () => override(TransferCheck.prototype, "judge", () => () => undefined),
  },
  {
    name: "one-slow-write-moves-the-leader",
    breaks: "a leader hands over at the first advice",
    invariants: [50],
    detectors: [testFile("lab/leading-trial.nightly")],
    apply: () => override(Recommendation.prototype, "confirm", () => () => true),
  },
  {
    name: "slow-leader-stays",
    breaks: "a leader stays, however slow it is",
    invariants: [50],
    detectors: [testFile("lab/leading-trial.nightly")],
    apply: () => override(Recommendation.prototype, "confirm", () => () => false),
  },
  {
    name: "overtaken-leader-stays",
    breaks: "a leader leaves a voter behind that has promised a higher ballot",
    invariants: [],
    detectors: [explorer("overtaken")],
    apply() {
      overrideGetter(Heartbeats.prototype, "isOvertakenByMinority", () => false);
    },
  },
  {
    name: "heartbeat-below-promise",
    breaks: "a follower acknowledges a heartbeat below its promise",
    invariants: [28],
    detectors: [explorer("reads")],
    apply: () => answerStaleHeartbeats(() => true),
  },
  {
    name: "heartbeat-below-unwritten-promise",
    breaks: "a follower acknowledges a heartbeat while it writes a higher promise",
    invariants: [28],
    detectors: [explorer("slow-reads")],
    apply() {
      answerStaleHeartbeats((replica) => replica["_log"].durableSequence < replica["_outbox"].sequence - 1);
    },
  },
  {
    name: "read-joins-open-round",
    breaks: "a read joins a heartbeat round that began before it arrived",
    invariants: [29],
    detectors: [explorer("two-reads")],
    apply() {
      override(ReadIndex.prototype, "ask", (ask, reads) => (from, id, arrivedMs) => {
        const [round] = reads["_rounds"];
        if (round === undefined) ask(from, id, arrivedMs);
        else round.readers = [...round.readers, { from, id, arrivedMs }];
      });
    },
  },
  {
    name: "read-index-id-ignored",
    breaks: "a follower takes the reply to an earlier read index request for the current one",
    invariants: [28],
    detectors: [explorer("asked-again")],
    apply() {
      override(RemoteRead.prototype, "onReply", (onReply, reads) => (reply, asking) => {
        const { id } = reads["_questions"].find(({ leader }) => leader === asking.leader) ?? reply;
        onReply({ ...reply, id }, asking);
      });
    },
  },
  {
    name: "read-index-serves-later-reads",
    breaks: "the reply to a read index request also serves later requests",
    invariants: [28],
    detectors: [explorer("overlapping-reads")],
    apply() {
      override(RemoteRead.prototype, "onReply", (onReply, reads) => (reply, asking) => {
        const ids = reads["_questions"].map(({ id }) => id);
        onReply(ids.includes(reply.id) ? { ...reply, id: Math.max(...ids) } : reply, asking);
      });
    },
  },
  {
    name: "learner-confirms-read",
    breaks: "a learner's read index request counts as a vote",
    invariants: [28],
    detectors: [explorer("learner-reads")],
    apply() {
      const isReading = during(Leadership.prototype, "read");
      override(QuorumSystem.prototype, "isQuorumOfTwo", (isQuorum) => (isReading() ? () => true : isQuorum));
    },
  },
];
