import { assert } from "../../base/assert.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { FragmentPosition } from "../packets/frame.ts";
import type { Budget } from "./memory-budget.ts";

/**
 * Maximum concurrent fragmented messages per link. Sender and receiver use the same bounds, so a correct sender is
 * never refused.
 */
export const BULK_ACTIVE_MAX = 2;
export const MEDIUM_ACTIVE_MAX = 64;
/** Fragmented messages up to this size are medium; larger ones are bulk. */
export const MEDIUM_BYTES_MAX = 65_536;
/** Receiver memory reserved for each medium message: its length plus a full last fragment. */
export const SHARE_BYTES = 2 * MEDIUM_BYTES_MAX;
/** Maximum medium-message shares for background traffic. A message uses as many shares as its size requires. */
export const BACKGROUND_SHARES_MAX = 36;
/** Maximum fragmented messages started after the oldest unfinished one. Matches the receiver's deduplication window. */
export const FRAGMENTED_IDS_AHEAD_MAX = 1024;

/** Number of fragments in a message. Each has `pieceBytes`, except that the last may be shorter. None is empty. */
export function fragmentCount(messageBytes: number, pieceBytes: number): number {
  return Math.ceil(messageBytes / pieceBytes);
}

export function fragmentAt(message: Uint8Array, index: number, pieceBytes: number): Uint8Array {
  return message.subarray(index * pieceBytes, (index + 1) * pieceBytes);
}

/** Maximum reassembly memory per link. Each message reserves a full last fragment, which at most doubles its size. */
export function reassemblyBytesMax(messageBytesMax: number): number {
  return BULK_ACTIVE_MAX * messageBytesMax + MEDIUM_ACTIVE_MAX * SHARE_BYTES;
}

/** Minimum size of all but the last fragment. Tiny fragments would use more memory than is accounted for. */
export const PIECE_BYTES_MIN = 512;

interface Partial {
  readonly count: number;
  /** Length of every fragment but the last; 0 while only the last is known. */
  pieceBytes: number;
  /** Length of the last fragment; 0 until it arrives. */
  lastBytes: number;
  readonly arrived: Set<number>;
  /** The reassembly buffer. While only the last fragment has arrived, it holds just that fragment. */
  memory: Uint8Array;
}

/** The result of adding a fragment. */
export type Reassembled =
  | { readonly kind: "complete"; readonly message: Uint8Array }
  | { readonly kind: "partial" }
  | { readonly kind: "refused"; readonly reason: "reassembly_full" | "fragment_conflict" };

const PARTIAL: Reassembled = { kind: "partial" };
const FULL: Reassembled = { kind: "refused", reason: "reassembly_full" };
const CONFLICT: Reassembled = { kind: "refused", reason: "fragment_conflict" };

/** Reassembles messages from fragments that arrive in any order, in bounded memory. Each fragment is copied once. */
export class Reassembler {
  readonly #messageBytesMax: number;
  readonly #memory: Budget;
  readonly #partials = new Map<number, Partial>();
  #bytes = 0;

  constructor(messageBytesMax: number, memory: Budget) {
    this.#memory = memory;
    this.#messageBytesMax = messageBytesMax;
  }

  get heldBytes(): number {
    return this.#bytes;
  }

  get openCount(): number {
    return this.#partials.size;
  }

  add(place: FragmentPosition, body: Uint8Array): Reassembled {
    const open = this.#partials.get(place.id);
    if (open === undefined && this.#partials.size >= BULK_ACTIVE_MAX + MEDIUM_ACTIVE_MAX) return FULL;
    const { id, index, count } = place;
    const partial = open ?? { count, pieceBytes: 0, lastBytes: 0, arrived: new Set(), memory: EMPTY_BYTES };
    if (partial.arrived.has(index)) return PARTIAL;
    if (!fits(partial, place, body.length)) return CONFLICT;
    const pieceBytes = index < count - 1 ? body.length : partial.pieceBytes;
    const lastBytes = index < count - 1 ? partial.lastBytes : body.length;
    const lastOffset = (count - 1) * pieceBytes;
    if (lastOffset + (lastBytes || 1) > this.#messageBytesMax) return FULL;
    const neededBytes = Math.min(lastOffset + (lastBytes || pieceBytes), this.#messageBytesMax);
    if (neededBytes > partial.memory.length && !this.#grow(partial, neededBytes, lastOffset)) return FULL;
    if (open === undefined) this.#partials.set(id, partial);
    partial.pieceBytes = pieceBytes;
    partial.lastBytes = lastBytes;
    partial.memory.set(body, index * pieceBytes);
    if (partial.arrived.add(index).size < count) return PARTIAL;
    const message = partial.memory.subarray(0, lastOffset + lastBytes);
    this.drop(id);
    return { kind: "complete", message };
  }

  /** Discards a message's fragments, if any. */
  drop(id: number): void {
    const partial = this.#partials.get(id);
    if (partial === undefined) return;
    this.#partials.delete(id);
    this.#bytes -= partial.memory.length;
    this.#memory.giveBack(partial.memory.length);
    // The map's discarded tables keep the entry until a full collection.
    partial.memory = EMPTY_BYTES;
    assert(this.#bytes >= 0, "reassembly bytes never go below zero");
  }

  dropAll(): void {
    for (const id of this.#partials.keys()) this.drop(id);
  }

  /** Reserves memory for the whole message up front. Otherwise partial messages could exhaust it and none would complete. */
  #grow(partial: Partial, neededBytes: number, lastOffset: number): boolean {
    const bytes = neededBytes - partial.memory.length;
    if (this.#bytes + bytes > reassemblyBytesMax(this.#messageBytesMax) || !this.#memory.take(bytes))
      return false;
    this.#bytes += bytes;
    const memory = new Uint8Array(neededBytes);
    memory.set(partial.memory, lastOffset);
    partial.memory = memory;
    return true;
  }
}

function fits({ count, pieceBytes, lastBytes }: Partial, place: FragmentPosition, length: number): boolean {
  if (place.count !== count) return false;
  if (place.index === count - 1) return pieceBytes === 0 || length <= pieceBytes;
  return pieceBytes === 0 ? length >= Math.max(PIECE_BYTES_MIN, lastBytes) : length === pieceBytes;
}
