// Network faults stop heartbeats too, so a new leader soon ends whatever was open. These faults drop one type of message instead.
// Slots and requests then stay open under one ballot, for long enough that a follower can run ahead of its leader, or restart.

import type { Timer } from "../../core/base/seams.ts";
import type { FaultContext } from "./disk-nemesis.ts";
import type { Member } from "./member.ts";

type MessageType = NonNullable<Member["lostMessage"]>;

/** Lost votes are the most common, because they let a follower run ahead. */
const LOSABLE: readonly MessageType[] = [
  "accept",
  "accepted",
  "accepted",
  "accepted",
  "read-index-reply",
  "chosen",
];
/** The time for a follower to start and find its leader, or for a client's requests to reach that leader. */
const STEP_MS = [150, 400] as const;

export interface MessageNemesisOptions extends FaultContext {
  /** Sends several writes and reads to this member at once. */
  readonly burstAt?: (member: Member) => void;
}

/** Injects one message fault at a time. */
export class MessageNemesis {
  readonly #options: MessageNemesisOptions;
  #next: Timer | undefined;

  constructor(options: MessageNemesisOptions) {
    this.#options = options;
  }

  loseMessages(forMs: number): void {
    if (this.#next !== undefined) return;
    const { random, scheduler, trace } = this.#options;
    trace.count("fault:lost-messages");
    this.#lose(random.pick(LOSABLE));
    this.#next = scheduler.after(forMs, () => this.heal());
  }

  /** It takes two restarts, because only two young processes number their requests alike. */
  restartInFlight(): void {
    const { random, members, trace, burstAt } = this.#options;
    const followers = members.filter((member) => member.status()?.role === "follower");
    if (this.#next !== undefined || followers.length === 0) return;
    const follower = random.pick(followers);
    const restart = (): void => {
      follower.kill();
      follower.start();
    };
    const burst = (): void => burstAt?.(follower);
    const openRequests = (): void => {
      this.#lose(random.isLucky(0.8) ? "accept" : "accepted");
      burst();
    };
    trace.count("fault:restart-in-flight");
    this.#run([restart, openRequests, restart, burst]);
  }

  heal(): void {
    this.#next?.cancel();
    this.#next = undefined;
    for (const member of this.#options.members) member.lostMessage = undefined;
  }

  #lose(type: MessageType): void {
    this.#options.trace.add("lab", "lost-messages", type);
    for (const member of this.#options.members) member.lostMessage = type;
  }

  #run([step, ...rest]: readonly (() => void)[]): void {
    if (step === undefined) return this.heal();
    const { random, scheduler } = this.#options;
    step();
    this.#next = scheduler.after(random.between(...STEP_MS), () => this.#run(rest));
  }
}
