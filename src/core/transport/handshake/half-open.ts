import type { Address } from "../../base/seams.ts";
import type { LinkPeer } from "../link.ts";
import type { LinkClaim } from "../service.ts";
import { HANDSHAKE_TIMEOUT_MS } from "./handshake.ts";
import { ownerOf } from "./keyring.ts";

/** Beyond this many unconfirmed hellos, one is evicted. In a smaller table, the hellos of a burst evict each other. */
export const HALF_OPEN_MAX = 2048;
/** An overloaded initiator may exceed its timeout, and would then use a link that this side has discarded. */
export const HALF_OPEN_MS = 3 * HANDSHAKE_TIMEOUT_MS;

/** A handshake whose hello was answered, but whose initiator has not yet confirmed the reply. */
export interface HalfOpen extends LinkClaim {
  /** The local connection ID. */
  readonly connection: number;
  readonly peer: LinkPeer;
  readonly hello: Uint8Array;
  /** The sealed reply, resent for duplicate hellos. */
  readonly reply: Uint8Array;
  readonly untilMs: number;
}

/**
 * Holds half-open handshakes until they expire or are confirmed by a packet with the reply's connection ID. This
 * requires receiving at the source address, so a replayed or forged hello never replaces a live link.
 */
export class HalfOpenTable {
  readonly #byConnection = new Map<number, HalfOpen>();
  readonly #byHello = new Map<string, HalfOpen>();
  readonly #byOwner = new Map<string, Set<HalfOpen>>();

  get size(): number {
    return this.#byConnection.size;
  }

  /** Returns whether an older entry was evicted. */
  add(entry: Omit<HalfOpen, "untilMs">, nowMs: number): boolean {
    const isFull = this.#byConnection.size >= HALF_OPEN_MAX;
    if (isFull) this.#evict();
    const halfOpen = { ...entry, untilMs: nowMs + HALF_OPEN_MS };
    this.#byConnection.set(halfOpen.connection, halfOpen);
    this.#byHello.set(helloKey(halfOpen.peer.address, halfOpen.peer.connection), halfOpen);
    const owner = ownerOf(halfOpen.peer.remote);
    this.#byOwner.set(owner, (this.#byOwner.get(owner) ?? new Set<HalfOpen>()).add(halfOpen));
    return isFull;
  }

  /** Evicts the oldest entry of the owner with the most entries, so that a flood displaces only its own handshakes. */
  #evict(): void {
    const [oldest] = this.#byOwner.values().reduce((most, next) => (next.size > most.size ? next : most));
    if (oldest !== undefined) this.remove(oldest);
  }

  byConnection(connection: number): HalfOpen | undefined {
    return this.#byConnection.get(connection);
  }

  byHello(key: string): HalfOpen | undefined {
    return this.#byHello.get(key);
  }

  remove(halfOpen: HalfOpen): void {
    this.#byConnection.delete(halfOpen.connection);
    this.#byHello.delete(helloKey(halfOpen.peer.address, halfOpen.peer.connection));
    const owner = ownerOf(halfOpen.peer.remote);
    const owned = this.#byOwner.get(owner);
    owned?.delete(halfOpen);
    if (owned?.size === 0) this.#byOwner.delete(owner);
  }

  /** Entries expire in insertion order. */
  expire(nowMs: number): void {
    for (const halfOpen of this.#byConnection.values()) {
      if (halfOpen.untilMs > nowMs) return;
      this.remove(halfOpen);
    }
  }
}

/** Identifies a hello by its source address and its sender's connection id. */
export function helloKey(from: Address, connection: number): string {
  return `${from.host} ${from.port} ${connection}`;
}
