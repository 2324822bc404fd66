import { assert } from "../base/assert.ts";
import { EMPTY_BYTES } from "../base/bytes.ts";
import { Pauses } from "../base/pauses.ts";
import type { Address } from "../base/seams.ts";
import { ClientQuotas } from "./client-quotas.ts";
import { MemoryBudget } from "./delivery/memory-budget.ts";
import { Drops } from "./drops.ts";
import { echoPacket, explainSilence, type Silence } from "./echo.ts";
import { Fifo } from "./fifo.ts";
import { Attempt } from "./handshake/attempt.ts";
import { COOKIE_BYTES, OVERLOAD_COOKIE } from "./handshake/cookies.ts";
import { type Greeting, isRefusal, type Opening } from "./handshake/handshake.ts";
import type { Credentials, Remote } from "./handshake/keyring.ts";
import { openPlain } from "./handshake/plain-handshake.ts";
import { Reception } from "./handshake/reception.ts";
import { type HandshakeCrypto, isPrincipalsHello, openSealed } from "./handshake/sealed-handshake.ts";
import { Link, type LinkContext, type LinkKind, type LinkPeer } from "./link.ts";
import { AckBlock } from "./packets/ack-ranges.ts";
import { KEY_LIFETIME } from "./packets/cipher-protection.ts";
import { Joiner, packetsIn } from "./packets/joined-packets.ts";
import { readU32 } from "./packets/octets.ts";
import {
  DATAGRAM_BYTES_MAX,
  DATAGRAM_BYTES_SAFE,
  isDataPacket,
  MAGIC_BITS,
  numberOf,
  PACKET_BYTES_MIN,
  PACKET_OFFSET,
  PACKET_TYPE,
  PACKET_VERSION,
  PHASE_BIT,
  receiverOf,
} from "./packets/packet.ts";
import { ChecksumProtection, type Protection } from "./packets/protection.ts";
import { datagramBytesFor, windowOffered } from "./path/path.ts";
import type {
  DownReason,
  EndpointOptions,
  EndpointServices,
  LinkId,
  LinkStats,
  Priority,
  TransportService,
  Withdrawable,
} from "./service.ts";

/** Number of ticks per idle timeout for idle links. Ticking a thousand links every time used about 7% of a core. */
const SWEEPS_PER_TIMEOUT = 30;

/** The memory of all clients' links, per direction. */
export const SHARED_BYTES_MAX = 96 * 1024 * 1024;
/** What the links to members may hold, enough for eight full links. They share most payloads, so they take less memory. */
const RESERVED_BYTES_MAX = 256 * 1024 * 1024;

/** A locally closed link whose handler has not been notified yet. */
interface Ending {
  readonly id: LinkId;
  readonly reason: DownReason;
}

/** Manages all links on one socket. Pure: datagrams, ticks and their times are arguments. */
export class Endpoint implements TransportService {
  readonly #options: EndpointOptions;
  readonly #services: EndpointServices;
  readonly #context: LinkContext;
  /** Shared by all unencrypted links. */
  readonly #checksum: Protection;
  readonly #sealing: HandshakeCrypto;
  readonly #drops = new Drops();
  readonly #quotas: ClientQuotas;
  /** There are few reserved links, and they must not drop messages. Each has its own receive limit. */
  readonly #reserved: LinkKind = {
    sending: new MemoryBudget(RESERVED_BYTES_MAX),
    receiving: new MemoryBudget(Number.POSITIVE_INFINITY),
  };
  /** Closes a reserved link's own socket, or returns any other link to its quota. */
  readonly #releases = new Map<Link, () => void>();
  readonly #byId = new Map<LinkId, Link>();
  readonly #byConnection = new Map<number, Link>();
  /** Keyed by local connection ID. */
  readonly #attempts = new Map<number, Attempt<Opening>>();
  readonly #reception: Reception;
  /** Links with data to send, without duplicates. */
  readonly #flushable = new Fifo<Link>();
  /** Links that need a tick before the next sweep, each with the earliest time at which it is due. */
  readonly #busy = new Map<Link, number>();
  #sweptMs = Number.NEGATIVE_INFINITY;
  #endings: Ending[] = [];
  readonly #silences = new Map<LinkId, Silence>();
  #linkIdNext = 1;
  readonly #pauses = new Pauses();

  constructor(options: EndpointOptions, services: EndpointServices) {
    this.#options = options;
    this.#services = services;
    this.#quotas = new ClientQuotas(options.linksMax, SHARED_BYTES_MAX, services.keyring);
    this.#checksum = new ChecksumProtection(services.crypto);
    this.#sealing = { keyLifetime: KEY_LIFETIME, ...services, checksum: this.#checksum };
    this.#context = {
      transmit: services.transmit,
      joiner: services.transmitJoined && new Joiner(services.transmit, services.transmitJoined),
      random: services.random,
      handler: services.handler,
      drops: this.#drops,
      buffer: new Uint8Array(DATAGRAM_BYTES_MAX),
      ackBlock: new AckBlock(),
      spare: [],
      wantsFlush: (link) => this.#wantsFlush(link),
      idleTimeoutMs: options.idleTimeoutMs,
      stuckTimeoutMs: options.stuckTimeoutMs ?? options.idleTimeoutMs,
      silenceMsMin: options.silenceMsMin ?? 0,
      messageBytesMax: options.messageBytesMax,
      unfragmentedBytes: options.unfragmentedBytes ?? (() => DATAGRAM_BYTES_SAFE),
      fragmentedPackets: services.fragmentedPackets ?? (() => 0),
      stalledUntilMs: Number.NEGATIVE_INFINITY,
    };
    this.#reception = new Reception({
      handler: services.handler,
      drops: this.#drops,
      sealing: this.#sealing,
      hasCapacity: ({ replaces, isReserved }, remote) =>
        isReserved || this.#quotas.admits(remote, replaces.length),
      newConnection: () => this.#newConnection(),
      greeting: (connection, body) => this.#greeting(connection, body, services.keyring !== undefined),
      peer: (greeting, from, proven) =>
        this.#peer(greeting, from, { ...proven, mayMove: proven.remote.kind === "principal" }),
    });
  }

  connect(to: Address, hello: Uint8Array, nowMs: number, credentials?: Credentials): LinkId {
    const ids = { id: this.#newLinkId(), connection: this.#newConnection() };
    const greeting = this.#greeting(ids.connection, hello, credentials !== undefined);
    const opening =
      credentials === undefined
        ? openPlain(greeting, this.#checksum)
        : openSealed(greeting, credentials, this.#sealing);
    this.#attempts.set(ids.connection, new Attempt(ids, to, opening, nowMs));
    return ids.id;
  }

  close(id: LinkId): void {
    const link = this.#byId.get(id);
    const attempt = link === undefined ? this.#attemptOf(id) : undefined;
    if (link !== undefined) {
      this.#forget(link);
      link.close();
    } else if (attempt !== undefined) this.#attempts.delete(attempt.connection);
    else return;
    this.#endings.push({ id, reason: "closed" });
  }

  sendDatagram(id: LinkId, payload: Uint8Array): void {
    const link = this.#byId.get(id);
    if (link === undefined) this.#drops.count("datagram_without_link");
    else link.sendDatagram(payload);
  }

  sendMessage(id: LinkId, payload: Uint8Array, about?: Withdrawable, priority?: Priority): boolean {
    return this.#byId.get(id)?.sendMessage(payload, about, priority) ?? false;
  }

  isOnItsWay(id: LinkId, about: Withdrawable): boolean {
    return this.#byId.get(id)?.isOnItsWay(about) ?? false;
  }

  withdraw(id: LinkId, below: Withdrawable): void {
    this.#byId.get(id)?.withdraw(below);
  }

  ping(id: LinkId): void {
    this.#byId.get(id)?.ping();
  }

  nudge(to: Address): void {
    this.#services.transmit(to, echoPacket(PACKET_TYPE.echoRequest, PACKET_BYTES_MIN, this.#checksum));
  }

  expectDelay(id: LinkId, delayMs: number, untilMs: number): void {
    this.#byId.get(id)?.expectDelay(delayMs, untilMs);
  }

  measure(id: LinkId, packets: number): void {
    this.#byId.get(id)?.measure(packets);
  }

  receive(datagram: Uint8Array, from: Address, nowMs: number): void {
    this.#reportEndings();
    this.#noteStall(nowMs);
    // A gateway checks only the first packet of a datagram that it relays, so no hello may hide behind that.
    for (const packet of packetsIn(datagram, this.#services.crypto))
      if (packet[PACKET_OFFSET.type] === datagram[PACKET_OFFSET.type] || isDataPacket(packet))
        this.#onPacket(packet, from, nowMs);
      else this.#drops.count("joined_to_other_type");
  }

  #onPacket(datagram: Uint8Array, from: Address, nowMs: number): void {
    if (datagram.length < PACKET_BYTES_MIN) return this.#drops.count("too_short");
    if (datagram.length > DATAGRAM_BYTES_MAX) return this.#drops.count("too_long");
    const type = datagram[PACKET_OFFSET.type];
    if (datagram[PACKET_OFFSET.version] !== PACKET_VERSION) return this.#onForeign(datagram, from, nowMs);
    switch (type) {
      case PACKET_TYPE.data:
      case PACKET_TYPE.data | PHASE_BIT:
        return this.#onData(datagram, from, nowMs);
      case PACKET_TYPE.hello:
      case PACKET_TYPE.sealedHello:
        return this.#reception.onHello(datagram, from, nowMs);
      case PACKET_TYPE.reply:
      case PACKET_TYPE.refusal:
      case PACKET_TYPE.sealedReply:
        return this.#onAnswer(datagram, from, nowMs);
      case PACKET_TYPE.hint:
        return this.#onHint(datagram);
      case PACKET_TYPE.cookie:
        return this.#onCookie(datagram);
      case PACKET_TYPE.echoRequest:
        return this.#reception.onEcho(datagram, from, nowMs);
      default:
        return this.#drops.count("unknown_type");
    }
  }

  peek(datagram: Uint8Array): LinkId | "hello" | undefined {
    if (datagram.length < PACKET_BYTES_MIN) return undefined;
    return isPrincipalsHello(datagram) ? "hello" : this.#byConnection.get(receiverOf(datagram))?.id;
  }

  screen(hello: Uint8Array, from: Address, nowMs: number, isCrowded: boolean): boolean {
    if (hello[PACKET_OFFSET.version] === PACKET_VERSION)
      return this.#reception.screen(hello, from, nowMs, isCrowded);
    this.#onForeign(hello, from, nowMs);
    return false;
  }

  tick(nowMs: number): void {
    this.#reportEndings();
    this.#noteStall(nowMs);
    if (this.#pauses.skipsTick(nowMs)) return;
    this.#reception.tick(nowMs);
    this.#reportSilences();
    for (const attempt of this.#attempts.values()) {
      if (attempt.takeEcho(nowMs)) {
        // A node that asks for cookies is overloaded, and echoes would add to its load.
        if (attempt.hasCookie) this.#silences.set(attempt.id, "busy");
        else this.#explain(attempt.id, attempt.to);
      }
      if (!attempt.isExpired(nowMs)) continue;
      this.#attempts.delete(attempt.connection);
      this.#services.handler.onDown(attempt.id, "no_answer", EMPTY_BYTES);
    }
    const isSweep = nowMs - this.#sweptMs >= this.#options.idleTimeoutMs / SWEEPS_PER_TIMEOUT;
    if (isSweep) {
      this.#sweptMs = nowMs;
      for (const link of this.#byId.values()) this.#tickLink(link, nowMs);
    } else for (const [link, dueMs] of this.#busy) if (dueMs <= nowMs) this.#tickLink(link, nowMs);
  }

  #tickLink(link: Link, nowMs: number): void {
    link.peer.protection.tick(nowMs);
    const reason = link.tick(nowMs);
    if (reason !== undefined) return this.#bringDown(link, reason);
    const dueMs = link.tickDueMs;
    if (dueMs === Number.POSITIVE_INFINITY) this.#busy.delete(link);
    else this.#busy.set(link, dueMs);
  }

  tickDueMs(): number {
    let dueMs = Number.POSITIVE_INFINITY;
    for (const attempt of this.#attempts.values()) dueMs = Math.min(dueMs, attempt.tickDueMs);
    for (const link of this.#busy.keys()) dueMs = Math.min(dueMs, link.tickDueMs);
    return dueMs;
  }

  expectTick(atMs: number): void {
    this.#pauses.expectedMs = atMs;
  }

  flush(nowMs: number): void {
    this.#reception.flush(this.#services.transmit);
    for (const attempt of this.#attempts.values()) {
      const hello = attempt.due(nowMs);
      if (hello !== undefined) this.#services.transmit(attempt.to, hello);
    }
    for (let left = this.#flushable.length; left > 0; left--) {
      const link = this.#flushable.shift() as Link;
      link.isFlushWanted = false;
      link.flush(nowMs);
      if (this.#byId.has(link.id)) this.#busy.set(link, Number.NEGATIVE_INFINITY);
    }
  }

  stats(id: LinkId): LinkStats | undefined {
    return this.#byId.get(id)?.stats;
  }

  remoteOf(id: LinkId): Remote | undefined {
    return this.#byId.get(id)?.peer.remote;
  }

  drops(): ReadonlyMap<string, number> {
    return this.#drops.sorted();
  }

  /** Records a process pause, which would otherwise inflate RTT samples. */
  #noteStall(nowMs: number): void {
    if (this.#pauses.isEnding(nowMs)) this.#context.stalledUntilMs = nowMs;
  }

  /**
   * Sends echo requests to diagnose why no packets, or no large ones, arrive from an address. The next tick reports the
   * cause to the handler.
   */
  #explain(id: LinkId, to: Address): void {
    const { probe } = this.#services;
    if (probe !== undefined)
      explainSilence(to, probe, this.#checksum, (cause) => this.#silences.set(id, cause));
  }

  #reportSilences(): void {
    for (const [id, cause] of this.#silences) {
      this.#silences.delete(id);
      const isCurrent = this.#byId.has(id) ? cause === "narrow_path" : this.#attemptOf(id) !== undefined;
      if (isCurrent) this.#services.handler.onSilence?.(id, cause);
    }
  }

  /** Handles a packet of another protocol version. Only hints and hellos are recognized. */
  #onForeign(datagram: Uint8Array, from: Address, nowMs: number): void {
    this.#drops.count("unknown_version");
    const version = datagram[PACKET_OFFSET.version] as number;
    if ((version & MAGIC_BITS) !== (PACKET_VERSION & MAGIC_BITS)) return;
    const type = datagram[PACKET_OFFSET.type];
    if (type === PACKET_TYPE.hint) this.#onHint(datagram);
    else if (type === PACKET_TYPE.hello || type === PACKET_TYPE.sealedHello) {
      this.#reception.onForeignHello(datagram, from, nowMs);
    }
  }

  #onData(datagram: Uint8Array, from: Address, nowMs: number): void {
    const connection = receiverOf(datagram);
    const link = this.#byConnection.get(connection) ?? this.#prove(connection, datagram, from, nowMs);
    if (link === undefined) {
      this.#reception.onStray(from, nowMs);
      return this.#drops.count("unknown_connection");
    }
    const { peer } = link;
    const isElsewhere = from.port !== peer.address.port || from.host !== peer.address.host;
    if (isElsewhere && !peer.mayMove) return this.#drops.count("wrong_source");
    const newest = peer.protection.newestOpened;
    this.#busy.set(link, Number.NEGATIVE_INFINITY);
    const reason = link.receive(datagram, nowMs);
    if (reason !== undefined && this.#byId.has(link.id)) return this.#bringDown(link, reason);
    if (link.takeEcho(nowMs)) this.#explain(link.id, peer.address);
    if (peer.protection.newestOpened <= newest) return;
    // The packet is authentic and the newest so far.
    const { ackBlock } = this.#context;
    const acknowledged = ackBlock.count > 0 ? (ackBlock.highs[0] as number) : -1;
    peer.protection.onAcknowledged(acknowledged);
    if (isElsewhere) {
      this.#reception.forget(peer);
      link.moveTo(from);
    }
    link.challenge(datagram.length);
  }

  /** The first valid packet with our reply's connection ID establishes the link on the responder. */
  #prove(connection: number, datagram: Uint8Array, from: Address, nowMs: number): Link | undefined {
    const halfOpen = this.#reception.prove(connection, datagram, from);
    if (halfOpen === undefined) return undefined;
    for (const id of halfOpen.replaces) {
      const replaced = this.#byId.get(id);
      if (replaced !== undefined) this.#bringDown(replaced, "replaced");
    }
    const { isReserved = false } = halfOpen;
    if (!isReserved && !this.#quotas.admits(halfOpen.peer.remote, 0)) {
      this.#drops.count("links_full");
      return undefined;
    }
    this.#reception.remember(halfOpen);
    const link = this.#addLink({ id: this.#newLinkId(), connection, isReserved }, halfOpen.peer, nowMs);
    this.#services.handler.onUp(link.id, halfOpen.hello, halfOpen.peer.address, false);
    // The handler may have closed it at once.
    return this.#byConnection.get(connection);
  }

  /** Handles a handshake reply or rejection. */
  #onAnswer(datagram: Uint8Array, from: Address, nowMs: number): void {
    const attempt = this.#attempts.get(receiverOf(datagram));
    if (attempt === undefined) return this.#drops.count("reply_unexpected");
    const answer = attempt.opening.read(datagram, nowMs);
    if (answer === undefined) return this.#drops.count("reply_malformed");
    const { greeting } = answer;
    this.#attempts.delete(attempt.connection);
    if (isRefusal(greeting)) return this.#services.handler.onDown(attempt.id, "refused", greeting.body);
    const peer = this.#peer(greeting, from, { ...answer, mayMove: false });
    const link = this.#addLink(
      { id: attempt.id, connection: attempt.connection, isReserved: true },
      peer,
      nowMs,
    );
    const roundTripMs = attempt.roundTripMs(nowMs);
    if (roundTripMs !== undefined && nowMs - roundTripMs >= this.#context.stalledUntilMs) {
      link.onHandshakeRoundTrip(roundTripMs);
    }
    link.allowEchoes();
    // Proves to the responder that its reply arrived.
    link.ping();
    this.#services.handler.onUp(link.id, greeting.body, from, true);
  }

  #onHint(datagram: Uint8Array): void {
    const detail = this.#checksum.open(datagram);
    if (detail === undefined) return this.#drops.count("bad_tag");
    const attempt = this.#attempts.get(receiverOf(datagram));
    if (attempt === undefined) return this.#drops.count("reply_unexpected");
    this.#attempts.delete(attempt.connection);
    this.#services.handler.onDown(attempt.id, "hint", detail);
  }

  #onCookie(datagram: Uint8Array): void {
    const cookie = this.#checksum.open(datagram);
    if (cookie?.length !== COOKIE_BYTES) return this.#drops.count("bad_tag");
    const attempt = this.#attempts.get(receiverOf(datagram));
    if (attempt?.opening.onCookie === undefined) return this.#drops.count("reply_unexpected");
    attempt.opening.onCookie(cookie);
    attempt.renew();
    if (numberOf(datagram) !== OVERLOAD_COOKIE) return;
    attempt.slowDown();
    this.#services.handler.onOverloaded?.(attempt.id);
  }

  #addLink(
    { id, connection, isReserved }: { id: LinkId; connection: number; isReserved: boolean },
    peer: LinkPeer,
    nowMs: number,
  ): Link {
    assert(!this.#byConnection.has(connection), "a connection id belongs to one link");
    const quota = isReserved ? undefined : this.#quotas.open(peer.remote);
    const kind = quota ? { ...quota, probeMsMax: this.#options.unreservedProbeMsMax } : this.#reserved;
    const link = new Link({ id, connection, kind }, peer, this.#context, nowMs);
    const { connectTo, handler } = this.#services;
    const release = quota?.release ?? connectTo?.(peer.address, () => handler.onRefused?.(id));
    if (release !== undefined) this.#releases.set(link, release);
    this.#byId.set(link.id, link);
    this.#byConnection.set(link.connection, link);
    return link;
  }

  #bringDown(link: Link, reason: DownReason): void {
    this.#forget(link);
    link.end();
    this.#services.handler.onDown(link.id, reason, EMPTY_BYTES);
  }

  #forget(link: Link): void {
    this.#byId.delete(link.id);
    this.#busy.delete(link);
    this.#releases.get(link)?.();
    this.#releases.delete(link);
    this.#byConnection.delete(link.connection);
    this.#reception.forget(link.peer);
  }

  #reportEndings(): void {
    if (this.#endings.length === 0) return;
    const endings = this.#endings;
    this.#endings = [];
    for (const { id, reason } of endings) this.#services.handler.onDown(id, reason, EMPTY_BYTES);
  }

  #wantsFlush(link: Link): void {
    if (link.isFlushWanted) return;
    link.isFlushWanted = true;
    this.#flushable.push(link);
  }

  #attemptOf(id: LinkId): Attempt<Opening> | undefined {
    for (const attempt of this.#attempts.values()) if (attempt.id === id) return attempt;
    return undefined;
  }

  #greeting(sender: number, body: Uint8Array, isSealed: boolean): Greeting {
    return {
      sender,
      windowBytes: windowOffered(this.#options.receiveBufferBytes),
      datagramBytesMax: this.#options.datagramBytesMax ?? DATAGRAM_BYTES_MAX,
      knowsChaCha: isSealed && !this.#services.crypto.lacksChaCha,
      messageBytesMax: this.#options.messageBytesMax,
      body,
    };
  }

  #peer(
    greeting: Greeting,
    address: Address,
    proven: Pick<LinkPeer, "remote" | "protection" | "mayMove">,
  ): LinkPeer {
    const { windowBytes, messageBytesMax, sender } = greeting;
    const datagramBytesMax = Math.min(
      greeting.datagramBytesMax,
      this.#options.datagramBytesMax ?? DATAGRAM_BYTES_MAX,
    );
    const { remote, protection, mayMove } = proven;
    const isSameHost = this.#options.isSameHost(address);
    const datagramBytes = datagramBytesFor({ isSameHost, windowBytes, datagramBytesMax });
    const sizes = { windowBytes, datagramBytes, datagramBytesMax, messageBytesMax };
    return { address, connection: sender, ...sizes, remote, protection, mayMove };
  }

  #newLinkId(): LinkId {
    return this.#linkIdNext++ as LinkId;
  }

  /** Ids are random, so that forged packets and those for an earlier process find no link. 0 is reserved. */
  #newConnection(): number {
    for (;;) {
      const connection = readU32(this.#services.random.bytes(4), 0);
      if (connection === 0 || this.#byConnection.has(connection)) continue;
      if (this.#attempts.has(connection) || this.#reception.has(connection)) continue;
      return connection;
    }
  }
}
