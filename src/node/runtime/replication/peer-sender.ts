import {
  BALLOT_ZERO,
  type Ballot,
  type GroupId,
  type NodeId,
  nodeOf,
  ROOT_GROUP,
  type Slot,
  slot,
} from "../../../core/base/ids.ts";
import type { Broadcast, Envelope, ReplicaView } from "../../../core/paxos/effects.ts";
import type { Message } from "../../../core/paxos/messages.ts";
import type { LinkId, Withdrawable } from "../../../core/transport/service.ts";
import { encodePeer } from "../../../core/wire/members/peer-codec.ts";
import { encodeQuiescence } from "../../../core/wire/members/quiescence-codec.ts";
import { encodeSnapshotMessage, type SnapshotMessage } from "../../../core/wire/members/snapshot-codec.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { PeerTrust } from "../members/peer-trust.ts";
import type { RootQuiescence } from "../members/root-quiescence.ts";
import type { Vouching } from "../members/vouching.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Space } from "../space/space.ts";
import { forwardedAmong } from "../writes/forwarded-writes.ts";
import type { MemoryLevels } from "../writes/memory-levels.ts";
import type { Proposals } from "../writes/proposals.ts";
import type { Agreement } from "./agreement.ts";
import { LateAccepts } from "./late-accepts.ts";

/** Messages that do not depend on the sender's promises. */
const LEARNING: ReadonlySet<Message["kind"]> = new Set(["fetch", "chosen", "read-index"]);

interface Context
  extends Pick<
    GroupBase,
    "clock" | "consensus" | "counters" | "group" | "groupRoster" | "self" | "time" | "transport"
  > {
  readonly peers: Pick<PeerLinks, "linkTo">;
  readonly proposals: Proposals;
  readonly quiescence: RootQuiescence;
  readonly resultLevels: MemoryLevels;
  readonly expiryLevels: MemoryLevels;
  readonly space: Space;
  readonly trust: Pick<PeerTrust, "newcomers"> | undefined;
  readonly vouching: Pick<Vouching, "mayVote">;
}

/** Sends a group's messages to its members. A disconnected member misses them and catches up later. */
export class PeerSender {
  readonly #context: Context;
  readonly #agreement: Pick<Agreement, "toTell" | "isSetAside">;
  /** Root group only, because links do not have enough buffer memory for every group. */
  readonly #late: LateAccepts | undefined;
  /** One past the highest slot that this process has written to its disk. Heartbeats report it. */
  durableEnd = 0;

  constructor(context: Context, agreement: Pick<Agreement, "toTell" | "isSetAside">) {
    this.#context = context;
    this.#agreement = agreement;
    this.#late = context.group === ROOT_GROUP ? new LateAccepts() : undefined;
  }

  /** The connected members, including new ones that this node's membership does not list yet. */
  get linked(): readonly NodeId[] {
    const { groupRoster, consensus, group, peers, trust } = this.#context;
    const newcomers = (group === ROOT_GROUP && trust?.newcomers) || [];
    const known = new Set([...groupRoster.members.map(({ id }) => id), consensus.view.leader, ...newcomers]);
    return [...known].filter((id) => peers.linkTo(id) !== undefined);
  }

  /** Sends one message to several members. */
  broadcast({ to, message: meant }: Broadcast): void {
    const { group, clock, time, quiescence, vouching, proposals } = this.#context;
    // With its ballot included, the request would count as a vote.
    const message =
      meant.kind === "read-index" && !vouching.mayVote ? { kind: meant.kind, id: meant.id } : meant;
    const timeMs = message.kind === "heartbeat" ? time.toldMs(message.ballot) : 0;
    const proposed = message.kind === "accept" ? proposals.find(message.slot, message.value) : undefined;
    const payload = encodePeer(group, message, {
      timeMs,
      state: this.#agreement.toTell(message.kind),
      rests: group === ROOT_GROUP && quiescence.onSent(message),
      durableEnd: this.durableEnd,
      resultsLevel: this.#context.resultLevels.told,
      expiriesLevel: this.#context.expiryLevels.told,
      space: message.kind === "heartbeat-ack" ? this.#context.space.reportFor(group) : undefined,
      forwarded: proposed?.sharesVote && forwardedAmong(proposed.origins, this.#context),
    });
    if (message.kind === "accept") this.#late?.onAccept(message, clock.nowMs());
    for (const member of to) this.#post(member, message, payload);
  }

  /** Sends messages whose writes are on disk. */
  send(envelopes: readonly Envelope[]): void {
    for (const { to, message } of envelopes)
      this.#post(to, message, encodePeer(this.#context.group, message));
  }

  sendSnapshot(to: NodeId, message: SnapshotMessage): void {
    const payload = encodeSnapshotMessage(this.#context.group, message);
    const link = this.#countedLink(to, payload);
    if (link === undefined) return;
    const priority = message.kind === "chunk" ? "background" : "prompt";
    this.#context.transport.sendMessage(link, payload, undefined, priority);
  }

  /** Sends an empty packet. The port is unreachable if the member's process has died. */
  probe(member: NodeId): void {
    const link = this.#context.peers.linkTo(member);
    if (link !== undefined) this.#context.transport.ping(link);
  }

  /** Wakes the group at the other members. */
  sendWake(): void {
    this.sendQuiescence(BALLOT_ZERO, slot(0));
  }

  /** Tells the other members that the group is quiescing. */
  sendQuiescence(ballot: Ballot, chosen: Slot): void {
    const { transport, groupRoster, peers } = this.#context;
    const payload = encodeQuiescence({ group: this.#context.group, ballot, chosen });
    for (const { id } of groupRoster.members) {
      const link = peers.linkTo(id);
      if (link !== undefined) transport.sendMessage(link, payload);
    }
  }

  /** Whether this slot's Accept is in flight to the member, in which case a page would duplicate it. */
  isComing(to: NodeId, ballot: Ballot, wanted: Slot): boolean {
    const { transport, peers, group } = this.#context;
    const [link, firstInGrace] = [peers.linkTo(to), this.#late?.firstInGrace()];
    // Without a grace period, the next tick withdraws it.
    if (link === undefined || firstInGrace === undefined || wanted < firstInGrace) return false;
    return transport.isOnItsWay(link, { channel: group, epoch: ballot, position: wanted });
  }

  /**
   * Stops retransmitting messages about old ballots, and about chosen slots after their grace. A member that lacks a
   * slot fetches it.
   */
  withdraw({ promised, chosen }: Pick<ReplicaView, "promised" | "chosen">): void {
    const { transport, groupRoster, peers, group, clock } = this.#context;
    this.#late?.expire(clock.nowMs());
    for (const { id } of groupRoster.members) {
      const link = peers.linkTo(id);
      if (link === undefined) continue;
      const position = Math.min(chosen, this.#late?.firstInGrace() ?? chosen);
      transport.withdraw(link, { channel: group, epoch: promised, position });
    }
  }

  #post(to: NodeId, message: Message, payload: Uint8Array): void {
    const { transport, vouching, self } = this.#context;
    if (this.#agreement.isSetAside || (!vouching.mayVote && !LEARNING.has(message.kind))) return;
    const link = this.#countedLink(to, payload);
    if (link === undefined) return;
    // The leader's reply makes up for a lost vote, so that is not worth an acknowledgment.
    const isSharedVote = message.kind === "accepted" && nodeOf(message.ballot) === self;
    if (message.kind === "heartbeat" || message.kind === "heartbeat-ack" || isSharedVote)
      transport.sendDatagram(link, payload);
    else transport.sendMessage(link, payload, subjectOf(this.#context.group, message));
  }

  /** The link to a member, if there is one. Counts the payload as sent or unsent accordingly. */
  #countedLink(to: NodeId, payload: Uint8Array): LinkId | undefined {
    const { counters, peers } = this.#context;
    const link = peers.linkTo(to);
    if (link === undefined) counters.trafficWith(to).unsent++;
    else counters.trafficWith(to).sentBytes += payload.length;
    return link;
  }
}

/**
 * The key that the transport uses to cancel a message and to deduplicate messages in flight. Members re-request large
 * pages that are late, so all pages share a subject and only one is in flight at a time. A range is requested only
 * once, so its page needs no subject.
 */
function subjectOf(channel: GroupId, message: Message): Withdrawable | undefined {
  switch (message.kind) {
    case "accept":
      return { channel, epoch: message.ballot, position: message.slot };
    case "promise":
      return { channel, epoch: message.ballot, position: Number.POSITIVE_INFINITY };
    case "chosen":
      if (message.end !== undefined) return undefined;
      return { channel, epoch: Number.POSITIVE_INFINITY, position: Number.POSITIVE_INFINITY };
    default:
      return undefined;
  }
}
