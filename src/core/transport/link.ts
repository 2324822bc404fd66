import { assert } from "../base/assert.ts";
import type { Address, Random } from "../base/seams.ts";
import { Acknowledger } from "./delivery/acknowledger.ts";
import { Inbox } from "./delivery/inbox.ts";
import type { Budget } from "./delivery/memory-budget.ts";
import { Outbox } from "./delivery/outbox.ts";
import { type SentPacket, SentPackets } from "./delivery/retransmit.ts";
import { RttEstimator } from "./delivery/rtt.ts";
import { SlidingWindow } from "./delivery/sliding-window.ts";
import type { Remote } from "./handshake/keyring.ts";
import { type Addressee, CHALLENGE_BYTES, cutFor, Packer, type PackerContext } from "./packer.ts";
import type { AckBlock } from "./packets/ack-ranges.ts";
import {
  ABANDON_OFFSET,
  DATAGRAM_OFFSET,
  FRAGMENT_OFFSET,
  FRAME_TYPE,
  frameEnd,
  inspectFrames,
  readFragmentPosition,
  WHOLE_OFFSET,
} from "./packets/frame.ts";
import { readU32, readU48, U48_LIMIT } from "./packets/octets.ts";
import { DATAGRAM_BYTES_SAFE, numberOf } from "./packets/packet.ts";
import { datagramBytesWithin } from "./path/path.ts";
import { PathSize } from "./path/path-size.ts";
import { PathTally } from "./path/path-tally.ts";
import { Windows } from "./path/windows.ts";
import type { DownReason, LinkHandler, LinkId, LinkStats, Priority, Withdrawable } from "./service.ts";

/** Larger than any realistic reordering. Source: RFC 6479. */
const REPLAY_PACKETS = 2048;
/** Send buffer limit per link, including overhead: about eight maximum-size messages. */
const HELD_BYTES_MAX = 32 * 1024 * 1024;

/** A probe retransmits two packets, so that one more loss does not cost another timeout. */
const PROBE_PACKETS = 2;
/** A link is closed after this many unanswered probes, but not before SILENCE_MS_MIN. */
const PROBES_UNTIL_SILENT = 8;
const SILENCE_MS_MIN = 1000;
/**
 * An idle link waits at least this long between probes. Faster probes from thousands of links would overload a slow
 * node.
 */
const IDLE_PROBE_MS = 250;
/** An idle probe counts as this many towards PROBES_UNTIL_SILENT, so a dead link is detected equally fast whether idle or busy. */
const IDLE_PROBE_WEIGHT = 2;
const KEEP_ALIVES_PER_TIMEOUT = 3;

/** Timeout for validating a new peer address, after which the link is closed. */
const UNPROVEN_MS_MAX = 3000;
const ECHO_AGAIN_MS = 30_000;

/** On a path that reorders packets, loss detection waits this much longer. */
const REORDERING_FACTOR = 1.5;

/** State shared by all links of an endpoint. */
export interface LinkContext extends PackerContext {
  readonly handler: LinkHandler;
  readonly random: Random;
  readonly ackBlock: AckBlock;
  /** Called when the link has data to flush. */
  readonly wantsFlush: (link: Link) => void;
  readonly idleTimeoutMs: number;
  readonly stuckTimeoutMs: number;
  readonly silenceMsMin: number;
  readonly messageBytesMax: number;
  /** The largest datagram that this host can send without IP fragmentation. */
  readonly unfragmentedBytes: (to: Address) => number;
  readonly fragmentedPackets: (to: Address) => number;
  /** When the last process pause ended. Packets sent earlier are excluded from RTT sampling. */
  stalledUntilMs: number;
}

/** Resources shared by all reserved links, or by one principal's links. */
export interface LinkKind {
  /** The budget for unacknowledged messages. */
  readonly sending: Budget;
  /** The budget for partially received messages. */
  readonly receiving: Budget;
  /** Maximum probe interval; PROBE_MS_MAX by default. */
  readonly probeMsMax?: number | undefined;
}

export interface LinkPeer extends Addressee {
  /** The peer's receive window, in charged bytes. */
  readonly windowBytes: number;
  /** The largest datagram that both sides allow. */
  readonly datagramBytesMax: number;
  readonly messageBytesMax: number;
  readonly remote: Remote;
  /** Whether the peer may migrate to a new address. */
  readonly mayMove: boolean;
}

/** An established connection. Decodes incoming packets and handles retransmission. */
export class Link {
  readonly id: LinkId;
  /** The local connection ID, carried by the peer's packets. */
  readonly connection: number;
  readonly peer: LinkPeer;
  /** Set while the link is queued for the next flush. */
  isFlushWanted = false;
  #state: "up" | "closing" | "ended" = "up";
  readonly #context: LinkContext;
  readonly #kind: LinkKind;
  readonly #received = new SlidingWindow(REPLAY_PACKETS);
  readonly #acknowledger: Acknowledger;
  readonly #inbox: Inbox;
  readonly #outbox: Outbox;
  readonly #sent = new SentPackets();
  #rtt = new RttEstimator();
  readonly #windows: Windows;
  readonly #size: PathSize;
  readonly #packer: Packer;
  #heardMs: number;
  #pingedMs: number;
  #probes = 0;
  #probeMs = 0;
  #probingSinceMs = 0;
  /** When the link migrated from its last validated address. */
  #movedMs = 0;
  #isChallengeDue = false;
  #echoFromMs = Number.POSITIVE_INFINITY;
  readonly #tally: PathTally;
  #nowMs: number;

  constructor(
    { id, connection, kind }: { id: LinkId; connection: number; kind: LinkKind },
    peer: LinkPeer,
    context: LinkContext,
    nowMs: number,
  ) {
    this.id = id;
    this.connection = connection;
    this.peer = peer;
    this.#context = context;
    this.#kind = kind;
    this.#heardMs = nowMs;
    this.#pingedMs = nowMs;
    this.#nowMs = nowMs;
    this.#acknowledger = new Acknowledger(peer.datagramBytes);
    this.#tally = new PathTally(peer.datagramBytes);
    const path = { sent: this.#sent, rtt: this.#rtt, tally: this.#tally };
    this.#windows = new Windows(path, peer.windowBytes, peer.datagramBytes);
    this.#inbox = new Inbox(context.messageBytesMax, kind.receiving, (reason) => context.drops.count(reason));
    this.#size = new PathSize(
      peer.datagramBytes,
      () => Math.min(context.unfragmentedBytes(peer.address), datagramBytesWithin(peer)),
      () => context.fragmentedPackets(peer.address),
    );
    this.#outbox = new Outbox(cutFor(peer.datagramBytes), {
      messageBytesMax: Math.min(context.messageBytesMax, peer.messageBytesMax),
      heldBytesMax: HELD_BYTES_MAX,
      memory: kind.sending,
    });
    this.#packer = new Packer(context, peer, {
      ...path,
      acknowledger: this.#acknowledger,
      outbox: this.#outbox,
      windows: this.#windows,
      size: this.#size,
    });
  }

  get stats(): LinkStats {
    const { keysAgeMs } = this.peer.protection;
    return {
      rttMs: this.#rtt.measuredMs,
      smallestRttMs: this.#rtt.smallestMs,
      queuedBytes: this.#outbox.heldBytes,
      inFlightBytes: this.#sent.bytes,
      windowBytes: this.#windows.congestionBytes,
      datagramBytes: this.#size.bytes,
      ...this.#tally.metrics,
      ...(keysAgeMs !== undefined && { keysAgeMs }),
    };
  }

  sendDatagram(payload: Uint8Array): void {
    this.#packer.addDatagram(payload);
    this.#context.wantsFlush(this);
  }

  sendMessage(payload: Uint8Array, about: Withdrawable | undefined, priority: Priority | undefined): boolean {
    if (!this.#outbox.submit(payload, about, priority)) return false;
    this.#context.wantsFlush(this);
    return true;
  }

  isOnItsWay(about: Withdrawable): boolean {
    return this.#outbox.isOnItsWay(about);
  }

  withdraw(below: Withdrawable): void {
    this.#outbox.withdraw(below);
    if (this.#outbox.hasAbandons) this.#context.wantsFlush(this);
  }

  /** Sends a ping with the next flush. */
  ping(): void {
    this.#packer.ping();
    this.#context.wantsFlush(this);
  }

  expectDelay(delayMs: number, untilMs: number): void {
    this.#rtt.expectDelay(delayMs, untilMs);
  }

  measure(packets: number): void {
    this.#packer.measure(packets);
    this.#context.wantsFlush(this);
  }

  /**
   * Migrates to the source address of the peer's newest packet. That source may be forged, to direct the link's traffic
   * at a third party. So the link sends only challenges until one is acknowledged: pings whose numbers have 32 random
   * bits. A wrong guess ends the link.
   */
  moveTo(address: Address): void {
    if (this.#state !== "up") return;
    if (this.isProven) this.#movedMs = this.#nowMs;
    // A new port alone is usually a NAT rebinding on the same path. Source: RFC 9000, 9.4.
    if (address.host !== this.peer.address.host) {
      this.#rtt = new RttEstimator();
      this.#windows.onNewPath(this.#rtt);
    }
    this.peer.address = address;
    this.#sent.skip(1 + readU32(this.#context.random.bytes(4), 0), this.#onGivenUp);
  }

  /** Whether the peer's current address has been validated. */
  get isProven(): boolean {
    return !this.#sent.isSkipUnanswered;
  }

  /**
   * Call with the size of each new packet from the peer's address. If that address is unproven, it gets a challenge of
   * at most this size.
   */
  challenge(receivedBytes: number): void {
    if (this.isProven || receivedBytes < CHALLENGE_BYTES) return;
    this.#isChallengeDue = true;
    this.#context.wantsFlush(this);
  }

  /** Call on the initiator's side. A node does not probe its thousands of clients. */
  allowEchoes(): void {
    this.#echoFromMs = Number.NEGATIVE_INFINITY;
  }

  /** Whether to probe for an MTU problem because only small packets arrive. */
  takeEcho(nowMs: number): boolean {
    if (nowMs < this.#echoFromMs || !this.#tally.missesLarge) return false;
    this.#echoFromMs = nowMs + ECHO_AGAIN_MS;
    return true;
  }

  /** Uses the handshake's round trip as the first sample. */
  onHandshakeRoundTrip(roundTripMs: number): void {
    this.#rtt.sample(roundTripMs, 0, this.#nowMs);
  }

  /** Stops delivery. The next flush sends what the windows allow, then a close frame. */
  close(): void {
    this.#state = "closing";
    this.#context.wantsFlush(this);
  }

  /** Stops all sending and delivery. */
  end(): void {
    if (this.#state === "ended") return;
    this.#state = "ended";
    this.#outbox.end();
    this.#inbox.end();
  }

  /** Handles a datagram with this link's connection id. Returns why the link ended, if it did. */
  receive(datagram: Uint8Array, nowMs: number): DownReason | undefined {
    const { ackBlock } = this.#context;
    if (this.peer.protection.isSpent) return "key_limit";
    const number = numberOf(datagram);
    if (this.#received.isSeen(number)) return this.#drop("packet_repeated");
    const payload = this.peer.protection.open(datagram);
    if (payload === undefined) return this.#drop("bad_tag");
    const frames = ackBlock.read(payload, 0);
    const kind = frames < 0 ? "malformed" : inspectFrames(payload, frames);
    if (kind === "malformed") return this.#drop("packet_malformed");
    if (this.#sent.isImpossible(ackBlock)) {
      this.#drop("ack_impossible");
      return this.isProven ? undefined : "wrong_challenge";
    }
    this.#received.add(number);
    this.#heardMs = nowMs;
    this.#nowMs = nowMs;
    const isBehindGap = number > this.#acknowledger.largest + 1;
    if (ackBlock.count > 0) this.#onAckBlock(ackBlock, isBehindGap);
    const isEliciting = kind === "eliciting";
    this.#tally.onReceived(isBehindGap, datagram.length);
    this.#acknowledger.onReceived(number, { bytes: datagram.length, isEliciting }, nowMs);
    const reason = this.#deliver(payload, frames);
    if (this.#acknowledger.isDue(nowMs)) this.#context.wantsFlush(this);
    return reason;
  }

  /** When the next tick is due, unless the link sends or receives first. Ignores timeouts measured in seconds. */
  get tickDueMs(): number {
    if (this.#windows.isPaced) return Number.NEGATIVE_INFINITY;
    const { oldest, largestAcked } = this.#sent;
    if (oldest === undefined) return this.#acknowledger.dueMs;
    const lostMs =
      oldest.number < largestAcked ? oldest.sentMs + this.#lossDelayMs() : Number.POSITIVE_INFINITY;
    return Math.min(this.#acknowledger.dueMs, lostMs, this.#probeDueMs(oldest));
  }

  /** Checks all timeouts. Returns why the link ended, if it did. */
  tick(nowMs: number): DownReason | undefined {
    this.#nowMs = nowMs;
    const { idleTimeoutMs } = this.#context;
    const silenceMs = nowMs - this.#heardMs;
    if (silenceMs >= idleTimeoutMs || this.#size.isTooLarge) return "silent";
    if (this.peer.protection.isSpent) return "key_limit";
    // About 65,000 address changes would exhaust the packet numbers.
    if (this.#sent.next > U48_LIMIT / 2) return "silent";
    if (!this.isProven) return nowMs - this.#movedMs >= UNPROVEN_MS_MAX ? "silent" : undefined;
    if (this.#tally.stuckMs >= this.#context.stuckTimeoutMs) return "stuck";
    const keepAliveMs = idleTimeoutMs / KEEP_ALIVES_PER_TIMEOUT;
    if (silenceMs >= keepAliveMs && nowMs - this.#pingedMs >= keepAliveMs) {
      this.#pingedMs = nowMs;
      this.ping();
    }
    if (this.#acknowledger.isDue(nowMs)) this.#context.wantsFlush(this);
    if (this.#windows.isPaced) this.#context.wantsFlush(this);
    if (this.#sent.oldest === undefined) return undefined;
    this.#detectLost(nowMs);
    return this.#probe(nowMs);
  }

  /** Transmits everything that the windows allow. */
  flush(nowMs: number): void {
    if (this.#state === "ended") return;
    this.#nowMs = nowMs;
    // The next tick reports the closure.
    if (this.peer.protection.isSpent) return this.#state === "closing" ? this.end() : undefined;
    if (!this.isProven) return this.#flushUnproven(nowMs);
    this.#windows.onFlush(nowMs);
    this.#packer.flush(nowMs);
    this.#windows.onFlushed(this.#hasWork);
    if (this.#state !== "closing") return;
    this.#packer.close();
    this.end();
  }

  #flushUnproven(nowMs: number): void {
    if (this.#state === "closing") return this.end();
    if (this.#isChallengeDue) this.#packer.challenge(nowMs);
    this.#isChallengeDue = false;
  }

  readonly #hasWork = (priority: Priority): boolean => this.#outbox.hasWork(priority);

  readonly #onAcked = (packet: SentPacket): void => {
    const { ackBlock, stalledUntilMs } = this.#context;
    // An overloaded peer's queueing delay is not path latency. Counting it as RTT would delay failure detection by many
    // seconds.
    const isSample = packet.sentMs >= stalledUntilMs && !this.#rtt.isDelayed(packet.sentMs);
    if (packet.number === ackBlock.highs[0] && isSample) {
      this.#rtt.sample(this.#nowMs - packet.sentMs, ackBlock.delayMs, this.#nowMs);
    }
    this.#probes = 0;
    this.#tally.onAcked(packet);
    if (this.#size.onArrived(packet, this.#nowMs)) this.#grow();
    this.#windows.onAcked(packet, this.#nowMs);
    if (packet.acknowledges >= 0) this.#acknowledger.onHeard(packet.acknowledges);
    this.#outbox.onAcked(packet);
    if (this.#outbox.heldBytes === 0) this.#tally.onAllDelivered();
    this.#packer.recycle(packet);
  };

  readonly #onLost = (packet: SentPacket): void => {
    this.#size.onLost(packet, this.#nowMs);
    if (packet.triesPath) return this.#packer.recycle(packet);
    this.#tally.onLost(packet);
    this.#windows.onLost(packet, this.#nowMs);
    this.#retransmit(packet);
    this.#packer.recycle(packet);
  };

  /** The packet went to the peer's former address, so its loss says nothing about congestion. */
  readonly #onGivenUp = (packet: SentPacket): void => {
    if (packet.triesPath) this.#size.onLost(packet, this.#nowMs);
    this.#outbox.onLost(packet);
    this.#packer.recycle(packet);
  };

  #retransmit(packet: SentPacket): void {
    if (packet.messages.length > 0) this.#tally.onRetransmit(packet, this.#nowMs);
    this.#outbox.onLost(packet);
  }

  /** `isBehindGap`: an earlier acknowledgement may have been lost, so this one says nothing about the peer's delay. */
  #onAckBlock(block: AckBlock, isBehindGap: boolean): void {
    const nowMs = this.#nowMs;
    const oldest = this.#sent.oldest;
    const waitedMs = nowMs - (oldest?.sentMs ?? nowMs);
    this.#sent.acknowledge(block, this.#onAcked);
    if (!isBehindGap && this.#sent.oldest !== oldest) this.#rtt.onAnswer(waitedMs, nowMs);
    this.#detectLost(nowMs);
    this.#resume();
  }

  #detectLost(nowMs: number): void {
    const oldest = this.#sent.oldest;
    if (oldest === undefined || oldest.number > this.#sent.largestAcked) return;
    this.#windows.onNothingArrived(this.#sent.detectLost(nowMs - this.#lossDelayMs(), this.#onLost));
    this.#resume();
  }

  #lossDelayMs(): number {
    return this.#rtt.lossDelayMs * (this.#sent.isReordering ? REORDERING_FACTOR : 1);
  }

  /** Requests a flush if messages are pending, since the windows may have opened. */
  #resume(): void {
    if (this.#hasWork("prompt") || this.#hasWork("background")) this.#context.wantsFlush(this);
  }

  /**
   * Retransmits the oldest packets after a timeout; the acknowledgment reveals what was lost. Source: RFC 9002, 6.2.
   */
  #probe(nowMs: number): DownReason | undefined {
    const oldest = this.#sent.oldest;
    if (oldest === undefined || nowMs < this.#probeDueMs(oldest)) return undefined;
    if (this.#probes === 0) this.#probingSinceMs = nowMs;
    this.#probes += this.#isIdle() ? IDLE_PROBE_WEIGHT : 1;
    this.#probeMs = nowMs;
    // Above the safe size, packets from the peer do not show that the path works: it may drop only the large ones.
    const silentSinceMs = this.#size.isFound
      ? this.#probingSinceMs
      : Math.max(this.#heardMs, this.#probingSinceMs);
    const silenceMsMin = Math.max(SILENCE_MS_MIN, this.#context.silenceMsMin);
    if (this.#probes > PROBES_UNTIL_SILENT && nowMs - silentSinceMs >= silenceMsMin) return "silent";
    // An overloaded peer probably has the packets, and has not read them yet. A ping costs it less than their copies.
    const packets = this.#rtt.isDelayed(oldest.sentMs) ? 0 : PROBE_PACKETS;
    for (let count = 0; count < packets; count++) {
      const packet = this.#sent.oldestCarrier();
      if (packet === undefined) break;
      // The packet still counts as in flight, so that a late acknowledgement still gives a round-trip sample.
      this.#retransmit(packet);
      packet.carryNothing();
    }
    this.#packer.probe(packets);
    this.#context.wantsFlush(this);
    return undefined;
  }

  #probeDueMs(oldest: SentPacket): number {
    const probeMs = this.#rtt.probeMs(this.#probes, this.#kind.probeMsMax, oldest.sentMs);
    return Math.max(oldest.sentMs, this.#probeMs) + Math.max(probeMs, this.#isIdle() ? IDLE_PROBE_MS : 0);
  }

  /** Whether the peer has responded before and only keep-alives are in flight. */
  #isIdle(): boolean {
    const { bytes, largestAcked } = this.#sent;
    return this.#outbox.heldBytes === 0 && bytes < DATAGRAM_BYTES_SAFE / 2 && largestAcked >= 0;
  }

  #deliver(packet: Uint8Array, frames: number): DownReason | undefined {
    const { buffer, byteOffset } = packet;
    for (let at = frames; at < packet.length && this.#state === "up";) {
      const end = frameEnd(packet, at);
      switch (packet[at]) {
        case FRAME_TYPE.whole:
          if (this.#inbox.isNewWhole(readU48(packet, at + WHOLE_OFFSET.id))) {
            // The constructor is cheaper than `subarray`, and a packet may hold hundreds of messages.
            const start = at + WHOLE_OFFSET.body;
            this.#onMessage(new Uint8Array(buffer, byteOffset + start, end - start));
          }
          break;
        case FRAME_TYPE.fragment: {
          const body = packet.subarray(at + FRAGMENT_OFFSET.body, end);
          const message = this.#inbox.onFragment(readFragmentPosition(packet, at), body);
          if (message !== undefined) this.#onMessage(message);
          break;
        }
        case FRAME_TYPE.datagram:
          this.#context.handler.onPayload(this.id, packet.subarray(at + DATAGRAM_OFFSET.body, end));
          break;
        case FRAME_TYPE.abandon:
          this.#inbox.onAbandon(readU48(packet, at + ABANDON_OFFSET.id));
          break;
        case FRAME_TYPE.close:
          return "closed_by_peer";
        default:
          assert(packet[at] === FRAME_TYPE.ping, "frames were inspected");
      }
      at = end;
    }
    return undefined;
  }

  #onMessage(message: Uint8Array): void {
    this.#acknowledger.onMessage();
    this.#context.handler.onPayload(this.id, message);
  }

  /** Call when an MTU probe was acknowledged. */
  #grow(): void {
    this.#windows.resize(this.#size.bytes);
    this.#outbox.resize(cutFor(this.#size.bytes));
    this.#context.wantsFlush(this);
  }

  #drop(reason: string): undefined {
    this.#context.drops.count(reason);
  }
}
