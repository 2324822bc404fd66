// Which nodes an encrypted node trusts (I51). Removed nodes and former admins keep the cluster key, so only a key in the
// membership grants access. A node that was away has an outdated membership, and has two ways to a newer one:
//
// - Any member that it knows announces its own. Announcements decide only who gets a link, and where it is dialed. They
//   are not passed on, and never reach Paxos or the roster.
// - If too few of those members are left, the node is *isolated*. It cannot tell a new member from an impostor, so it
//   reports the *strangers* that dial it, and an operator approves one. That peer then announces its membership.
//
// PROTOCOL.md, "Which nodes are trusted", has the argument and the limits.

import { copyBytes, equalBytes } from "../../../core/base/bytes.ts";
import { NOBODY, type NodeId } from "../../../core/base/ids.ts";
import { MEMBERS_MAX } from "../../../core/base/limits.ts";
import type { Address } from "../../../core/base/seams.ts";
import type { Member, Membership } from "../../../core/paxos/membership/membership.ts";
import { memberOf, wasRemoved } from "../../../core/paxos/membership/membership-step.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import {
  encodeAnnouncement,
  type MembershipAnnouncement,
} from "../../../core/wire/members/announcement-codec.ts";
import type { PeerHello } from "../../../core/wire/members/hello-messages.ts";
import type { PinnedKeys } from "../keys/pinned-keys.ts";
import type { Consensus } from "../replica/consensus.ts";
import type { NodeBase } from "../replica/context.ts";
import type { PeerLinks } from "./peer-links.ts";

/** A node is isolated after this long out of contact. A restart or an election takes less. */
export const ISOLATION_MS = 5_000;
/** A stranger is forgotten after this long without a hello. A member dials every few seconds. */
const STRANGER_MS = 10_000;

type Context = Pick<NodeBase, "alarms" | "clock" | "log" | "name" | "roster" | "self" | "transport">;

/** Keeps the pinned keys current, and reports the peers that need an operator's approval. */
export class PeerTrust {
  readonly #context: Context;
  readonly #consensus: Pick<Consensus, "view">;
  readonly #peers: PeerLinks;
  readonly #pins: PinnedKeys;
  /** Each member's latest announcement, and the link it arrived on. */
  readonly #received = new Map<NodeId, MembershipAnnouncement & { readonly link: LinkId }>();
  /** The link over which each member was sent the current roster. */
  readonly #sent = new Map<NodeId, LinkId>();
  /** The id that each stranger claims, by its public key in hex. */
  readonly #strangers = new Map<string, { readonly node: NodeId; readonly seenMs: number }>();
  /** The keys that an operator has approved, for ids that no known membership has assigned yet. */
  readonly #approved = new Map<NodeId, Uint8Array>();
  /** The newest of this node's membership and the announced ones. */
  #newest: Membership;
  #rosterChanges: number | undefined;
  #outOfContactSinceMs: number | undefined;

  constructor(context: Context, consensus: Pick<Consensus, "view">, peers: PeerLinks, pins: PinnedKeys) {
    this.#context = context;
    this.#consensus = consensus;
    this.#peers = peers;
    this.#pins = pins;
    this.#newest = context.roster.membership;
    this.followRoster();
  }

  /** The nodes that may have joined since the membership in this node's log. */
  get newcomers(): readonly NodeId[] {
    const { nextNodeId } = this.#context.roster.membership;
    return this.#pins.members.map(({ id }) => id).filter((id) => id >= nextNodeId);
  }

  /** Notes an ignored hello. The sender chooses its id and key, so the number of notes is bounded. */
  onStranger(node: NodeId, key: Uint8Array): void {
    const hex = key.toHex();
    const known = this.#strangers.get(hex);
    const fits = known === undefined ? this.#strangers.size < MEMBERS_MAX : known.node === node;
    if (fits && this.#isUnassigned(node))
      this.#strangers.set(hex, { node, seenMs: this.#context.clock.nowMs() });
  }

  /** Lets the stranger with this key connect as a member, or returns why not. Idempotent. */
  approve(key: Uint8Array): string | undefined {
    const { self, name, log } = this.#context;
    const own = this.#pins.keyOf(self);
    if (own !== undefined && equalBytes(own, key))
      return `this is the key of ${name} itself; use it on the node that has the alarm, or specify the key of another member`;
    if (this.#pins.has(key)) return undefined;
    if (this.#isInContact()) return `${name} is in contact with its cluster, and no member has this key`;
    const stranger = this.#strangers.get(key.toHex());
    if (stranger === undefined)
      return `no new member with this key has tried to connect to ${name}; check the key, and that its node is running and can reach ${name}`;
    log("warning", "peer_approved", { node_id: stranger.node, key: key.toHex() });
    this.#approved.set(stranger.node, copyBytes(key));
    this.#updatePins();
    return undefined;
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
    const isIsolated = nowMs - (this.#outOfContactSinceMs ?? nowMs) >= ISOLATION_MS;
    const { alarms, name } = this.#context;
    for (const [key, { node, seenMs }] of this.#strangers) {
      const isWaiting = nowMs - seenMs < STRANGER_MS && this.#isUnassigned(node);
      if (!isWaiting) this.#strangers.delete(key);
      if (isWaiting && isIsolated) alarms.raise("unknown_peer", approvalAdvice(name, node, key), key);
      else alarms.clear("unknown_peer", key);
    }
  }

  #isUnassigned(node: NodeId): boolean {
    return node >= this.#newest.nextNodeId;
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
    // From now on the membership decides, so an approval cannot outlast a removal.
    for (const node of this.#approved.keys()) if (!this.#isUnassigned(node)) this.#approved.delete(node);
    this.#pins.follow([...roster.members.map(withNewestKey), ...joined].filter(isNeeded), this.#approved);
    this.#peers.closeUntrusted();
  }
}

function approvalAdvice(name: string, stranger: NodeId, key: string): string {
  return (
    `the peers of ${name} may have been replaced: it reaches no quorum, and an unknown node claims to be member ${stranger}. ` +
    `If 'kvadm member key' on a current member prints this key, run as root on ${name}: kvadm member trust ${key}`
  );
}

function rankOf({ membership, settled }: MembershipAnnouncement): number {
  return 2 * membership.epoch + (settled ? 1 : 0);
}
