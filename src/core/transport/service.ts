import type { Address, Crypto, Network, Probe, Random } from "../base/seams.ts";
import type { Silence } from "./echo.ts";
import type { Credentials, Keyring, Remote } from "./handshake/keyring.ts";
import type { KeyLifetime } from "./packets/cipher-protection.ts";

declare const brand: unique symbol;
/** Identifies a connection to a remote process. Assigned locally and never reused within a process. */
export type LinkId = number & { readonly [brand]: "LinkId" };

/**
 * Tags a message so that it can be withdrawn. The transport is unaware of ballots and slots: `epoch` and `position` are
 * just monotonic counters.
 */
export interface Withdrawable {
  /** Channels are numbered independently. Defaults to 0. */
  readonly channel?: number;
  readonly epoch: number;
  readonly position: number;
}

/** Background messages are sent after prompt ones, and use only a part of the windows. */
export type Priority = "prompt" | "background";

/** Why a link closed or failed to connect. */
export type DownReason =
  | "closed" // by this side
  | "closed_by_peer"
  | "silent" // nothing heard for the idle time-out, or probes unanswered
  | "stuck" // the peer is heard, but for `stuckTimeoutMs` a message has not reached it
  | "wrong_challenge" // the peer has moved, and acknowledged a challenge that was never sent
  | "key_limit" // the keys have reached a usage limit of their cipher
  | "no_answer" // the handshake got no reply in time
  | "refused" // the peer said no; `detail` is its reply body
  /**
   * The responder sent a hint; `detail` is for `hintText`. Hints can be forged, so they are informational only and must
   * never cause a permanent failure.
   */
  | "hint"
  | "replaced"; // the handler accepted a newer hello in its place

/** The capacity requested by a new link. */
export interface LinkClaim {
  /** Links that this one replaces. */
  readonly replaces: readonly LinkId[];
  /**
   * A reserved link is exempt from the shared limits on accepted links: `linksMax`, memory and the receive buffer. The
   * handler must limit such links itself. Outgoing links are always reserved.
   */
  readonly isReserved?: boolean | undefined;
}

/** The responder's decision about a hello. Bodies are encoded by wire, and opaque here. */
export type HelloVerdict =
  | ({ readonly kind: "accept"; readonly reply: Uint8Array } & LinkClaim)
  | { readonly kind: "refuse"; readonly reply: Uint8Array }
  | { readonly kind: "ignore" };

/** Callbacks are invoked only from `receive` and `tick`, never during a send. They must not throw. */
export interface LinkHandler {
  judge(hello: Uint8Array, from: Address, remote: Remote): HelloVerdict;
  /** `body` is the peer's hello (responder's side) or its reply (initiator's side). */
  onUp(link: LinkId, body: Uint8Array, from: Address, initiator: boolean): void;
  /**
   * Called once per message, at most once per datagram. `payload` may be a view of a larger buffer, which
   * never changes.
   */
  onPayload(link: LinkId, payload: Uint8Array): void;
  onDown(link: LinkId, reason: DownReason, detail: Uint8Array): void;
  /**
   * Reports why a handshake gets no response, or why a link drops large packets. Neither is aborted, because the
   * diagnostic echoes can be forged.
   */
  onSilence?(link: LinkId, cause: Silence): void;
  /**
   * The peer's port has refused a packet of a reserved link. The link stays up, because a firewall can refuse too.
   * Called directly from the network layer.
   */
  onRefused?(link: LinkId): void;
  /** The peer is alive, but has a handshake backlog. */
  onOverloaded?(link: LinkId): void;
  /** A peer has called `nudge`, or has sent an echo request for another reason. It is not authenticated. */
  onNudge?(): void;
}

export interface EndpointOptions {
  /** The kernel receive buffer size in bytes, which determines the window advertised to each peer. */
  readonly receiveBufferBytes: number;
  /**
   * Maximum concurrent unreserved links. Beyond it and its principal's guarantee (`ClientQuotas`), a hello is ignored
   * and counted.
   */
  readonly linksMax: number;
  /** Maximum size of a reassembled message. */
  readonly messageBytesMax: number;
  /** Whether an address is the local host, where large datagrams are cheap; tests force it either way. */
  readonly isSameHost: (address: Address) => boolean;
  /** The largest datagram that this host can send unfragmented. Defaults to 1,200 bytes, which every path supports. */
  readonly unfragmentedBytes?: ((to: Address) => number) | undefined;
  /** Maximum datagram size in either direction; at least 1,200. */
  readonly datagramBytesMax?: number | undefined;
  /** A link is closed after this long without inbound traffic. Keep-alives are sent at a third of this interval. */
  readonly idleTimeoutMs: number;
  /** Minimum time before unanswered probes close a link. It is never less than one second. */
  readonly silenceMsMin?: number | undefined;
  /** A link that retransmits for this long without progress is down; `idleTimeoutMs` by default. */
  readonly stuckTimeoutMs?: number;
  /** Probes on links that are not reserved back off up to this interval; PROBE_MS_MAX by default. */
  readonly unreservedProbeMsMax?: number;
}

export interface EndpointServices {
  readonly random: Random;
  readonly crypto: Crypto;
  /** Sends one datagram. The buffer is reused after the call. */
  readonly transmit: (to: Address, datagram: Uint8Array) => void;
  /** Like `Network.sendJoined`. Without it, packets are not padded to one length. */
  readonly transmitJoined?: Network["sendJoined"];
  /** Like `Network.connectTo`; called for each reserved link. */
  readonly connectTo?: Network["connectTo"] | undefined;
  /** Sends echo requests to diagnose an unanswered handshake. Without it, no cause is reported. */
  readonly probe?: Probe | undefined;
  /** Total number of packets that this host has fragmented. */
  readonly fragmentedPackets?: ((to: Address) => number) | undefined;
  readonly handler: LinkHandler;
  /** With a keyring, only encrypted links are accepted; without, only unencrypted ones. */
  readonly keyring?: Keyring | undefined;
  /** Maximum key lifetime on an encrypted link. Defaults to KEY_LIFETIME. */
  readonly keyLifetime?: KeyLifetime;
  /** Receives the 32-byte secret for each connection id, so that captures can be decoded. */
  readonly onSecret?: ((receiver: number, secret: Uint8Array) => void) | undefined;
}

/** Creates the transport for one socket. `Endpoint` implements the wire protocol. */
export type TransportFactory = (options: EndpointOptions, services: EndpointServices) => TransportService;

/** Measurements of one link's path. Times in ms. */
export interface LinkStats {
  /** The smoothed RTT; 0 until measured. */
  readonly rttMs: number;
  /** The minimum RTT over the last few seconds; 0 until measured. */
  readonly smallestRttMs: number;
  /** Recent packet loss rate, from 0 to 1. */
  readonly loss: number;
  readonly queuedBytes: number;
  readonly inFlightBytes: number;
  /** The congestion window. */
  readonly windowBytes: number;
  /** The largest datagram that this side sends. */
  readonly datagramBytes: number;
  /** Packets acknowledged, and declared lost, since the link came up. */
  readonly acked: number;
  readonly lost: number;
  /** Large packets (three quarters of the safe size or more) lost since the last one arrived. */
  readonly largeLost: number;
  /** When the newest acknowledged large packet was sent. The path has worked in both directions since that time. */
  readonly verifiedMs: number;
  /** How long the current keys have been in use; absent on an unencrypted link. */
  readonly keysAgeMs?: number;
}

/**
 * Reliable messages and bare datagrams over links, without a clock or a socket: time is an argument.
 * Nothing is sent before `flush`: one iteration's payloads for a link share packets.
 */
export interface TransportService {
  /** Starts a handshake. `hello` is retransmitted until a response arrives or it fails with `no_answer`. */
  connect(to: Address, hello: Uint8Array, nowMs: number, credentials?: Credentials): LinkId;
  close(link: LinkId): void;
  /**
   * Never retransmitted; dropped when the link is not up or the payload does not fit one packet. Takes ownership of
   * `payload`.
   */
  sendDatagram(link: LinkId, payload: Uint8Array): void;
  /**
   * Delivered once unless withdrawn or the link goes down; not ordered among messages. A peer also drops a fragmented
   * message for which it has no memory, unless the link is reserved there. False (and nothing queued) when the link is
   * not up, the message is too long, or the link's queue is full. `payload` must not change until delivered: the same
   * array may be given to several links. A message with the same epoch and position as one in flight is skipped as a
   * duplicate, and the call returns true.
   */
  sendMessage(link: LinkId, payload: Uint8Array, about?: Withdrawable, priority?: Priority): boolean;
  /** Sends a ping with the next flush. */
  ping(link: LinkId): void;
  /** Immediately sends a small datagram that triggers the peer's `onNudge`. Does not require a link. */
  nudge(to: Address): void;
  /**
   * The peer is overloaded, and may read packets late. Until `untilMs`, the link waits at least `delayMs` before a
   * probe.
   */
  expectDelay(link: LinkId, delayMs: number, untilMs: number): void;
  /** The next flush sends this many padded packets of the safe size, to measure loss and round trip. */
  measure(link: LinkId, packets: number): void;
  /** Whether a message with exactly this subject is still in flight. */
  isOnItsWay(link: LinkId, about: Withdrawable): boolean;
  /** Discards unsent and unacknowledged messages whose epoch or position is lower than that of `below`. */
  withdraw(link: LinkId, below: Withdrawable): void;
  /** Takes ownership of `datagram`, and may decrypt it in place. */
  receive(datagram: Uint8Array, from: Address, nowMs: number): void;
  /** The link that a datagram claims to belong to, or "hello" for a client hello. Cheap, because it validates nothing. */
  peek(datagram: Uint8Array): LinkId | "hello" | undefined;
  /**
   * Whether a principal's hello is worth queueing. One without a valid proof is rejected now. `isCrowded`: it would
   * wait behind many others from the same principal. A cookie is then required, which also throttles the sender.
   */
  screen(hello: Uint8Array, from: Address, nowMs: number, isCrowded: boolean): boolean;
  /** Runs timeouts, probes, keep-alives and hellos. Call at `tickDueMs` and every few seconds; delay is harmless. */
  tick(nowMs: number): void;
  /** When the next tick is due, as of the last flush. Infinite if one every few seconds is enough. */
  tickDueMs(): number;
  /** Sets when the next tick is expected, so that the wait is not mistaken for a process pause. */
  expectTick(atMs: number): void;
  /**
   * Transmits everything that the windows allow. An acknowledgement gets its own packet only when it is due.
   */
  flush(nowMs: number): void;
  stats(link: LinkId): LinkStats | undefined;
  /** The peer's identity as proven by the handshake; undefined when the link is not up. */
  remoteOf(link: LinkId): Remote | undefined;
  /** Dropped datagram counts, sorted by reason. Reasons that have not occurred are omitted. */
  drops(): ReadonlyMap<string, number>;
}
