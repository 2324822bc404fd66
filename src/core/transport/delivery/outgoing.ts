import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Priority, Withdrawable } from "../service.ts";

/** Memory overhead counted for each message, in addition to its payload. */
export const MESSAGE_OVERHEAD_BYTES = 128;

/** The fragments of a message that remain to be sent. */
export interface Pieces {
  readonly count: number;
  /** The length of every fragment except the last. */
  readonly bytes: number;
  /** The first fragment that has never been sent. */
  next: number;
  /** Fragments declared lost, without duplicates. */
  readonly lost: number[];
  readonly acked: Uint8Array;
  ackedCount: number;
}

/**
 * - open: queued or in flight
 * - abandoned: withdrawn after some fragments were sent; the peer is being told
 * - done: acknowledged or withdrawn; nothing more is sent
 */
export type OutgoingState = "open" | "abandoned" | "done";

/** An outgoing reliable message. */
export class Outgoing {
  /** Increases with each `sendMessage` call. */
  readonly order: number;
  readonly about: Withdrawable | undefined;
  readonly priority: Priority;
  /** The payload length, kept after the payload is released. */
  readonly length: number;
  payload: Uint8Array;
  state: OutgoingState = "open";
  /** Assigned on first transmission; -1 until then. */
  id = -1;
  /** The message's share of the receiver's reassembly memory, once fragmentation has started. */
  shares = 0;
  /** Undefined if the message is unfragmented or has not started. */
  pieces: Pieces | undefined = undefined;

  constructor(
    payload: Uint8Array,
    order: number,
    about: Withdrawable | undefined,
    priority: Priority = "prompt",
  ) {
    this.payload = payload;
    this.order = order;
    this.about = about;
    this.priority = priority;
    this.length = payload.length;
  }

  /** The bytes charged to the link's send memory. */
  get heldBytes(): number {
    return this.length + MESSAGE_OVERHEAD_BYTES;
  }

  startPieces(count: number, bytes: number): void {
    this.pieces = { count, bytes, next: 0, lost: [], acked: new Uint8Array(count), ackedCount: 0 };
  }

  /** Releases the payload, since this record may stay in a queue for a while. */
  end(state: "abandoned" | "done"): void {
    this.state = state;
    this.payload = EMPTY_BYTES;
  }
}
