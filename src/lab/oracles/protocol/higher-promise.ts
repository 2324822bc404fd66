import type { Ballot, NodeId } from "../../../core/base/ids.ts";
import type { Effects, Input, ReplicaView } from "../../../core/paxos/effects.ts";
import { NO_ROUND } from "../../../core/paxos/messages.ts";
import { NO_EFFECTS } from "../../../core/paxos/outbox.ts";

interface Challenge {
  readonly ballot: Ballot;
  /** The first heartbeat round sent after the reject arrived. */
  readonly sinceRound: number;
  readonly answeredBy: Set<NodeId>;
}

/**
 * Checks that a leader prepares a new ballot when a voter reports a higher promise, as soon as a quorum has confirmed that it
 * still leads. Otherwise the voter would be left out forever, bound to a candidate that never won.
 */
export class HigherPromiseCheck {
  readonly #voters: () => readonly NodeId[];
  #lastRound = 0;
  #epoch = 0;
  #challenge: Challenge | undefined;

  /** `voters` returns the members whose answers count now. */
  constructor(voters: () => readonly NodeId[]) {
    this.#voters = voters;
  }

  /** All state that affects later results of `onStep`. */
  get outstanding(): unknown {
    const challenge = this.#challenge;
    if (challenge === undefined) return this.#lastRound;
    const { ballot, sinceRound, answeredBy } = challenge;
    return [this.#lastRound, ballot, sinceRound, [...answeredBy].sort((left, right) => left - right)];
  }

  /** Returns false if the leader should have given up its ballot in this step, but kept it. */
  onStep(step: { readonly input: Input; readonly effects: Effects; readonly view: ReplicaView }): boolean {
    const { input, effects, view } = step;
    if (view.role !== "leader" || view.ballot !== this.#challenge?.ballot) this.#challenge = undefined;
    // A change of voters invalidates the promise and the responses so far.
    if (view.epoch !== this.#epoch) this.#challenge = undefined;
    this.#epoch = view.epoch;
    if (view.role === "leader" && input.kind === "received") this.#onReceived(input, view.ballot);
    if (effects !== NO_EFFECTS) this.#noteRound(effects);
    if (this.#challenge === undefined) return true;
    const { answeredBy } = this.#challenge;
    const voters = this.#voters();
    // The leader counts toward its own quorum.
    return voters.filter((voter) => answeredBy.has(voter)).length + 1 <= voters.length / 2;
  }

  #noteRound({ messages }: Effects): void {
    for (const { message } of messages)
      if (message.kind === "heartbeat" && message.round !== NO_ROUND) this.#lastRound = message.round;
  }

  /** Called when the process exits. */
  onDeath(): void {
    this.#lastRound = 0;
    this.#challenge = undefined;
  }

  #onReceived({ from, message }: Extract<Input, { kind: "received" }>, ballot: Ballot): void {
    const isRejected = message.kind === "reject" && message.ballot === ballot && message.promised > ballot;
    // A non-voting member may be left behind.
    if (isRejected && this.#voters().includes(from)) {
      this.#challenge ??= { ballot, sinceRound: this.#lastRound + 1, answeredBy: new Set() };
    }
    const challenge = this.#challenge;
    if (message.kind !== "heartbeat-ack" || message.ballot !== challenge?.ballot) return;
    if (message.round >= challenge.sinceRound) challenge.answeredBy.add(from);
  }
}
