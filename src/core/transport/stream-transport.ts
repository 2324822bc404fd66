import { EMPTY_BYTES } from "../base/bytes.ts";
import type { Address, MessageStream } from "../base/seams.ts";
import type { Credentials, Remote } from "./handshake/keyring.ts";
import type { LinkHandler, LinkId, LinkStats, Priority, TransportService, Withdrawable } from "./service.ts";

/** The first byte of each message on the stream. */
export const [HELLO, WELCOME, PAYLOAD] = [1, 2, 3];
const PAYLOAD_HEAD = Uint8Array.of(PAYLOAD);
/** With this much unsent, the other end has stopped reading, and further payloads are refused. */
export const UNSENT_BYTES_MAX = 32 * 1024 * 1024;
/** The links of a stream count down from here, so that no other link has their ids. */
const FIRST_LINK = -2;

/** A private stream to another process of this machine. */
export interface StreamPeer {
  readonly stream: MessageStream;
  /** Stands for that process. Pass this very object to `receive` with each message of the stream. */
  readonly address: Address;
  /** Who that process is. Only it holds the other end, so it has nothing to prove. */
  readonly remote: Remote;
}

export function isStreamLink(link: LinkId): boolean {
  return link <= FIRST_LINK;
}

/**
 * Adds the link of the front to a node's transport. Its stream is private and loses nothing, so this link needs no cipher,
 * fragments, acknowledgements or retransmission. It lasts from the hello of a front process until that process ends.
 */
export class StreamTransport implements TransportService {
  readonly #datagrams: TransportService;
  readonly #peer: StreamPeer;
  readonly #handler: LinkHandler;
  /** The latest link. */
  #link = FIRST_LINK as LinkId;
  #isOpen = false;

  constructor(datagrams: TransportService, peer: StreamPeer, handler: LinkHandler) {
    this.#datagrams = datagrams;
    this.#peer = peer;
    this.#handler = handler;
  }

  connect(to: Address, hello: Uint8Array, nowMs: number, credentials?: Credentials): LinkId {
    return this.#datagrams.connect(to, hello, nowMs, credentials);
  }

  close(link: LinkId): void {
    this.#datagrams.close(link);
  }

  sendDatagram(link: LinkId, payload: Uint8Array): void {
    if (this.#isUp(link)) this.sendMessage(link, payload);
    else this.#datagrams.sendDatagram(link, payload);
  }

  sendMessage(link: LinkId, payload: Uint8Array, about?: Withdrawable, priority?: Priority): boolean {
    if (!this.#isUp(link)) return this.#datagrams.sendMessage(link, payload, about, priority);
    const { stream } = this.#peer;
    if (stream.unsentBytes + payload.length > UNSENT_BYTES_MAX) return false;
    stream.send(PAYLOAD_HEAD, payload);
    return true;
  }

  receive(message: Uint8Array, from: Address, nowMs: number): void {
    if (from !== this.#peer.address) return this.#datagrams.receive(message, from, nowMs);
    const body = message.subarray(1);
    if (message[0] === HELLO) this.#onHello(body);
    else if (message.length === 0) this.#onDown();
    else if (this.#isOpen) this.#handler.onPayload(this.#link, body);
  }

  tick(nowMs: number): void {
    this.#datagrams.tick(nowMs);
  }

  tickDueMs(): number {
    return this.#datagrams.tickDueMs();
  }

  expectTick(atMs: number): void {
    this.#datagrams.expectTick(atMs);
  }

  flush(nowMs: number): void {
    this.#datagrams.flush(nowMs);
    this.#peer.stream.flush();
  }

  remoteOf(link: LinkId): Remote | undefined {
    return this.#isUp(link) ? this.#peer.remote : this.#datagrams.remoteOf(link);
  }

  ping(link: LinkId): void {
    this.#datagrams.ping(link);
  }

  nudge(to: Address): void {
    this.#datagrams.nudge(to);
  }

  expectDelay(link: LinkId, delayMs: number, untilMs: number): void {
    this.#datagrams.expectDelay(link, delayMs, untilMs);
  }

  measure(link: LinkId, packets: number): void {
    this.#datagrams.measure(link, packets);
  }

  isOnItsWay(link: LinkId, about: Withdrawable): boolean {
    return this.#datagrams.isOnItsWay(link, about);
  }

  withdraw(link: LinkId, below: Withdrawable): void {
    this.#datagrams.withdraw(link, below);
  }

  peek(datagram: Uint8Array): LinkId | "hello" | undefined {
    return this.#datagrams.peek(datagram);
  }

  screen(hello: Uint8Array, from: Address, nowMs: number): boolean {
    return this.#datagrams.screen(hello, from, nowMs);
  }

  stats(link: LinkId): LinkStats | undefined {
    return this.#datagrams.stats(link);
  }

  drops(): ReadonlyMap<string, number> {
    return this.#datagrams.drops();
  }

  #isUp(link: LinkId): boolean {
    return link === this.#link && this.#isOpen;
  }

  #onHello(hello: Uint8Array): void {
    const { stream, address, remote } = this.#peer;
    this.#onDown();
    const verdict = this.#handler.judge(hello, address, remote);
    if (verdict.kind !== "accept") return;
    stream.send(Uint8Array.of(WELCOME), verdict.reply);
    this.#link--;
    this.#isOpen = true;
    this.#handler.onUp(this.#link, hello, address, false);
  }

  #onDown(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#handler.onDown(this.#link, "closed_by_peer", EMPTY_BYTES);
  }
}
