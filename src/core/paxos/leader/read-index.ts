/**
 * The read index: a linearizable read without an entry in the log.
 *
 * A read must see every write that was acknowledged before it began. The leader's chosen watermark covers all of these, but
 * only if no later leader has been elected, and a deposed leader may not know yet. So the leader notes its watermark as the
 * read's *index*, and then sends a round of heartbeats. If a quorum answers at its ballot, no later leader existed when the
 * read arrived. Any node that has applied up to the index may then answer the read from its own state.
 *
 * One round is under way at a time. A read that arrives meanwhile must wait for the next one, and shares it with all others
 * that wait. A follower asks the leader for an index (`remote-read.ts`), and a lease replaces the round (`lease.ts`).
 * Source: Ongaro 2014, 6.4.
 */
import { assert } from "../../base/assert.ts";
import type { NodeId, Slot } from "../../base/ids.ts";
import type { Outbox } from "../outbox.ts";

/**
 * A read that wants an index. It comes from a client of this node, or from another member for its own
 * clients.
 */
interface Reader {
  readonly from: NodeId;
  readonly id: number;
  readonly arrivedMs: number;
}

interface ReadRound {
  readonly round: number;
  readonly index: Slot;
  readonly readers: readonly Reader[];
}

/** The leader's present state, and what a read needs from it. */
export interface LeaderPosition {
  readonly isServing: boolean;
  readonly chosen: Slot;
  /** Whether this leader holds a lease during this step, so that no other leader can have been elected. */
  readonly isLeased: boolean;
  /** Sends a heartbeat round to all and returns its number. */
  readonly startRound: () => number;
  readonly announce: () => void;
  readonly isConfirmed: (round: number) => boolean;
}

/**
 * The reads that wait at the leader for a confirmed index.
 */
export class ReadIndex {
  private readonly _self: NodeId;
  private readonly _outbox: Outbox;
  private _waiting: Reader[] = [];
  private _current: ReadRound | undefined;

  constructor(self: NodeId, outbox: Outbox) {
    this._self = self;
    this._outbox = outbox;
  }

  /** Whether a read waits for its round to begin. */
  get isWaiting(): boolean {
    return this._waiting.length > 0;
  }

  /** Asks for an index on behalf of `from`. A later call of `settle` answers, possibly in this same step. */
  ask(from: NodeId, id: number, nowMs: number): void {
    this._waiting.push({ from, id, arrivedMs: nowMs });
  }

  settle(position: LeaderPosition): void {
    for (;;) {
      if (this._current !== undefined) {
        if (!position.isConfirmed(this._current.round)) return;
        const { readers, index } = this._current;
        this._current = undefined;
        for (const reader of readers) this._answer(reader, index);
      }
      if (this._waiting.length === 0 || !position.isServing) return;
      const readers = this._waiting;
      if (position.isLeased) {
        this._waiting = [];
        // A follower can answer only once it knows that the slots below the index are chosen.
        if (readers.some(({ from }) => from !== this._self)) position.announce();
        for (const reader of readers) this._answer(reader, position.chosen);
        return;
      }
      // The readers must still count as waiting in `startRound`. Otherwise the leader would announce its slow pace.
      this._current = { round: position.startRound(), index: position.chosen, readers };
      this._waiting = [];
      assert(this._current.round > 0, "I29: a read waits for a round sent after it arrived");
    }
  }

  /** Refuses reads that arrived before this time. */
  expire(beforeMs: number): void {
    const isLate = (reader: Reader) => reader.arrivedMs < beforeMs;
    if (this._current?.readers.some(isLate)) {
      const { round, index, readers } = this._current;
      for (const reader of readers.filter(isLate)) this._answer(reader, undefined);
      this._current = { round, index, readers: readers.filter((reader) => !isLate(reader)) };
    }
    if (this._waiting[0] === undefined || !isLate(this._waiting[0])) return;
    for (const reader of this._waiting.filter(isLate)) this._answer(reader, undefined);
    this._waiting = this._waiting.filter((reader) => !isLate(reader));
  }

  /** Call when this node no longer leads. Reads that were asked under its ballot get no index. */
  refuseAll(): void {
    for (const reader of this._current?.readers ?? []) this._answer(reader, undefined);
    for (const reader of this._waiting) this._answer(reader, undefined);
    this._current = undefined;
    this._waiting = [];
  }

  private _answer(reader: Reader, index: Slot | undefined): void {
    if (reader.from === this._self) this._outbox.answerRead({ id: reader.id, index });
    else this._outbox.send(reader.from, { kind: "read-index-reply", id: reader.id, index });
  }
}
