import { BALLOT_ZERO, type Ballot, type NodeId, type Slot } from "../../base/ids.ts";
import { IN_FLIGHT_BYTES_MAX } from "../../base/limits.ts";
import type { AcceptMessage, ChosenMessage } from "../../paxos/messages.ts";
import { Fifo } from "../../transport/fifo.ts";
import type { LinkId } from "../../transport/service.ts";

/** How long an Accept may stay on its way although its slot is chosen. */
export const GRACE_MS = 500;
/** The most that such Accepts hold of a link's memory, which must also have room for all the slots in flight. */
export const GRACE_BYTES_MAX = IN_FLIGHT_BYTES_MAX / 2;

/** The link has taken every Accept from slot `from` on. That is infinite for a member that is too far behind to use them. */
interface Stream {
  readonly link: LinkId;
  readonly from: number;
}

/**
 * Lets a leader's recent Accepts reach a member that is a little slower than the quorum. If they were withdrawn as soon
 * as their slots are chosen, that member would get a part of each, and then fetch all of it, one page at a time. So it
 * would stay behind for as long as the load lasts, and reads at it would wait.
 */
export class LateAccepts {
  /** The Accepts within the grace, in ascending slots. */
  readonly #recent = new Fifo<{ readonly slot: Slot; readonly bytes: number; readonly sentMs: number }>();
  readonly #streams = new Map<NodeId, Stream>();
  #ballot: Ballot = BALLOT_ZERO;
  #bytes = 0;
  #lastSlot = 0;

  /** Call for each Accept, before it is posted to the members. */
  add({ ballot, slot, value }: AcceptMessage, nowMs: number): void {
    this.#follow(ballot);
    if (slot <= this.#lastSlot) return;
    this.#lastSlot = slot;
    this.#recent.push({ slot, bytes: value.bytes.length, sentMs: nowMs });
    this.#bytes += value.bytes.length;
  }

  /** `isTaken` is false if the link had no room for the Accept. */
  onAccept(to: NodeId, link: LinkId, { slot }: AcceptMessage, isTaken: boolean): void {
    if (!isTaken) this.#streams.delete(to);
    else if (this.#streams.get(to)?.link !== link) this.#streams.set(to, { link, from: slot });
  }

  /** A page replaces the Accepts of its slots. If more pages have to follow, they need the path more than Accepts do. */
  onPage(to: NodeId, link: LinkId, { from, values, learned }: ChosenMessage): void {
    this.#streams.set(to, {
      link,
      from: from + values.length < learned ? Number.POSITIVE_INFINITY : learned,
    });
  }

  /** Ends the grace of the Accepts that are too old, too many, or of an earlier ballot. */
  expire(promised: Ballot, nowMs: number): void {
    this.#follow(promised);
    for (let first = this.#recent.peek(); first !== undefined; first = this.#recent.peek()) {
      if (nowMs - first.sentMs < GRACE_MS && this.#bytes <= GRACE_BYTES_MAX) return;
      this.#recent.shift();
      this.#bytes -= first.bytes;
    }
  }

  /** The lowest slot whose Accept this member is sure to get, as it will all later ones. Infinite if there is none. */
  comingFrom(to: NodeId, link: LinkId | undefined): number {
    const stream = this.#streams.get(to);
    const first = this.#recent.peek();
    if (stream === undefined || stream.link !== link || first === undefined) return Number.POSITIVE_INFINITY;
    return Math.max(stream.from, first.slot);
  }

  #follow(ballot: Ballot): void {
    if (ballot === this.#ballot) return;
    this.#ballot = ballot;
    this.#recent.filter(() => false);
    this.#streams.clear();
    this.#bytes = 0;
    this.#lastSlot = 0;
  }
}
