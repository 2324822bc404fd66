// The memory of one request to the gateway. Its transport closes the account, which ends every reservation in it.
//
// The size of an answer is unknown until it arrives, and a reservation for the largest would throttle small reads. So an
// answer that finds no room is discarded, and its request waits for that much memory before it is sent again
// (`gateway/port/call-stream.ts`). While memory is wanted, the listeners disconnect the clients that hold some and do not keep up.

import { failure } from "../base/errors.ts";
import {
  type ClientKind,
  type GatewayMemory,
  type Pool,
  REQUEST_BYTES_MAX,
  type Waiter,
} from "./gateway-memory.ts";

const MIB = 2 ** 20;
/** The limit of one response, with its copies. It fits four copies of a revision of 64 MiB. */
export const LONGEST_BYTES_MAX = 272 * MIB;
const MEDIUM_BYTES_MAX = MIB;
const SMALL_BYTES_MAX = 64 * 1024;
/** Less is part of the cost of a request, so renewals and probes never wait. */
const FREE_BYTES = 4096;
/** What cannot wait may exceed a full pool by this much. */
const RESERVE_BYTES = 32 * MIB;

export const NO_MEMORY = failure(
  "overloaded",
  "not_applied",
  "this node's memory for clients and responses is in use; try again later or at another node, or reduce concurrency",
);

export interface AccountTerms {
  /** The principal, or else the client's address. It is read when the account begins to count. */
  readonly sender: string;
  /** How many copies of an answer exist while its response is encoded and sent. */
  readonly copies: number;
  /** Set if the request's handler has its own limit in place of `LONGEST_BYTES_MAX`. */
  readonly hasOwnLimit?: boolean;
}

/** Memory for answers of the node, until it is disposed. Sizes are without the copies. */
export class Reservation implements Disposable {
  bytes = 0;
  readonly account: Account;
  /** With `last`, the owner is done with its answers whenever it asks for another. */
  readonly keeps: "all" | "last";
  #waiter: Waiter | undefined;
  #isDisposed = false;

  constructor(account: Account, keeps: "all" | "last") {
    this.account = account;
    this.keeps = keeps;
  }

  /** Counts an answer if there is room. It replaces the memory that was `reserved` for it. */
  take(bytes: number, reserved?: Reservation): boolean {
    if (!this.account.makeRoom(bytes - (reserved?.bytes ?? 0))) return false;
    this.charge(bytes, reserved);
    return true;
  }

  /** Like `take`, even if there is no room. It is one step, because twice the size would count in a larger pool. */
  charge(bytes: number, reserved?: Reservation): void {
    if (this.#isDisposed) return;
    const change = bytes - (reserved?.bytes ?? 0);
    if (reserved !== undefined) reserved.bytes = 0;
    this.bytes += bytes;
    this.account.add(change);
  }

  /** Takes the bytes once they fit or the account closes, unless it is disposed first. */
  wait(bytes: number, onTaken: () => void): void {
    const waiter = {
      serve: (): boolean => {
        if (!this.take(bytes)) return false;
        this.account.dequeue(waiter);
        onTaken();
        return true;
      },
    };
    this.#waiter = waiter;
    if (!waiter.serve()) this.account.enqueue(waiter, bytes);
  }

  /** Call before each request whose answer it will count. */
  onRequest(): void {
    if (this.keeps === "last") this.charge(-this.bytes);
  }

  [Symbol.dispose](): void {
    if (this.#waiter !== undefined) this.account.dequeue(this.#waiter);
    this.charge(-this.bytes);
    this.#isDisposed = true;
  }
}

/** All memory of one request: its state, its body and its response. */
export class Account {
  /** For the answers that are kept until the response is sent. */
  readonly answers = new Reservation(this, "all");
  /** The size of the response, with its copies. */
  heldBytes = 0;
  readonly #memory: GatewayMemory;
  readonly #terms: AccountTerms;
  /** With the size that each waits for. */
  #waiters: Map<Waiter, number> | undefined;
  #sender = "";
  /** The pool that counts `heldBytes`, if any does. */
  #pool: Pool | undefined;
  #answerBytes = 0;
  #unsentBytes = 0;
  #requestBytes = 0;
  #clientBytes = 0;
  #state: "open" | "behind" | "closed" = "open";

  constructor(memory: GatewayMemory, terms: AccountTerms) {
    this.#memory = memory;
    this.#terms = terms;
  }

  get waiters(): Iterable<Waiter> {
    return this.#waiters?.keys() ?? [];
  }

  get isCounted(): boolean {
    return this.#pool !== undefined || this.#requestBytes > 0;
  }

  /** Whether it holds memory that other requests wait for, or soon will, and its client could free that. */
  get isWanted(): boolean {
    const { requests, hasWaiters } = this.#memory;
    if (this.#state === "behind") return false;
    if (this.#requestBytes > 0 && !requests.hasRoom(this.#sender, -REQUEST_BYTES_MAX / 4)) return true;
    return hasWaiters && this.#pool?.hasRoom(this.#sender) === false;
  }

  /** Whether even the reserve is used up. */
  get isExhausted(): boolean {
    return !this.#memory.large.hasRoom(this.#currentSender(), RESERVE_BYTES);
  }

  reserve(keeps: Reservation["keeps"] = "all"): Reservation {
    return new Reservation(this, keeps);
  }

  /** Counts state other than bodies and responses, until the result is disposed. Undefined if there is no room. */
  admit(kind: ClientKind, bytes: number): Disposable | undefined {
    if (!this.#memory.admits(kind)) return undefined;
    this.#addState(bytes);
    return { [Symbol.dispose]: () => this.#addState(-bytes) };
  }

  /** Whether the response would be too long with this answer, however long it waits. */
  wouldExceed(bytes: number): boolean {
    return this.#terms.hasOwnLimit !== true && this.#with(bytes) > LONGEST_BYTES_MAX;
  }

  /** Sets the size of the encoded response that the client has yet to read. It counts if the answers' copies are smaller. */
  setUnsent(bytes: number): void {
    this.#unsentBytes = bytes;
    this.add(0);
    if (bytes === 0 || this.#memory.growing !== this) return;
    this.#memory.growing = undefined;
    this.#memory.grant();
  }

  /** A pipelined response cannot be sent before the earlier ones, so it must not take the memory that they wait for. */
  stayBehind(): void {
    this.#state = "behind";
  }

  comeForward(): void {
    if (this.#state !== "behind") return;
    this.#state = "open";
    for (const [waiter, bytes] of this.#waiters ?? []) this.enqueue(waiter, bytes);
    this.#memory.grant();
  }

  /** Sets the size of the request's body. Returns false if that has no room. */
  receive(bytes: number, mayUseReserve = false): boolean {
    const counted = bytes > FREE_BYTES && this.#state !== "closed" ? bytes : 0;
    const change = counted - this.#requestBytes;
    if (change === 0) return true;
    const [{ requests }, sender] = [this.#memory, this.#currentSender()];
    if (change > 0 && !requests.hasRoom(sender, mayUseReserve ? RESERVE_BYTES : 0)) return false;
    requests.add(sender, change);
    this.#requestBytes = counted;
    if (change < 0) this.#memory.grant();
    return true;
  }

  /** Call when the response has been sent, or the client is gone. */
  close(): void {
    const waiters = [...this.waiters];
    for (const waiter of waiters) this.dequeue(waiter);
    this.#addState(-this.#clientBytes);
    this.#state = "closed";
    this.receive(0);
    this.add(0);
    for (const waiter of waiters) waiter.serve();
  }

  /** For reservations: whether the answers may grow by this much. */
  makeRoom(bytes: number): boolean {
    const [memory, next] = [this.#memory, this.#with(bytes)];
    const pool = this.#poolFor(next);
    if (pool === undefined || next <= this.heldBytes || this.#state === "closed") return true;
    if (this.#state === "behind" && next > SMALL_BYTES_MAX) return false;
    if (pool !== memory.overflow && pool.hasRoom(this.#currentSender())) return true;
    if (this.#isLarge() && memory.overflow.hasRoom("")) memory.growing ??= this;
    return memory.growing === this && memory.overflow.hasRoom("");
  }

  /** For reservations: changes the size of the answers. */
  add(bytes: number): void {
    const [memory, left, leftBytes] = [this.#memory, this.#pool, this.heldBytes];
    this.heldBytes = this.#state === "closed" ? 0 : Math.max(this.#with(bytes), this.#unsentBytes);
    this.#answerBytes += bytes;
    const pool = this.#poolFor(this.heldBytes);
    if (pool === left && (pool === undefined || this.heldBytes === leftBytes)) return;
    const sender = this.#currentSender();
    left?.add(sender, -leftBytes);
    pool?.add(sender, this.heldBytes);
    this.#pool = pool;
    if (pool === undefined && memory.growing === this) memory.growing = undefined;
    if (left !== undefined && (pool !== left || this.heldBytes < leftBytes)) memory.grant();
  }

  enqueue(waiter: Waiter, bytes: number): void {
    const [{ small, medium }, sender] = [this.#memory, this.#currentSender()];
    this.#waiters ??= new Map();
    this.#waiters.set(waiter, bytes);
    const pool = this.#poolFor(this.#with(bytes));
    const line = pool === small ? 0 : pool === medium ? 1 : this.#isLarge() ? 2 : 3;
    if (this.#state === "open") this.#memory.enqueue(waiter, sender, line);
  }

  dequeue(waiter: Waiter): void {
    if (this.#waiters?.delete(waiter)) this.#memory.dequeue(waiter, this.#sender);
  }

  #isLarge(): boolean {
    return this.#pool === this.#memory.large || this.#pool === this.#memory.overflow;
  }

  #with(bytes: number): number {
    return this.#terms.copies * (this.#answerBytes + bytes);
  }

  /** A response that shrinks stays in its pool, or the remains of large ones could fill those of the small. */
  #poolFor(bytes: number): Pool | undefined {
    const { small, medium, large, overflow, growing } = this.#memory;
    if (bytes <= FREE_BYTES) return undefined;
    if (growing === this) return overflow;
    if (this.#isLarge()) return this.#pool;
    if (bytes > MEDIUM_BYTES_MAX) return large;
    return bytes > SMALL_BYTES_MAX || this.#pool === medium ? medium : small;
  }

  #addState(bytes: number): void {
    if (this.#state === "closed") return;
    this.#clientBytes += bytes;
    this.#memory.addState(bytes);
  }

  /** A caller is authenticated after its request has begun, so the sender may change while nothing is counted under it. */
  #currentSender(): string {
    if (!this.isCounted && !this.#waiters?.size) this.#sender = this.#terms.sender;
    return this.#sender;
  }
}
