import { BALLOT_ZERO, type Ballot, formatBallot, type NodeId, nodeOf } from "../../../core/base/ids.ts";
import { LEASE_MS_MAX } from "../../../core/base/limits.ts";
import type { Step } from "../../../node/runtime/base/step.ts";
import { demand } from "../violation.ts";

interface Granted {
  readonly ballot: Ballot;
  readonly untilMs: number;
}

/** Checks that a process honors the leases it has granted to leaders (I27), measured by its own clock. */
export class Grants {
  readonly #name: string;
  readonly #granted = new Map<NodeId, Granted>();
  readonly #isRestarted: boolean;
  #startMs: number | undefined;

  constructor(name: string, isRestarted: boolean) {
    this.#name = name;
    this.#isRestarted = isRestarted;
  }

  /** `promised` is the process's promise before the step. */
  onStep({ input, effects, nowMs }: Step, promised: Ballot): void {
    this.#startMs ??= nowMs;
    if (input.kind !== "received") return;
    const { from, message } = input;
    if (message.kind === "heartbeat") {
      const isGranted = effects.messages.some(
        ({ message: sent }) => sent.kind === "heartbeat-ack" && sent.granted,
      );
      if (!isGranted) return;
      demand(
        message.ballot >= promised && message.leaseMs > 0,
        "I27 a lease granted to a leader is honoured",
        () =>
          `${this.#name} grants ${formatBallot(message.ballot)} a lease, although it has promised ${formatBallot(promised)}`,
      );
      this.#granted.set(from, { ballot: message.ballot, untilMs: nowMs + message.leaseMs });
    } else if (message.kind === "prepare") {
      const isPromised = effects.messagesAfterWrites.some(({ message: sent }) => sent.kind === "promise");
      if (isPromised && message.ballot > promised) this.#onPromised(message, nowMs);
    }
  }

  #onPromised(prepare: { readonly ballot: Ballot; readonly handOver: Ballot }, nowMs: number): void {
    const candidate = nodeOf(prepare.ballot);
    const startedMs = nowMs - (this.#startMs ?? nowMs);
    demand(
      !this.#isRestarted || startedMs >= LEASE_MS_MAX,
      "I27 a lease granted to a leader is honoured",
      () => `${this.#name} makes a promise to n${candidate} only ${startedMs} ms after its restart`,
    );
    for (const [leader, { ballot, untilMs }] of this.#granted) {
      const isWaived = prepare.handOver !== BALLOT_ZERO && prepare.handOver === ballot;
      demand(
        leader === candidate || nowMs >= untilMs || isWaived,
        "I27 a lease granted to a leader is honoured",
        () =>
          `${this.#name} promises ${formatBallot(prepare.ballot)} ${untilMs - nowMs} ms before ` +
          `the lease that it granted to ${formatBallot(ballot)} expires`,
      );
    }
  }
}
