import { type Ballot, ballot, nodeOf, roundOf } from "../../../src/core/base/ids.ts";
import { Acceptor } from "../../../src/core/paxos/acceptor.ts";
import { BallotCeiling } from "../../../src/core/paxos/ballot-ceiling.ts";
import { Leadership } from "../../../src/core/paxos/leader/leadership.ts";
import { PhaseOne } from "../../../src/core/paxos/leader/phase-one.ts";
import { PhaseTwo } from "../../../src/core/paxos/leader/phase-two.ts";
import { Log } from "../../../src/core/paxos/log/log.ts";
import { QuorumSystem } from "../../../src/core/paxos/membership/quorum.ts";
import type { Message } from "../../../src/core/paxos/messages.ts";
import { Outbox } from "../../../src/core/paxos/outbox.ts";
import { Replica } from "../../../src/core/paxos/replica.ts";
import { NOOP } from "../../../src/core/paxos/value.ts";
import { CommitQueue } from "../../../src/node/runtime/base/commit-queue.ts";
import { during, override, silence } from "../../framework/override.ts";
import { explorer, type Mutant, SWARM, testFile } from "./mutant.ts";

function sendBeforeWrite(kind: Message["kind"]): void {
  override(Outbox.prototype, "sendAfterWrites", (hold, outbox) => (to, message) => {
    return message.kind === kind ? outbox.send(to, message) : hold(to, message);
  });
}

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
    name: "votes-below-promise",
    breaks: "an acceptor takes and acknowledges a proposal below its promise",
    invariants: [6],
    detectors: [explorer("two-ballots")],
    apply() {
      override(Acceptor.prototype, "onAccept", (onAccept, acceptor) => (from, message) => {
        const { promised } = acceptor;
        if (message.ballot >= promised) return onAccept(from, message);
        acceptor["_promised"] = message.ballot;
        const verdict = onAccept(from, message);
        acceptor["_promised"] = promised;
        return verdict;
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
    apply: () => sendBeforeWrite("promise"),
  },
  {
    name: "accepted-before-write",
    breaks: "Accepted leaves before the entry is on disk",
    invariants: [8],
    detectors: [SWARM, explorer("crash")],
    apply: () => sendBeforeWrite("accepted"),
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
    detectors: [SWARM, testFile("node/runtime/base/commit-queue")],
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
  {
    name: "prepare-before-write",
    breaks: "a Prepare leaves before the candidate's own promise is on disk",
    invariants: [8],
    detectors: [explorer("slow-disk")],
    apply: () => sendBeforeWrite("prepare"),
  },
  {
    name: "lowest-ballot-wins",
    breaks: "a new leader proposes the value of the lowest ballot",
    invariants: [7],
    detectors: [explorer("rivals")],
    apply() {
      const negated = <T extends { ballot: Ballot }>(vote: T): T => ({ ...vote, ballot: -vote.ballot });
      const isSelecting = during(PhaseOne.prototype, "select");
      override(Log.prototype, "entry", (entryAt) => (at) => {
        const entry = entryAt(at);
        return entry && isSelecting() ? negated(entry) : entry;
      });
      override(PhaseOne.prototype, "onPromise", (onPromise) => (voter, page) => {
        const reports = page.reports.map((report) => (report.kind === "accepted" ? negated(report) : report));
        return onPromise(voter, { ...page, reports });
      });
    },
  },
  {
    name: "vote-for-older-ballot-counts",
    breaks: "a leader counts a vote for one of its earlier ballots",
    invariants: [1],
    detectors: [explorer("second-reign")],
    apply() {
      override(Replica.prototype, "step", (step, replica) => (input, nowMs) => {
        if (input.kind !== "received" || input.message.kind !== "accepted") return step(input, nowMs);
        const { ballot } = nodeOf(input.message.ballot) === input.from ? input.message : replica["_proposer"];
        return step({ ...input, message: { ...input.message, ballot } }, nowMs);
      });
    },
  },
  {
    name: "gap-not-filled",
    breaks: "a new leader skips a slot that no voter has reported",
    invariants: [9],
    detectors: [explorer("gap")],
    apply() {
      silence("I9: recovered slots");
      override(
        PhaseOne.prototype,
        "select",
        (select) => (log) => select(log)?.filter(({ value }) => value !== NOOP),
      );
      override(PhaseTwo.prototype, "propose", (propose, phase) => {
        phase["_next"] = phase["_recovered"][phase["_recoveredIndex"] - 1]?.slot ?? phase.next;
        return propose;
      });
    },
  },
  {
    name: "learned-above-gap",
    breaks: "a leader learns a slot while a lower one is open",
    invariants: [14],
    detectors: [explorer("gap")],
    apply() {
      override(PhaseTwo.prototype, "settle", (settle, phase) => (nowMs) => {
        settle(nowMs);
        const { quorum, learner } = phase["_deps"];
        for (const [slot, { acceptedBy, value }] of phase["_open"])
          if (quorum.isQuorum(acceptedBy)) learner.learn(slot, value);
      });
    },
  },
  {
    name: "late-proposal-acknowledged",
    breaks: "an acceptor acknowledges another value for a chosen slot",
    invariants: [7],
    detectors: [explorer("outlived")],
    apply() {
      override(Acceptor.prototype, "onAccept", (onAccept, acceptor) => (from, message) => {
        const held = message.slot < acceptor["_log"].learned && acceptor["_log"].read(message.slot);
        return onAccept(from, typeof held === "object" ? { ...message, value: held.value } : message);
      });
    },
  },
  {
    name: "ballot-reused-after-crash",
    breaks: "a candidate ignores the ballots from before its restart",
    invariants: [4],
    detectors: [explorer("crash")],
    apply() {
      // Kept in the object, where the explorer sees it as state.
      const prototype: BallotCeiling & { round?: number } = BallotCeiling.prototype;
      override(prototype, "raise", (raise, ceiling) => (heard) => {
        ceiling.round = Math.max(ceiling.round ?? 0, roundOf(heard));
        raise(heard);
      });
      override(prototype, "next", (_, ceiling) => (self) => ballot((ceiling.round ?? 0) + 1, self));
    },
  },
];
