import { unreachable } from "../../core/base/assert.ts";
import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import { Pauses } from "../../core/base/pauses.ts";
import type { Address } from "../../core/base/seams.ts";
import { Drops } from "../../core/transport/drops.ts";
import { Attempt } from "../../core/transport/handshake/attempt.ts";
import { HANDSHAKE_TIMEOUT_MS } from "../../core/transport/handshake/handshake.ts";
import { type Remote, UNPROVEN } from "../../core/transport/handshake/keyring.ts";
import { readU32 } from "../../core/transport/packets/octets.ts";
import type {
  DownReason,
  EndpointOptions,
  EndpointServices,
  LinkClaim,
  LinkId,
  LinkStats,
  TransportService,
  Withdrawable,
} from "../../core/transport/service.ts";
import {
  WholeMessageLink,
  type WholeMessageLinkContext,
  type WholeMessagePeer,
} from "./whole-message-link.ts";
import { decodePacket, encodePacket, PACKET_KIND, type WholeMessagePacket } from "./whole-message-packet.ts";

interface HalfOpen extends LinkClaim {
  readonly connection: number;
  readonly peer: WholeMessagePeer;
  readonly hello: Uint8Array;
  readonly untilMs: number;
}

/**
 * Keeps all promises of a transport in the simplest way: a message is one datagram of any length. Packets are
 * not coalesced, fragmented, paced or checked. It serves runs that do not test the packets themselves.
 */
export class WholeMessageTransport implements TransportService {
  readonly #options: EndpointOptions;
  readonly #deps: EndpointServices;
  readonly #context: WholeMessageLinkContext;
  readonly #drops = new Drops();
  readonly #byId = new Map<LinkId, WholeMessageLink>();
  readonly #byConnection = new Map<number, WholeMessageLink>();
  /** Pending handshakes, indexed by this side's connection id. */
  readonly #attempts = new Map<number, Attempt<{ readonly hello: Uint8Array }>>();
  readonly #halfOpen = new Map<number, HalfOpen>();
  /** Replies by the peer that they were for, to be sent again when its hello is repeated. */
  readonly #replies = new Map<string, Uint8Array>();
  /** The functions that close the sockets of reserved links. */
  readonly #releases = new Map<LinkId, (() => void) | undefined>();
  readonly #flushable = new Set<WholeMessageLink>();
  #answers: { readonly to: Address; readonly datagram: Uint8Array }[] = [];
  #endings: LinkId[] = [];
  #linkIdNext = 1;
  readonly #pauses = new Pauses();
  #isTickDue = false;

  constructor(options: EndpointOptions, deps: EndpointServices) {
    this.#options = options;
    this.#deps = deps;
    this.#context = {
      transmit: deps.transmit,
      count: (reason) => this.#drops.count(reason),
      deliver: (link, payload) => deps.handler.onPayload(link, payload),
      wantsFlush: (link) => this.#flushable.add(link),
      idleTimeoutMs: options.idleTimeoutMs,
      messageBytesMax: options.messageBytesMax,
    };
  }

  connect(to: Address, hello: Uint8Array, nowMs: number): LinkId {
    const ids = { id: this.#newLinkId(), connection: this.#newConnection() };
    const opening = {
      hello: greeting({ kind: PACKET_KIND.hello, receiver: 0, number: ids.connection, body: hello }),
    };
    this.#attempts.set(ids.connection, new Attempt(ids, to, opening, nowMs));
    return ids.id;
  }

  close(id: LinkId): void {
    const link = this.#byId.get(id);
    const attempt = [...this.#attempts.values()].find((one) => one.id === id);
    if (link !== undefined) {
      this.#forget(link);
      link.close();
    } else if (attempt !== undefined) this.#attempts.delete(attempt.connection);
    else return;
    this.#endings.push(id);
  }

  sendDatagram(id: LinkId, payload: Uint8Array): void {
    const link = this.#byId.get(id);
    if (link === undefined) this.#drops.count("datagram_without_link");
    else link.sendDatagram(payload);
  }

  sendMessage(id: LinkId, payload: Uint8Array, about?: Withdrawable): boolean {
    return this.#byId.get(id)?.sendMessage(payload, about) ?? false;
  }

  isOnItsWay(id: LinkId, about: Withdrawable): boolean {
    return this.#byId.get(id)?.isOnItsWay(about) ?? false;
  }

  withdraw(id: LinkId, below: Withdrawable): void {
    this.#byId.get(id)?.withdraw(below);
  }

  receive(datagram: Uint8Array, from: Address, nowMs: number): void {
    this.#reportEndings();
    const packet = decodePacket(datagram);
    if (packet === undefined) return this.#drops.count("packet_malformed");
    switch (packet.kind) {
      case PACKET_KIND.hello:
        return this.#onHello(packet, from, nowMs);
      case PACKET_KIND.reply:
        return this.#onReply(packet, from, nowMs);
      case PACKET_KIND.refusal:
        return this.#onRefusal(packet);
      case PACKET_KIND.message:
      case PACKET_KIND.datagram:
      case PACKET_KIND.ack:
      case PACKET_KIND.ping:
      case PACKET_KIND.close:
        return this.#onLinkPacket(packet, from, nowMs);
      default:
        unreachable(packet.kind);
    }
  }

  tick(nowMs: number): void {
    this.#reportEndings();
    this.#isTickDue = true;
    if (this.#pauses.skipsTick(nowMs)) return;
    for (const halfOpen of this.#halfOpen.values())
      if (halfOpen.untilMs <= nowMs) this.#dropHalfOpen(halfOpen);
    for (const attempt of this.#attempts.values()) {
      if (!attempt.isExpired(nowMs)) continue;
      this.#attempts.delete(attempt.connection);
      this.#deps.handler.onDown(attempt.id, "no_answer", EMPTY_BYTES);
    }
    for (const link of this.#byId.values()) {
      const reason = link.tick(nowMs);
      if (reason !== undefined) this.#bringDown(link, reason);
    }
  }

  tickDueMs(): number {
    const isBusy = this.#attempts.size > 0 || [...this.#byId.values()].some((link) => link.isBusy);
    return isBusy ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  }

  expectTick(atMs: number): void {
    this.#pauses.expectedMs = atMs;
  }

  flush(nowMs: number): void {
    for (const { to, datagram } of this.#answers) this.#deps.transmit(to, datagram);
    this.#answers = [];
    for (const attempt of this.#attempts.values()) {
      const hello = attempt.due(nowMs);
      if (hello !== undefined) this.#deps.transmit(attempt.to, hello);
    }
    for (const link of this.#flushable) {
      this.#flushable.delete(link);
      link.flush(nowMs, this.#isTickDue);
    }
    this.#isTickDue = false;
  }

  ping(id: LinkId): void {
    this.#byId.get(id)?.ping();
  }

  /** A ping that belongs to no link. */
  nudge(to: Address): void {
    this.#deps.transmit(to, greeting({ kind: PACKET_KIND.ping, receiver: 0, number: 0, body: EMPTY_BYTES }));
  }

  expectDelay(): void {
    // These links are never overloaded.
  }

  measure(): void {
    // A simulated path needs no measuring.
  }

  stats(id: LinkId): LinkStats | undefined {
    return this.#byId.get(id)?.stats;
  }

  peek(): undefined {}

  screen(): boolean {
    return true;
  }

  remoteOf(id: LinkId): Remote | undefined {
    return this.#byId.has(id) ? UNPROVEN : undefined;
  }

  drops(): ReadonlyMap<string, number> {
    return this.#drops.sorted();
  }

  #onLinkPacket(packet: WholeMessagePacket, from: Address, nowMs: number): void {
    const { receiver } = packet;
    if (receiver === 0) return this.#deps.handler.onNudge?.();
    const link = this.#byConnection.get(receiver) ?? this.#prove(receiver, from, nowMs);
    if (link === undefined) return this.#drops.count("unknown_connection");
    if (!isSame(link.peer.address, from)) return this.#drops.count("wrong_source");
    const reason = link.receive(packet, nowMs);
    if (reason !== undefined && this.#byId.has(link.id)) this.#bringDown(link, reason);
  }

  /**
   * Brings up the responder's side of a link at the first packet that carries the connection id from its
   * reply.
   */
  #prove(connection: number, from: Address, nowMs: number): WholeMessageLink | undefined {
    const halfOpen = this.#halfOpen.get(connection);
    if (halfOpen === undefined || !isSame(halfOpen.peer.address, from)) return undefined;
    this.#halfOpen.delete(connection);
    for (const id of halfOpen.replaces) {
      const replaced = this.#byId.get(id);
      if (replaced !== undefined) this.#bringDown(replaced, "replaced");
    }
    if (!halfOpen.isReserved && this.#byId.size >= this.#options.linksMax) {
      this.#replies.delete(replyKey(halfOpen.peer));
      this.#drops.count("links_full");
      return undefined;
    }
    const link = this.#addLink({ id: this.#newLinkId(), connection }, halfOpen.peer, nowMs);
    if (halfOpen.isReserved) this.#reserve(link);
    this.#deps.handler.onUp(link.id, halfOpen.hello, from, false);
    // The handler may have closed it at once.
    return this.#byConnection.get(connection);
  }

  #onHello({ number, body }: WholeMessagePacket, from: Address, nowMs: number): void {
    const peer = { address: from, connection: number };
    const repeated = this.#replies.get(replyKey(peer));
    if (repeated !== undefined) {
      this.#drops.count("hello_repeated");
      this.#answers.push({ to: from, datagram: repeated });
      return;
    }
    const verdict = this.#deps.handler.judge(body, from, UNPROVEN);
    if (verdict.kind === "ignore") return this.#drops.count("hello_ignored");
    if (verdict.kind === "refuse") {
      this.#drops.count("hello_refused");
      const refusal = { kind: PACKET_KIND.refusal, receiver: number, number: 0, body: verdict.reply };
      this.#answers.push({ to: from, datagram: greeting(refusal) });
      return;
    }
    const { replaces, isReserved } = verdict;
    if (!isReserved && this.#byId.size - replaces.length >= this.#options.linksMax)
      return this.#drops.count("links_full");
    const connection = this.#newConnection();
    const reply = greeting({
      kind: PACKET_KIND.reply,
      receiver: number,
      number: connection,
      body: verdict.reply,
    });
    const untilMs = nowMs + HANDSHAKE_TIMEOUT_MS;
    this.#halfOpen.set(connection, { connection, peer, hello: body, replaces, isReserved, untilMs });
    this.#replies.set(replyKey(peer), reply);
    this.#answers.push({ to: from, datagram: reply });
  }

  #onReply({ receiver, number, body }: WholeMessagePacket, from: Address, nowMs: number): void {
    const attempt = this.#attempts.get(receiver);
    if (attempt === undefined) return this.#drops.count("reply_unexpected");
    this.#attempts.delete(receiver);
    const link = this.#addLink(attempt, { address: from, connection: number }, nowMs);
    this.#reserve(link);
    // Proves to the responder that its reply arrived.
    link.ping();
    this.#deps.handler.onUp(link.id, body, from, true);
  }

  #onRefusal({ receiver, body }: WholeMessagePacket): void {
    const attempt = this.#attempts.get(receiver);
    if (attempt === undefined) return this.#drops.count("reply_unexpected");
    this.#attempts.delete(receiver);
    this.#deps.handler.onDown(attempt.id, "refused", body);
  }

  #addLink(ids: { id: LinkId; connection: number }, peer: WholeMessagePeer, nowMs: number): WholeMessageLink {
    const link = new WholeMessageLink(ids, peer, this.#context, nowMs);
    this.#byId.set(link.id, link);
    this.#byConnection.set(link.connection, link);
    return link;
  }

  #reserve({ id, peer }: WholeMessageLink): void {
    const { connectTo, handler } = this.#deps;
    this.#releases.set(
      id,
      connectTo?.(peer.address, () => handler.onRefused?.(id)),
    );
  }

  #bringDown(link: WholeMessageLink, reason: DownReason): void {
    this.#forget(link);
    link.end();
    this.#deps.handler.onDown(link.id, reason, EMPTY_BYTES);
  }

  #forget(link: WholeMessageLink): void {
    this.#byId.delete(link.id);
    this.#releases.get(link.id)?.();
    this.#releases.delete(link.id);
    this.#byConnection.delete(link.connection);
    this.#replies.delete(replyKey(link.peer));
  }

  #dropHalfOpen(halfOpen: HalfOpen): void {
    this.#halfOpen.delete(halfOpen.connection);
    this.#replies.delete(replyKey(halfOpen.peer));
  }

  #reportEndings(): void {
    if (this.#endings.length === 0) return;
    const endings = this.#endings;
    this.#endings = [];
    for (const id of endings) this.#deps.handler.onDown(id, "closed", EMPTY_BYTES);
  }

  #newLinkId(): LinkId {
    return this.#linkIdNext++ as LinkId;
  }

  /** Random, so that packets for an earlier process find no link. 0 means no connection. */
  #newConnection(): number {
    for (;;) {
      const connection = readU32(this.#deps.random.bytes(4), 0);
      const isTaken =
        this.#byConnection.has(connection) ||
        this.#attempts.has(connection) ||
        this.#halfOpen.has(connection);
      if (connection !== 0 && !isTaken) return connection;
    }
  }
}

function greeting(packet: Pick<WholeMessagePacket, "kind" | "receiver" | "number" | "body">): Uint8Array {
  return encodePacket({ ...packet, floor: 0, acks: [] });
}

function isSame(left: Address, right: Address): boolean {
  return left.port === right.port && left.host === right.host;
}

function replyKey(peer: WholeMessagePeer): string {
  return `${peer.address.host} ${peer.address.port} ${peer.connection}`;
}
