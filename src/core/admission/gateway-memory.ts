// The memory of the gateway process, for all its ports. Each request has an account (`account.ts`), which counts
// in these pools. Small and medium responses have pools of their own, so that large ones cannot delay them. The other pools
// share `SHARED_BYTES_MAX`, because their limits would not fit side by side.

import { assert } from "../base/assert.ts";

const KIB = 1024;
const MIB = KIB * KIB;
/** For clients, request bodies and large responses together. */
export const SHARED_BYTES_MAX = 384 * MIB;
/** The pools for large responses and for request bodies. Each admits more until it is full, so the last one overdraws it. */
export const RESPONSE_BYTES_MAX = 80 * MIB;
export const REQUEST_BYTES_MAX = 96 * MIB;
/** One sender may fill only this part of a pool. */
export const SENDER_PART = 5 / 6;
/** While its memory is wanted, a client has `PIECE_MS` to transfer each `PIECE_BYTES`. */
export const PIECE_BYTES = 512 * KIB;
export const PIECE_MS = 2_000;

/** The measured cost of idle clients, with the garbage that they leave between two collections. */
export const CLIENT_BYTES = {
  httpConnection: 16 * KIB,
  etcdConnection: 28 * KIB,
  /** Added to a connection. */
  tls: 48 * KIB,
  request: 12 * KIB,
  /** Added to a request. */
  httpStream: 36 * KIB,
  etcdStream: 16 * KIB,
  /** Added to a stream. */
  etcdWatch: 1280,
  /** Added to a connection: its UDP socket, a message that is arriving, and the backlog that it is assured of. */
  relay: 128 * KIB,
  /** Added to a datagram that waits for its client. */
  relayedMessage: 512,
};

/** How far each kind of client state may exceed the shared limit. So streams cannot lock out connections, nor those requests. */
const HEADROOM_BYTES = { stream: 0, connection: 24 * MIB, request: 40 * MIB };
/** Clients have this much more where bodies and responses fill the limit, so that slow readers lock out no watcher. */
const ASSURED_BYTES = 32 * MIB;
export type ClientKind = keyof typeof HEADROOM_BYTES;

/** Memory that senders share. Its limit can depend on the other pools. */
export class Pool {
  usedBytes = 0;
  readonly #bytesMax: () => number;
  readonly #bySender = new Map<string, number>();

  constructor(bytesMax: () => number) {
    this.#bytesMax = bytesMax;
  }

  usedBy(sender: string): number {
    return this.#bySender.get(sender) ?? 0;
  }

  hasRoom(sender: string, extraBytes = 0): boolean {
    const max = this.#bytesMax();
    return this.usedBytes < max + extraBytes && this.usedBy(sender) < SENDER_PART * max + extraBytes;
  }

  add(sender: string, bytes: number): void {
    const used = this.usedBy(sender) + bytes;
    assert(used >= 0, "a sender frees only what it holds");
    this.usedBytes += bytes;
    if (used === 0) this.#bySender.delete(sender);
    else this.#bySender.set(sender, used);
  }
}

export interface Waiter {
  /** Takes the memory and ends the wait, if there is room. */
  serve(): boolean;
}

/** A sender's queues: for small and medium responses, for large ones that grow, and for those that begin. */
type Lines = readonly [Set<Waiter>, Set<Waiter>, Set<Waiter>, Set<Waiter>];
export type Line = 0 | 1 | 2 | 3;

/** The state that all accounts share. */
export class GatewayMemory {
  /** What connections, open requests and watches take apart from bodies and responses. */
  clientBytes = 0;
  readonly requests: Pool = new Pool(() => (this.#hasRoom() ? REQUEST_BYTES_MAX : 16 * MIB));
  readonly small = new Pool(() => 32 * MIB);
  readonly medium = new Pool(() => 24 * MIB);
  readonly large: Pool = new Pool(() => (this.#hasRoom() ? RESPONSE_BYTES_MAX : 32 * MIB));
  /** Responses of many pages could fill `large` and then wait for each other, so one at a time moves here to finish. */
  readonly overflow: Pool = new Pool(() => (this.#hasRoom() ? Number.POSITIVE_INFINITY : 0));
  /** The response that grows in `overflow`. The others there are being sent. */
  growing: { readonly waiters: Iterable<Waiter> } | undefined;
  readonly #waiting = new Map<string, Lines>();
  #isGranting = false;

  /** The size of all bodies and responses. */
  get heldBytes(): number {
    const { requests, small, medium, large, overflow } = this;
    return requests.usedBytes + small.usedBytes + medium.usedBytes + large.usedBytes + overflow.usedBytes;
  }

  get hasWaiters(): boolean {
    return this.#waiting.size > 0;
  }

  admits(kind: ClientKind): boolean {
    const extraBytes = HEADROOM_BYTES[kind] + ASSURED_BYTES;
    // Responses can overdraw their pools by more than that.
    if (this.clientBytes < extraBytes) return true;
    return this.clientBytes < SHARED_BYTES_MAX + HEADROOM_BYTES[kind] && this.#hasRoom(extraBytes);
  }

  /** Counts the state of a client until the result is disposed. */
  count(bytes: number): Disposable {
    this.addState(bytes);
    return { [Symbol.dispose]: () => this.addState(-bytes) };
  }

  addState(bytes: number): void {
    this.clientBytes += bytes;
    if (bytes < 0) this.grant();
  }

  enqueue(waiter: Waiter, sender: string, line: Line): void {
    const lines = this.#waiting.get(sender) ?? [new Set(), new Set(), new Set(), new Set()];
    this.#waiting.set(sender, lines);
    lines[line].add(waiter);
  }

  dequeue(waiter: Waiter, sender: string): void {
    const lines = this.#waiting.get(sender);
    for (const line of lines ?? []) line.delete(waiter);
    if (lines?.every(({ size }) => size === 0)) this.#waiting.delete(sender);
  }

  /** Serves the waiters that fit, beginning with the sender that holds the least. */
  grant(): void {
    if (this.#isGranting) return;
    this.#isGranting = true;
    while (this.hasWaiters && this.#candidates().some((waiter) => waiter.serve()));
    this.#isGranting = false;
  }

  #hasRoom(extraBytes = 0): boolean {
    const { clientBytes, requests, large, overflow } = this;
    return (
      clientBytes + requests.usedBytes + large.usedBytes + overflow.usedBytes < SHARED_BYTES_MAX + extraBytes
    );
  }

  #candidates(): Waiter[] {
    const { large, growing } = this;
    const senders = [...this.#waiting].sort(([left], [right]) => large.usedBy(left) - large.usedBy(right));
    const lines = [growing?.waiters ?? [], ...senders.flatMap(([, ofSender]) => ofSender)];
    return lines.flatMap(([first]) => first ?? []);
  }
}
