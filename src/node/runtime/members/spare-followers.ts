import { assert } from "../../../core/base/assert.ts";
import type { NodeId, Slot } from "../../../core/base/ids.ts";
import { TICK_MS } from "../../../core/base/limits.ts";
import { type Message, NO_ROUND } from "../../../core/paxos/messages.ts";
import type { Roster } from "./roster.ts";

/** Messages of a kind that are further apart leave at once, because too few of them would share a tick. */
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
  /** The slot of the last Accept that has left, until its Accepted comes or a heartbeat has waited for that in vain. */
  awaited: Slot | undefined;
}

/**
 * Holds a busy leader's messages until the next tick, for the followers that the quorum does not need. They then wake
 * and commit once a tick instead of once a batch. When another member stalls, a spare follower's answer is needed, and
 * it gets its messages at once again.
 *
 * At a slower pace, only the news that a slot is chosen waits, for the late follower's Accepted. It then takes along the
 * acknowledgement, which would need a packet of its own. To the protocol all this is only a delay in the network.
 */
export class SpareFollowers {
  readonly #roster: Pick<Roster, "members">;
  readonly #post: (to: NodeId, encoded: EncodedMessage) => void;
  readonly #followers = new Map<NodeId, Follower>();
  /** The last heartbeat round, and the number of voters that have answered it. */
  #round = 0;
  #answers = 0;
  /** When the last message of each kind was sent. */
  readonly #sentMs = new Map<Message["kind"], number>();

  constructor(roster: Pick<Roster, "members">, post: (to: NodeId, encoded: EncodedMessage) => void) {
    this.#roster = roster;
    this.#post = post;
  }

  /** Whether messages wait for `release`. */
  get isHolding(): boolean {
    for (const { accepts, heartbeat } of this.#followers.values())
      if (accepts.length > 0 || heartbeat !== undefined) return true;
    return false;
  }

  /** For each member, holds the message, or posts it behind those that were held. */
  send(members: readonly NodeId[], encoded: EncodedMessage, nowMs: number): void {
    const { message } = encoded;
    if (message.kind === "heartbeat" && message.round !== NO_ROUND) {
      this.#round = message.round;
      this.#answers = 0;
    }
    const isBusy = nowMs - (this.#sentMs.get(message.kind) ?? Number.NEGATIVE_INFINITY) < BUSY_MS;
    this.#sentMs.set(message.kind, nowMs);
    for (const to of members) {
      const follower = this.#followers.get(to);
      if (follower !== undefined) {
        if (hold(follower, encoded, isBusy)) continue;
        this.#release(to, follower);
      }
      this.#postTo(to, follower, encoded);
    }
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
      if (message.slots.at(-1) !== follower.awaited) return;
      follower.awaited = undefined;
      if (follower.accepts.length === 0) this.#release(from, follower);
      return;
    }
    // A member before 0.6.0 answers an announcement, which says nothing about who is needed for reads.
    if (message.round === NO_ROUND) return;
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

  #postTo(to: NodeId, follower: Follower | undefined, encoded: EncodedMessage): void {
    if (follower !== undefined && encoded.message.kind === "accept") follower.awaited = encoded.message.slot;
    this.#post(to, encoded);
  }

  #release(to: NodeId, follower: Follower): void {
    assert(follower.acceptBytes <= HELD_BYTES_MAX, "held Accepts take bounded memory");
    if (follower.heartbeat !== undefined) follower.awaited = undefined;
    if (follower.acceptBytes > 0)
      for (const encoded of follower.accepts.splice(0)) this.#postTo(to, follower, encoded);
    assert(follower.accepts.length === 0, "every held Accept is counted, so none stays behind");
    if (follower.heartbeat !== undefined) this.#post(to, follower.heartbeat);
    follower.acceptBytes = 0;
    follower.heartbeat = undefined;
  }
}

/** False when the message must leave now. */
function hold(follower: Follower, encoded: EncodedMessage, isBusy: boolean): boolean {
  const { message, payload } = encoded;
  if (message.kind === "heartbeat") {
    const isLate = follower.awaited !== undefined && follower.awaited < message.chosen;
    // An announcement can neither replace a round, nor is it one of the rounds that reads cause.
    const isHeld =
      message.round === NO_ROUND
        ? isLate && follower.heartbeat === undefined
        : isBusy
          ? follower.isSpareForReads
          : isLate;
    if (isHeld) follower.heartbeat = encoded;
    return isHeld;
  }
  if (message.kind !== "accept" || !isBusy || !follower.isSpareForWrites) return false;
  const bytes = follower.acceptBytes + payload.length;
  if (bytes > HELD_BYTES_MAX) return false;
  follower.accepts.push(encoded);
  follower.acceptBytes = bytes;
  return true;
}
