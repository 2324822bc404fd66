import { EMPTY_BYTES } from "../../core/base/bytes.ts";
import type { Address } from "../../core/base/seams.ts";
import type { DownReason, LinkId, LinkStats, Withdrawable } from "../../core/transport/service.ts";
import {
  ACKS_PER_PACKET_MAX,
  encodePacket,
  PACKET_KIND,
  type WholeMessagePacket,
} from "./whole-message-packet.ts";

/** The limit of a real link, so that callers meet the same back-pressure. */
const HELD_BYTES_MAX = 32 * 1024 * 1024;
const MESSAGE_OVERHEAD_BYTES = 128;
const DATAGRAMS_QUEUED_MAX = 64;
/** The largest payload that fits into the smallest datagram of a real link. */
const DATAGRAM_PAYLOAD_BYTES_MAX = 1100;
const KEEP_ALIVES_PER_TIMEOUT = 3;
const RESEND_MS_MIN = 30;
const RESEND_MS_MAX = 400;
/**
 * A link counts as silent when a message was sent this often without an answer, and nothing has arrived for this long.
 */
const SENDS_UNTIL_SILENT = 4;
const SILENCE_MS = 1500;
/**
 * The first packet of a link tells the peer that its reply arrived. It is repeated until the peer answers.
 */
const UNPROVEN_PING_MS = 50;
const UNPROVEN_MS_MAX = 2000;
const RTT_SMOOTHING = 1 / 8;

interface Outgoing {
  readonly id: number;
  readonly payload: Uint8Array;
  readonly about: Withdrawable | undefined;
  firstSentMs: number;
  sentMs: number;
  sends: number;
}

export interface WholeMessageLinkContext {
  readonly transmit: (to: Address, datagram: Uint8Array) => void;
  readonly count: (reason: string) => void;
  readonly deliver: (link: LinkId, payload: Uint8Array) => void;
  readonly wantsFlush: (link: WholeMessageLink) => void;
  readonly idleTimeoutMs: number;
  readonly messageBytesMax: number;
}

export interface WholeMessagePeer {
  readonly address: Address;
  /** The connection id that the peer chose. */
  readonly connection: number;
}

/** One live link. Every message is one datagram, which is sent again until it is acknowledged. */
export class WholeMessageLink {
  readonly id: LinkId;
  /** The connection id that this side chose. */
  readonly connection: number;
  readonly peer: WholeMessagePeer;
  #state: "up" | "closing" | "ended" = "up";
  readonly #context: WholeMessageLinkContext;
  /** Unacknowledged, by id, ascending. */
  readonly #outgoing = new Map<number, Outgoing>();
  #unsent: Outgoing[] = [];
  #datagrams: Uint8Array[] = [];
  #acks: number[] = [];
  /** Ids of messages that have arrived: all below the floor, and these above it. */
  #floor = 0;
  readonly #arrived = new Set<number>();
  #nextId = 0;
  #heldBytes = 0;
  #rttMs = 0;
  #heardMs: number;
  #pingedMs: number;
  /** Whether the peer has shown that it holds this link, too. */
  #isProven = false;
  #signal: "none" | "ping" | "answer" = "none";

  constructor(
    ids: { readonly id: LinkId; readonly connection: number },
    peer: WholeMessagePeer,
    context: WholeMessageLinkContext,
    nowMs: number,
  ) {
    this.id = ids.id;
    this.connection = ids.connection;
    this.peer = peer;
    this.#context = context;
    this.#heardMs = nowMs;
    this.#pingedMs = nowMs;
  }

  get stats(): LinkStats {
    let inFlightBytes = 0;
    for (const { sends, payload } of this.#outgoing.values()) if (sends > 0) inFlightBytes += payload.length;
    const path = {
      windowBytes: 0,
      datagramBytes: DATAGRAM_PAYLOAD_BYTES_MAX,
      acked: 0,
      lost: 0,
      largeLost: 0,
    };
    return { rttMs: this.#rttMs, loss: 0, queuedBytes: this.#heldBytes, inFlightBytes, ...path };
  }

  sendDatagram(payload: Uint8Array): void {
    if (payload.length > DATAGRAM_PAYLOAD_BYTES_MAX) return this.#context.count("datagram_too_large");
    if (this.#datagrams.length >= DATAGRAMS_QUEUED_MAX) {
      this.#datagrams.shift();
      this.#context.count("datagram_queue_full");
    }
    this.#datagrams.push(payload);
    this.#context.wantsFlush(this);
  }

  sendMessage(payload: Uint8Array, about: Withdrawable | undefined): boolean {
    const bytes = payload.length + MESSAGE_OVERHEAD_BYTES;
    if (payload.length > this.#context.messageBytesMax || this.#heldBytes + bytes > HELD_BYTES_MAX)
      return false;
    const message = { id: this.#nextId++, payload, about, firstSentMs: 0, sentMs: 0, sends: 0 };
    this.#heldBytes += bytes;
    this.#outgoing.set(message.id, message);
    this.#unsent.push(message);
    this.#context.wantsFlush(this);
    return true;
  }

  isOnItsWay({ channel = 0, epoch, position }: Withdrawable): boolean {
    return [...this.#outgoing.values()].some(
      ({ about }) =>
        about?.position === position && about.epoch === epoch && (about.channel ?? 0) === channel,
    );
  }

  withdraw(below: Withdrawable): void {
    for (const message of this.#outgoing.values()) {
      const { about } = message;
      if (about === undefined || (about.channel ?? 0) !== (below.channel ?? 0)) continue;
      if (about.epoch < below.epoch || about.position < below.position) this.#release(message);
    }
  }

  ping(): void {
    this.#signal = "ping";
    this.#context.wantsFlush(this);
  }

  /** The next flush sends what waits, and then a close packet. Nothing is delivered any more. */
  close(): void {
    this.#state = "closing";
    this.#context.wantsFlush(this);
  }

  end(): void {
    this.#state = "ended";
  }

  /** Takes a packet of this link. Returns why the link ended, if it did. */
  receive(packet: WholeMessagePacket, nowMs: number): DownReason | undefined {
    this.#heardMs = nowMs;
    this.#isProven = true;
    for (const id of packet.acks) this.#onAcked(id, nowMs);
    if (packet.kind === PACKET_KIND.close) return "closed_by_peer";
    if (packet.kind === PACKET_KIND.ping && this.#signal === "none") {
      this.#signal = "answer";
      this.#context.wantsFlush(this);
    }
    if (this.#state !== "up") return undefined;
    if (packet.kind === PACKET_KIND.message) this.#onMessage(packet);
    if (packet.kind === PACKET_KIND.datagram) this.#context.deliver(this.id, packet.body);
    return undefined;
  }

  /** Whether it needs every tick. */
  get isBusy(): boolean {
    return this.#outgoing.size > 0 || this.#acks.length > 0 || !this.#isProven;
  }

  /** Handles everything that depends on time. Returns why the link ended, if it did. */
  tick(nowMs: number): DownReason | undefined {
    const { idleTimeoutMs } = this.#context;
    const silenceMs = nowMs - this.#heardMs;
    if (silenceMs >= (this.#isProven ? idleTimeoutMs : UNPROVEN_MS_MAX)) return "silent";
    const keepAliveMs = idleTimeoutMs / KEEP_ALIVES_PER_TIMEOUT;
    const isProofDue = !this.#isProven && nowMs - this.#pingedMs >= UNPROVEN_PING_MS;
    if (isProofDue || (silenceMs >= keepAliveMs && nowMs - this.#pingedMs >= keepAliveMs)) {
      this.#pingedMs = nowMs;
      this.ping();
    }
    if (this.#acks.length > 0) this.#context.wantsFlush(this);
    return this.#outgoing.size === 0 ? undefined : this.#resend(nowMs);
  }

  #resend(nowMs: number): DownReason | undefined {
    for (const message of this.#outgoing.values()) {
      if (message.sends === 0 || nowMs - message.sentMs < this.#resendMs(message)) continue;
      const waitedMs = nowMs - Math.max(this.#heardMs, message.firstSentMs);
      if (message.sends >= SENDS_UNTIL_SILENT && waitedMs >= SILENCE_MS) return "silent";
      message.sentMs = nowMs;
      this.#unsent.push(message);
      this.#context.wantsFlush(this);
    }
    return undefined;
  }

  /** Acknowledgements wait for the tick, because until then a message may carry them. */
  flush(nowMs: number, isTick: boolean): void {
    if (this.#state === "ended") return;
    const unsent = this.#unsent;
    this.#unsent = [];
    for (const message of unsent) if (this.#outgoing.has(message.id)) this.#send(message, nowMs);
    for (const payload of this.#datagrams) this.#transmit(PACKET_KIND.datagram, payload);
    this.#datagrams = [];
    if (this.#signal === "ping") this.#transmit(PACKET_KIND.ping);
    else if (this.#signal === "answer") this.#transmit(PACKET_KIND.ack);
    this.#signal = "none";
    while (this.#acks.length > 0 && (isTick || this.#acks.length > ACKS_PER_PACKET_MAX))
      this.#transmit(PACKET_KIND.ack);
    if (this.#state !== "closing") return;
    this.#transmit(PACKET_KIND.close);
    this.#state = "ended";
  }

  #send(message: Outgoing, nowMs: number): void {
    if (message.sends === 0) message.firstSentMs = nowMs;
    message.sentMs = nowMs;
    message.sends++;
    this.#transmit(PACKET_KIND.message, message.payload, message.id);
  }

  #transmit(kind: WholeMessagePacket["kind"], body: Uint8Array = EMPTY_BYTES, number = 0): void {
    const acks = this.#acks.splice(0, ACKS_PER_PACKET_MAX);
    const floor = this.#outgoing.keys().next().value ?? this.#nextId;
    const receiver = this.peer.connection;
    this.#context.transmit(this.peer.address, encodePacket({ kind, receiver, number, floor, acks, body }));
  }

  #resendMs(message: Outgoing): number {
    const firstMs = Math.max(RESEND_MS_MIN, 2 * this.#rttMs + RESEND_MS_MIN);
    return Math.min(RESEND_MS_MAX, firstMs * 2 ** (message.sends - 1));
  }

  #onAcked(id: number, nowMs: number): void {
    const message = this.#outgoing.get(id);
    if (message === undefined) return;
    // After several sends it is unknown which of them was acknowledged (Karn's rule).
    if (message.sends === 1) {
      const sampleMs = nowMs - message.sentMs;
      this.#rttMs += (sampleMs - this.#rttMs) * (this.#rttMs === 0 ? 1 : RTT_SMOOTHING);
    }
    this.#release(message);
  }

  #release(message: Outgoing): void {
    this.#outgoing.delete(message.id);
    this.#heldBytes -= message.payload.length + MESSAGE_OVERHEAD_BYTES;
  }

  #onMessage({ number, floor, body }: WholeMessagePacket): void {
    this.#acks.push(number);
    if (number < this.#floor || this.#arrived.has(number)) return this.#context.count("message_repeated");
    this.#arrived.add(number);
    this.#raiseFloor(floor);
    this.#context.deliver(this.id, body);
  }

  #raiseFloor(to: number): void {
    for (const id of this.#arrived) if (id < to) this.#arrived.delete(id);
    this.#floor = Math.max(this.#floor, to);
    while (this.#arrived.delete(this.#floor)) this.#floor++;
  }
}
