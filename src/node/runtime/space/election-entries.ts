// A member with a full disk stores no entries. However, a new leader cannot serve even reads until a quorum has stored
// its recovered entries and its own first entry. Such a member therefore uses the last of its reserve for election
// entries. There are few, because a leader proposes nothing else until it is serving.

import { BALLOT_ZERO, type Ballot, NOBODY } from "../../../core/base/ids.ts";
import { IN_FLIGHT_SLOTS_MAX } from "../../../core/base/limits.ts";
import type { ReplicaView } from "../../../core/paxos/effects.ts";
import type { AcceptMessage, HeartbeatMessage } from "../../../core/paxos/messages.ts";

/** A member that is further behind has missed more than the election entries. */
const LAG_SLOTS_MAX = 2 * IN_FLIGHT_SLOTS_MAX;

/** Uses a group's heartbeats to determine which entries belong to an election. */
export class ElectionEntries {
  #ballot: Ballot = BALLOT_ZERO;
  #chosen = 0;
  /** The leader's watermark when it first reported that it was serving. */
  #end: number | undefined;
  #hasLackedSpace = false;

  onHeartbeat({ ballot, serving, chosen }: Pick<HeartbeatMessage, "ballot" | "serving" | "chosen">): void {
    if (ballot < this.#ballot) return;
    if (ballot > this.#ballot) this.#hasLackedSpace = false;
    if (ballot > this.#ballot || !serving) this.#end = undefined;
    if (serving) this.#end ??= chosen;
    this.#ballot = ballot;
    this.#chosen = chosen;
  }

  /** Call when fetched entries did not fit. The member then fetches no more until the next election. */
  onLackOfSpace(): void {
    this.#hasLackedSpace = true;
  }

  /**
   * A leader sends a heartbeat before its first Accept, and repeats both. An Accept with a later watermark than the last
   * heartbeat may be from after the election. If only some members stored it, the others could no longer serve reads.
   */
  includes({ ballot, slot, chosen }: Pick<AcceptMessage, "ballot" | "slot" | "chosen">): boolean {
    return ballot === this.#ballot && (this.#end === undefined ? chosen <= this.#chosen : slot < this.#end);
  }

  /** Whether this member has to fetch a few entries, to serve reads under the new leader or to campaign itself. */
  areMissing({ leader, chosen }: Pick<ReplicaView, "leader" | "chosen">): boolean {
    const end = leader === NOBODY ? this.#chosen : (this.#end ?? 0);
    return !this.#hasLackedSpace && chosen < end && this.#chosen - chosen <= LAG_SLOTS_MAX;
  }
}
