// A follower answers the writes that it has forwarded from its own results, which saves them a round trip. The leader lists
// those writes in the Accept, and shares its vote for the slot. See PROTOCOL.md, "Learning at a follower".

import type { NodeId, Slot } from "../../../core/base/ids.ts";
import type { Operation } from "../../../core/kv/command.ts";
import type { Machine } from "../../../core/kv/machine.ts";
import type { Progress } from "../../../core/paxos/messages.ts";
import type { ForwardedWrite } from "../../../core/wire/members/received.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { GroupBase } from "../replica/context.ts";
import { grantsIsolatedLease } from "./own-leases.ts";
import type { Proposals, ProposedBatch } from "./proposals.ts";

/** A vote is shared only while at most this much is pending. It also covers the open slots below its own. */
export const SHARED_BYTES_MAX = 32 * 1024;
/** A shared vote may delay reads by half a round trip, or by this much if that is longer. */
const READ_DELAY_MS = 1;

/** The operations that change only keys and leases. Any other is left to the leader, which is always safe. */
const DATA_OPERATIONS: ReadonlySet<Operation["kind"]> = new Set([
  "put",
  "put-all",
  "modify",
  "touch",
  "txn",
  "delete",
  "delete-range",
  "clear-range",
  "delete-shards",
  "lease-grant",
  "lease-keep-alive",
  "lease-revoke",
]);

/**
 * The leader checks requests against its own state: permissions, settings, backups' holds and the owners of some leases. If a
 * follower acknowledged a change to these first, the leader could judge a later request by the old state.
 */
export function mustApplyAtLeaderFirst(operation: Operation, machine: Pick<Machine, "principals">): boolean {
  return !DATA_OPERATIONS.has(operation.kind) || grantsIsolatedLease(operation, machine);
}

/**
 * The writes that came from other voters over their current links. Call it each time an Accept is sent, because a
 * follower reuses its ids after a restart.
 */
export function forwardedAmong(
  origins: ProposedBatch["origins"],
  { groupRoster, peers }: Pick<GroupBase, "groupRoster"> & { readonly peers: Pick<PeerLinks, "linkTo"> },
): readonly ForwardedWrite[] {
  const forwarded: ForwardedWrite[] = [];
  for (const { id: member, role } of groupRoster.members) {
    const link = role === "voter" ? peers.linkTo(member) : undefined;
    if (link === undefined) continue;
    origins.forEach((origin, index) => {
      if (origin?.link === link) forwarded.push({ member, id: origin.id, index });
    });
  }
  return forwarded;
}

interface Context
  extends Pick<GroupBase, "consensus" | "groupRoster" | "options" | "self" | "state" | "transport"> {
  readonly peers: Pick<PeerLinks, "linkTo">;
  readonly proposals: Proposals;
}

/** Decides at the leader whether to share its vote for a batch. */
export class VoteSharing {
  readonly #context: Context;
  /** Each follower's slowest recent commit. */
  readonly #commitMs = new Map<NodeId, number>();
  /** The last slot that this leader must apply before a follower may see it. */
  #barrier = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  allows(proposed: ProposedBatch): boolean {
    const { consensus, state } = this.#context;
    return (
      consensus.mayShareVotes &&
      state.applied > this.#barrier &&
      forwardedAmong(proposed.origins, this.#context).length > 0 &&
      !this.#isBarrier(proposed) &&
      this.#isStoredSoon(proposed.bytes.length)
    );
  }

  onProposed(slot: Slot, proposed: ProposedBatch): void {
    if (!proposed.sharesVote && this.#isBarrier(proposed)) this.#barrier = slot;
  }

  onProgress(follower: NodeId, { writeAgeMs }: Progress): void {
    // An idle follower reports 0, although its disk is as slow as before.
    if (writeAgeMs > 0) this.#commitMs.set(follower, writeAgeMs);
  }

  #isBarrier({ batch }: ProposedBatch): boolean {
    const { machine } = this.#context.state;
    return batch.commands.some(({ operation }) => mustApplyAtLeaderFirst(operation, machine));
  }

  /**
   * Every linearizable read waits for a slot whose vote was shared. An Accept that fits the congestion window leaves ahead of that
   * read's own messages, so the read loses only the time of a follower's commit.
   */
  #isStoredSoon(bytes: number): boolean {
    const { self, groupRoster, proposals, peers, transport, options } = this.#context;
    const { sharedVoteDelayMs = READ_DELAY_MS } = options;
    if (proposals.bytes + bytes > SHARED_BYTES_MAX) return false;
    return groupRoster.members.every(({ id, role }) => {
      if (id === self || role !== "voter") return true;
      const link = peers.linkTo(id);
      const path = link === undefined ? undefined : transport.stats(link);
      if (path === undefined || path.queuedBytes + bytes > Math.min(path.windowBytes, SHARED_BYTES_MAX))
        return false;
      return (this.#commitMs.get(id) ?? 0) <= Math.max(path.smallestRttMs / 2, sharedVoteDelayMs);
    });
  }
}
