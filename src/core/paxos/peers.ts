import type { NodeId, Slot } from "../base/ids.ts";
import { CANDIDATE_LAG_SLOTS_MAX } from "../base/limits.ts";

interface Peer {
  readonly id: NodeId;
  learned: number;
  firstKept: number;
}

/** The other members' progress, as reported in their messages. These watermarks are lower bounds. */
export class Peers {
  /** Sorted by id, one per node. A peer's watermarks only grow, until `retain` forgets it. */
  private _peers: readonly Peer[] = [];
  /** Only grows. It rotates requests among the holders of a slot. */
  private _cursor = 0;

  /**
   * Accepts reports from any node, because the sender may have joined through an entry that this node has not learned
   * yet.
   */
  note(id: NodeId, learned: Slot, firstKept?: Slot): void {
    const peer = this._peers.find((candidate) => candidate.id === id) ?? this._add(id);
    if (learned > peer.learned) peer.learned = learned;
    if (firstKept !== undefined && firstKept > peer.firstKept) peer.firstKept = firstKept;
  }

  /** Removes all nodes except these. A removed node may be gone, and a member will be heard from again. */
  retain(members: readonly NodeId[]): void {
    this._peers = this._peers.filter(({ id }) => members.includes(id));
  }

  learned(id: NodeId): number {
    return this._peers.find((peer) => peer.id === id)?.learned ?? 0;
  }

  /** Whether a node at `learned` lacks many of the slots that this member has, or some that it has truncated. */
  isFarAhead(id: NodeId, learned: Slot): boolean {
    const peer = this._peers.find((one) => one.id === id);
    return (
      peer !== undefined && (peer.learned > learned + CANDIDATE_LAG_SLOTS_MAX || peer.firstKept > learned)
    );
  }

  isAnyAbove(slot: Slot): boolean {
    return this._peers.some((peer) => peer.learned > slot);
  }

  /** Whether some member has truncated the slot, and therefore knows that it is chosen. */
  isAnyTruncatedAbove(slot: Slot): boolean {
    return this._peers.some((peer) => peer.firstKept > slot);
  }

  hasTruncated(id: NodeId, slot: Slot): boolean {
    return this._peers.some((peer) => peer.id === id && peer.firstKept > slot);
  }

  /**
   * A member that should have the chosen value of `slot`: `preferred` if it does, else the holders round-robin. `avoid`
   * is used only as a last resort.
   */
  holderOf(slot: Slot, preferred: NodeId, avoid: NodeId): NodeId | undefined {
    const holders = this._peers.filter((peer) => peer.learned > slot && peer.firstKept <= slot);
    const others = holders.filter((peer) => peer.id !== avoid);
    const choice = others.length > 0 ? others : holders;
    if (choice.some((peer) => peer.id === preferred)) return preferred;
    return choice[this._cursor++ % choice.length]?.id;
  }

  private _add(id: NodeId): Peer {
    const peer = { id, learned: 0, firstKept: 0 };
    // Sorted by id, so that the order does not depend on which member was heard first.
    this._peers = [...this._peers, peer].sort((left, right) => left.id - right.id);
    return peer;
  }
}
