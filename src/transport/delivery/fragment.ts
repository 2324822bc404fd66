import { assert } from "../../base/assert.ts";
import { concatBytes, copyBytes } from "../../base/bytes.ts";
import type { FragmentPlace } from "../packets/frame.ts";
import type { MemoryBudget } from "./memory-budget.ts";

/**
 * Fragmented messages active at once on a link. Sender and receiver use the same bounds, so a correct sender
 * is never refused.
 */
export const BULK_ACTIVE_MAX = 2;
export const MEDIUM_ACTIVE_MAX = 64;
/** Up to this a fragmented message is medium, above it bulk. */
export const MEDIUM_BYTES_MAX = 65_536;
/** Places of medium messages that the background may take: one for each MEDIUM_BYTES_MAX of a message. */
export const BACKGROUND_PLACES_MAX = 24;
/** Fragmented messages started after the oldest unfinished one; the receiver's filter is as wide. */
export const FRAGMENTED_IDS_AHEAD_MAX = 1024;

/** Pieces of one message: all as long as `pieceBytes`, the last one up to that, none empty. */
export function fragmentCount(messageBytes: number, pieceBytes: number): number {
  return Math.ceil(messageBytes / pieceBytes);
}

export function fragmentAt(message: Uint8Array, index: number, pieceBytes: number): Uint8Array {
  return message.subarray(index * pieceBytes, (index + 1) * pieceBytes);
}

/** The most that the unfinished messages of one link may hold. */
export function reassemblyBytesMax(messageBytesMax: number): number {
  return BULK_ACTIVE_MAX * messageBytesMax + MEDIUM_ACTIVE_MAX * MEDIUM_BYTES_MAX;
}

/** The smallest piece, except for a message's last. Tiny pieces would cost more memory than is counted. */
export const PIECE_BYTES_MIN = 512;

interface Partial {
  readonly count: number;
  /** Length of every piece but the last; 0 while only the last is known. */
  pieceBytes: number;
  readonly pieces: Map<number, Uint8Array>;
  bytes: number;
  /** What it has taken from the shared budget. */
  reservedBytes: number;
}

/** The result of adding a piece. */
export type Reassembled =
  | { readonly kind: "complete"; readonly message: Uint8Array }
  | { readonly kind: "partial" }
  | { readonly kind: "refused"; readonly reason: "reassembly_full" | "fragment_conflict" };

const PARTIAL: Reassembled = { kind: "partial" };
const FULL: Reassembled = { kind: "refused", reason: "reassembly_full" };
const CONFLICT: Reassembled = { kind: "refused", reason: "fragment_conflict" };

/** Puts messages together from pieces in any order, within bounds. Keeps the pieces it is given. */
export class Reassembler {
  readonly #messageBytesMax: number;
  readonly #memory: MemoryBudget;
  readonly #partials = new Map<number, Partial>();
  #bytes = 0;

  constructor(messageBytesMax: number, memory: MemoryBudget) {
    this.#memory = memory;
    this.#messageBytesMax = messageBytesMax;
  }

  get heldBytes(): number {
    return this.#bytes;
  }

  get openCount(): number {
    return this.#partials.size;
  }

  add(place: FragmentPlace, body: Uint8Array): Reassembled {
    const open = this.#partials.get(place.id);
    if (open === undefined && this.#partials.size >= BULK_ACTIVE_MAX + MEDIUM_ACTIVE_MAX) return FULL;
    const partial = open ?? {
      count: place.count,
      pieceBytes: 0,
      pieces: new Map(),
      bytes: 0,
      reservedBytes: 0,
    };
    if (partial.pieces.has(place.index)) return PARTIAL;
    if (!fits(partial, place, body.length)) return CONFLICT;
    if (partial.bytes + body.length > this.#messageBytesMax) return FULL;
    if (this.#bytes + body.length > reassemblyBytesMax(this.#messageBytesMax)) return FULL;
    if (!this.#reserve(partial, body.length)) return FULL;
    if (open === undefined) this.#partials.set(place.id, partial);
    if (place.index < place.count - 1) partial.pieceBytes = body.length;
    partial.pieces.set(place.index, unpinned(body));
    partial.bytes += body.length;
    this.#bytes += body.length;
    if (partial.pieces.size < partial.count) return PARTIAL;
    this.drop(place.id);
    return { kind: "complete", message: join(partial) };
  }

  /** Forgets the pieces of a message; does nothing when there are none. */
  drop(id: number): void {
    const partial = this.#partials.get(id);
    if (partial === undefined) return;
    this.#partials.delete(id);
    this.#bytes -= partial.bytes;
    this.#memory.giveBack(partial.reservedBytes);
    assert(this.#bytes >= 0, "reassembly bytes never go below zero");
  }

  dropAll(): void {
    for (const id of this.#partials.keys()) this.drop(id);
  }

  /** Takes memory for the whole message at once. Otherwise many messages could use it up, and none be completed. */
  #reserve(partial: Partial, pieceBytes: number): boolean {
    const bytes = Math.min(partial.count * pieceBytes, this.#messageBytesMax);
    if (bytes <= partial.reservedBytes) return true;
    if (!this.#memory.take(bytes - partial.reservedBytes)) return false;
    partial.reservedBytes = bytes;
    return true;
  }
}

function fits(partial: Partial, place: FragmentPlace, length: number): boolean {
  if (place.count !== partial.count) return false;
  if (place.index < place.count - 1 && length < PIECE_BYTES_MIN) return false;
  if (partial.pieceBytes === 0) return true;
  return place.index === place.count - 1 ? length <= partial.pieceBytes : length === partial.pieceBytes;
}

/** Copies a small piece, so that it does not keep its whole datagram alive. */
function unpinned(piece: Uint8Array): Uint8Array {
  return piece.length * 2 < piece.buffer.byteLength ? copyBytes(piece) : piece;
}

function join(partial: Partial): Uint8Array {
  const pieces: Uint8Array[] = [];
  for (let index = 0; index < partial.count; index++) {
    const piece = partial.pieces.get(index);
    assert(piece !== undefined, "a complete message has every piece");
    pieces.push(piece);
  }
  return concatBytes(pieces);
}
