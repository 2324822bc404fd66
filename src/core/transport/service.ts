import type { Address, Crypto, Network, Probe, Random } from "../base/seams.ts";
import type { Silence } from "./echo.ts";
import type { Credentials, Keyring, Remote } from "./handshake/keyring.ts";
import type { KeyLifetime } from "./packets/cipher-protection.ts";

declare const brand: unique symbol;
/** One connection to one remote process, numbered by this endpoint; never reused within a process. */
export type LinkId = number & { readonly [brand]: "LinkId" };

/**
 * The subject of a message, by which it can be withdrawn. The transport knows nothing of ballots and slots:
 * `epoch` and `position` are numbers that only grow.
 */
export interface Withdrawable {
  /** Channels are numbered independently. Defaults to 0. */
  readonly channel?: number;
  readonly epoch: number;
  readonly position: number;
}

/** Background messages are sent after prompt ones, and use only a part of the windows. */
export type Priority = "prompt" | "background";

/** Why a link ended, or never came up. */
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
   * The responder sent a hint; `detail` is for `hintText`. A hint can be forged, so it must only be shown to
   * people, and never end anything permanently.
   */
  | "hint"
  | "replaced"; // the handler accepted a newer hello in its place

/** The capacity that a new link asks for. */
export interface LinkClaim {
  /** Links that this one replaces. */
  readonly replaces: readonly LinkId[];
  /**
   * A reserved link shares no limit with the others that were accepted: neither `linksMax`, nor their memory, nor their
   * receive buffer. So the handler must bound such links itself. Links that this side opens are reserved too.
   */
  readonly isReserved?: boolean | undefined;
}

/** The responder's decision about a hello. Bodies are encoded by wire, and opaque here. */
export type HelloVerdict =
  | ({ readonly kind: "accept"; readonly reply: Uint8Array } & LinkClaim)
  | { readonly kind: "refuse"; readonly reply: Uint8Array }
  | { readonly kind: "ignore" };

/** Calls come from within `receive` and `tick` only, never from within a send. They must not throw. */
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
   * Reports why a handshake gets no answer, or why a link gets no large packets. Neither is ended, because the echoes
   * that show the cause can be forged.
   */
  onSilence?(link: LinkId, cause: Silence): void;
  /**
   * The peer's port has refused a packet of a reserved link. The link stays up, because a firewall can refuse too. This
   * call comes straight from the network.
   */
  onRefused?(link: LinkId): void;
  /** The peer is alive, but has a handshake backlog. */
  onOverloaded?(link: LinkId): void;
  /** A peer has called `nudge`, or has sent an echo request for another reason. It is not authenticated. */
  onNudge?(): void;
}

export interface EndpointOptions {
  /** Memory granted for receiving, in bytes as the kernel counts; the window offered to each peer derives from it. */
  readonly receiveBufferBytes: number;
  /**
   * Maximum concurrent unreserved links. Beyond it and its principal's guarantee (`ClientQuotas`), a hello is ignored
   * and counted.
   */
  readonly linksMax: number;
  /** A message longer than this is never reassembled. */
  readonly messageBytesMax: number;
  /** Whether an address is the local host, where large datagrams are cheap; tests force it either way. */
  readonly isSameHost: (address: Address) => boolean;
  /** The largest datagram that this host can send unfragmented. Defaults to 1,200 bytes, which every path supports. */
  readonly unfragmentedBytes?: ((to: Address) => number) | undefined;
  /** No link sends a longer datagram in either direction; at least 1,200. */
  readonly datagramBytesMax?: number | undefined;
  /** A link that has heard nothing for this long is down; keep-alives go out at a third of it. */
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
  /** Hands one datagram to the network; the buffer is reused after the call. */
  readonly transmit: (to: Address, datagram: Uint8Array) => void;
  /** Like `Network.sendJoined`. Without it, packets are not padded to one length. */
  readonly transmitJoined?: Network["sendJoined"];
  /** Like `Network.connectTo`; called for each reserved link. */
  readonly connectTo?: Network["connectTo"] | undefined;
  /** Sends the echoes that find out why a handshake gets no answer. Without it, no cause is reported. */
  readonly probe?: Probe | undefined;
  /** How many packets this machine has split into IP fragments so far. */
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
  /** The smoothed round trip; 0 until one was measured. */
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
  /** Starts a handshake; `hello` is repeated until an answer or `no_answer`. */
  connect(to: Address, hello: Uint8Array, nowMs: number, credentials?: Credentials): LinkId;
  close(link: LinkId): void;
  /**
   * Never retransmitted; dropped when the link is not up or the payload does not fit one packet. Takes ownership of
   * `payload`.
   */
  sendDatagram(link: LinkId, payload: Uint8Array): void;
  /**
   * Delivered once unless withdrawn or the link goes down; not ordered among messages. A peer also drops a fragmented
   * message for which it has no memory, unless the link is reserved there. False (and nothing queued) when
   * the link is not up, the message is too long, or the link's queue is full. `payload` must not change until
   * delivered: the same array may be given to several links. A message about the same epoch and position as one that is
   * still on its way is a duplicate: it is not sent again, and the call returns true.
   */
  sendMessage(link: LinkId, payload: Uint8Array, about?: Withdrawable, priority?: Priority): boolean;
  /** Sends a ping with the next flush. */
  ping(link: LinkId): void;
  /** Sends one small datagram at once, which reaches the peer's `onNudge`. It needs no link. */
  nudge(to: Address): void;
  /**
   * The peer is overloaded, and may read packets late. Until `untilMs`, the link waits at least `delayMs` before a
   * probe.
   */
  expectDelay(link: LinkId, delayMs: number, untilMs: number): void;
  /** The next flush sends this many padded packets of the safe size, to measure loss and round trip. */
  measure(link: LinkId, packets: number): void;
  /** Whether a message with exactly this subject is neither acknowledged nor withdrawn yet. */
  isOnItsWay(link: LinkId, about: Withdrawable): boolean;
  /** Forgets unsent and unacknowledged messages whose epoch or position is less than that of `below`. */
  withdraw(link: LinkId, below: Withdrawable): void;
  /** Takes ownership of `datagram`, and may decrypt it in place. */
  receive(datagram: Uint8Array, from: Address, nowMs: number): void;
  /** The link that a datagram claims to belong to, or "hello" for a client hello. Cheap, because it validates nothing. */
  peek(datagram: Uint8Array): LinkId | "hello" | undefined;
  /**
   * Whether a principal's hello is worth queueing. One without a valid proof is rejected now. `isCrowded`: it would wait
   * behind many others from the same principal. Then it needs a cookie, and the request for one also slows its sender down.
   */
  screen(hello: Uint8Array, from: Address, nowMs: number, isCrowded: boolean): boolean;
  /** Timeouts, probes, keep-alives, hellos: call at `tickDueMs`, and every few seconds; a late call is harmless. */
  tick(nowMs: number): void;
  /** When a tick is needed next, as of the last flush. Infinite if one every few seconds is enough. */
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
  /** Datagrams dropped so far by reason, sorted by name; a new reason appears when it first happens. */
  drops(): ReadonlyMap<string, number>;
}
