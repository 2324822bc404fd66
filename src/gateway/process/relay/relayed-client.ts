import type { WebSocket } from "ws";
import { CLIENT_BYTES } from "../../../core/admission/gateway-memory.ts";
import type { Intake } from "../../../core/admission/intake.ts";
import type { Address, Crypto, Network, Timers } from "../../../core/base/seams.ts";
import { wrapHello } from "../../../core/transport/handshake/relayed-hello.ts";
import { isDataPacket } from "../../../core/transport/packets/packet.ts";
import {
  decodeRelayed,
  encodeRelayed,
  RELAY_BACKLOG_BYTES_MAX,
} from "../../../core/transport/relay-messages.ts";

/** Enough for the handshakes and first requests of a client, which is anonymous until a member has accepted it. */
const UNLINKED_MESSAGES_MAX = 256;
/** After this many messages, a connection waits for its next turn. */
const TURN_MESSAGES = 256;
/** A client may have this backlog even while the gateway's memory is in use. */
const ASSURED_BACKLOG_BYTES = 32 * 1024;

/** Where a gateway relays to. */
export interface Destinations {
  /** `RelayedMembers` in JSON. */
  readonly text: string;
  readonly members: readonly { readonly id: number; readonly address: Address }[];
  readonly key: Uint8Array;
}

export interface Services {
  readonly intake: Intake;
  readonly timers: Timers;
  readonly crypto: Crypto;
}

/** Passes datagrams between one WebSocket and a UDP socket of its own, by which the members tell it from other clients. */
export class RelayedClient {
  /** For the sweeps of `DatagramRelay`: how many in a row have seen no packet of a link, and no leader. */
  readonly sweeps = { idle: 0, leaderless: 0 };
  /** The IP address of the client. */
  readonly source: string;
  readonly #socket: WebSocket;
  readonly #services: Services;
  /** The members that have answered a wrapped hello. One before 0.14.0 never does, and would accept a hello behind a data packet. */
  readonly #answered = new Set<number>();
  #destinations: Destinations;
  #messages = 0;
  #isLinked = false;

  constructor(
    { socket, network, source }: { socket: WebSocket; network: Network; source: string },
    destinations: Destinations,
    services: Services,
  ) {
    this.source = source;
    this.#socket = socket;
    this.#services = services;
    this.#destinations = destinations;
    socket.send(destinations.text);
    network.onDatagram((datagram, from) => this.#onDatagram(datagram, from));
    socket
      .on("error", () => socket.terminate())
      .on("ping", () => this.#count())
      .on("pong", () => this.#count());
    socket.on("message", (message: Buffer) => {
      const [id, datagram] = decodeRelayed(message);
      const { members, key } = this.#destinations;
      const member = this.#count() ? members.find((one) => one.id === id) : undefined;
      if (member === undefined) return;
      const relayed = isDataPacket(datagram)
        ? this.#answered.has(id) && datagram
        : wrapHello(datagram, source, key, services.crypto);
      if (relayed) network.send(member.address, relayed);
    });
  }

  /** Whether it is open, and no member has accepted its key yet. */
  get isAnonymous(): boolean {
    return !this.#isLinked && this.#socket.readyState === this.#socket.OPEN;
  }

  follow(destinations: Destinations): void {
    if (destinations.text !== this.#destinations.text) this.#socket.send(destinations.text);
    this.#destinations = destinations;
  }

  close(): void {
    this.#socket.terminate();
  }

  /** Counts a message, and returns whether to relay it. */
  #count(): boolean {
    if (++this.#messages > UNLINKED_MESSAGES_MAX && !this.#isLinked) this.close();
    else if (this.#messages % TURN_MESSAGES === 0 && !this.#socket.isPaused) {
      this.#socket.pause();
      this.#services.intake.add("step", this, () => this.#services.timers.soon(() => this.#socket.resume()));
    }
    return this.#socket.readyState === this.#socket.OPEN;
  }

  #onDatagram(datagram: Uint8Array, { host, port }: Address): void {
    const member = this.#destinations.members.find(
      ({ address }) => address.port === port && address.host === host,
    );
    if (member === undefined) return;
    this.#answered.add(member.id);
    if (isDataPacket(datagram)) [this.#isLinked, this.sweeps.idle] = [true, 0];
    const { memory } = this.#services.intake;
    const backlogMax = memory.admits("stream") ? RELAY_BACKLOG_BYTES_MAX : ASSURED_BACKLOG_BYTES;
    // The transport takes this for congestion, and slows down.
    if (this.#socket.bufferedAmount >= backlogMax) return;
    const counted = memory.count(datagram.length + CLIENT_BYTES.relayedMessage);
    this.#socket.send(encodeRelayed(member.id, datagram), () => counted[Symbol.dispose]());
  }
}
