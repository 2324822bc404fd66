import { Acceptor } from "../../../src/core/paxos/acceptor.ts";
import { Leadership } from "../../../src/core/paxos/leader/leadership.ts";
import { PhaseOne } from "../../../src/core/paxos/leader/phase-one.ts";
import { PhaseTwo } from "../../../src/core/paxos/leader/phase-two.ts";
import { QuorumSystem } from "../../../src/core/paxos/membership/quorum.ts";
import { Outbox } from "../../../src/core/paxos/outbox.ts";
import { NOOP } from "../../../src/core/paxos/value.ts";
import { CommitQueue } from "../../../src/node/runtime/commit-queue.ts";
import { explorer, type Mutant, SWARM, testFile } from "./mutant.ts";
import { during, override, silence } from "./override.ts";

/** Rules of ballots, acceptors and quorums. */
export const QUORUM_MUTANTS: readonly Mutant[] = [
  {
    name: "quorum-of-half",
    breaks: "half of the voters are a quorum",
    invariants: [1],
    detectors: [SWARM, explorer("rivals")],
    apply() {
      override(QuorumSystem.prototype, "isQuorum", (isQuorum, quorum) => {
        Object.assign(quorum, { threshold: Math.max(1, Math.floor(quorum.voters.length / 2)) });
        return isQuorum;
      });
    },
  },
  {
    name: "proposal-altered",
    breaks: "a leader proposes a batch that differs in one bit from what clients sent",
    invariants: [3],
    detectors: [SWARM],
    apply() {
      override(
        Leadership.prototype,
        "propose",
        (propose) => (value) =>
          propose({
            ...value,
            bytes: value.bytes.map((byte, at) => (at === value.bytes.length - 1 ? byte ^ 1 : byte)),
          }),
      );
    },
  },
  {
    name: "promise-not-written",
    breaks: "a promise is given and never written",
    invariants: [4],
    detectors: [SWARM, explorer("crash")],
    apply() {
      silence("I6");
      override(Outbox.prototype, "writePromised", () => () => {});
    },
  },
  {
    name: "two-proposals-at-one-ballot",
    breaks: "a leader sends a no-op to one acceptor and its batch to the others",
    invariants: [5],
    detectors: [SWARM],
    apply() {
      override(Outbox.prototype, "broadcast", (broadcast) => (to, message) => {
        if (message.kind !== "accept" || message.value.kind === "membership") return broadcast(to, message);
        broadcast(to.slice(0, 1), { ...message, value: NOOP });
        broadcast(to.slice(1), message);
      });
    },
  },
  {
    name: "accepts-below-promise",
    breaks: "an acceptor takes a proposal of a lower ballot than it has promised",
    invariants: [6],
    detectors: [SWARM, explorer("rivals")],
    apply() {
      silence("I6");
      override(Acceptor.prototype, "onAccept", (onAccept, acceptor) => (from, message) => {
        if (message.ballot >= acceptor.promised) return onAccept(from, message);
        acceptor.acceptOwn(message.ballot, message.slot, message.value);
        return "accepted";
      });
    },
  },
  {
    name: "own-value-wins",
    breaks: "a new leader proposes what it has accepted itself, whatever the ballots of others",
    invariants: [7],
    detectors: [explorer("rivals")],
    apply() {
      override(
        PhaseOne.prototype,
        "select",
        (select) => (log) =>
          select(log)?.map(({ slot, value }) => ({ slot, value: log.entry(slot)?.value ?? value })),
      );
    },
  },
  {
    name: "promise-before-write",
    breaks: "a promise leaves before it is on disk",
    invariants: [8],
    detectors: [SWARM, explorer("crash")],
    apply() {
      override(
        Outbox.prototype,
        "sendAfterWrites",
        (hold, outbox) => (to, message) =>
          message.kind === "promise" ? outbox.send(to, message) : hold(to, message),
      );
    },
  },
  {
    name: "accepted-before-write",
    breaks: "Accepted leaves before the entry is on disk",
    invariants: [8],
    detectors: [SWARM, explorer("crash")],
    apply() {
      override(
        Outbox.prototype,
        "sendAfterWrites",
        (hold, outbox) => (to, message) =>
          message.kind === "accepted" ? outbox.send(to, message) : hold(to, message),
      );
    },
  },
  {
    name: "own-vote-before-write",
    breaks: "a leader counts its own acceptance before it is on disk",
    invariants: [8],
    detectors: [SWARM, explorer("slow-disk")],
    apply() {
      override(PhaseTwo.prototype, "settle", (settle, phase) => {
        phase.onDurable(Number.POSITIVE_INFINITY);
        return settle;
      });
    },
  },
  {
    name: "statement-not-held",
    breaks: "a message without a write of its own leaves before the earlier write that it reports",
    invariants: [8],
    detectors: [SWARM, testFile("node/runtime/commit-queue")],
    apply() {
      override(
        CommitQueue.prototype,
        "add",
        (add) => (group, effects) => effects.writes.length > 0 && add(group, effects),
      );
    },
  },
  {
    name: "phase-one-of-one",
    breaks: "a candidate leads with only its own promise",
    invariants: [9],
    detectors: [SWARM, explorer("rivals")],
    apply() {
      const isSelecting = during(PhaseOne.prototype, "select");
      override(QuorumSystem.prototype, "isQuorum", (isQuorum) => (set) => isSelecting() || isQuorum(set));
      // Otherwise the candidate would repeat phase 1 without end, and never propose.
      override(PhaseOne.prototype, "isWhole", () => () => true);
    },
  },
  {
    name: "learner-counts",
    breaks: "the acceptance of a member without a vote counts",
    invariants: [13],
    detectors: [explorer("learner")],
    apply() {
      const isCounting = during(Leadership.prototype, "onAccepted");
      override(QuorumSystem.prototype, "isVoter", (isVoter) => (node) => isCounting() || isVoter(node));
      override(QuorumSystem.prototype, "bitOf", (bitOf) => (node) => bitOf(node) || 1 << 29);
    },
  },
  {
    name: "pre-vote-binds",
    breaks: "a granted pre-vote is written as a promise",
    invariants: [36],
    detectors: [SWARM, explorer("pre-votes")],
    apply() {
      override(Outbox.prototype, "send", (send, outbox) => (to, message) => {
        if (message.kind === "pre-vote-reply" && message.granted) outbox.writePromised(message.ballot);
        send(to, message);
      });
    },
  },
];
