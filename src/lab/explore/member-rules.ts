import {
  BALLOT_ZERO,
  type Ballot,
  formatBallot,
  type NodeId,
  offsetSlot,
  type Slot,
} from "../../core/base/ids.ts";
import type { Effects, Input, ReplicaView } from "../../core/paxos/effects.ts";
import type { LogEntry } from "../../core/paxos/log/log-reader.ts";
import type { Message } from "../../core/paxos/messages.ts";
import { equalValues } from "../../core/paxos/value.ts";
import type { LogImage } from "../oracles/log-image.ts";
import { HigherPromiseCheck } from "../oracles/protocol/higher-promise.ts";
import { demandRule } from "./broken-rule.ts";

export interface CheckedStep {
  readonly input: Input;
  readonly effects: Effects;
  readonly view: ReplicaView;
  readonly entryAt: (slot: Slot) => LogEntry | "damaged" | undefined;
}

/** Invariants local to one member process. Each check throws a BrokenRule. */
export class MemberRules {
  readonly #disk: LogImage;
  /** The unanswered reads of this process, each with its lowest correct index. */
  readonly #reads = new Map<number, Slot>();
  #chosen: number;
  #promised: Ballot;
  /** The ballots that this process has handed over, and `BALLOT SLOT` for each of its proposals. */
  readonly #handedOver = new Set<Ballot>();
  readonly #proposed = new Set<string>();
  /** One past the highest slot that this process has proposed at each ballot. */
  readonly #proposedEnd = new Map<Ballot, number>();
  readonly #overtaken: HigherPromiseCheck;

  /** `voters` returns the member's current view of the voters. */
  constructor(disk: LogImage, voters: () => readonly NodeId[]) {
    this.#disk = disk;
    this.#overtaken = new HigherPromiseCheck(voters);
    this.#chosen = disk.summary.learned;
    this.#promised = disk.summary.promised;
  }

  /** All data that later checks depend on. It is part of the member's state. */
  get outstanding(): unknown {
    return [
      [...this.#reads],
      this.#chosen,
      [...this.#handedOver],
      [...this.#proposed],
      [...this.#proposedEnd],
      this.#overtaken.outstanding,
    ];
  }

  onRead(id: number, least: Slot): void {
    this.#reads.set(id, least);
  }

  /** `learned` is the replica's current watermark. */
  onSend(message: Message, learned: Slot): void {
    const { summary, entries } = this.#disk;
    switch (message.kind) {
      case "prepare":
      case "promise":
        demandRule(
          summary.promised >= message.ballot,
          "I8",
          () =>
            `a ${message.kind} of ${formatBallot(message.ballot)} was sent before the promise was on disk`,
        );
        return;
      case "accepted":
        for (const slot of message.slots) {
          const isOnDisk = (entries.get(slot)?.ballot ?? -1) >= message.ballot;
          demandRule(
            isOnDisk || slot < learned,
            "I8",
            () => `slot ${slot} was reported as accepted before it was on disk`,
          );
          demandRule(summary.promised >= message.ballot, "I8", () => "accepted above the promise on disk");
        }
        return;
      case "hand-over":
        this.#handedOver.add(message.ballot);
        return;
      case "accept": {
        const { ballot, slot, chosen } = message;
        const end = Math.max(this.#proposedEnd.get(ballot) ?? chosen, chosen);
        demandRule(
          slot <= end,
          "I9",
          () => `slot ${slot} was proposed at ${formatBallot(ballot)} before slot ${end}`,
        );
        this.#proposedEnd.set(ballot, Math.max(end, slot + 1));
        const place = `${ballot} ${slot}`;
        demandRule(
          this.#proposed.has(place) || !this.#handedOver.has(message.ballot),
          "hand-over",
          () =>
            `slot ${message.slot} was proposed at ${formatBallot(message.ballot)} after that ballot was handed over`,
        );
        this.#proposed.add(place);
        for (let below = learned; below < message.slot; below = offsetSlot(below, 1)) {
          demandRule(
            this.#proposed.has(`${message.ballot} ${below}`),
            "I9",
            () =>
              `slot ${message.slot} was proposed at ${formatBallot(message.ballot)}, but slot ${below} was skipped`,
          );
        }
        return;
      }
      default:
    }
  }

  onStep(step: CheckedStep): void {
    const { input, effects, view } = step;
    for (const { slot } of effects.chosen) {
      demandRule(
        slot === this.#chosen,
        "I14",
        () => `slot ${slot} was learned, but slot ${this.#chosen} was next`,
      );
      this.#chosen = slot + 1;
    }
    demandRule(
      view.chosen === this.#chosen,
      "I14",
      () => `the watermark is ${view.chosen}, not ${this.#chosen}`,
    );
    demandRule(view.promised >= this.#promised, "I4", () => "the promised ballot decreased");
    this.#checkHandOver(effects);
    demandRule(
      this.#overtaken.onStep(step),
      "overtaken",
      () => `is still leader at ${formatBallot(view.ballot)}, though a voter has promised a higher ballot`,
    );
    this.#promised = view.promised;
    demandRule(
      input.kind !== "received" || input.message.kind !== "pre-vote" || effects.writes.length === 0,
      "I36",
      () => "a pre-vote was written to disk",
    );
    this.#checkWatermark(step);
    this.#checkVote(step);
    this.#checkAnswers(effects, view.promised);
    for (const { id, index } of effects.reads) {
      const least = this.#reads.get(id);
      demandRule(
        least !== undefined,
        "I29",
        () => `read ${id} was answered twice, or began before a restart`,
      );
      this.#reads.delete(id);
      demandRule(
        index === undefined || index >= least,
        "I28",
        () => `a read got index ${index}, but everything below ${least} was learned before it began`,
      );
    }
  }

  /** Checks that a member campaigning at a leader's request has promised no ballot above that leader's. */
  #checkHandOver({ messagesAfterWrites }: Effects): void {
    for (const { message } of messagesAfterWrites) {
      if (message.kind !== "prepare" || message.handOver === BALLOT_ZERO) continue;
      demandRule(
        this.#promised <= message.handOver || message.ballot === this.#promised,
        "hand-over",
        () =>
          `followed a leadership transfer from ${formatBallot(message.handOver)}, although it had promised ${formatBallot(this.#promised)}`,
      );
    }
  }

  /** Checks that a leader's watermark lets a member learn only what it accepted at that leader's ballot. */
  #checkWatermark({ input, effects, entryAt }: CheckedStep): void {
    if (input.kind !== "received") return;
    const { message } = input;
    if (message.kind !== "accept" && message.kind !== "heartbeat") return;
    for (const { slot } of effects.chosen) {
      const entry = entryAt(slot);
      const isOfLeader =
        entry !== undefined && entry !== "damaged" && (entry.chosen || entry.ballot === message.ballot);
      demandRule(
        isOfLeader,
        "I31",
        () =>
          `slot ${slot} was learned by the watermark of ${formatBallot(message.ballot)}, but not accepted at it`,
      );
    }
  }

  /** Checks that a member holds the value that it reports as accepted. */
  #checkVote({ input, effects, entryAt }: CheckedStep): void {
    if (input.kind !== "received" || input.message.kind !== "accept") return;
    const { slot, value } = input.message;
    if (!effects.messagesAfterWrites.some(({ message }) => message.kind === "accepted")) return;
    const entry = entryAt(slot);
    demandRule(
      entry !== undefined && entry !== "damaged" && equalValues(entry.value, value),
      "I7",
      () => `slot ${slot} was reported as accepted, but it holds another value`,
    );
  }

  /** Checks that no message accepts a ballot below the promise, even while that promise is still being written. */
  #checkAnswers(effects: Effects, promised: Ballot): void {
    for (const { message } of [...effects.messages, ...effects.messagesAfterWrites]) {
      if (message.kind !== "heartbeat-ack" && message.kind !== "promise" && message.kind !== "accepted")
        continue;
      demandRule(
        message.ballot >= promised,
        "I6",
        () =>
          `sent a ${message.kind} of ${formatBallot(message.ballot)}, although it had promised ${formatBallot(promised)}`,
      );
    }
  }
}
