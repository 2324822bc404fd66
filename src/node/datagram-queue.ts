import type { Address, Clock, DatagramHandler, Timers } from "../base/seams.ts";
import { Fifo } from "../transport/fifo.ts";

/** Node reads at most this many datagrams in one pass of its event loop. After a full pass, more are probably waiting. */
export const PASS_DATAGRAMS = 32;

/** What may wait: a packet on a client's link, and a client's hello, which costs as much as dozens of packets. */
export type Deferrable = "packet" | "hello";

/** The datagrams that are served in a pass that has emptied the socket, and the most that may wait. */
export const SHARES = {
  packet: { served: 64, waitingMax: 8192, bytesMax: 8 * 1024 * 1024 },
  // A long queue of hellos would be answered after their senders have given up.
  hello: { served: 8, waitingMax: 1024, bytesMax: Number.POSITIVE_INFINITY },
} as const satisfies Record<Deferrable, unknown>;

/** A sender's turn takes up to this many datagrams, so that one acknowledgement covers a request and its repeats. */
export const TURN_DATAGRAMS = 4;

/** A full pass serves only this part of the shares, so that reading catches up. */
export const FULL_PASS_PART = 1 / 8;

/** A turn counts as no longer than this, which it takes on a starved machine. One pause must not look like a long queue. */
export const TURN_MS_MAX = 1;

interface System {
  readonly timers: Pick<Timers, "soon">;
  readonly clock: Pick<Clock, "nowMs">;
}

export interface Receiver {
  /** Undefined for a datagram that must not wait, or that costs less to handle than to keep. */
  readonly kindOf: (datagram: Uint8Array) => Deferrable | undefined;
  readonly handle: DatagramHandler;
  /** This packet will wait for about this long. */
  readonly onWait: (packet: Uint8Array, waitMs: number) => void;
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
    const { kindOf, handle, onWait, onDropped } = this.#receiver;
    const kind = kindOf(datagram);
    // Even the hellos of one pass could take longer than a heartbeat may wait.
    const waits = kind === "hello" || (kind === "packet" && this.#isCongested);
    if (++this.#read === PASS_DATAGRAMS || waits) this.#watch();
    if (!waits) return handle(datagram, from);
    if (kind === "packet") onWait(datagram, this.#queues.packet.guessWait(this.#system.clock.nowMs()));
    if (!this.#queues[kind].add(datagram, from)) onDropped(kind);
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
    packet.serve(isFull ? FULL_PASS_PART : 1, this.#receiver.handle);
    hello.serve(isFull ? FULL_PASS_PART : 1, this.#receiver.handle);
    this.#isCongested = isFull || !packet.isEmpty || !hello.isEmpty;
    this.#isWatching = false;
    if (this.#isCongested) this.#watch();
  };
}

type Line = Fifo<{ readonly datagram: Uint8Array; readonly from: Address }>;

/** The waiting datagrams of one kind. Their senders take turns, so that none of them takes this node for dead. */
class Queue {
  readonly #share: (typeof SHARES)[Deferrable];
  /** By the sender's port, which nearly always differs, and is cheaper to look up than its address. */
  readonly #lines = new Map<number, Line>();
  readonly #turns = new Fifo<Line>();
  #count = 0;
  #bytes = 0;
  /** The fraction of a datagram that earlier passes have left over. */
  #credit = 0;
  #servedInTurn = 0;
  /** When the queue was last empty, and the turns that have ended since. */
  #backlog = { sinceMs: 0, turns: 0 };

  constructor(share: (typeof SHARES)[Deferrable]) {
    this.#share = share;
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  /** Call before each `add`. How long a further sender would wait, at the speed of the present backlog so far. */
  guessWait(nowMs: number): number {
    if (this.isEmpty) this.#backlog = { sinceMs: nowMs, turns: 0 };
    const { sinceMs, turns } = this.#backlog;
    return this.#lines.size * Math.min(TURN_MS_MAX, (nowMs - sinceMs) / (turns + 1));
  }

  /** False when there is no room. */
  add(datagram: Uint8Array, from: Address): boolean {
    const { waitingMax, bytesMax } = this.#share;
    if (this.#count >= waitingMax || this.#bytes >= bytesMax) return false;
    const line: Line = this.#lines.get(from.port) ?? new Fifo();
    if (line.length === 0) {
      this.#lines.set(from.port, line);
      this.#turns.push(line);
    }
    line.push({ datagram, from });
    this.#count++;
    this.#bytes += datagram.length;
    return true;
  }

  serve(part: number, handle: DatagramHandler): void {
    const credit = this.#credit + part * this.#share.served;
    this.#credit = credit % 1;
    for (let left = Math.floor(credit); left > 0; left--) {
      const line = this.#turns.peek();
      const next = line?.shift();
      if (line === undefined || next === undefined) return;
      if (line.length === 0) this.#lines.delete(next.from.port);
      if (line.length === 0 || ++this.#servedInTurn === TURN_DATAGRAMS) this.#endTurn(line);
      this.#count--;
      this.#bytes -= next.datagram.length;
      handle(next.datagram, next.from);
    }
  }

  #endTurn(line: Line): void {
    this.#servedInTurn = 0;
    this.#backlog.turns++;
    this.#turns.shift();
    if (line.length > 0) this.#turns.push(line);
  }
}
