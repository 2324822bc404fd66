import type { Address, Crypto } from "../../core/base/seams.ts";
import type { LinkId, TransportFactory, TransportService } from "../../core/transport/service.ts";
import { MESSAGE_TYPE } from "../../core/wire/payload.ts";
import { addressText } from "../world/simulated-network.ts";
import { watchedTransport } from "../world/watched-transport.ts";
import { demand } from "./violation.ts";

/** Long enough for a message to arrive, including retransmissions. */
const ARRIVAL_MS_MAX = 15_000;

/** Payload counts for one direction between two members, keyed by checksum and length. */
interface Way {
  readonly sent: Map<number, number>;
  readonly delivered: Map<number, number>;
  /** The type bytes of payloads that are sent as datagrams. These have no delivery guarantees. */
  readonly bare: Set<number | undefined>;
}

/** A message that must be delivered. Other messages may be withdrawn at any time. */
interface Awaited {
  readonly payload: number;
  readonly deliveredBefore: number;
  readonly sentMs: number;
}

/** A running process's link to another member. */
interface Line {
  readonly remote: string;
  /** Undefined if the peer is not a member. */
  readonly ways: { readonly there: Way; readonly back: Way } | undefined;
  awaited: Awaited[];
}

export interface DeliveriesOptions {
  readonly crypto: Pick<Crypto, "crc32">;
  readonly nowMs: () => number;
  /** Only links between these addresses are checked. */
  readonly members: readonly Address[];
}

/**
 * Checks the transport's delivery guarantees: no message arrives more often than it was sent (I38), no acknowledged
 * message is lost, no malformed packet is sent, and every message arrives if its link stays up.
 */
export class Deliveries {
  readonly #options: DeliveriesOptions;
  readonly #members: ReadonlySet<string>;
  readonly #ways = new Map<string, Way>();
  /** The links of each member's current process, by the member's address. */
  readonly #lines = new Map<string, Map<LinkId, Line>>();

  constructor(options: DeliveriesOptions) {
    this.#options = options;
    this.#members = new Set(options.members.map(addressText));
  }

  /** Wraps the transport of a new process of the member at `local`. */
  tap(open: TransportFactory, local: Address): TransportFactory {
    return (options, deps) => {
      const own = addressText(local);
      const lines = new Map<LinkId, Line>();
      this.#lines.set(own, lines);
      return watchedTransport(open, {
        onUp: (link, from) => lines.set(link, this.#newLine(own, addressText(from))),
        onDown: (link) => lines.delete(link),
        onPayload: (payload, link) => this.#onDelivered(lines.get(link), own, payload),
        onDatagram: (payload, link) => this.#onDatagram(lines.get(link)?.ways?.there, payload),
        onQueued: (payload, link, about) => {
          const line = lines.get(link);
          if (line?.ways === undefined) return;
          const sent = this.#onSent(line.ways.there, payload);
          if (about === undefined) line.awaited.push(sent);
        },
        afterTick: (service) => {
          this.#demandAcknowledged(service, own, lines);
          // A garbled packet fails its tag first. The link would recover from a sender's mistake by breaking, unnoticed.
          demand(
            !service.drops().has("packet_malformed"),
            "every packet is well formed",
            () => `${own} has rejected one`,
          );
        },
      })(options, deps);
    };
  }

  /** Called when the process at `local` exits, which closes its links. */
  onDeath(local: Address): void {
    this.#lines.delete(addressText(local));
  }

  /**
   * Checks that all but the latest messages have arrived, provided that the network has been free of losses for long
   * enough.
   */
  finish(healedMs: number): void {
    const beforeMs = this.#options.nowMs() - ARRIVAL_MS_MAX;
    if (beforeMs < healedMs) return;
    for (const [own, lines] of this.#lines) {
      for (const { remote, ways, awaited } of lines.values()) {
        if (ways === undefined || !this.#lines.has(remote)) continue;
        const missing = awaited.find((one) => one.sentMs < beforeMs && !hasArrived(ways, one));
        demand(
          missing === undefined,
          "every sent message arrives",
          () => `${own} sent ${remote} a message at ${missing?.sentMs.toFixed(0)} ms, which never arrived`,
        );
      }
    }
  }

  /** If a link has no unacknowledged messages, all its messages must have been delivered. */
  #demandAcknowledged(service: TransportService, own: string, lines: ReadonlyMap<LinkId, Line>): void {
    for (const [link, line] of lines) {
      if (line.awaited.length === 0 || service.stats(link)?.queuedBytes !== 0) continue;
      const { remote, ways, awaited } = line;
      line.awaited = [];
      demand(
        ways === undefined || awaited.every((one) => hasArrived(ways, one)),
        "an acknowledged message has arrived",
        () => `${remote} has acknowledged a message of ${own} that was never delivered to it`,
      );
    }
  }

  /** An Accepted may be a message or a datagram, so those are counted one by one. */
  #onDatagram(way: Way | undefined, payload: Uint8Array): void {
    if (way !== undefined && payload[0] === MESSAGE_TYPE.accepted) this.#onSent(way, payload);
    else way?.bare.add(payload[0]);
  }

  #onSent({ sent, delivered }: Way, payload: Uint8Array): Awaited {
    const key = this.#keyOf(payload);
    sent.set(key, (sent.get(key) ?? 0) + 1);
    return { payload: key, deliveredBefore: delivered.get(key) ?? 0, sentMs: this.#options.nowMs() };
  }

  #onDelivered(line: Line | undefined, own: string, payload: Uint8Array): void {
    if (line?.ways === undefined) return;
    const { sent, delivered, bare } = line.ways.back;
    if (bare.has(payload[0])) return;
    const key = this.#keyOf(payload);
    const count = (delivered.get(key) ?? 0) + 1;
    delivered.set(key, count);
    const sentCount = sent.get(key) ?? 0;
    demand(
      count <= sentCount,
      "I38 nothing is delivered twice",
      () =>
        `${own} received a message from ${line.remote} ${count} times, but it was sent ${sentCount} times`,
    );
  }

  #newLine(own: string, remote: string): Line {
    const isMember = this.#members.has(remote);
    const ways = isMember ? { there: this.#wayOf(own, remote), back: this.#wayOf(remote, own) } : undefined;
    return { remote, ways, awaited: [] };
  }

  #wayOf(from: string, to: string): Way {
    const make = (): Way => ({ sent: new Map(), delivered: new Map(), bare: new Set() });
    return this.#ways.getOrInsertComputed(`${from}>${to}`, make);
  }

  #keyOf(payload: Uint8Array): number {
    return payload.length * 2 ** 32 + this.#options.crypto.crc32(payload);
  }
}

function hasArrived({ there }: { readonly there: Way }, { payload, deliveredBefore }: Awaited): boolean {
  return (there.delivered.get(payload) ?? 0) > deliveredBefore;
}
