import { assert } from "../../base/assert.ts";
import { Fifo } from "../fifo.ts";
import { type FrameCursor, WHOLE_OVERHEAD_BYTES, writeWhole } from "../packets/frame.ts";
import type { Priority, Withdrawable } from "../service.ts";
import { FragmentSender } from "./fragment-sender.ts";
import type { Budget } from "./memory-budget.ts";
import { MESSAGE_OVERHEAD_BYTES, Outgoing } from "./outgoing.ts";
import { PART_WHOLE, type SentPacket } from "./retransmit.ts";
import { WithdrawMarks } from "./withdraw-marks.ts";

/**
 * Maximum unfragmented messages started after the oldest unacknowledged one. The receiver would mistake a message
 * outside this window for a duplicate.
 */
export const WHOLE_IDS_AHEAD_MAX = 65_536;

/** The payload sizes that fit the link's packets. */
export interface Cut {
  /** Messages up to this size are not fragmented. */
  readonly wholeBytesMax: number;
  readonly pieceBytes: number;
}

export interface OutboxLimits {
  readonly messageBytesMax: number;
  /** Limit on unacknowledged bytes, including overhead. */
  readonly heldBytesMax: number;
  /** Shared with the other links. */
  readonly memory: Budget;
}

/**
 * Holds the reliable messages of one link until they are acknowledged or withdrawn. Single-packet messages are sent in
 * order. Every second packet starts with a piece of a fragmented message, if there is one, so a large message delays a
 * small one by at most a packet. Background messages use the remaining capacity.
 */
export class Outbox {
  readonly #limits: OutboxLimits;
  readonly #marks = new WithdrawMarks();
  /** Lost messages, which are retransmitted before new ones. */
  readonly #again = new Fifo<Outgoing>();
  readonly #whole = new Fifo<Outgoing>();
  /** Ordered by id. Completed entries are removed from the head, so the first is the oldest unacknowledged one. */
  readonly #wholeByAge = new Fifo<Outgoing>();
  readonly #fragmented: FragmentSender;
  /** The newest held message for each position. */
  readonly #byPosition = new Map<number | string, Outgoing>();
  #wholeBytesMax: number;
  #wholeIdNext = 0;
  #orderNext = 0;
  #heldBytes = 0;
  #isFragmentNext = false;
  #purgedAtMark = 0;

  constructor(cut: Cut, limits: OutboxLimits) {
    this.#limits = limits;
    this.#wholeBytesMax = cut.wholeBytesMax;
    this.#fragmented = new FragmentSender(cut.pieceBytes, this.#marks, (message) => this.#release(message));
  }

  /** Unacknowledged bytes, including bookkeeping overhead. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Whether any abandon notification is pending. */
  get hasAbandons(): boolean {
    return this.#fragmented.hasAbandons;
  }

  /** Call when the datagram size has grown. */
  resize({ wholeBytesMax, pieceBytes }: Cut): void {
    this.#wholeBytesMax = wholeBytesMax;
    this.#fragmented.resize(pieceBytes);
  }

  /** Returns false and queues nothing if the message is too long or the link is out of memory. */
  submit(payload: Uint8Array, about: Withdrawable | undefined, priority: Priority = "prompt"): boolean {
    if (payload.length > this.#limits.messageBytesMax) return false;
    // Callers resend unanswered messages, and on a slow path the duplicates would accumulate.
    if (about !== undefined && this.isOnItsWay(about)) return true;
    const heldBytes = payload.length + MESSAGE_OVERHEAD_BYTES;
    if (this.#heldBytes + heldBytes > this.#limits.heldBytesMax) {
      this.#purge();
      if (this.#heldBytes + heldBytes > this.#limits.heldBytesMax) return false;
    }
    if (!this.#limits.memory.take(heldBytes)) return false;
    const message = new Outgoing(payload, this.#orderNext++, about, priority);
    this.#heldBytes += heldBytes;
    if (about !== undefined) this.#byPosition.set(positionKey(about), message);
    if (payload.length <= this.#wholeBytesMax) this.#whole.push(message);
    else this.#fragmented.submit(message);
    return true;
  }

  isOnItsWay(about: Withdrawable): boolean {
    const held = this.#byPosition.get(positionKey(about));
    return held?.about?.epoch === about.epoch && !this.#marks.isWithdrawn(held);
  }

  /** Returns this link's memory to the shared budget. */
  end(): void {
    this.#limits.memory.giveBack(this.#heldBytes);
    this.#heldBytes = 0;
  }

  withdraw(below: Withdrawable): void {
    this.#marks.raise(below, this.#orderNext);
    this.#fragmented.onWithdrawn();
  }

  /** Whether a message of this priority is pending. Messages that fit one packet are always prompt. */
  hasWork(priority: Priority): boolean {
    if (priority === "prompt" && this.#nextWhole() !== undefined) return true;
    return this.#fragmented.hasWork(priority);
  }

  /** Fills `cursor` with a background fragment. */
  packBackground(cursor: FrameCursor, packet: SentPacket): void {
    while (this.#fragmented.packOne(cursor, packet, "background"));
  }

  /** Fills `cursor` with prompt-priority data and records it in `packet`. */
  pack(cursor: FrameCursor, packet: SentPacket): void {
    this.#fragmented.packAbandons(cursor, packet);
    if (this.#isFragmentNext) this.#fragmented.packOne(cursor, packet, "prompt");
    this.#isFragmentNext = !this.#isFragmentNext;
    for (let message = this.#nextWhole(); message !== undefined; message = this.#nextWhole()) {
      if (cursor.offset + WHOLE_OVERHEAD_BYTES + message.payload.length > cursor.end) break;
      this.#takeWhole(message);
      cursor.offset = writeWhole(cursor.bytes, cursor.offset, message.id, message.payload);
      packet.carry(message, PART_WHOLE);
    }
    while (this.#fragmented.packOne(cursor, packet, "prompt"));
  }

  onAcked(packet: SentPacket): void {
    for (let index = 0; index < packet.messages.length; index++) {
      const message = packet.messages[index] as Outgoing;
      const part = packet.parts[index] as number;
      if (part === PART_WHOLE) this.#finishWhole(message);
      else this.#fragmented.onAcked(message, part);
    }
  }

  /** Requeues the packet's content, except for withdrawn messages. */
  onLost(packet: SentPacket): void {
    for (let index = 0; index < packet.messages.length; index++) {
      const message = packet.messages[index] as Outgoing;
      const part = packet.parts[index] as number;
      if (part !== PART_WHOLE) this.#fragmented.onLost(message, part);
      else if (message.state === "open" && this.#marks.isWithdrawn(message)) this.#finishWhole(message);
      else if (message.state === "open") this.#again.push(message);
    }
  }

  /** The next unfragmented message to send. Withdrawn messages ahead of it are dropped. */
  #nextWhole(): Outgoing | undefined {
    const again = this.#firstWanted(this.#again);
    if (again !== undefined) return again;
    const oldest = this.#wholeByAge.peek();
    if (oldest !== undefined && this.#wholeIdNext - oldest.id >= WHOLE_IDS_AHEAD_MAX) return undefined;
    return this.#firstWanted(this.#whole);
  }

  #firstWanted(queue: Fifo<Outgoing>): Outgoing | undefined {
    for (let message = queue.peek(); message !== undefined; message = queue.peek()) {
      if (message.state === "open" && !this.#marks.isWithdrawn(message)) return message;
      this.#finishWhole(message);
      queue.shift();
    }
    return undefined;
  }

  #takeWhole(message: Outgoing): void {
    if (message.id >= 0) {
      this.#again.shift();
      return;
    }
    this.#whole.shift();
    message.id = this.#wholeIdNext++;
    this.#wholeByAge.push(message);
  }

  #finishWhole(message: Outgoing): void {
    if (message.state === "done") return;
    this.#release(message);
    message.end("done");
    while (this.#wholeByAge.peek()?.state === "done") this.#wholeByAge.shift();
  }

  #release(message: Outgoing): void {
    const { about } = message;
    if (about !== undefined && this.#byPosition.get(positionKey(about)) === message) {
      this.#byPosition.delete(positionKey(about));
    }
    this.#heldBytes -= message.heldBytes;
    this.#limits.memory.giveBack(message.heldBytes);
    assert(this.#heldBytes >= 0, "held bytes never go below zero");
  }

  /** Purges withdrawn messages from all queues. This is a full scan, so it runs once per withdrawal. */
  #purge(): void {
    if (this.#purgedAtMark === this.#marks.version) return;
    this.#purgedAtMark = this.#marks.version;
    this.#whole.filter((message) => {
      if (!this.#marks.isWithdrawn(message)) return true;
      this.#finishWhole(message);
      return false;
    });
    this.#fragmented.purge();
  }
}

function positionKey({ channel = 0, position }: Withdrawable): number | string {
  return channel === 0 ? position : `${channel}:${position}`;
}
