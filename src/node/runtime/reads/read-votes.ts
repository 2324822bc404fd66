import { NOBODY, type NodeId } from "../../../core/base/ids.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import type { ReadVote } from "../../../core/wire/reply-messages.ts";
import type { Consensus } from "../replica/consensus.ts";

/** Above this many clients, sharing the leader's heartbeat rounds is cheaper than querying a follower each. */
export const READERS_MAX = 4;
/** A client that is idle for this long is evicted. */
export const PLACE_MS = 2_000;

/** Serves clients that perform their own quorum reads (`client/calls/quorum-reads.ts`). */
export class ReadVotes {
  readonly #self: NodeId;
  readonly #consensus: Pick<Consensus, "view" | "membership" | "visible">;
  /** The time of each admitted client's last request to this leader. */
  readonly #readers = new Map<LinkId, number>();

  constructor(self: NodeId, consensus: Pick<Consensus, "view" | "membership" | "visible">) {
    this.#self = self;
    this.#consensus = consensus;
  }

  /** Undefined if the client must fall back to reading through the leader. */
  askedAt(link: LinkId, nowMs: number): ReadVote | undefined {
    const { role, serving, leader, ballot, promised, epoch, leaseUntilMs } = this.#consensus.view;
    if (leader === NOBODY || promised > ballot || !this.#isHalfOfQuorum()) return undefined;
    if (role === "follower") return { ballot, epoch, index: undefined };
    // A leader that holds a lease need not contact any follower.
    const isOffered = serving && leaseUntilMs === 0 && this.#givesPlace(link, nowMs);
    return isOffered ? { ballot, epoch, index: this.#consensus.visible } : undefined;
  }

  #isHalfOfQuorum(): boolean {
    const voters = this.#consensus.membership.members.filter(({ role }) => role === "voter");
    return (voters.length === 2 || voters.length === 3) && voters.some(({ id }) => id === this.#self);
  }

  #givesPlace(link: LinkId, nowMs: number): boolean {
    const readers = this.#readers;
    if (!readers.has(link)) {
      for (const [reader, askedMs] of readers) if (nowMs - askedMs >= PLACE_MS) readers.delete(reader);
      if (readers.size === READERS_MAX) return false;
    }
    readers.set(link, nowMs);
    return true;
  }
}
