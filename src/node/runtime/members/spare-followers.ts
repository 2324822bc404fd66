import { assert } from "../../../core/base/assert.ts";
import type { NodeId, Slot } from "../../../core/base/ids.ts";
import { TICK_MS } from "../../../core/base/limits.ts";
import type { Message } from "../../../core/paxos/messages.ts";
import type { Roster } from "./roster.ts";

/** Messages that are further apart leave at once, because too few of them would share a tick. */
const BUSY_MS = TICK_MS / 2;
/** More than this is worth a commit of its own. */
const HELD_BYTES_MAX = 128 * 1024;

/** A message with its encoding. */
export interface EncodedMessage {
  readonly message: Message;
  readonly payload: Uint8Array;
}

class Follower {
  /** Whether its last Accepted came after the slot was chosen. */
  isSpareForWrites = false;
  /** Whether its last answer to a heartbeat came after those of a quorum. */
  isSpareForReads = false;
  readonly accepts: EncodedMessage[] = [];
  acceptBytes = 0;
  /** Only the last one is kept, because it says all that earlier ones do. */
  heartbeat: EncodedMessage | undefined;
  busyUntilMs = Number.NEGATIVE_INFINITY;
}

/**
 * Holds a busy leader's messages until the next tick, for the followers that the quorum does not need. They then wake
 * and commit once a tick instead of once a batch. When another member stalls, a spare follower's answer is needed, and
 * it gets its messages at once again. To the protocol all this is only a delay in the network.
 */
export class SpareFollowers {
  readonly #roster: Pick<Roster, "members">;
  readonly #post: (to: NodeId, encoded: EncodedMessage) => void;
  readonly #followers = new Map<NodeId, Follower>();
  /** The last heartbeat round, and the number of voters that have answered it. */
  #round = 0;
  #answers = 0;

  constructor(roster: Pick<Roster, "members">, post: (to: NodeId, encoded: EncodedMessage) => void) {
    this.#roster = roster;
    this.#post = post;
  }

  /** Holds the message, or posts it behind those that were held. */
  send(to: NodeId, encoded: EncodedMessage, nowMs: number): void {
    if (encoded.message.kind === "heartbeat") {
      this.#round = encoded.message.round;
      this.#answers = 0;
    }
    const follower = this.#followers.get(to);
    if (follower !== undefined) {
      const isBusy = nowMs < follower.busyUntilMs;
      follower.busyUntilMs = nowMs + BUSY_MS;
      if (isBusy && hold(follower, encoded)) return;
      this.#release(to, follower);
    }
    this.#post(to, encoded);
  }

  /** Notes whether the quorum needed this message. `chosen` is the watermark before the protocol gets it. */
  onReceived(from: NodeId, message: Message, chosen: Slot): void {
    if (message.kind !== "accepted" && message.kind !== "heartbeat-ack") return;
    const follower = this.#followers.get(from) ?? this.#add(from);
    let voters = 0;
    let isVoter = false;
    for (const { id, role } of this.#roster.members) {
      if (role !== "voter") continue;
      voters++;
      isVoter ||= id === from;
    }
    if (message.kind === "accepted") {
      follower.isSpareForWrites = !isVoter || message.slots.every((slot) => slot < chosen);
      return;
    }
    const counts = isVoter && message.round === this.#round;
    if (counts) this.#answers++;
    // The leader itself is the remaining member of the quorum.
    follower.isSpareForReads = !counts || this.#answers > voters / 2;
  }

  /** Posts all that is held. Call at every tick. */
  release(): void {
    for (const [to, follower] of this.#followers) this.#release(to, follower);
  }

  #add(node: NodeId): Follower {
    const follower = new Follower();
    this.#followers.set(node, follower);
    return follower;
  }

  #release(to: NodeId, follower: Follower): void {
    if (follower.acceptBytes > 0) for (const encoded of follower.accepts.splice(0)) this.#post(to, encoded);
    assert(follower.accepts.length === 0, "every held Accept is counted, so none stays behind");
    if (follower.heartbeat !== undefined) this.#post(to, follower.heartbeat);
    follower.acceptBytes = 0;
    follower.heartbeat = undefined;
  }
}

/** False when the message must leave now. */
function hold(follower: Follower, encoded: EncodedMessage): boolean {
  const { message, payload } = encoded;
  if (message.kind === "heartbeat" && follower.isSpareForReads) {
    follower.heartbeat = encoded;
    return true;
  }
  const bytes = follower.acceptBytes + payload.length;
  if (message.kind !== "accept" || !follower.isSpareForWrites || bytes > HELD_BYTES_MAX) return false;
  follower.accepts.push(encoded);
  follower.acceptBytes = bytes;
  return true;
}
