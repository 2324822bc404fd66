import { BALLOT_ZERO, type Ballot, formatBallot, type Slot } from "../../../core/base/ids.ts";
import type { LogImage } from "../log-image.ts";
import { demand } from "../violation.ts";

/**
 * Remembers the promises and acceptances that one member has sent. Once another member has received one, the sender's
 * disk must hold it through every crash, unless the slot was truncated or damaged on purpose (I8).
 */
export class Statements {
  readonly #name: string;
  #promised: Ballot = BALLOT_ZERO;
  readonly #accepted = new Map<Slot, Ballot>();

  constructor(name: string) {
    this.#name = name;
  }

  /** Called when a Promise from this member is delivered. `log` is the member's disk at that time. */
  onPromise(ballot: Ballot, log: LogImage): void {
    if (ballot > this.#promised) this.#promised = ballot;
    this.#demandPromise(ballot, log);
  }

  /** Called when an Accepted from this member is delivered. */
  onAccepted(ballot: Ballot, slots: readonly Slot[], log: LogImage): void {
    this.onPromise(ballot, log);
    for (const at of slots) {
      this.#demandAcceptance(at, ballot, log);
      // Slots below the learned watermark are covered by the rule for the whole log (I16).
      if (at < log.summary.learned) continue;
      if (ballot > (this.#accepted.get(at) ?? BALLOT_ZERO)) this.#accepted.set(at, ballot);
    }
  }

  /** Called with the member's disk after its process exits. */
  onImage(log: LogImage): void {
    this.#demandPromise(this.#promised, log);
    for (const [at, ballot] of this.#accepted) {
      this.#demandAcceptance(at, ballot, log);
      if (at < log.summary.learned) this.#accepted.delete(at);
    }
  }

  #demandPromise(ballot: Ballot, log: LogImage): void {
    demand(
      log.summary.promised >= ballot,
      "I8 promises and votes are on disk before they are sent",
      () =>
        `${this.#name} reported that it promised ${formatBallot(ballot)}, but its disk has ${formatBallot(log.summary.promised)}`,
    );
  }

  #demandAcceptance(at: Slot, ballot: Ballot, log: LogImage): void {
    if (at < log.summary.learned || log.damaged.has(at)) return;
    const held = log.entries.get(at);
    demand(
      held !== undefined && (held.chosen || held.ballot >= ballot),
      "I8 promises and votes are on disk before they are sent",
      () =>
        `${this.#name} reported that it accepted ${formatBallot(ballot)} in slot ${at}, but its disk has ` +
        `${held === undefined ? "nothing" : formatBallot(held.ballot)} there`,
    );
  }
}
