import type { Ballot, GroupId, NodeId, Slot } from "../../base/ids.ts";
import { BALLOT_ZERO, slot } from "../../base/ids.ts";
import type { Clock } from "../../base/seams.ts";
import type { Broadcast, Envelope, ReplicaView } from "../../paxos/effects.ts";
import type { Message } from "../../paxos/messages.ts";
import type { TransportService, Withdrawable } from "../../transport/service.ts";
import { encodePeer } from "../../wire/members/peer-codec.ts";
import { encodeRest } from "../../wire/members/rest-codec.ts";
import { encodeSnapshotMessage, type SnapshotMessage } from "../../wire/members/snapshot-codec.ts";
import type { ClusterClock } from "../cluster-clock.ts";
import type { HomeRest } from "../groups/home-rest.ts";
import type { Agreement } from "./agreement.ts";
import type { PeerLinks } from "./peer-links.ts";
import type { Roster } from "./roster.ts";
import type { EncodedMessage } from "./spare-followers.ts";
import { SpareFollowers } from "./spare-followers.ts";
import type { Vouching } from "./vouching.ts";

/** The messages that rest on no promise of their sender. */
const LEARNING: ReadonlySet<Message["kind"]> = new Set(["fetch", "chosen", "read-index"]);

export interface MailDeps {
  readonly clock: Pick<Clock, "nowMs">;
  readonly transport: Pick<TransportService, "sendDatagram" | "sendMessage" | "withdraw">;
  readonly roster: Pick<Roster, "members">;
  readonly peers: Pick<PeerLinks, "linkTo">;
  readonly agreement: Pick<Agreement, "toTell" | "isSetAside">;
  readonly vouching: Pick<Vouching, "mayVote">;
  readonly time: Pick<ClusterClock, "toldMs">;
  /** Only home has one. */
  readonly rest?: Pick<HomeRest, "onSent"> | undefined;
}

/** Sends the messages of one group to its members. A member without a link misses them, and asks for what it lacks. */
export class PeerSender {
  readonly #group: GroupId;
  readonly #deps: MailDeps;
  readonly spare: SpareFollowers;
  /** One past the highest slot that this process has written to its disk. Heartbeats report it. */
  durableEnd = 0;

  constructor(group: GroupId, deps: MailDeps) {
    this.#group = group;
    this.#deps = deps;
    this.spare = new SpareFollowers(deps.roster, (to, encoded) => this.#post(to, encoded));
  }

  /** The members that have a link to this node. */
  get linked(): readonly NodeId[] {
    const { roster, peers } = this.#deps;
    return roster.members.map(({ id }) => id).filter((id) => peers.linkTo(id) !== undefined);
  }

  /** Sends one message to several members. */
  broadcast({ to, message }: Broadcast): void {
    const { clock, agreement, time, rest } = this.#deps;
    const timeMs = message.kind === "heartbeat" ? time.toldMs : 0;
    const payload = encodePeer(this.#group, message, {
      timeMs,
      state: agreement.toTell(message.kind),
      rests: rest?.onSent(message) ?? false,
      durableEnd: this.durableEnd,
    });
    const encoded = { message, payload };
    const nowMs = clock.nowMs();
    for (const node of to) this.spare.send(node, encoded, nowMs);
  }

  /** Sends messages whose writes are on disk. */
  send(envelopes: readonly Envelope[]): void {
    for (const { to, message } of envelopes)
      this.#post(to, { message, payload: encodePeer(this.#group, message) });
  }

  sendSnapshot(to: NodeId, message: SnapshotMessage): void {
    const link = this.#deps.peers.linkTo(to);
    if (link === undefined) return;
    const urgency = message.kind === "chunk" ? "background" : "prompt";
    this.#deps.transport.sendMessage(link, encodeSnapshotMessage(this.#group, message), undefined, urgency);
  }

  /** Wakes the group at the other members. */
  sendWake(): void {
    this.sendRest(BALLOT_ZERO, slot(0));
  }

  /** Tells the other members that the group falls silent. */
  sendRest(ballot: Ballot, chosen: Slot): void {
    const { transport, roster, peers } = this.#deps;
    const payload = encodeRest({ group: this.#group, ballot, chosen });
    for (const { id } of roster.members) {
      const link = peers.linkTo(id);
      if (link !== undefined) transport.sendMessage(link, payload);
    }
  }

  /** Stops retransmitting messages about chosen slots or old ballots. A member that lacks a slot fetches it. */
  withdraw({ promised, chosen }: Pick<ReplicaView, "promised" | "chosen">): void {
    const { transport, roster, peers } = this.#deps;
    for (const { id } of roster.members) {
      const link = peers.linkTo(id);
      if (link !== undefined)
        transport.withdraw(link, { channel: this.#group, epoch: promised, position: chosen });
    }
  }

  #post(to: NodeId, { message, payload }: EncodedMessage): void {
    const { transport, peers, agreement, vouching } = this.#deps;
    const link = peers.linkTo(to);
    if (link === undefined || agreement.isSetAside) return;
    if (!vouching.mayVote && !LEARNING.has(message.kind)) return;
    if (message.kind === "heartbeat" || message.kind === "heartbeat-ack")
      transport.sendDatagram(link, payload);
    else transport.sendMessage(link, payload, subjectOf(this.#group, message));
  }
}

/**
 * The subject by which the transport withdraws a message and drops repeats that are still in flight. Members ask again
 * for large pages that are late, so pages share a subject whatever their first slot, and only one is in flight at a
 * time.
 */
function subjectOf(channel: GroupId, message: Message): Withdrawable | undefined {
  switch (message.kind) {
    case "accept":
      return { channel, epoch: message.ballot, position: message.slot };
    case "promise":
      return { channel, epoch: message.ballot, position: Number.POSITIVE_INFINITY };
    case "chosen":
      return { channel, epoch: Number.POSITIVE_INFINITY, position: Number.POSITIVE_INFINITY };
    default:
      return undefined;
  }
}
