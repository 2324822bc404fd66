import { assert, unreachable } from "../../base/assert.ts";
import { copyBytes } from "../../base/bytes.ts";
import { type Address, TAG_BYTES } from "../../base/seams.ts";
import type { Drops } from "../drops.ts";
import { echoPacket } from "../echo.ts";
import type { LinkPeer } from "../link.ts";
import { readU32 } from "../packets/octets.ts";
import { PACKET_OFFSET, PACKET_TYPE, type PacketType, writeHeader } from "../packets/packet.ts";
import type { LinkClaim, LinkHandler } from "../service.ts";
import { COOKIE_BYTES, Cookies, OVERLOAD_COOKIE } from "./cookies.ts";
import { type HalfOpen, HalfOpenTable, helloKey } from "./half-open.ts";
import { type Arrival, type Greeting, HELLO_BYTES, HELLO_SENDER_AT, refusalGreeting } from "./handshake.ts";
import { HelloLimits } from "./hello-limits.ts";
import { HINT, type Hint, hintPayload } from "./hint.ts";
import type { Remote } from "./keyring.ts";
import { receivePlain } from "./plain-handshake.ts";
import {
  COOKIE_AT,
  checkSealed,
  type HandshakeCrypto,
  type HelloFault,
  readSealed,
  type SealedHello,
} from "./sealed-handshake.ts";
import { Sources } from "./sources.ts";
import { TokenBucket } from "./token-bucket.ts";

/** Above either limit, a hello needs a cookie before any key exchange. */
export const HALF_OPEN_CALM = 64;
const HELLOS_CALM = { perSecond: 100, burst: 200 };
/** Per-host limit for hellos without a cookie. */
const UNPROVEN_SOURCE = { perSecond: 20, burst: 50 };
const HINTS_MAX = { perSecond: 100, burst: 100 };
/** Maximum number of replies buffered until the end of an iteration. */
const ANSWERS_MAX = 1024;

const HINT_FOR: Readonly<Record<HelloFault, Hint | undefined>> = {
  hello_malformed: undefined,
  hello_encrypted: HINT.plainOnly,
  hello_plain: HINT.encryptedOnly,
  wrong_cluster_key: HINT.clusterKey,
  wrong_node_key: HINT.nodeKey,
  no_principals_yet: HINT.noPrincipalsYet,
  unknown_principal: HINT.unknownPrincipal,
  wrong_secret: HINT.wrongSecret,
  wrong_private_key: HINT.wrongPrivateKey,
};

export interface ReceptionHost {
  readonly handler: LinkHandler;
  readonly drops: Drops;
  readonly sealing: HandshakeCrypto;
  /** Whether one more link fits, once those that it replaces are closed. */
  readonly hasCapacity: (claim: LinkClaim, remote: Remote) => boolean;
  readonly newConnection: () => number;
  readonly greeting: (connection: number, body: Uint8Array) => Greeting;
  readonly peer: (
    greeting: Greeting,
    from: Address,
    proven: Pick<LinkPeer, "remote" | "protection">,
  ) => LinkPeer;
}

/** Responds to hellos, and tracks each until the sender confirms the reply. */
export class Reception {
  readonly #endpoint: ReceptionHost;
  readonly #halfOpen = new HalfOpenTable();
  /** Replies for established links, by `helloKey`, so that a late duplicate hello gets the same reply. */
  readonly #replies = new Map<string, Uint8Array>();
  readonly #cookies: Cookies;
  readonly #unproven = new Sources(UNPROVEN_SOURCE);
  readonly #limits = new HelloLimits();
  readonly #calm = new TokenBucket(HELLOS_CALM, 0);
  readonly #hints = new TokenBucket(HINTS_MAX, 0);
  readonly #echoes = new TokenBucket(HINTS_MAX, 0);
  #answers: { readonly to: Address; readonly datagram: Uint8Array }[] = [];

  constructor(endpoint: ReceptionHost) {
    this.#endpoint = endpoint;
    this.#cookies = new Cookies(endpoint.sealing.crypto, endpoint.sealing.random);
  }

  onHello(datagram: Uint8Array, from: Address, nowMs: number): void {
    const { drops } = this.#endpoint;
    if (datagram.length !== HELLO_BYTES) return drops.count("hello_malformed");
    const key = helloKey(from, readU32(datagram, HELLO_SENDER_AT));
    const repeated = this.#halfOpen.byHello(key)?.reply ?? this.#replies.get(key);
    if (repeated !== undefined) {
      drops.count("hello_repeated");
      return this.#answer(from, repeated);
    }
    const arrival = this.#read(datagram, from, nowMs);
    if (arrival === undefined) return;
    if (typeof arrival !== "string") return this.#judge(arrival, from, nowMs);
    this.#reject(arrival, datagram, from, nowMs);
  }

  /** See `TransportService.screen`. */
  screen(datagram: Uint8Array, from: Address, nowMs: number, isCrowded: boolean): boolean {
    const { drops, sealing } = this.#endpoint;
    if (sealing.keyring === undefined) return true;
    if (sealing.checksum.open(datagram) === undefined) return refused(drops, "hello_malformed");
    const hello = checkSealed(datagram, sealing);
    if (typeof hello === "string") return this.#reject(hello, datagram, from, nowMs);
    if (!isCrowded) return true;
    if (!this.#hasCookie(datagram, from, nowMs))
      return this.#askForCookie(datagram, from, nowMs, OVERLOAD_COOKIE);
    return !this.#limits.isReplayed(hello, nowMs) || refused(drops, "hello_replayed");
  }

  #reject(fault: HelloFault, hello: Uint8Array, from: Address, nowMs: number): false {
    const hint = HINT_FOR[fault];
    if (hint !== undefined) this.#hint(hint, hello, from, nowMs);
    return refused(this.#endpoint.drops, fault);
  }

  /** Handles a hello of another protocol version. Its length and checksum are the same in all versions. */
  onForeignHello(datagram: Uint8Array, from: Address, nowMs: number): void {
    const isSound = this.#endpoint.sealing.checksum.open(datagram) !== undefined;
    if (isSound && datagram.length === HELLO_BYTES) this.#hint(HINT.version, datagram, from, nowMs);
  }

  onEcho(datagram: Uint8Array, from: Address, nowMs: number): void {
    const { drops, sealing, handler } = this.#endpoint;
    if (datagram.length > HELLO_BYTES || sealing.checksum.open(datagram) === undefined)
      return drops.count("bad_tag");
    handler.onNudge?.();
    if (!this.#echoes.take(nowMs)) return drops.count("echo_limited");
    this.#answer(from, echoPacket(PACKET_TYPE.echoReply, datagram.length, sealing.checksum));
  }

  /**
   * Counts a packet that belongs to no link against its host's rate limit, so that the host's hellos need a cookie
   * sooner.
   */
  onStray(from: Address, nowMs: number): void {
    this.#unproven.take(from.host, nowMs);
  }

  /** Whether the connection ID belongs to a half-open handshake. */
  has(connection: number): boolean {
    return this.#halfOpen.byConnection(connection) !== undefined;
  }

  /** Takes the half-open handshake that this packet completes, if the packet is valid. */
  prove(connection: number, datagram: Uint8Array, from: Address): HalfOpen | undefined {
    const halfOpen = this.#halfOpen.byConnection(connection);
    if (halfOpen === undefined) return undefined;
    const { address, protection } = halfOpen.peer;
    if (from.port !== address.port || from.host !== address.host) return undefined;
    // The new link processes the packet again.
    if (protection.open(copyBytes(datagram)) === undefined) return undefined;
    this.#halfOpen.remove(halfOpen);
    return halfOpen;
  }

  /** Keeps the reply of a live link, for late duplicates of its hello. */
  remember({ peer, reply }: HalfOpen): void {
    this.#replies.set(helloKey(peer.address, peer.connection), reply);
  }

  forget({ address, connection }: LinkPeer): void {
    this.#replies.delete(helloKey(address, connection));
  }

  tick(nowMs: number): void {
    this.#halfOpen.expire(nowMs);
  }

  flush(transmit: (to: Address, datagram: Uint8Array) => void): void {
    if (this.#answers.length === 0) return;
    for (const { to, datagram } of this.#answers) transmit(to, datagram);
    this.#answers = [];
  }

  /** Returns the hello or an error, or undefined if it was rate-limited. */
  #read(datagram: Uint8Array, from: Address, nowMs: number): Arrival | HelloFault | undefined {
    const { sealing } = this.#endpoint;
    if (sealing.checksum.open(datagram) === undefined) return "hello_malformed";
    const isSealed = datagram[PACKET_OFFSET.type] === PACKET_TYPE.sealedHello;
    if (sealing.keyring === undefined) {
      return isSealed ? "hello_encrypted" : (receivePlain(datagram, sealing.checksum) ?? "hello_malformed");
    }
    if (!isSealed) return "hello_plain";
    // Check the proof first, so that a sender without a key cannot use up the rate limit.
    const hello = checkSealed(datagram, sealing);
    if (typeof hello === "string") return hello;
    return this.#isWelcome(hello, from, nowMs) ? readSealed(hello, sealing, nowMs) : undefined;
  }

  /** Whether the rate limits allow a key exchange. If not, the sender may get a cookie. */
  #isWelcome(hello: SealedHello, from: Address, nowMs: number): boolean {
    const { datagram } = hello;
    const host = from.client ?? from.host;
    if (this.#hasCookie(datagram, from, nowMs)) {
      const refusal = this.#limits.refusal(hello, host, nowMs);
      return refusal === undefined || refused(this.#endpoint.drops, refusal);
    }
    const isSparing = this.#unproven.take(host, nowMs);
    if (isSparing && this.#halfOpen.size < HALF_OPEN_CALM && this.#calm.take(nowMs)) return true;
    return this.#askForCookie(datagram, from, nowMs);
  }

  #hasCookie(hello: Uint8Array, from: Address, nowMs: number): boolean {
    const cookie = hello.subarray(COOKIE_AT, COOKIE_AT + COOKIE_BYTES);
    const connection = readU32(hello, HELLO_SENDER_AT);
    return cookie.some((byte) => byte !== 0) && this.#cookies.isGood(cookie, from, connection, nowMs);
  }

  #askForCookie(hello: Uint8Array, from: Address, nowMs: number, number = 0): false {
    const cookie = this.#cookies.make(from, readU32(hello, HELLO_SENDER_AT), nowMs);
    this.#answerInClear({ type: PACKET_TYPE.cookie, number }, cookie, hello, from);
    return refused(this.#endpoint.drops, "cookie_asked");
  }

  #judge(arrival: Arrival, from: Address, nowMs: number): void {
    const { drops, handler } = this.#endpoint;
    const verdict = handler.judge(arrival.greeting.body, from, arrival.remote);
    switch (verdict.kind) {
      case "ignore":
        return drops.count("hello_ignored");
      case "refuse": {
        drops.count("hello_refused");
        const refusal = arrival.answer(refusalGreeting(verdict.reply));
        if (refusal !== undefined) this.#answer(from, refusal.datagram);
        return;
      }
      case "accept":
        if (!this.#endpoint.hasCapacity(verdict, arrival.remote)) return drops.count("links_full");
        return this.#accept(arrival, verdict, { from, nowMs });
      default:
        unreachable(verdict);
    }
  }

  #accept(
    { greeting, remote, answer }: Arrival,
    { reply: body, replaces, isReserved }: LinkClaim & { readonly reply: Uint8Array },
    { from, nowMs }: { readonly from: Address; readonly nowMs: number },
  ): void {
    const { drops } = this.#endpoint;
    const connection = this.#endpoint.newConnection();
    const reply = answer(this.#endpoint.greeting(connection, body));
    if (reply === undefined) return drops.count("hello_malformed");
    assert(reply.datagram.length <= HELLO_BYTES, "a reply is never longer than the hello");
    const peer = this.#endpoint.peer(greeting, from, { remote, protection: reply.protection });
    const halfOpen = { connection, peer, hello: greeting.body, reply: reply.datagram, replaces, isReserved };
    if (this.#halfOpen.add(halfOpen, nowMs)) drops.count("half_open_full");
    this.#answer(from, reply.datagram);
  }

  #answer(to: Address, datagram: Uint8Array): void {
    if (this.#answers.length >= ANSWERS_MAX) return this.#endpoint.drops.count("answers_full");
    this.#answers.push({ to, datagram });
  }

  #hint(hint: Hint, hello: Uint8Array, from: Address, nowMs: number): void {
    if (!this.#hints.take(nowMs)) return this.#endpoint.drops.count("hint_limited");
    this.#answerInClear(
      { type: PACKET_TYPE.hint, number: 0 },
      hintPayload(hint, this.#endpoint.sealing.keyring?.clusterId),
      hello,
      from,
    );
  }

  #answerInClear(
    header: { readonly type: PacketType; readonly number: number },
    payload: Uint8Array,
    hello: Uint8Array,
    from: Address,
  ): void {
    const length = PACKET_OFFSET.payload + payload.length;
    const answer = new Uint8Array(length + TAG_BYTES);
    writeHeader(answer, { ...header, receiver: readU32(hello, HELLO_SENDER_AT) });
    answer.set(payload, PACKET_OFFSET.payload);
    this.#answer(from, this.#endpoint.sealing.checksum.seal(answer, length));
  }
}

function refused(drops: Drops, reason: string): false {
  drops.count(reason);
  return false;
}
