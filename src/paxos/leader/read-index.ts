import { assert } from "../../base/assert.ts";
import type { NodeId, Slot } from "../../base/ids.ts";
import { ELECTION_TIMEOUT_MS_MAX } from "../../base/limits.ts";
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
  /** Whether a lease excludes, at the time of this step, that another leader was elected. */
  readonly isLeased: boolean;
  /** Sends a heartbeat round to all and returns its number. */
  readonly startRound: () => number;
  readonly isConfirmed: (round: number) => boolean;
}

/**
 * Linearizable reads at the leader. The index of a read is the chosen watermark after the read arrived. It is
 * valid once a quorum has answered a heartbeat round that was sent after that. One round is under way at a
 * time, and all reads that waited for it share it. Source: Ongaro 2014, 6.4.
 */
export class ReadIndex {
  readonly #self: NodeId;
  readonly #outbox: Outbox;
  #waiting: Reader[] = [];
  #current: ReadRound | undefined;

  constructor(self: NodeId, outbox: Outbox) {
    this.#self = self;
    this.#outbox = outbox;
  }

  /** Asks for an index on behalf of `from`. A later call of `settle` answers, possibly in this same step. */
  ask(from: NodeId, id: number, nowMs: number): void {
    this.#waiting.push({ from, id, arrivedMs: nowMs });
  }

  settle(position: LeaderPosition): void {
    for (;;) {
      if (this.#current !== undefined) {
        if (!position.isConfirmed(this.#current.round)) return;
        const { readers, index } = this.#current;
        this.#current = undefined;
        for (const reader of readers) this.#answer(reader, index);
      }
      if (this.#waiting.length === 0 || !position.isServing) return;
      const readers = this.#waiting;
      this.#waiting = [];
      if (position.isLeased) {
        for (const reader of readers) this.#answer(reader, position.chosen);
        return;
      }
      this.#current = { round: position.startRound(), index: position.chosen, readers };
      assert(this.#current.round > 0, "I29: a read waits for a round sent after it arrived");
    }
  }

  /** Refuses reads that have waited for longer than an election takes. */
  expire(nowMs: number): void {
    const isLate = (reader: Reader) => nowMs - reader.arrivedMs > ELECTION_TIMEOUT_MS_MAX;
    if (this.#current?.readers.some(isLate)) {
      const { round, index, readers } = this.#current;
      for (const reader of readers.filter(isLate)) this.#answer(reader, undefined);
      this.#current = { round, index, readers: readers.filter((reader) => !isLate(reader)) };
    }
    if (this.#waiting[0] === undefined || !isLate(this.#waiting[0])) return;
    for (const reader of this.#waiting.filter(isLate)) this.#answer(reader, undefined);
    this.#waiting = this.#waiting.filter((reader) => !isLate(reader));
  }

  /** Call when this node no longer leads. Reads that were asked under its ballot get no index. */
  refuseAll(): void {
    for (const reader of this.#current?.readers ?? []) this.#answer(reader, undefined);
    for (const reader of this.#waiting) this.#answer(reader, undefined);
    this.#current = undefined;
    this.#waiting = [];
  }

  #answer(reader: Reader, index: Slot | undefined): void {
    if (reader.from === this.#self) this.#outbox.answerRead({ id: reader.id, index });
    else this.#outbox.send(reader.from, { kind: "read-index-reply", id: reader.id, index });
  }
}
