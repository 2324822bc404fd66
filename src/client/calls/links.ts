import type { Bounds } from "../../core/base/bounds.ts";
import { EMPTY_BYTES, equalBytes } from "../../core/base/bytes.ts";
import { ELECTION_TIMEOUT_MS, MESSAGE_BYTES_MAX } from "../../core/base/limits.ts";
import type { Address, Clock, Crypto, Lookup, Network, Random, Timers } from "../../core/base/seams.ts";
import { isLoopback, isUrl } from "../../core/base/text/endpoint-text.ts";
import type { ClusterTime } from "../../core/calls/cluster-time.ts";
import { RTT_INITIAL_MS } from "../../core/transport/delivery/rtt.ts";
import { type Silence, silenceText } from "../../core/transport/echo.ts";
import { HINT, hintText, isOfOtherCluster } from "../../core/transport/handshake/hint.ts";
import type { Credentials } from "../../core/transport/handshake/keyring.ts";
import { HostNames } from "../../core/transport/host-names.ts";
import { DATAGRAM_BYTES_SAFE } from "../../core/transport/packets/packet.ts";
import type {
  DownReason,
  HelloVerdict,
  LinkHandler,
  LinkId,
  TransportFactory,
  TransportService,
} from "../../core/transport/service.ts";
import { decodeReply, encodeRequest } from "../../core/wire/client-codec.ts";
import { decodeHelloReply, encodeHello } from "../../core/wire/members/hello-codec.ts";
import type { AnswerOf, Reply } from "../../core/wire/reply-messages.ts";
import type { Directory, KnownNode } from "./directory.ts";
import { NodeTimeouts, PRESSING } from "./node-timeouts.ts";
import { OwnCluster, type Welcome } from "./own-cluster.ts";

const LINKS_MAX = 1024;
/** Keep-alives are sent at a third of this interval. They are the main cost of an idle client to a node. */
export const IDLE_TIMEOUT_MS = 15_000;
const STUCK_TIMEOUT_MS = 5_000;
/** The delay before reconnecting to an unresponsive node. */
const REOPEN_MS = 200;
/** The delay before retrying a failed host name lookup. */
const UNKNOWN_HOST_MS = 1_000;
const UNRESOLVED = {
  kind: "network",
  text: "has a host name for which no name server has answered",
} as const;
/** A node that has refused this client is not tried again before this, since it would probably refuse again. */
const REFUSED_MS = 2_000;
/** How long to wait before sending to a link whose queue was full. */
const FULL_MS = 10;
/** A new client avoids connected sockets for this long. The first takes 15 ms, which a short command should not pay. */
const UNCONNECTED_MS = 500;
/** How long the first calls wait for endpoints that may belong to another cluster. */
const ENDPOINT_CHECK_MS = 250;
const OTHER_CLUSTER =
  "belongs to another cluster, not the one this client was using; if you replaced the cluster intentionally, restart the client";
const RESTORED_CLUSTER =
  "belongs to a restored cluster, which this client uses once it has a leader and the old one is gone";
/** These replies do not suggest that the cluster has been bootstrapped. */
const BEFORE_BOOTSTRAP: ReadonlySet<Reply["body"]["kind"]> = new Set(["failure", "pong", "status"]);
/** No attempt has this id. */
const PROBE_ID = 0;
const PROBE = encodeRequest({ kind: "ping", id: PROBE_ID });
/** A burst of requests is flushed in batches of this size. */
const PART = 64;
/**
 * The length of a burst's first part. It is short for reads, because the node is idle until it arrives. Changes gain
 * more from sharing a commit.
 */
const FIRST_READS = 32;
const FIRST_CHANGES = 96;

export interface ClientSystem {
  readonly network: Network;
  readonly openTransport: TransportFactory;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly crypto: Crypto;
  /** BOUNDS by default. */
  readonly bounds?: Bounds | undefined;
  /** Reports a problem for which the application has no handler. */
  readonly warn?: (message: string) => void;
  /** Absent where hosts are IP addresses only. */
  readonly lookup?: Lookup;
  /** The key for an encrypted cluster. Without it the links are unencrypted. */
  readonly credentials?: Credentials | undefined;
  /** How the caller can pass a key, for the error of a client that has none. */
  readonly keyAdvice?: string | undefined;
  /** Reads the key again, after a node has refused it. Undefined if that fails. */
  readonly readCredentials?: (() => Credentials | undefined) | undefined;
}

/** Receives the events of the links. */
export interface LinksHandler {
  /** `bytes` is the size of the encoded reply. */
  onReply(reply: Reply, node: KnownNode, bytes: number): void;
  /** Called just before the requests from this event loop iteration are sent. */
  onFlush(): void;
  /** The links need a tick by `dueMs`. Returns when the next one comes. */
  planTick(dueMs: number, nowMs: number): number;
  /** A link came up, so queued requests can be sent. */
  onOpen(): void;
  /** A restored cluster has replaced the one that this client has used. No link is up. */
  onRestored(): void;
  /** The link to `node` closed, and its pending responses are lost. */
  onLost(node: KnownNode): void;
}

export interface LinksOptions {
  readonly directory: Directory;
  readonly time: ClusterTime;
  readonly handler: LinksHandler;
}

/** Manages the client's socket and its links to nodes. */
export class Links implements LinkHandler {
  readonly #directory: Directory;
  readonly #time: ClusterTime;
  readonly #handler: LinksHandler;
  readonly #system: ClientSystem;
  readonly #transport: TransportService;
  readonly #byLink = new Map<LinkId, KnownNode>();
  readonly #names: HostNames;
  /** Links established before bootstrap, whose welcome message did not identify a history. */
  readonly #early = new Set<LinkId>();
  readonly #connectFromMs: number;
  readonly #cluster = new OwnCluster();
  /** Configured endpoints that the first welcome did not list as members, until they respond or fail. */
  readonly #unchecked = new Set<KnownNode>();
  #checkUntilMs = 0;
  #credentials: Credentials | undefined;
  #isFlushDue = false;
  #requestsOfPass = 0;
  /** The reason of the last node that refused this client. */
  lastRefusal: string | undefined;
  /** The code of a call that fails because all nodes refuse this client. */
  refusalCode: "forbidden" | "foreign_cluster" = "forbidden";
  /** Set if the configured endpoints lead to two clusters. It is then unknown which one the caller means. */
  ambiguity: string | undefined;

  constructor(options: LinksOptions, system: ClientSystem) {
    this.#directory = options.directory;
    this.#time = options.time;
    this.#handler = options.handler;
    this.#system = system;
    this.#credentials = system.credentials;
    this.#connectFromMs = system.clock.nowMs() + UNCONNECTED_MS;
    const { network, openTransport, random, crypto } = system;
    this.#names = new HostNames(system.lookup);
    this.#transport = openTransport(
      {
        receiveBufferBytes: network.receiveBufferBytes,
        linksMax: LINKS_MAX,
        messageBytesMax: MESSAGE_BYTES_MAX,
        isSameHost: isLoopback,
        idleTimeoutMs: IDLE_TIMEOUT_MS,
        stuckTimeoutMs: STUCK_TIMEOUT_MS,
      },
      {
        random,
        crypto,
        transmit: (to, datagram) => network.send(to, datagram),
        transmitJoined: network.sendJoined,
        connectTo: (peer, onRefused) => this.#connectTo(peer, onRefused),
        handler: this,
      },
    );
    network.onDatagram((datagram, from) => this.#onDatagram(datagram, from));
  }

  /** Empty until the first welcome. */
  get clusterId(): Uint8Array {
    return this.#cluster.id;
  }

  get count(): number {
    return this.#byLink.size;
  }

  /** Whether a handshake waits at an overloaded node. */
  get isQueueing(): boolean {
    for (const { phase } of this.#byLink.values())
      if (phase.kind === "opening" && phase.isOverloaded) return true;
    return false;
  }

  /** Contacts the endpoints that may belong to another cluster, and returns whether calls must still wait for them. */
  checkEndpoints(nowMs: number): boolean {
    if (this.#unchecked.size === 0) return false;
    const isInTime = nowMs < this.#checkUntilMs;
    for (const node of this.#unchecked) {
      if (node.phase.kind !== "closed") continue;
      if (!isInTime || this.#isMember(node)) this.#unchecked.delete(node);
      else if (node.phase.notBeforeMs <= nowMs) this.open(node);
    }
    return isInTime && this.#unchecked.size > 0;
  }

  #isMember(node: KnownNode): boolean {
    const isListed = (at: Address | undefined): boolean =>
      this.#directory.members.some(({ host, port }) => host === at?.host && port === at.port);
    return isListed(node.address) || isListed(this.#names.at(node.address, () => this.#onNameFound(node)));
  }

  open(node: KnownNode): void {
    const nowMs = this.#system.clock.nowMs();
    const at = this.#names.at(node.address, () => this.#onNameFound(node));
    if (at === undefined) {
      node.obstacle ??= UNRESOLVED;
      node.phase = { kind: "closed", notBeforeMs: nowMs + UNKNOWN_HOST_MS };
      return;
    }
    // A node would reject a mismatched id without reporting its lineage.
    const hello = encodeHello({ kind: "client", clusterId: EMPTY_BYTES });
    const link = this.#transport.connect(at, hello, nowMs, this.#credentials);
    node.phase = { kind: "opening", link, sinceMs: nowMs };
    this.#byLink.set(link, node);
    this.flushSoon();
  }

  /** Queues a message until the end of the event loop iteration. Returns false if the link's queue is full. */
  send(node: KnownNode, link: LinkId, payload: Uint8Array, nowMs: number): boolean {
    if (!this.#transport.sendMessage(link, payload)) {
      node.fullUntilMs = nowMs + FULL_MS;
      return false;
    }
    this.flushSoon();
    return true;
  }

  /**
   * Call after each new request. Long bursts are flushed in batches, so that the node processes one while the client
   * prepares the next.
   */
  onRequest(changes: boolean): void {
    this.flushSoon();
    const further = ++this.#requestsOfPass - (changes ? FIRST_CHANGES : FIRST_READS);
    if (further >= 0 && further % PART === 0) this.#transport.flush(this.#system.clock.nowMs());
  }

  flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#system.timers.soon(() => {
      this.#handler.onFlush();
      this.#isFlushDue = false;
      this.#requestsOfPass = 0;
      this.#flush(this.#system.clock.nowMs());
    });
  }

  tick(nowMs: number): void {
    this.#transport.tick(nowMs);
    this.#flush(nowMs);
  }

  #flush(nowMs: number): void {
    this.#transport.flush(nowMs);
    this.#transport.expectTick(this.#handler.planTick(this.#transport.tickDueMs(), nowMs));
  }

  /** Probes the links that have been quiet while an answer is due, and gives up on the silent ones. */
  watchSilence(nowMs: number): void {
    const streamMs = this.#system.network.stream?.delayMs ?? 0;
    for (const node of this.#directory.nodes()) {
      if (node.phase.kind !== "up" || node.outstanding === 0) continue;
      const { link } = node.phase;
      const limits = node.timeouts.limits(node.outstanding > node.longPolls, node.quietSinceMs);
      const { probeMs, silenceMs } = limits;
      const quietMs = nowMs - node.quietSinceMs;
      const stats = this.#transport.stats(link);
      const rttMs = stats?.rttMs || RTT_INITIAL_MS;
      // No other node can help before the members suspect the leader too, and a new link would add to its load.
      const leaderMs = node === this.#directory.leader ? ELECTION_TIMEOUT_MS : 0;
      if (quietMs >= Math.max(silenceMs, leaderMs, 8 * rttMs) + streamMs) {
        this.#giveUp(node, link);
      } else if (quietMs >= probeMs && nowMs - node.probedMs >= probeMs) {
        // The transport retransmits unacknowledged data.
        if (stats?.queuedBytes === 0) this.send(node, link, PROBE, nowMs);
        // A node that has acknowledged the request has woken the others itself.
        else if (limits === PRESSING) this.#alertAnother(node, nowMs);
        node.probedMs = nowMs;
      }
    }
  }

  /** The time of the next probe, if every node with pending requests is known to be busy. */
  probeDueMs(nowMs: number): number | undefined {
    let untilMs: number | undefined;
    for (const { outstanding, timeouts, quietSinceMs } of this.#byLink.values()) {
      if (outstanding === 0) continue;
      if (!timeouts.isBusy(nowMs)) return undefined;
      const probeMs = quietSinceMs + timeouts.limits(true, nowMs).probeMs;
      untilMs = Math.min(probeMs, untilMs ?? probeMs);
    }
    return untilMs ?? nowMs;
  }

  /** Whether a request of this size may still be on its way. A probe would overtake it if it needs several packets. */
  mayBeSending({ phase, obstacle }: KnownNode, bytes: number): boolean {
    if (phase.kind !== "up" || obstacle !== undefined || bytes < DATAGRAM_BYTES_SAFE) return false;
    return (this.#transport.stats(phase.link)?.queuedBytes ?? 0) >= bytes;
  }

  /** The shortest recent round trip to a node; 0 without a link, or while the node reports that requests must wait. */
  distanceMs({ phase, timeouts }: KnownNode): number {
    if (phase.kind !== "up" || timeouts.isBusy(this.#system.clock.nowMs())) return 0;
    return this.#transport.stats(phase.link)?.smallestRttMs ?? 0;
  }

  /** Asks the node which attempts it still holds, unless it was asked just now. */
  probe(node: KnownNode, nowMs: number): void {
    if (node.phase.kind !== "up" || nowMs - node.probedMs < node.timeouts.limits(true, nowMs).probeMs) return;
    node.probedMs = nowMs;
    this.send(node, node.phase.link, PROBE, nowMs);
  }

  /** Reports this client's backlog to the nodes processing its requests, so that they can alert operators. */
  reportOverload(overloadedBy: string, nowMs: number): void {
    const report = encodeRequest({ kind: "ping", id: PROBE_ID, overloadedBy });
    for (const [link, node] of this.#byLink)
      if (node.outstanding > node.longPolls) this.send(node, link, report, nowMs);
  }

  /** Call after this process was paused. The pause does not count as node silence, as responses may be unread. */
  forgiveSilence(pauseMs: number, nowMs: number): void {
    const moved = (sinceMs: number): number => Math.min(nowMs, sinceMs + pauseMs);
    for (const node of this.#directory.nodes()) {
      node.quietSinceMs = moved(node.quietSinceMs);
      if (node.phase.kind === "opening") node.phase = { ...node.phase, sinceMs: moved(node.phase.sinceMs) };
    }
  }

  close(): void {
    for (const link of this.#byLink.keys()) this.#transport.close(link);
    this.#byLink.clear();
    this.#transport.flush(this.#system.clock.nowMs());
    this.#system.network.close();
  }

  judge(): HelloVerdict {
    return { kind: "ignore" };
  }

  onUp(link: LinkId, body: Uint8Array): void {
    const node = this.#byLink.get(link);
    if (node === undefined) return;
    const nowMs = this.#system.clock.nowMs();
    const reply = decodeHelloReply(body);
    if (typeof reply === "string" || reply.kind !== "welcome")
      return this.#reject(node, link, "is not a kvd node");
    const isFirst = this.clusterId.length === 0;
    const standing = this.#cluster.onWelcome(reply, node, [...this.#directory.nodes()]);
    // The survivor of a cluster that a restore has replaced has no leader, so it is no alternative. Nor is a restored
    // cluster that answers after the check: by then, it may have replaced the one that answered first.
    const areBothAlive =
      nowMs < this.#checkUntilMs && reply.leader !== undefined && this.#directory.leader !== undefined;
    const isRival =
      standing === "foreign" ? reply.pending === undefined : standing === "candidate" && areBothAlive;
    if (this.#unchecked.delete(node) && isRival)
      this.ambiguity = `${node.endpoint} belongs to another cluster than the other endpoints; specify the endpoints of one cluster`;
    if (standing === "candidate") return this.#reject(node, link, RESTORED_CLUSTER);
    if (standing === "unproven") {
      this.#noteRefusal(
        node,
        `may belong to another cluster: ${reply.pending ?? "its membership is outdated"}`,
      );
      return this.#close(node, link, nowMs + REOPEN_MS);
    }
    if (standing === "foreign") {
      node.refusals++;
      this.refusalCode = "foreign_cluster";
      return this.#reject(node, link, OTHER_CLUSTER);
    }
    if (standing === "successor") {
      this.lastRefusal = undefined;
      this.#handler.onRestored();
    }
    const isOverloaded = node.phase.kind === "opening" && node.phase.isOverloaded;
    node.phase = { kind: "up", link };
    node.timeouts = new NodeTimeouts();
    // Even the first notice may be late. Dropping the link for that would cost the node another handshake.
    if (isOverloaded) this.#onWait(node, link, 0);
    node.refusals = 0;
    node.obstacle = undefined;
    node.quietSinceMs = nowMs;
    if (reply.pending !== undefined) this.#early.add(link);
    this.#learn(reply, node, nowMs);
    if (isFirst) {
      this.#checkUntilMs = nowMs + ENDPOINT_CHECK_MS;
      for (const seed of this.#directory.seeds)
        if (seed !== node && !this.#isMember(seed)) this.#unchecked.add(seed);
    }
    if (reply.pending === undefined && reply.epoch !== undefined) this.#reopenEarly();
    this.#handler.onOpen();
  }

  onPayload(link: LinkId, payload: Uint8Array): void {
    const node = this.#byLink.get(link);
    if (node === undefined) return;
    if (payload.length >= DATAGRAM_BYTES_SAFE) node.obstacle = undefined;
    const reply = decodeReply(payload);
    if (typeof reply === "string") {
      this.lastRefusal = `${node.endpoint} sent a reply that this version cannot decode: ${reply}`;
      return;
    }
    const { body } = reply;
    if (body.kind === "failure" && body.failure.code === "forbidden" && this.#takeNewKey()) return;
    if (body.kind === "pong" && reply.id === PROBE_ID) this.#onPong(body, node, link);
    this.#handler.onReply(reply, node, payload.length);
    if (this.#early.has(link) && !BEFORE_BOOTSTRAP.has(body.kind)) this.#reopenEarly();
  }

  onDown(link: LinkId, reason: DownReason, detail: Uint8Array): void {
    const node = this.#byLink.get(link);
    if (node === undefined) return;
    const isForeign = reason === "hint" && isOfOtherCluster(detail, this.clusterId);
    if (reason === "hint" && !isForeign && this.#takeNewKey()) return;
    // A node closes a link that has reached its maximum age, and accepts a new one at once.
    if (reason === "closed_by_peer") return this.#forget(node, link, 0);
    if (reason === "no_answer" || reason === "silent") this.#names.invalidate(node.address);
    if (reason === "refused") this.#noteRefusal(node, `refused: ${refusalText(detail)}`);
    const advice = detail[0] === HINT.encryptedOnly ? this.#system.keyAdvice : undefined;
    if (reason === "hint") this.#noteRefusal(node, `${hintText(detail)}${advice ? `; ${advice}` : ""}`);
    if (isForeign) this.#noteRefusal(node, OTHER_CLUSTER);
    // A node that has just joined or started may not have learned this key yet.
    const isRefusal = reason === "refused" || (reason === "hint" && detail[0] !== HINT.noPrincipalsYet);
    if (isRefusal) node.refusals++;
    if (isRefusal) this.refusalCode = isForeign ? "foreign_cluster" : "forbidden";
    this.#forget(node, link, this.#system.clock.nowMs() + (isRefusal ? REFUSED_MS : REOPEN_MS));
  }

  onRefused(link: LinkId): void {
    const node = this.#byLink.get(link);
    if (node !== undefined) this.#giveUp(node, link);
  }

  onOverloaded(link: LinkId): void {
    const node = this.#byLink.get(link);
    if (node?.phase.kind === "opening") node.phase = { ...node.phase, isOverloaded: true };
  }

  onSilence(link: LinkId, cause: Silence): void {
    const node = this.#byLink.get(link);
    if (node !== undefined) node.obstacle = { kind: "network", text: silenceText(cause) };
  }

  /** The new welcome messages identify the new history. */
  #reopenEarly(): void {
    for (const link of this.#early) {
      const node = this.#byLink.get(link);
      if (node === undefined) continue;
      this.#close(node, link, 0);
      if (node.phase.kind === "closed") this.open(node);
    }
  }

  #reject(node: KnownNode, link: LinkId, text: string): void {
    this.#noteRefusal(node, text);
    this.#close(node, link, this.#system.clock.nowMs() + REFUSED_MS);
  }

  #noteRefusal(node: KnownNode, text: string): void {
    node.obstacle = { kind: "refusal", text };
    this.lastRefusal = `${node.endpoint} ${text}`;
    // Another cluster's node may have taken over the name's former address.
    this.#names.refresh(node.address);
  }

  /**
   * If the key file has a new secret, closes all links, so that their calls are repeated under it. The key of another
   * principal is ignored, because the cluster would not recognize the retries.
   */
  #takeNewKey(): boolean {
    const [old, read] = [this.#credentials, this.#system.readCredentials?.()];
    if (old?.kind !== "principal" || read?.kind !== "principal") return false;
    if (read.id !== old.id || equalBytes(read.secret, old.secret)) return false;
    this.#credentials = read;
    // The refusals concerned the old key, and must not explain a later outage.
    this.lastRefusal = undefined;
    for (const node of this.#directory.nodes()) [node.refusals, node.obstacle] = [0, undefined];
    for (const [link, node] of [...this.#byLink]) this.#close(node, link, 0);
    return true;
  }

  /**
   * Wakes a quiescent cluster, so that its election runs while this client still waits for the silent node. Only the
   * second alert opens a link. By then an overloaded node has sent its notice, and its clients are spared the handshakes.
   */
  #alertAnother(silent: KnownNode, nowMs: number): void {
    const linked = this.#byLink.values().find((node) => node !== silent && node.phase.kind === "up");
    // The response also shows whether the unresponsive node is still the leader.
    if (linked !== undefined) return this.probe(linked, nowMs);
    const other = this.#directory.nextToOpen(nowMs);
    if (other === undefined) return;
    if (silent.probedMs < silent.quietSinceMs) this.#nudge(other);
    else this.open(other);
  }

  #nudge(node: KnownNode): void {
    const send = (at: Address | undefined): void => at && this.#transport.nudge(at);
    send(this.#names.at(node.address, () => send(this.#names.at(node.address))));
  }

  /** Handles a probe response or a wait notice. */
  #onPong({ heldFrom, waitMs }: AnswerOf<"pong">, node: KnownNode, link: LinkId): void {
    if (waitMs !== undefined) return this.#onWait(node, link, waitMs);
    const nowMs = this.#system.clock.nowMs();
    node.held = { atMs: nowMs, from: heldFrom };
    node.timeouts.onProbeAnswered(heldFrom !== undefined, nowMs);
    this.#delayProbes(node, link);
  }

  #onWait(node: KnownNode, link: LinkId, waitMs: number): void {
    node.timeouts.onWaitNotice(waitMs, this.#system.clock.nowMs());
    this.#delayProbes(node, link);
  }

  #delayProbes({ timeouts }: KnownNode, link: LinkId): void {
    const { repeatMs, untilMs } = timeouts.busy;
    this.#transport.expectDelay(link, repeatMs, untilMs);
  }

  #onNameFound(node: KnownNode): void {
    if (node.obstacle === UNRESOLVED) node.obstacle = undefined;
    if (node.phase.kind !== "closed") return;
    if (this.#names.at(node.address) === undefined) {
      node.obstacle = { kind: "network", text: "has a host name that cannot be resolved" };
      this.lastRefusal = `unknown host '${node.address.host}'`;
      return;
    }
    node.phase = { kind: "closed", notBeforeMs: 0 };
    this.#handler.onOpen();
  }

  #connectTo(peer: Address, onRefused: () => void): () => void {
    const { network, clock, timers } = this.#system;
    const waitMs = this.#connectFromMs - clock.nowMs();
    if (waitMs <= 0) return network.connectTo?.(peer, onRefused) ?? (() => undefined);
    let release = (): void => timer.cancel();
    const timer = timers.after(waitMs + 1, () => (release = this.#connectTo(peer, onRefused)));
    return () => release();
  }

  #onDatagram(datagram: Uint8Array, from: Address): void {
    const nowMs = this.#system.clock.nowMs();
    // The address would not tell: two endpoints may resolve to it, and a node may answer from another one.
    const link = this.#transport.peek(datagram);
    const node = typeof link === "number" ? this.#byLink.get(link) : undefined;
    if (node !== undefined) node.quietSinceMs = nowMs;
    this.#transport.receive(datagram, from, nowMs);
    this.flushSoon();
  }

  #learn(welcome: Welcome, node: KnownNode, nowMs: number): void {
    node.name = welcome.node;
    this.#directory.members = welcome.members.map((hint) => {
      const { address } = this.#directory.named(hint);
      // A URL may lead to another member next time.
      return isUrl(address.host) ? hint : { name: hint.name, ...address };
    });
    const { leader } = welcome;
    // Without a leader, a restarted node can offer only its wall clock, which may be hours ahead of cluster time.
    if (leader !== undefined || !this.#time.isKnown)
      this.#time.learn(welcome.timeMs, nowMs, leader?.name === welcome.node);
    if (leader !== undefined) this.#directory.leader = this.#directory.named(leader);
    else if (this.#directory.leader === node) this.#directory.leader = undefined;
  }

  /** The node is probably dead, or has moved to another address. */
  #giveUp(node: KnownNode, link: LinkId): void {
    this.#names.invalidate(node.address);
    this.#close(node, link, this.#system.clock.nowMs() + REOPEN_MS);
  }

  #close(node: KnownNode, link: LinkId, notBeforeMs: number): void {
    this.#transport.close(link);
    this.#forget(node, link, notBeforeMs);
    this.flushSoon();
  }

  #forget(node: KnownNode, link: LinkId, notBeforeMs: number): void {
    this.#byLink.delete(link);
    this.#early.delete(link);
    this.#unchecked.delete(node);
    node.phase = { kind: "closed", notBeforeMs };
    this.#directory.depose(node);
    this.#handler.onLost(node);
  }
}

function refusalText(detail: Uint8Array): string {
  const reply = decodeHelloReply(detail);
  return typeof reply !== "string" && reply.kind === "refused" ? reply.message : "no reason given";
}
