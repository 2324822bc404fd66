import { BALLOT_ZERO } from "../../../src/core/base/ids.ts";
import { Leadership } from "../../../src/core/paxos/leader/leadership.ts";
import { PhaseTwo } from "../../../src/core/paxos/leader/phase-two.ts";
import { ReadIndex } from "../../../src/core/paxos/leader/read-index.ts";
import { Learner } from "../../../src/core/paxos/log/learner.ts";
import { Log } from "../../../src/core/paxos/log/log.ts";
import { QuorumSystem } from "../../../src/core/paxos/membership/quorum.ts";
import { WaitingReads } from "../../../src/node/runtime/reads/waiting-reads.ts";
import { Consensus } from "../../../src/node/runtime/replica/consensus.ts";
import * as awaitedSlots from "../../../src/node/runtime/writes/awaited-slots.ts";
import * as forwardedWrites from "../../../src/node/runtime/writes/forwarded-writes.ts";
import { during, override, overrideGetter } from "../../framework/override.ts";
import { explorer, type Mutant, SWARM, testFile } from "./mutant.ts";

const DISTANT_CLUSTER = testFile("node/runtime/writes/forwarded-writes");
/** For rules that only about one seed in twenty tests. */
const LONG_SWARM = { kind: "swarm", seeds: 200 } as const;

function ignoreSharedVotes(isAffected: (leadership: Leadership) => boolean): void {
  overrideGetter(Leadership.prototype, "visible", (visible, leadership) =>
    isAffected(leadership) ? leadership.chosen : visible,
  );
}

/** Rules for followers that count the leader's vote, and for the reads that must allow for them. */
export const SHARED_VOTE_MUTANTS: readonly Mutant[] = [
  {
    name: "vote-shared-before-write",
    breaks: "a leader sends its vote before its entry is on disk",
    invariants: [8, 54],
    detectors: [SWARM, explorer("shared-votes")],
    apply() {
      override(PhaseTwo.prototype, "propose", (propose, phase) => (value, nowMs, sharesVote) => {
        const slot = propose(value, nowMs, sharesVote);
        const { acceptor, others } = phase["_deps"];
        if (sharesVote) acceptor.shareVote(others, phase.ballot, [slot]);
        return slot;
      });
    },
  },
  {
    name: "follower-counts-itself-early",
    breaks: "a follower counts its own vote before its entry is on disk",
    invariants: [54],
    detectors: [SWARM, explorer("shared-votes")],
    apply() {
      const isCounting = during(Learner.prototype, "advance");
      const isAdvancing = during(Log.prototype, "advance");
      override(
        Log.prototype,
        "isDurable",
        (isDurable) => (slot) => (isCounting() && !isAdvancing()) || isDurable(slot),
      );
    },
  },
  {
    name: "votes-of-different-ballots",
    breaks: "a follower counts a leader's vote together with its own entry of another ballot",
    invariants: [54],
    detectors: [explorer("rival-votes"), DISTANT_CLUSTER],
    apply() {
      override(Learner.prototype, "hearVote", (hearVote, learner) => (vote) => {
        hearVote(vote);
        const log = learner["_log"];
        const { ballot = BALLOT_ZERO, value } = log.entry(log.learned) ?? {};
        if (value && ballot !== vote.ballot && vote.slots.includes(log.learned))
          learner.learn(log.learned, value);
      });
    },
  },
  {
    name: "two-votes-of-five",
    breaks: "two votes are taken for a quorum of five",
    invariants: [54],
    detectors: [SWARM, explorer("five-votes")],
    apply() {
      const isCounting = during(Learner.prototype, "advance");
      overrideGetter(Leadership.prototype, "mayShareVotes", () => true);
      override(
        QuorumSystem.prototype,
        "isQuorumOfTwo",
        (isQuorum) => (one, other) => isCounting() || isQuorum(one, other),
      );
    },
  },
  {
    name: "round-ignores-shared-votes",
    breaks: "a read that waits for a heartbeat round gets the chosen watermark as its index",
    invariants: [28],
    detectors: [explorer("visible-reads"), DISTANT_CLUSTER],
    apply() {
      const isSettling = during(ReadIndex.prototype, "settle");
      ignoreSharedVotes(({ isLeased }) => isSettling() && !isLeased);
    },
  },
  {
    name: "follower-read-ignores-shared-votes",
    breaks: "a read index request that counts as a vote gets the chosen watermark",
    invariants: [28],
    detectors: [explorer("visible-reads"), DISTANT_CLUSTER],
    apply() {
      ignoreSharedVotes(during(ReadIndex.prototype, "answerVoter"));
    },
  },
  {
    name: "leased-read-ignores-shared-votes",
    breaks: "a read under the leader lease gets the chosen watermark as its index",
    invariants: [28],
    detectors: [explorer("leased-reads"), DISTANT_CLUSTER],
    apply() {
      ignoreSharedVotes(({ isLeased }) => isLeased);
    },
  },
  {
    name: "read-vote-ignores-shared-votes",
    breaks: "the leader's vote for a client's quorum read has the chosen watermark as its index",
    invariants: [28],
    // The explorer runs no clients.
    detectors: [LONG_SWARM, DISTANT_CLUSTER],
    apply() {
      overrideGetter(Consensus.prototype, "visible", (visible, { view }) => visible && view.chosen);
    },
  },
  {
    name: "forwarded-write-matched-by-id",
    breaks: "a leader repeats the request ids of a follower's former process, and the follower trusts them",
    invariants: [20],
    detectors: [LONG_SWARM, DISTANT_CLUSTER],
    apply() {
      const lists = new WeakMap<object, ReturnType<typeof forwardedWrites.forwardedAmong>>();
      override(forwardedWrites, "forwardedAmong", (forwardedAmong) => (origins, context) => {
        const list = lists.get(origins) ?? forwardedAmong(origins, context);
        lists.set(origins, list);
        return list;
      });
      override(awaitedSlots, "answers", () => () => true);
    },
  },
  {
    name: "administrative-write-shared",
    breaks: "a follower acknowledges an administrative write that the leader has not applied",
    invariants: [],
    detectors: [DISTANT_CLUSTER],
    apply() {
      override(forwardedWrites, "mustApplyAtLeaderFirst", () => () => false);
    },
  },
  {
    name: "read-awaits-unchosen-slot",
    breaks: "a read keeps waiting for an index that a failed leader gave it",
    invariants: [46],
    detectors: [DISTANT_CLUSTER],
    apply() {
      override(WaitingReads.prototype, "askAgain", () => () => {});
    },
  },
];
