import { assert } from "../../base/assert.ts";
import { MESSAGE_BYTES_MAX } from "../../base/limits.ts";
import { Fifo } from "../fifo.ts";
import {
  ABANDON_BYTES,
  FRAGMENT_OVERHEAD_BYTES,
  type FrameCursor,
  writeAbandon,
  writeFragment,
} from "../packets/frame.ts";
import type { Priority } from "../service.ts";
import {
  BACKGROUND_SHARES_MAX,
  BULK_ACTIVE_MAX,
  FRAGMENTED_IDS_AHEAD_MAX,
  fragmentAt,
  fragmentCount,
  MEDIUM_ACTIVE_MAX,
  MEDIUM_BYTES_MAX,
  SHARE_BYTES,
} from "./fragment.ts";
import type { Outgoing, Pieces } from "./outgoing.ts";
import { PART_ABANDON, type SentPacket } from "./retransmit.ts";
import type { WithdrawMarks } from "./withdraw-marks.ts";

/**
 * More than BULK_ACTIVE_MAX bulk messages may be active within these bounds. The receiver has memory for twice the
 * bytes.
 */
const PIPELINED_MAX = 16;
const PIPELINED_BYTES_MAX = MESSAGE_BYTES_MAX;

/** Messages of one class, which share a bounded number of reassembly shares at the receiver. */
interface Lane {
  readonly waiting: Fifo<Outgoing>;
  /** Shares taken by the active messages. */
  shares: number;
}

/**
 * Fragments and sends messages that do not fit in one packet. A bounded number are active at once, which bounds the
 * receiver's memory. Their fragments are sent round-robin, so a short one never waits for a long one.
 */
export class FragmentSender {
  #pieceBytes = 0;
  readonly #marks: WithdrawMarks;
  readonly #release: (message: Outgoing) => void;
  readonly #medium: Lane = { waiting: new Fifo(), shares: 0 };
  readonly #bulk: Lane = { waiting: new Fifo(), shares: 0 };
  readonly #background: Lane = { waiting: new Fifo(), shares: 0 };
  /** Sorted by ID. Abandoned messages remain until the peer is notified. */
  readonly #active: Outgoing[] = [];
  /** Messages whose abandon frame has yet to be sent, or was lost. */
  readonly #abandons = new Fifo<Outgoing>();
  #nextAt = 0;
  #idNext = 0;

  /** `release` is called once for each message when its payload is no longer needed. */
  constructor(pieceBytes: number, marks: WithdrawMarks, release: (message: Outgoing) => void) {
    this.#marks = marks;
    this.#release = release;
    this.resize(pieceBytes);
  }

  /** Sets the fragment size for messages that have not started yet. */
  resize(pieceBytes: number): void {
    assert(
      pieceBytes > 0 && pieceBytes <= MEDIUM_BYTES_MAX,
      `a piece size of ${pieceBytes} bytes is out of range`,
    );
    this.#pieceBytes = pieceBytes;
  }

  get hasAbandons(): boolean {
    return this.#abandons.length > 0;
  }

  submit(message: Outgoing): void {
    this.#laneOf(message).waiting.push(message);
  }

  /** Whether a fragment of this priority is pending. Abandon frames count as prompt. */
  hasWork(priority: Priority): boolean {
    if (this.#isEmpty()) return false;
    if (this.#abandons.length > 0 && priority === "prompt") return true;
    this.#activate();
    return this.#active.some((message) => message.priority === priority && nextPiece(message) >= 0);
  }

  /** Abandons the active messages that were withdrawn. */
  onWithdrawn(): void {
    for (const message of this.#active) {
      if (message.state !== "open" || !this.#marks.isWithdrawn(message)) continue;
      this.#release(message);
      message.end("abandoned");
      this.#abandons.push(message);
    }
  }

  packAbandons(cursor: FrameCursor, packet: SentPacket): void {
    while (this.#abandons.length > 0 && cursor.offset + ABANDON_BYTES <= cursor.end) {
      const message = this.#abandons.shift() as Outgoing;
      cursor.offset = writeAbandon(cursor.bytes, cursor.offset, message.id);
      packet.carry(message, PART_ABANDON);
    }
  }

  /** Writes the next fragment of this priority, if one is due and fits. */
  packOne(cursor: FrameCursor, packet: SentPacket, priority: Priority): boolean {
    if (this.#isEmpty()) return false;
    this.#activate();
    const active = this.#active;
    for (let step = 0; step < active.length; step++) {
      // Background messages are sent sequentially, because only a complete chunk is useful.
      const at = priority === "background" ? step : (this.#nextAt + step) % active.length;
      const message = active[at] as Outgoing;
      const index = message.priority === priority ? nextPiece(message) : -1;
      if (index < 0) continue;
      const pieces = message.pieces as Pieces;
      const bodyBytes = Math.min(pieces.bytes, message.length - index * pieces.bytes);
      if (cursor.offset + FRAGMENT_OVERHEAD_BYTES + bodyBytes > cursor.end) continue;
      if (pieces.lost.length > 0) pieces.lost.pop();
      else pieces.next++;
      const place = { id: message.id, index, count: pieces.count };
      cursor.offset = writeFragment(
        cursor.bytes,
        cursor.offset,
        place,
        fragmentAt(message.payload, index, pieces.bytes),
      );
      packet.carry(message, index);
      if (priority === "prompt") this.#nextAt = at + 1;
      return true;
    }
    return false;
  }

  onAcked(message: Outgoing, part: number): void {
    if (part === PART_ABANDON) {
      this.#finish(message);
      return;
    }
    const pieces = message.pieces;
    assert(pieces !== undefined, "a piece in flight belongs to a fragmented message");
    if (message.state !== "open") return;
    assert(pieces.acked[part] === 0, "a piece is acknowledged once");
    pieces.acked[part] = 1;
    pieces.ackedCount++;
    if (pieces.ackedCount < pieces.count) return;
    this.#release(message);
    this.#finish(message);
  }

  onLost(message: Outgoing, part: number): void {
    if (part === PART_ABANDON) this.#abandons.push(message);
    else if (message.state === "open") message.pieces?.lost.push(part);
  }

  /** Discards withdrawn messages that have not started. */
  purge(): void {
    for (const { waiting } of [this.#medium, this.#bulk, this.#background]) {
      waiting.filter((message) => !this.#forgetWithdrawn(message));
    }
  }

  #isEmpty(): boolean {
    const waiting = this.#medium.waiting.length + this.#bulk.waiting.length + this.#background.waiting.length;
    return waiting + this.#active.length === 0;
  }

  #activate(): void {
    const [medium, bulk, background] = [this.#medium, this.#bulk, this.#background];
    const isShared = background.shares > 0 || background.waiting.length > 0;
    this.#start(medium, isShared ? MEDIUM_ACTIVE_MAX - BACKGROUND_SHARES_MAX : MEDIUM_ACTIVE_MAX);
    this.#start(bulk, BULK_ACTIVE_MAX);
    if (this.#hasCapacityForBulk()) this.#start(bulk, bulk.shares + 1);
    if (isShared) this.#start(background, Math.min(BACKGROUND_SHARES_MAX, MEDIUM_ACTIVE_MAX - medium.shares));
  }

  /** Another bulk message may start while the active ones are only awaiting acknowledgment, to keep the path busy. */
  #hasCapacityForBulk(): boolean {
    const { waiting, shares } = this.#bulk;
    while (waiting.length > 0 && this.#forgetWithdrawn(waiting.peek() as Outgoing)) waiting.shift();
    let bytes = waiting.peek()?.length;
    if (bytes === undefined || shares >= PIPELINED_MAX) return false;
    for (const message of this.#active) {
      if (this.#laneOf(message) !== this.#bulk) continue;
      if (message.state !== "open" || nextPiece(message) >= 0) return false;
      bytes += message.length;
    }
    return bytes <= PIPELINED_BYTES_MAX;
  }

  /** Starts waiting messages while the lane has shares and their ids fit the receiver's window. */
  #start(lane: Lane, sharesMax: number): void {
    for (let next = lane.waiting.peek(); next !== undefined; next = lane.waiting.peek()) {
      if (lane.shares + sharesOf(next, this.#pieceBytes) > sharesMax) return;
      if (this.#active.length >= BULK_ACTIVE_MAX + MEDIUM_ACTIVE_MAX) return;
      const oldest = this.#active[0];
      if (oldest !== undefined && this.#idNext - oldest.id >= FRAGMENTED_IDS_AHEAD_MAX) return;
      lane.waiting.shift();
      if (!this.#forgetWithdrawn(next)) this.#begin(next, lane);
    }
  }

  #begin(message: Outgoing, lane: Lane): void {
    message.id = this.#idNext++;
    // Packets may have grown while the message waited, and a receiver rejects a fragment that is the only one.
    const pieceBytes = Math.min(this.#pieceBytes, message.length - 1);
    message.startPieces(fragmentCount(message.length, pieceBytes), pieceBytes);
    message.shares = sharesOf(message, this.#pieceBytes);
    lane.shares += message.shares;
    this.#active.push(message);
  }

  #forgetWithdrawn(message: Outgoing): boolean {
    if (!this.#marks.isWithdrawn(message)) return false;
    this.#release(message);
    message.end("done");
    return true;
  }

  /** Frees the message's shares. The peer holds its fragments until it is complete or known to be abandoned. */
  #finish(message: Outgoing): void {
    message.end("done");
    this.#laneOf(message).shares -= message.shares;
    const at = this.#active.indexOf(message);
    assert(at >= 0, "a fragmented message ends once");
    this.#active.splice(at, 1);
  }

  #laneOf(message: Outgoing): Lane {
    if (isOfBackground(message)) return this.#background;
    return message.length > MEDIUM_BYTES_MAX ? this.#bulk : this.#medium;
  }
}

/** A message too long for the background lane uses the bulk lane, but keeps its low priority. */
function isOfBackground({ priority, length }: Outgoing): boolean {
  return priority === "background" && length <= BACKGROUND_SHARES_MAX * MEDIUM_BYTES_MAX;
}

/** The result may be fractional. SHARE_BYTES is a power of two, so sums are exact. */
function sharesOf(message: Outgoing, pieceBytes: number): number {
  return isOfBackground(message) ? Math.max(1, (message.length + pieceBytes) / SHARE_BYTES) : 1;
}

/** The next fragment to send, lost ones first. -1 if all are in flight or acknowledged, or the message is abandoned. */
function nextPiece(message: Outgoing): number {
  const pieces = message.pieces;
  if (pieces === undefined || message.state !== "open") return -1;
  const lost = pieces.lost.at(-1);
  if (lost !== undefined) return lost;
  return pieces.next < pieces.count ? pieces.next : -1;
}
