import { assert } from "../../../core/base/assert.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import type { Address } from "../../../core/base/seams.ts";
import { isIpAddress, isLoopback } from "../../../core/base/text/endpoint-text.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { Credentials, Remote } from "../../../core/transport/handshake/keyring.ts";
import type { HostNames } from "../../../core/transport/host-names.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import type { PeerLocation } from "../../../core/wire/members/announcement-codec.ts";
import { encodeHello } from "../../../core/wire/members/hello-codec.ts";
import type { PeerHello } from "../../../core/wire/members/hello-messages.ts";
import type { PinnedKeys } from "../keys/pinned-keys.ts";
import type { NodeBase } from "../replica/context.ts";
import type { PeerDisks, PeerRefusal } from "./peer-disks.ts";
import { PeerRoute } from "./peer-route.ts";

/** The retry interval for connecting to an unresponsive member. */
const RECONNECT_MS = 200;
/** The retry interval when a member's address or key is unknown. */
const UNREACHABLE_MS = 1_000;
/** If both sides dialed, the redundant link is normally closed before the other one is this old. */
const SURPLUS_MS = 1_000;
/** The lower id renews a link. The higher one does so after this long, because the other may run an older version. */
const RENEWAL_DELAY_MS = 600;
/** An unanswered handshake gives way to a newly learned address after this long. A distant member answers sooner. */
const REDIRECT_MS = 500;

/** The links to another member. */
interface Peer {
  readonly id: NodeId;
  /** The nonce of the connected peer process. Its links are closed when a different process connects. */
  nonce: Uint8Array | undefined;
  /** Established links: the one that this side opened, and the one that the peer opened. */
  outgoing: LinkId | undefined;
  incoming: LinkId | undefined;
  /** An outgoing handshake in progress. */
  dialing: LinkId | undefined;
  dialedMs: number;
  redialAtMs: number;
  readonly route: PeerRoute;
  /** The far end of the latest authenticated link. */
  location: PeerLocation | undefined;
  /** The first tick since `outgoing` came up. */
  outgoingSinceMs: number | undefined;
  /** A link that is used only until its replacement is up, and the time to start dialing the replacement. */
  retiring: { readonly link: LinkId; readonly dialAtMs: number } | undefined;
}

type Context = Pick<NodeBase, "identity" | "roster" | "transport">;

export type PeerVerdict =
  | { readonly kind: "welcome"; readonly reply: PeerHello; readonly replaces: readonly LinkId[] }
  | Exclude<PeerRefusal, { readonly kind: "amnesia" }>;

/** The hello is from a process that has been restarted since. */
interface Outdated {
  readonly kind: "outdated";
}

/** Maintains one link to each other member. Either side may open it. */
export class PeerLinks {
  readonly #context: Context;
  readonly #disks: PeerDisks;
  readonly #names: HostNames;
  /** Absent when links are unencrypted, in which case members are not authenticated. */
  readonly #pins: PinnedKeys | undefined;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #byLink = new Map<LinkId, Peer>();
  /** The roster's change count when the links were last updated. */
  #rosterChanges: number | undefined;

  constructor(context: Context, disks: PeerDisks, names: HostNames, pins: PinnedKeys | undefined) {
    this.#context = context;
    this.#disks = disks;
    this.#names = names;
    this.#pins = pins;
    this.followRoster();
  }

  /** Call after a roster change. Disconnects removed members, and peers whose disk belongs to no member. */
  followRoster(): void {
    const { identity, roster } = this.#context;
    if (roster.changes === this.#rosterChanges) return;
    this.#rosterChanges = roster.changes;
    for (const { id } of roster.members) if (id !== identity.node) this.#peerOf(id);
    for (const peer of this.#peers.values()) {
      const isForeign = this.#disks.forgetForeign(peer.id);
      if (!isForeign && !roster.isRemoved(peer.id)) continue;
      for (const link of [peer.incoming, peer.outgoing, peer.dialing]) {
        if (link !== undefined) this.#close(link, peer);
      }
    }
  }

  /** The established link to a member, preferring the one opened by the lower id. */
  linkTo(node: NodeId): LinkId | undefined {
    const peer = this.#peers.get(node);
    if (peer === undefined) return undefined;
    return this.#context.identity.node < node
      ? (peer.outgoing ?? peer.incoming)
      : (peer.incoming ?? peer.outgoing);
  }

  /** Whether the member is connected with its current key, rather than an old key that is about to expire. */
  hasLastingKey(node: NodeId): boolean {
    const key = this.#pins?.keyOf(node);
    if (key === undefined) return true;
    const link = this.linkTo(node);
    const remote = link === undefined ? undefined : this.#context.transport.remoteOf(link);
    return remote?.kind === "node" && equalBytes(remote.key, this.#context.roster.keyOf(node) ?? key);
  }

  /** The member on this link. Undefined for clients, and while the member's identity is being persisted. */
  memberOf(link: LinkId): NodeId | undefined {
    const peer = this.#byLink.get(link);
    return peer === undefined || this.#disks.isPending(peer.id) ? undefined : peer.id;
  }

  /** Like `memberOf`, but also works while the member's identity is being persisted. */
  provenMemberOf(link: LinkId): NodeId | undefined {
    return this.#byLink.get(link)?.id;
  }

  /** Where this node has links to members with host names. A configured IP address is never second-guessed. */
  get locations(): readonly PeerLocation[] {
    return (this.#pins?.members ?? [])
      .filter(({ id, address }) => !isIpAddress(address.host) && this.linkTo(id) !== undefined)
      .flatMap(({ id }) => this.#peers.get(id)?.location ?? []);
  }

  /** The IP address at which this node last found a member, if it knows one. */
  ipOf({ id, address }: Pick<Member, "id" | "address">): string | undefined {
    const located = isIpAddress(address.host) ? undefined : this.#peers.get(id)?.location?.ip;
    return located ?? this.#names.at(address)?.host;
  }

  /** Call once a member's link from this address is up and authenticated. */
  onLocated({ node, startCount }: PeerHello, from: Address): void {
    const peer = this.#peerOf(node);
    peer.location = { node, ip: from.host, startCount };
    peer.route.onLinked(peer.location);
  }

  /** Takes another member's `locations` as addresses to try. */
  onReported(from: NodeId, locations: readonly PeerLocation[]): void {
    const isLocal = (host = ""): boolean => isLoopback({ host, port: 0 }) || host.includes("%");
    const isNeighbor = isLocal(this.#peers.get(from)?.location?.ip);
    for (const location of locations) {
      const { node, ip } = location;
      if (node === this.#context.identity.node || this.#pins?.keyOf(node) === undefined) continue;
      // Loopback and link-local addresses mean something else on another machine.
      if (isNeighbor || !isLocal(ip)) this.#peerOf(node).route.onReported(location);
    }
  }

  /** Closes the links whose key is no longer that of a member. */
  closeUntrusted(): void {
    for (const peer of this.#peers.values()) {
      this.#closeUnproven(peer);
      // A rejection from this peer could stop this node.
      if (peer.dialing !== undefined && this.#credentialsFor(peer.id) === "missing")
        this.#close(peer.dialing, peer);
    }
  }

  /** Dials every disconnected member, and closes links that the peer has abandoned. */
  tick(nowMs: number): void {
    const { identity, roster, transport } = this.#context;
    for (const { id, address } of (this.#pins ?? roster).members) {
      if (id === identity.node) continue;
      const peer = this.#peerOf(id);
      this.#closeAbandoned(peer, nowMs);
      this.#closeUnproven(peer);
      this.#closeOutdated(peer);
      const isRenewing = peer.retiring !== undefined && nowMs >= peer.retiring.dialAtMs;
      if (!isRenewing && this.linkTo(id) !== undefined) continue;
      if (peer.route.hasNews && nowMs - peer.dialedMs >= REDIRECT_MS) {
        if (peer.dialing !== undefined) this.#close(peer.dialing, peer);
        peer.redialAtMs = nowMs;
      }
      if (peer.dialing !== undefined || nowMs < peer.redialAtMs) continue;
      const at = peer.route.next(address);
      const credentials = this.#credentialsFor(id);
      if (at === undefined || credentials === "missing") {
        peer.redialAtMs = nowMs + UNREACHABLE_MS;
        continue;
      }
      peer.dialedMs = nowMs;
      peer.dialing = transport.connect(at, encodeHello(this.#disks.helloTo(id)), nowMs, credentials);
      this.#byLink.set(peer.dialing, peer);
    }
  }

  /** Replaces a member's link without interruption. Does nothing for other links. */
  renew(link: LinkId, nowMs: number): void {
    const peer = this.#byLink.get(link);
    if (peer === undefined) return;
    peer.retiring ??= {
      link,
      dialAtMs: nowMs + (this.#context.identity.node < peer.id ? 0 : RENEWAL_DELAY_MS),
    };
  }

  /** Accepts or rejects a member's hello. `remote` is the peer identity that the handshake verified. */
  judge(hello: PeerHello, remote?: Remote): PeerVerdict {
    const refusal = this.#disks.judge(hello, remote);
    // A replayed hello must not stop this node, so `onUp` repeats the check for lost promises.
    if (refusal !== undefined && refusal.kind !== "amnesia") return refusal;
    const replaces = this.#staleLinks(this.#peerOf(hello.node), hello, false);
    return { kind: "welcome", reply: this.#disks.helloTo(hello.node), replaces };
  }

  /** Call when an incoming or outgoing handshake completes. */
  onUp(link: LinkId, hello: PeerHello, initiator: boolean): PeerRefusal | Outdated | undefined {
    const peer = this.#peerOf(hello.node);
    if (initiator && this.#byLink.get(link) !== peer) {
      const message = `${this.#context.roster.nameOf(hello.node)} responded, but a different node was expected`;
      return { kind: "refused", code: "unknown_node", message };
    }
    const { transport } = this.#context;
    const disks = this.#disks;
    if (disks.isOfEarlierStart(hello)) return { kind: "outdated" };
    const refusal = disks.judge(hello, transport.remoteOf(link));
    if (refusal !== undefined) return refusal;
    // Two hellos of one peer may both have been accepted before either link was proven.
    for (const stale of this.#staleLinks(peer, hello, initiator))
      if (stale !== link) this.#close(stale, peer);
    if (peer.retiring !== undefined) this.#close(peer.retiring.link, peer);
    if (initiator) {
      peer.dialing = undefined;
      peer.outgoing = link;
      peer.outgoingSinceMs = undefined;
    } else {
      peer.incoming = link;
    }
    assert(peer.incoming !== peer.outgoing, "only one side has opened a link");
    disks.onUp(hello);
    disks.bootstrap.learn(hello);
    peer.nonce = hello.nonce;
    this.#byLink.set(link, peer);
    this.#closeSurplus(peer);
    return undefined;
  }

  onDown(link: LinkId, nowMs: number): NodeId | undefined {
    const peer = this.#byLink.get(link);
    if (peer === undefined) return undefined;
    if (link === peer.dialing) peer.route.onFailed();
    this.#detach(link, peer);
    peer.redialAtMs = nowMs + RECONNECT_MS;
    return peer.id;
  }

  /** Closes all links, so that no member keeps waiting for this node. */
  closeAll(): void {
    for (const peer of this.#peers.values()) {
      for (const link of [peer.incoming, peer.outgoing, peer.dialing]) {
        if (link !== undefined) this.#close(link, peer);
      }
    }
  }

  #peerOf(id: NodeId): Peer {
    const known = this.#peers.get(id);
    if (known !== undefined) return known;
    const peer: Peer = {
      id,
      nonce: undefined,
      outgoing: undefined,
      incoming: undefined,
      dialing: undefined,
      dialedMs: 0,
      redialAtMs: 0,
      route: new PeerRoute(this.#names),
      location: undefined,
      outgoingSinceMs: undefined,
      retiring: undefined,
    };
    this.#peers.set(id, peer);
    return peer;
  }

  /** Undefined when links are unencrypted. */
  #credentialsFor(node: NodeId): Credentials | "missing" | undefined {
    const pins = this.#pins;
    if (pins === undefined) return undefined;
    const key = pins.keyOf(node);
    return key === undefined ? "missing" : { kind: "node", key };
  }

  /** Closes links that were opened with a key that is no longer valid. */
  #closeUnproven(peer: Peer): void {
    const { transport } = this.#context;
    const pins = this.#pins;
    if (pins === undefined) return;
    for (const link of [peer.incoming, peer.outgoing]) {
      if (link === undefined || pins.problem(peer.id, transport.remoteOf(link)) === undefined) continue;
      this.#close(link, peer);
    }
  }

  /** Closes links to an older node that connected before this node applied the new cluster version. */
  #closeOutdated(peer: Peer): void {
    if (this.#disks.versionOf(peer.id) >= this.#disks.clusterVersion) return;
    for (const link of [peer.incoming, peer.outgoing]) if (link !== undefined) this.#close(link, peer);
  }

  /** The links that this hello replaces: all of an earlier process of the peer, or the one in the same direction. */
  #staleLinks(peer: Peer, hello: PeerHello, initiator: boolean): readonly LinkId[] {
    const isNewLife = peer.nonce !== undefined && !equalBytes(peer.nonce, hello.nonce);
    const sameDirection = initiator ? peer.outgoing : peer.incoming;
    const stale = isNewLife ? [peer.incoming, peer.outgoing] : [sameDirection];
    return stale.filter((link) => link !== undefined);
  }

  /** If both sides dialed at the same time, the one with the higher id closes its link. */
  #closeSurplus(peer: Peer): void {
    if (peer.incoming === undefined || this.#context.identity.node < peer.id) return;
    for (const surplus of [peer.outgoing, peer.dialing]) {
      if (surplus !== undefined) this.#close(surplus, peer);
    }
  }

  /**
   * Closes our link to a higher-id member that keeps its own link open. That member abandoned ours before dialing, perhaps
   * while this process was paused. Messages on it are lost, and nothing else may ever detect that.
   */
  #closeAbandoned(peer: Peer, nowMs: number): void {
    if (peer.outgoing === undefined) return;
    peer.outgoingSinceMs ??= nowMs;
    if (peer.incoming !== undefined && nowMs - peer.outgoingSinceMs >= SURPLUS_MS)
      this.#close(peer.outgoing, peer);
  }

  #close(link: LinkId, peer: Peer): void {
    this.#detach(link, peer);
    this.#context.transport.close(link);
  }

  #detach(link: LinkId, peer: Peer): void {
    assert((this.#byLink.get(link) ?? peer) === peer, "a link belongs to one member");
    this.#byLink.delete(link);
    if (peer.retiring?.link === link) peer.retiring = undefined;
    if (peer.dialing === link) peer.dialing = undefined;
    if (peer.outgoing === link) peer.outgoing = undefined;
    if (peer.incoming === link) peer.incoming = undefined;
  }
}
