import { assert } from "../../../core/base/assert.ts";
import { BALLOT_ZERO, type Ballot, type Slot } from "../../../core/base/ids.ts";
import { IN_FLIGHT_BYTES_MAX } from "../../../core/base/limits.ts";
import type { AcceptMessage } from "../../../core/paxos/messages.ts";
import { Fifo } from "../../../core/transport/fifo.ts";

/** An Accept stays in flight for this long after it is sent, even if its slot is chosen. */
export const GRACE_MS = 500;
/** Only the newest Accepts within this size get a grace period. A link must also have capacity for all the slots in flight. */
export const GRACE_BYTES_MAX = IN_FLIGHT_BYTES_MAX / 2;

/**
 * Lets a leader's recent Accepts reach a member that is a little slower than the quorum. If they were canceled as soon
 * as their slots are chosen, that member would receive each only partially and have to refetch it. It would then lag
 * for as long as the load lasts, which would delay its reads.
 */
export class LateAccepts {
  /** The Accepts in their grace period, in slot order. */
  #recent = new Fifo<{ readonly slot: Slot; readonly bytes: number; readonly sentMs: number }>();
  #bytes = 0;
  #ballot: Ballot = BALLOT_ZERO;
  #lastSlot = 0;

  onAccept({ ballot, slot, value }: AcceptMessage, nowMs: number): void {
    if (ballot !== this.#ballot) this.#begin(ballot);
    // Resending does not extend the grace period.
    if (slot <= this.#lastSlot) return;
    this.#lastSlot = slot;
    this.#recent.push({ slot, bytes: value.bytes.length, sentMs: nowMs });
    this.#bytes += value.bytes.length;
  }

  /** Ends the grace period of Accepts that exceed the age or size limit. */
  expire(nowMs: number): void {
    for (let first = this.#recent.peek(); first !== undefined; first = this.#recent.peek()) {
      if (nowMs - first.sentMs < GRACE_MS && this.#bytes <= GRACE_BYTES_MAX) return;
      this.#recent.shift();
      this.#bytes -= first.bytes;
    }
    assert(this.#bytes === 0, "only Accepts that have the grace are counted");
  }

  /** The lowest slot whose Accept is in its grace period, if any. */
  firstInGrace(): Slot | undefined {
    return this.#recent.peek()?.slot;
  }

  #begin(ballot: Ballot): void {
    this.#ballot = ballot;
    this.#recent = new Fifo();
    this.#bytes = 0;
    this.#lastSlot = 0;
  }
}
