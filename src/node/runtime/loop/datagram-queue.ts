import { Share } from "../../../core/admission/share.ts";
import { assert, present } from "../../../core/base/assert.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import type { Address, Clock, DatagramHandler, Timers } from "../../../core/base/seams.ts";
import { Fifo } from "../../../core/transport/fifo.ts";

/** Node reads at most this many datagrams in one pass of its event loop. After a full pass, more are probably waiting. */
export const PASS_DATAGRAMS = 32;

/** Datagrams that can be deferred: client packets, and client hellos, which cost as much as dozens of packets. */
export type Deferrable = "packet" | "hello";

/** How many datagrams are served in a pass that drained the socket, and the limits on queued ones. */
export const SHARES = {
  packet: { served: 64, waitingMax: 8192, bytesMax: 8 * 2 ** 20, waitMsMax: Number.POSITIVE_INFINITY },
  // A sender that is still waiting retransmits its hello within this time.
  hello: { served: 8, waitingMax: 1024, bytesMax: Number.POSITIVE_INFINITY, waitMsMax: 2_500 },
} as const satisfies Record<Deferrable, unknown>;

/**
 * A sender gets up to this many datagrams served in a row, its *quantum*, so that one acknowledgment covers a request and its
 * repeats.
 */
export const QUANTUM_DATAGRAMS = 4;

/** A full pass serves only this fraction of the shares, so that socket reads can catch up. */
export const FULL_PASS_PART = 1 / 8;

/** A full pass serves one extra hello per this many ms of other work, so busy clients cannot starve new ones. */
export const HELLO_EVERY_MS = 4;

/** Caps a quantum's measured time at that of a CPU-starved machine, so one pause does not look like a backlog. */
export const QUANTUM_MS_MAX = 1;

/** A principal with this many queued datagrams is limited to this fraction of a queue, leaving room for others. */
const HEAVY = { datagrams: 16, part: 7 / 8 };
/** Above this fill level, a queue accepts only a principal's first datagram. */
const LIGHT_PART = 15 / 16;

interface System {
  readonly timers: Pick<Timers, "soon">;
  readonly clock: Pick<Clock, "nowMs">;
}

export interface Receiver {
  /** Undefined if the datagram is urgent, or cheaper to handle than to queue. */
  readonly kindOf: (datagram: Uint8Array) => Deferrable | undefined;
  /** The datagram's claimed principal, falling back to its source host. */
  readonly principalOf: (datagram: Uint8Array, from: Address) => string;
  readonly handle: DatagramHandler;
  /** Whether a hello is worth queuing. `isCrowded` means that it would wait behind many from the same principal. */
  readonly screen: (hello: Uint8Array, from: Address, isCrowded: boolean) => boolean;
  /** Reports the datagram's estimated wait. */
  readonly onWait: (datagram: Uint8Array, principal: string, waitMs: number) => void;
  readonly onDropped: (kind: Deferrable) => void;
}

/**
 * Keeps event loop passes short and the socket drained under heavy client load. While the socket has a backlog, client
 * datagrams are read and queued here. Member datagrams are never queued.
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

  /** Whether any client packets are queued. */
  get isBehind(): boolean {
    return !this.#queues.packet.isEmpty;
  }

  take(datagram: Uint8Array, from: Address): void {
    const { kindOf, principalOf, handle, screen, onWait, onDropped } = this.#receiver;
    const kind = kindOf(datagram);
    // Even a single pass of hellos could delay a heartbeat for too long.
    const waits = kind === "hello" || (kind === "packet" && this.#isCongested);
    if (++this.#read === PASS_DATAGRAMS || waits) this.#watch();
    if (!waits) return handle(datagram, from);
    const principal = principalOf(datagram, from);
    const queue = this.#queues[kind];
    const waiting = { datagram, from, sinceMs: this.#system.clock.nowMs() };
    if (kind === "hello") {
      const isCrowded = queue.isHeavy(principal);
      if ((isCrowded && queue.renew(waiting, principal)) || !screen(datagram, from, isCrowded)) return;
    }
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
    for (let left = count; left > 0;) {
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

interface WaitingDatagram {
  readonly datagram: Uint8Array;
  readonly from: Address;
  sinceMs: number;
}

/** Senders are keyed by port, which is nearly always unique and cheaper to look up than the address. */
interface Sender {
  readonly cost: 1;
  readonly port: number;
  readonly principal: Principal;
  readonly waiting: Fifo<WaitingDatagram>;
}

interface Principal {
  readonly name: string;
  /** Queues its senders in order, excluding the one being served. */
  readonly share: Share<Sender>;
  readonly senders: Map<number, Sender>;
  readonly sinceMs: number;
  /** The number of quanta served to its senders. */
  quanta: number;
  datagrams: number;
}

/** The queued datagrams of one kind. Principals get equal shares, and each one's senders are served round-robin. */
class Queue {
  readonly #share: (typeof SHARES)[Deferrable];
  readonly #root = new Share<Sender>();
  /** A principal or sender has an entry only while it has queued datagrams. */
  readonly #principals = new Map<string, Principal>();
  #serving: Sender | undefined;
  #servedOfQuantum = 0;
  #count = 0;
  #bytes = 0;

  constructor(share: (typeof SHARES)[Deferrable]) {
    this.#share = share;
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  isHeavy(principal: string): boolean {
    return (this.#principals.get(principal)?.datagrams ?? 0) >= HEAVY.datagrams;
  }

  /** Whether this duplicates the sender's next datagram, which is then refreshed and keeps its position. */
  renew({ datagram, from, sinceMs }: WaitingDatagram, principal: string): boolean {
    const next = this.#principals.get(principal)?.senders.get(from.port)?.waiting.peek();
    if (next === undefined || !equalBytes(next.datagram, datagram)) return false;
    next.sinceMs = sinceMs;
    return true;
  }

  /** Returns the datagram's estimated wait, or undefined if the queue is full. */
  add(waiting: WaitingDatagram, name: string): number | undefined {
    const {
      sinceMs,
      from: { port },
    } = waiting;
    const { waitingMax, bytesMax } = this.#share;
    const part = this.isHeavy(name) ? HEAVY.part : this.#principals.has(name) ? LIGHT_PART : 1;
    if (this.#count >= part * waitingMax || this.#bytes + waiting.datagram.length > part * bytesMax)
      return undefined;
    const principal = this.#principals.get(name) ?? {
      name,
      share: new Share(this.#root),
      senders: new Map<number, Sender>(),
      sinceMs,
      quanta: 0,
      datagrams: 0,
    };
    const sender = principal.senders.get(port) ?? {
      cost: 1,
      port,
      principal,
      waiting: new Fifo<WaitingDatagram>(),
    };
    if (sender.waiting.length === 0) {
      this.#principals.set(name, principal);
      principal.senders.set(port, sender);
      principal.share.push(sender);
    }
    sender.waiting.push(waiting);
    principal.datagrams++;
    this.#count++;
    this.#bytes += waiting.datagram.length;
    // One round over the principal's senders, at the observed rate.
    return (
      principal.senders.size *
      Math.min(QUANTUM_MS_MAX, (sinceMs - principal.sinceMs) / (principal.quanta + 1))
    );
  }

  shift(): WaitingDatagram | undefined {
    // The share counts only the first datagram of a quantum by itself.
    this.#serving?.principal.share.charge(1);
    const sender = this.#serving ?? this.#root.shift();
    if (sender === undefined) return undefined;
    const next = present(sender.waiting.shift(), "a sender exists only while something of it waits");
    sender.principal.datagrams--;
    this.#count--;
    this.#bytes -= next.datagram.length;
    this.#serving = sender;
    if (sender.waiting.length === 0 || ++this.#servedOfQuantum === QUANTUM_DATAGRAMS)
      this.#endQuantum(sender);
    assert(this.#count > 0 || this.#bytes + this.#principals.size === 0, "an empty queue keeps nothing");
    return next;
  }

  #endQuantum(sender: Sender): void {
    const { principal, port, waiting } = sender;
    this.#serving = undefined;
    this.#servedOfQuantum = 0;
    principal.quanta++;
    if (waiting.length > 0) return principal.share.push(sender);
    principal.senders.delete(port);
    if (principal.senders.size === 0) this.#principals.delete(principal.name);
  }
}
