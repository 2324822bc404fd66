// Which nodes an encrypted node trusts (I51). Removed nodes and former admins keep the cluster key, so only a key in the
// membership grants access. A node that was away has an outdated membership, and has two ways to a newer one:
//
// - Any member that it knows announces its own. Announcements decide only who gets a link, and where it is dialed. They
//   are not passed on, and never reach Paxos or the roster.
// - If too few of those members are left, the node is *isolated*, and fetches the log from *strangers*: peers that it does
//   not know. Their links are kept here and not in `PeerLinks`, so no other part can send them anything by accident.
//
// PROTOCOL.md, "Which nodes are trusted", has the argument and the limits.

import { NOBODY, type NodeId, ROOT_GROUP } from "../../../core/base/ids.ts";
import type { Address } from "../../../core/base/seams.ts";
import type { Member, Membership } from "../../../core/paxos/membership/membership.ts";
import { memberOf, wasRemoved } from "../../../core/paxos/membership/membership-step.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import {
  encodeAnnouncement,
  type MembershipAnnouncement,
} from "../../../core/wire/members/announcement-codec.ts";
import type { PeerHello } from "../../../core/wire/members/hello-messages.ts";
import { encodePeer } from "../../../core/wire/members/peer-codec.ts";
import type { PinnedKeys } from "../access/pinned-keys.ts";
import type { Consensus } from "../consensus.ts";
import type { NodeContext } from "../node-context.ts";
import type { PeerLinks } from "./peer-links.ts";

/** A node is isolated after this long out of contact. A restart or an election takes less. */
export const ISOLATION_MS = 5_000;
/** How often an isolated node polls unknown peers for their log position. */
const PROBE_MS = 250;

type Context = Pick<NodeContext, "self" | "roster" | "transport" | "log">;

/** Keeps the pinned keys current, and manages links to unknown peers. */
export class PeerTrust {
  readonly #context: Context;
  readonly #consensus: Pick<Consensus, "view">;
  readonly #peers: PeerLinks;
  readonly #pins: PinnedKeys;
  /** Each member's latest announcement, and the link it arrived on. */
  readonly #received = new Map<NodeId, MembershipAnnouncement & { readonly link: LinkId }>();
  /** The link over which each member was sent the current roster. */
  readonly #sent = new Map<NodeId, LinkId>();
  readonly #strangers = new Map<NodeId, LinkId>();
  /** The newest of this node's membership and the announced ones. */
  #newest: Membership;
  #rosterChanges: number | undefined;
  #outOfContactSinceMs: number | undefined;
  #isIsolated = false;
  #probedMs = Number.NEGATIVE_INFINITY;

  constructor(context: Context, consensus: Pick<Consensus, "view">, peers: PeerLinks, pins: PinnedKeys) {
    this.#context = context;
    this.#consensus = consensus;
    this.#peers = peers;
    this.#pins = pins;
    this.#newest = context.roster.membership;
    this.followRoster();
  }

  /** Links to unknown peers. Empty unless this node is isolated. */
  get strangers(): ReadonlyMap<NodeId, LinkId> {
    return this.#strangers;
  }

  /** The nodes that may have joined since the membership in this node's log. */
  get newcomers(): readonly NodeId[] {
    const { nextNodeId } = this.#context.roster.membership;
    const ids = [...this.#pins.members.map(({ id }) => id), ...this.#strangers.keys()];
    return ids.filter((id) => id >= nextNodeId);
  }

  strangerAt(link: LinkId): NodeId | undefined {
    for (const [node, its] of this.#strangers) if (its === link) return node;
    return undefined;
  }

  admitsStranger(node: NodeId): boolean {
    return this.#isIsolated && node >= this.#newest.nextNodeId;
  }

  /** Keeps or closes an unknown peer's link after the handshake. */
  onStrangerUp(node: NodeId, link: LinkId): void {
    const { transport, log } = this.#context;
    if (!this.admitsStranger(node)) return transport.close(link);
    const former = this.#strangers.get(node);
    if (former === undefined) log("warning", "catching_up_from_unknown_node", { node_id: node });
    else transport.close(former);
    this.#strangers.set(node, link);
  }

  /** Two members that both have new IP addresses find each other only through a third, so all are told of this one's. */
  onMemberUp(hello: PeerHello, from: Address): void {
    this.#peers.onLocated(hello, from);
    if (this.#peers.locations.some(({ node }) => node === hello.node)) this.#sent.clear();
    this.#announce();
  }

  onAnnouncement(from: NodeId, link: LinkId, announcement: MembershipAnnouncement): void {
    const last = this.#received.get(from);
    // Messages can arrive out of order, and a restarted member forgets that its membership is settled.
    const isNews = last === undefined || rankOf(announcement) > rankOf(last);
    this.#received.set(from, { ...(isNews ? announcement : last), link });
    this.#updatePins();
    this.#peers.onReported(from, announcement.locations);
  }

  followRoster(): void {
    const { changes, membership } = this.#context.roster;
    if (changes === this.#rosterChanges) return;
    this.#rosterChanges = changes;
    for (const from of this.#received.keys()) if (wasRemoved(membership, from)) this.#received.delete(from);
    this.#updatePins();
    this.#sent.clear();
  }

  /** Sends this node's membership to the members that lack it. */
  #announce(): void {
    const { roster, transport } = this.#context;
    for (const { id } of this.#pins.members) {
      const link = this.#peers.linkTo(id);
      if (link === undefined || link === this.#sent.get(id)) continue;
      const payload = encodeAnnouncement({
        membership: roster.membership,
        settled: roster.isSettled,
        locations: this.#peers.locations,
      });
      if (transport.sendMessage(link, payload)) this.#sent.set(id, link);
    }
  }

  tick(nowMs: number): void {
    this.#announce();
    this.#outOfContactSinceMs = this.#isInContact() ? undefined : (this.#outOfContactSinceMs ?? nowMs);
    this.#isIsolated = nowMs - (this.#outOfContactSinceMs ?? nowMs) >= ISOLATION_MS;
    this.#dropStrangers();
    if (this.#strangers.size > 0 && nowMs - this.#probedMs >= PROBE_MS) this.#probe(nowMs);
  }

  #isInContact(): boolean {
    if (this.#consensus.view.leader !== NOBODY) return true;
    const voters = this.#newest.members.filter(({ role }) => role === "voter");
    const reached = voters.filter(({ id }) => {
      const link = this.#received.get(id)?.link;
      return id === this.#context.self || (link !== undefined && this.#peers.provenMemberOf(link) === id);
    });
    return 2 * reached.length > voters.length;
  }

  /** The answer to an empty fetch has the sender's watermarks, and catch-up continues from those by itself. */
  #probe(nowMs: number): void {
    this.#probedMs = nowMs;
    const { chosen } = this.#consensus.view;
    const fetch = encodePeer(ROOT_GROUP, {
      kind: "fetch",
      from: chosen,
      range: { start: chosen, end: chosen },
    });
    for (const link of this.#strangers.values()) this.#context.transport.sendDatagram(link, fetch);
  }

  #dropStrangers(): void {
    const { transport } = this.#context;
    for (const [node, link] of this.#strangers) {
      if (this.admitsStranger(node) && transport.remoteOf(link) !== undefined) continue;
      this.#strangers.delete(node);
      transport.close(link);
    }
  }

  #updatePins(): void {
    const { roster } = this.#context;
    const ahead = [...this.#received.values()]
      .filter(({ membership }) => membership.epoch > roster.membership.epoch)
      .sort((left, right) => rankOf(right) - rankOf(left));
    const newest = ahead[0]?.membership ?? roster.membership;
    const withNewestKey = (member: Member): Member => ({
      ...member,
      ...memberOf(newest, member.id),
      address: member.address,
    });
    const joined = newest.members.filter(({ id }) => memberOf(roster.membership, id) === undefined);
    // Until a removal is settled, this node may need the removed one's vote to learn of it.
    const isNeeded = ({ id }: Member): boolean =>
      !ahead.some(({ membership, settled }) => settled && wasRemoved(membership, id));
    this.#newest = newest;
    this.#pins.follow([...roster.members.map(withNewestKey), ...joined].filter(isNeeded));
    this.#peers.closeUntrusted();
    this.#dropStrangers();
  }
}

function rankOf({ membership, settled }: MembershipAnnouncement): number {
  return 2 * membership.epoch + (settled ? 1 : 0);
}
