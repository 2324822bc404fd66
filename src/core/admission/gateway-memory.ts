// The memory of the gateway process, for all its ports. Each request has an account, which counts its body, and every answer
// of the node from its arrival until the client has read the response.
//
// The size of an answer is unknown until it arrives, and a reservation for the largest would throttle small reads. So an
// answer that finds no room is discarded, and its request waits for a reservation of that size before it is sent again
// (`gateway/port/call-stream.ts`). Responses of many pages could fill the pool and then wait for each other, so one of
// them at a time may leave the pool and grow to `LONGEST_BYTES_MAX`. While memory is wanted, the listeners disconnect the
// clients that hold some and do not keep up.

import { assert } from "../base/assert.ts";

const MIB = 2 ** 20;
/** The pools for responses and for request bodies. Each admits more until it is full, so the last one overdraws it. */
export const RESPONSE_BYTES_MAX = 96 * MIB;
export const REQUEST_BYTES_MAX = 96 * MIB;
/** The limit of one response, with its copies. It fits an etcd range of 256 MiB, and four copies of a revision of 64 MiB. */
export const LONGEST_BYTES_MAX = 272 * MIB;
/** One sender may fill only this part of a pool. */
export const SENDER_PART = 5 / 6;
/** Small responses may exceed a full pool by this much, so that they do not wait behind large ones. */
const RESERVE_BYTES = 32 * MIB;
const SMALL_BYTES = 64 * 1024;
/** Less is not counted, so renewals and probes never wait. The limits on connections and calls bound the sum. */
const FREE_BYTES = 4096;
/** While its memory is wanted, a client has `PIECE_MS` to transfer each `PIECE_BYTES`. */
export const PIECE_BYTES = 512 * 1024;
export const PIECE_MS = 2_000;

class Pool {
  usedBytes = 0;
  readonly #bytesMax: number;
  readonly #bySender = new Map<string, number>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  usedBy(sender: string): number {
    return this.#bySender.get(sender) ?? 0;
  }

  hasRoom(sender: string, extraBytes: number): boolean {
    const max = this.#bytesMax;
    return this.usedBytes < max + extraBytes && this.usedBy(sender) < SENDER_PART * max + extraBytes;
  }

  add(sender: string, bytes: number): void {
    if (bytes === 0) return;
    const used = this.usedBy(sender) + bytes;
    assert(used >= 0, "a sender frees only what it holds");
    this.usedBytes += bytes;
    if (used === 0) this.#bySender.delete(sender);
    else this.#bySender.set(sender, used);
  }
}

interface Waiter {
  readonly account: Account;
  readonly bytes: number;
  readonly onTaken: () => void;
}

/** A sender's queues, by priority: small responses, those that already hold memory, and the rest. */
type Lines = readonly [Set<Waiter>, Set<Waiter>, Set<Waiter>];

/** The state that all accounts share. */
export class GatewayMemory {
  readonly responses = new Pool(RESPONSE_BYTES_MAX);
  readonly requests = new Pool(REQUEST_BYTES_MAX);
  /** The response that has left the pool. */
  longest: Account | undefined;
  readonly #waiting = new Map<string, Lines>();
  #isGranting = false;

  get heldBytes(): number {
    return this.responses.usedBytes + this.requests.usedBytes + (this.longest?.heldBytes ?? 0);
  }

  get hasWaiters(): boolean {
    return this.#waiting.size > 0;
  }

  enqueue(waiter: Waiter, sender: string, priority: 0 | 1 | 2): void {
    const lines = this.#waiting.get(sender) ?? [new Set(), new Set(), new Set()];
    this.#waiting.set(sender, lines);
    lines[priority].add(waiter);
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
    while (this.hasWaiters && this.#candidates().some((waiter) => waiter.account.serve(waiter)));
    this.#isGranting = false;
  }

  #candidates(): Waiter[] {
    const { responses, longest } = this;
    const senders = [...this.#waiting].sort(
      ([left], [right]) => responses.usedBy(left) - responses.usedBy(right),
    );
    const lines = [longest?.waiters ?? [], ...senders.flatMap(([, ofSender]) => ofSender)];
    return lines.flatMap(([first]) => first ?? []);
  }
}

export interface AccountTerms {
  /** The principal, or else the client's address. It is read when the account begins to count. */
  readonly sender: string;
  /** How many copies of an answer exist while its response is encoded and sent. */
  readonly copies: number;
  /** Set if the request's handler has its own limit in place of `LONGEST_BYTES_MAX`. */
  readonly hasOwnLimit?: boolean;
}

/** The memory of one request. Its methods take the size of an answer without its copies. */
export class Account {
  /** Whether each answer replaces the previous one. Otherwise the request keeps them all. */
  isStream = false;
  /** With the copies. */
  heldBytes = 0;
  readonly #memory: GatewayMemory;
  readonly #terms: AccountTerms;
  #waiters: Set<Waiter> | undefined;
  #sender = "";
  /** What the pools count for this account. */
  #responseBytes = 0;
  #requestBytes = 0;
  #keptBytes = 0;
  #state: "open" | "behind" | "closed" = "open";

  constructor(memory: GatewayMemory, terms: AccountTerms) {
    this.#memory = memory;
    this.#terms = terms;
  }

  get waiters(): Iterable<Waiter> {
    return this.#waiters ?? [];
  }

  get isLarge(): boolean {
    return this.heldBytes > SMALL_BYTES;
  }

  get isCounted(): boolean {
    return this.heldBytes > FREE_BYTES || this.#requestBytes > 0;
  }

  /** Whether it holds memory that other requests wait for, or soon will, and its client could free that. */
  get isWanted(): boolean {
    const { responses, requests, longest, hasWaiters } = this.#memory;
    if (this.#state === "behind") return false;
    if (this.#requestBytes > 0 && !requests.hasRoom(this.#sender, -REQUEST_BYTES_MAX / 4)) return true;
    return (
      hasWaiters && (longest === this || (this.#responseBytes > 0 && !responses.hasRoom(this.#sender, 0)))
    );
  }

  /** Whether even the reserve is used up. */
  get isExhausted(): boolean {
    return !this.#memory.responses.hasRoom(this.#currentSender(), RESERVE_BYTES);
  }

  /** Whether the response would be too long with this answer, however long it waits. */
  wouldExceed(bytes: number): boolean {
    return this.#terms.hasOwnLimit !== true && this.#with(bytes) > LONGEST_BYTES_MAX;
  }

  /** Counts an answer if there is room. `reservedBytes` were taken for it before. */
  take(bytes: number, reservedBytes = 0): boolean {
    const next = this.#with(bytes, reservedBytes);
    if (next > Math.max(this.heldBytes, FREE_BYTES) && !this.#makeRoom(next)) return false;
    this.#hold(next);
    return true;
  }

  /** Counts an answer even if there is no room. */
  charge(bytes: number, reservedBytes = 0): void {
    this.#hold(this.#with(bytes, reservedBytes));
  }

  /** Corrects the estimate of the copies, if encoding has made this many bytes. */
  holdAtLeast(encodedBytes: number): void {
    if (encodedBytes > this.heldBytes) this.#hold(encodedBytes);
  }

  /** What it holds now stays until it closes. */
  keep(): void {
    this.#keptBytes = this.heldBytes;
  }

  /** Frees an answer, or all of them. */
  release(bytes = Number.POSITIVE_INFINITY): void {
    this.#hold(Math.max(this.#keptBytes, this.heldBytes - this.#terms.copies * bytes));
  }

  /** Takes the bytes once they fit or the account closes, unless the result is called first. */
  wait(bytes: number, onTaken: () => void): () => void {
    const waiter = { account: this, bytes, onTaken };
    this.#currentSender();
    this.#waiters ??= new Set();
    this.#waiters.add(waiter);
    if (this.#state === "open") this.#enqueue(waiter);
    this.#memory.grant();
    return () => this.#forget(waiter);
  }

  /** Ends the wait if its bytes fit. */
  serve(waiter: Waiter): boolean {
    if (!this.take(waiter.bytes)) return false;
    this.#forget(waiter);
    waiter.onTaken();
    return true;
  }

  /** A pipelined response cannot be sent before the earlier ones, so it must not take the memory that they wait for. */
  stayBehind(): void {
    this.#state = "behind";
  }

  comeForward(): void {
    if (this.#state !== "behind") return;
    this.#state = "open";
    for (const waiter of this.waiters) this.#enqueue(waiter);
    this.#memory.grant();
  }

  /** Sets the size of the request's body. Returns false if that has no room. */
  receive(bytes: number, mayUseReserve = false): boolean {
    const counted = bytes > FREE_BYTES && this.#state !== "closed" ? bytes : 0;
    if (counted === this.#requestBytes) return true;
    const [{ requests }, sender] = [this.#memory, this.#currentSender()];
    if (counted > this.#requestBytes && !requests.hasRoom(sender, mayUseReserve ? RESERVE_BYTES : 0))
      return false;
    requests.add(sender, counted - this.#requestBytes);
    this.#requestBytes = counted;
    return true;
  }

  /** Call when the response has been sent, or its client is gone. */
  close(): void {
    const waiters = [...this.waiters];
    for (const waiter of waiters) this.#forget(waiter);
    this.#state = "closed";
    this.receive(0);
    this.release();
    for (const { onTaken } of waiters) onTaken();
  }

  #with(bytes: number, reservedBytes = 0): number {
    const { copies } = this.#terms;
    return this.isStream ? copies * bytes : Math.max(0, this.heldBytes + copies * (bytes - reservedBytes));
  }

  #makeRoom(next: number): boolean {
    const memory = this.#memory;
    if (this.#state === "closed" || memory.longest === this) return true;
    if (this.#state === "behind" && next > SMALL_BYTES) return false;
    if (memory.responses.hasRoom(this.#currentSender(), next > SMALL_BYTES ? 0 : RESERVE_BYTES)) return true;
    if (this.isStream || !this.isLarge || memory.longest !== undefined) return false;
    memory.longest = this;
    return true;
  }

  #hold(bytes: number): void {
    const memory = this.#memory;
    this.heldBytes = this.#state === "closed" ? 0 : bytes;
    const wasLongest = memory.longest === this;
    if (wasLongest && !this.isLarge) memory.longest = undefined;
    const counted = this.heldBytes > FREE_BYTES && memory.longest !== this ? this.heldBytes : 0;
    const change = counted - this.#responseBytes;
    if (change !== 0) memory.responses.add(this.#currentSender(), change);
    this.#responseBytes = counted;
    if (change < 0 || wasLongest) memory.grant();
  }

  #enqueue(waiter: Waiter): void {
    const priority = this.#with(waiter.bytes) <= SMALL_BYTES ? 0 : this.isLarge ? 1 : 2;
    this.#memory.enqueue(waiter, this.#sender, priority);
  }

  #forget(waiter: Waiter): void {
    this.#waiters?.delete(waiter);
    this.#memory.dequeue(waiter, this.#sender);
  }

  /** A caller is authenticated after its request has begun, so the sender may change while nothing is counted under it. */
  #currentSender(): string {
    if (this.#responseBytes + this.#requestBytes === 0 && !this.#waiters?.size)
      this.#sender = this.#terms.sender;
    return this.#sender;
  }
}
