import { equalBytes } from "../../core/base/bytes.ts";
import type { Address, Clock, DatagramHandler, Timers } from "../../core/base/seams.ts";
import { Fifo } from "../../core/transport/fifo.ts";

/** Node reads at most this many datagrams in one pass of its event loop. After a full pass, more are probably waiting. */
export const PASS_DATAGRAMS = 32;

/** What may wait: a packet on a client's link, and a client's hello, which costs as much as dozens of packets. */
export type Deferrable = "packet" | "hello";

/** The datagrams that are served in a pass that has emptied the socket, and the bounds of those that wait. */
export const SHARES = {
  packet: { served: 64, waitingMax: 8192, bytesMax: 8 * 2 ** 20, waitMsMax: Number.POSITIVE_INFINITY },
  // A sender that still wants its answer repeats the hello within this time.
  hello: { served: 8, waitingMax: 1024, bytesMax: Number.POSITIVE_INFINITY, waitMsMax: 2_500 },
} as const satisfies Record<Deferrable, unknown>;

/** A sender's turn takes up to this many datagrams, so that one acknowledgement covers a request and its repeats. */
export const TURN_DATAGRAMS = 4;

/** A full pass serves only this part of the shares, so that reading catches up. */
export const FULL_PASS_PART = 1 / 8;

/** A full pass serves one more hello for every this many ms of other work, or busy clients would shut new ones out. */
export const HELLO_EVERY_MS = 4;

/** A turn counts as no longer than this, which it takes on a starved machine. One pause must not look like a long queue. */
export const TURN_MS_MAX = 1;

/** A principal with this many waiting senders may fill only this part of a queue, so that there is room for the others. */
const CROWD = { senders: 16, part: 7 / 8 };

interface System {
  readonly timers: Pick<Timers, "soon">;
  readonly clock: Pick<Clock, "nowMs">;
}

export interface Receiver {
  /** Undefined for a datagram that must not wait, or that costs less to handle than to keep. */
  readonly kindOf: (datagram: Uint8Array) => Deferrable | undefined;
  /** The principal that a datagram claims to come from, or else its host. */
  readonly principalOf: (datagram: Uint8Array, from: Address) => string;
  readonly handle: DatagramHandler;
  /** Gets each hello that would wait behind a crowd. Returns whether it is worth keeping. */
  readonly screen: (hello: Uint8Array, from: Address) => boolean;
  /** This datagram will wait for about this long. */
  readonly onWait: (datagram: Uint8Array, principal: string, waitMs: number) => void;
  readonly onDropped: (kind: Deferrable) => void;
}

/**
 * Keeps each pass of the event loop short and the socket empty when a crowd of clients sends. While the socket has a backlog,
 * their datagrams are only read, and wait here. Those of members never wait.
 */
export class DatagramQueue {
  readonly #system: System;
  readonly #receiver: Receiver;
  readonly #queues = { packet: new Queue(SHARES.packet), hello: new Queue(SHARES.hello) };
  /** The datagrams read since `#onPassEnded` last ran. To save callbacks, it runs only after PASS_DATAGRAMS or while any wait. */
  #read = 0;
  #passEndedMs = 0;
  #isWatching = false;
  #isCongested = false;

  constructor(system: System, receiver: Receiver) {
    this.#system = system;
    this.#receiver = receiver;
  }

  /** Whether packets of clients wait here. */
  get isBehind(): boolean {
    return !this.#queues.packet.isEmpty;
  }

  take(datagram: Uint8Array, from: Address): void {
    const { kindOf, principalOf, handle, screen, onWait, onDropped } = this.#receiver;
    const kind = kindOf(datagram);
    // Even the hellos of one pass could take longer than a heartbeat may wait.
    const waits = kind === "hello" || (kind === "packet" && this.#isCongested);
    if (++this.#read === PASS_DATAGRAMS || waits) this.#watch();
    if (!waits) return handle(datagram, from);
    const principal = principalOf(datagram, from);
    const queue = this.#queues[kind];
    const waiting = { datagram, from, sinceMs: this.#system.clock.nowMs() };
    const isInCrowd = kind === "hello" && queue.isCrowd(principal);
    if (isInCrowd && (queue.renew(waiting, principal) || !screen(datagram, from))) return;
    const waitMs = queue.add(waiting, principal);
    if (waitMs === undefined) onDropped(kind);
    else onWait(datagram, principal, waitMs);
  }

  #watch(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    this.#system.timers.soon(this.#onPassEnded);
  }

  readonly #onPassEnded = (): void => {
    const { packet, hello } = this.#queues;
    const isFull = this.#read >= PASS_DATAGRAMS;
    this.#read = 0;
    const { clock } = this.#system;
    const part = isFull ? FULL_PASS_PART : 1;
    this.#serve("packet", part * SHARES.packet.served);
    const earned = Math.floor((clock.nowMs() - this.#passEndedMs) / HELLO_EVERY_MS);
    this.#serve("hello", Math.min(SHARES.hello.served, part * SHARES.hello.served + earned));
    this.#passEndedMs = clock.nowMs();
    this.#isCongested = isFull || !packet.isEmpty || !hello.isEmpty;
    this.#isWatching = false;
    if (this.#isCongested) this.#watch();
  };

  #serve(kind: Deferrable, count: number): void {
    const staleMs = this.#system.clock.nowMs() - SHARES[kind].waitMsMax;
    for (let left = count; left > 0; ) {
      const next = this.#queues[kind].shift();
      if (next === undefined) return;
      if (next.sinceMs < staleMs) this.#receiver.onDropped(kind);
      else {
        left--;
        this.#receiver.handle(next.datagram, next.from);
      }
    }
  }
}

interface Waiting {
  readonly datagram: Uint8Array;
  readonly from: Address;
  sinceMs: number;
}

/** The waiting datagrams of one kind. Principals take turns, and so do the senders of each. */
class Queue {
  readonly #share: (typeof SHARES)[Deferrable];
  /** A sender is known by its port, which nearly always differs, and is cheaper to look up than its address. */
  readonly #principals = new Turns<string, Turns<number, Fifo<Waiting>>>();
  #count = 0;
  #bytes = 0;

  constructor(share: (typeof SHARES)[Deferrable]) {
    this.#share = share;
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  isCrowd(principal: string): boolean {
    return (this.#principals.find(principal)?.length ?? 0) >= CROWD.senders;
  }

  /** Whether this repeats its sender's next datagram. That one then keeps its place, and counts as new. */
  renew({ datagram, from, sinceMs }: Waiting, principal: string): boolean {
    const next = this.#principals.find(principal)?.find(from.port)?.peek();
    if (next === undefined || !equalBytes(next.datagram, datagram)) return false;
    next.sinceMs = sinceMs;
    return true;
  }

  /** Returns about how long the datagram will wait, or undefined when there is no room. */
  add(waiting: Waiting, principal: string): number | undefined {
    const nowMs = waiting.sinceMs;
    const { waitingMax, bytesMax } = this.#share;
    const part = this.isCrowd(principal) ? CROWD.part : 1;
    if (this.#count >= part * waitingMax || this.#bytes >= part * bytesMax) return undefined;
    const senders = this.#principals.lineOf(principal, () => new Turns(nowMs));
    senders.lineOf(waiting.from.port, () => new Fifo()).push(waiting);
    this.#count++;
    this.#bytes += waiting.datagram.length;
    return senders.roundMs(nowMs);
  }

  shift(): Waiting | undefined {
    const next = this.#principals.shift();
    if (next === undefined) return undefined;
    this.#count--;
    this.#bytes -= next.datagram.length;
    return next;
  }
}

interface Line {
  /** 0 if nothing waits. */
  readonly length: number;
  shift(): Waiting | undefined;
}

/** Lines that take turns. A line exists only while something waits in it. */
class Turns<Key, Inner extends Line> implements Line {
  readonly #sinceMs: number;
  readonly #lines = new Map<Key, Inner>();
  readonly #order = new Fifo<Key>();
  #servedInTurn = 0;
  #ended = 0;

  constructor(nowMs = 0) {
    this.#sinceMs = nowMs;
  }

  get length(): number {
    return this.#lines.size;
  }

  /** About how long it takes until each line has had a turn, at the speed so far. */
  roundMs(nowMs: number): number {
    return this.length * Math.min(TURN_MS_MAX, (nowMs - this.#sinceMs) / (this.#ended + 1));
  }

  find(key: Key): Inner | undefined {
    return this.#lines.get(key);
  }

  /** The caller has to add something to the line. */
  lineOf(key: Key, make: () => Inner): Inner {
    const known = this.#lines.get(key);
    if (known !== undefined) return known;
    const line = make();
    this.#lines.set(key, line);
    this.#order.push(key);
    return line;
  }

  shift(): Waiting | undefined {
    const key = this.#order.peek();
    const line = key === undefined ? undefined : this.#lines.get(key);
    if (key === undefined || line === undefined) return undefined;
    const next = line.shift();
    if (line.length > 0 && ++this.#servedInTurn < TURN_DATAGRAMS) return next;
    this.#servedInTurn = 0;
    this.#ended++;
    this.#order.shift();
    if (line.length > 0) this.#order.push(key);
    else this.#lines.delete(key);
    return next;
  }
}
