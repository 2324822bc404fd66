/**
 * The read index protocol serves linearizable reads without writing to the log.
 *
 * A read must see every write that was acknowledged before it began. The leader's visible watermark covers all of these,
 * but only if no later leader has been elected, and a deposed leader may not know yet. The leader therefore records its
 * watermark as the read's *index*, and sends a heartbeat round. If a quorum acknowledges its ballot, no later leader
 * existed when the read arrived. Any node that has applied up to the index may then serve the read locally.
 *
 * A read cannot join a round that is in progress. Waiting reads are batched into the next one (`overlap.ts`). A
 * follower asks the leader for an index (`remote-read.ts`). No round is needed if the two are a quorum, or with a lease
 * (`lease.ts`). Source: Ongaro 2014, 6.4.
 */
import { assert } from "../../base/assert.ts";
import type { NodeId, Slot } from "../../base/ids.ts";
import type { Outbox } from "../outbox.ts";
import { Overlap } from "./overlap.ts";

/** A read index request, from a local client or from another member. */
interface Reader {
  readonly from: NodeId;
  readonly id: number;
  readonly arrivedMs: number;
}

type Asker = Pick<Reader, "from" | "id">;

interface ReadRound {
  readonly round: number;
  readonly index: Slot;
  readonly sentMs: number;
  readers: readonly Reader[];
}

/** The leader state and callbacks needed for reads. */
export interface LeaderPosition {
  readonly isServing: boolean;
  /** Covers the chosen slots, and those that a follower may have learned from this leader's vote. */
  readonly visible: Slot;
  /** Whether this leader holds a lease during this step, so that no other leader can have been elected. */
  readonly isLeased: boolean;
  /** Broadcasts a heartbeat round and returns its number. */
  readonly startRound: () => number;
  readonly announce: () => void;
  readonly isConfirmed: (round: number) => boolean;
}

/** Pending read index requests on the leader. */
export class ReadIndex {
  private readonly _self: NodeId;
  private readonly _outbox: Outbox;
  /** Reads without a round, in order of arrival. An unanswered read is here or in exactly one round. */
  private _waiting: Reader[] = [];
  /** In ascending order. Each was sent after all of its reads had arrived (I29). */
  private readonly _rounds: ReadRound[] = [];
  private readonly _overlap = new Overlap();

  constructor(self: NodeId, outbox: Outbox) {
    this._self = self;
    this._outbox = outbox;
  }

  /** Whether any read is waiting for a round to start. */
  get isWaiting(): boolean {
    return this._waiting.length > 0;
  }

  /** Requests a read index on behalf of `from`. `settle` responds later, possibly in the same step. */
  ask(from: NodeId, id: number, nowMs: number): void {
    this._waiting.push({ from, id, arrivedMs: nowMs });
  }

  /** Answers a read index request from a follower whose vote completes a quorum. */
  answerVoter(from: NodeId, id: number, position: LeaderPosition): void {
    this._answerNow([{ from, id }], position);
  }

  settle(position: LeaderPosition, nowMs: number): void {
    this._answerConfirmed(position, nowMs);
    if (this._waiting.length === 0 || !position.isServing) return;
    if (position.isLeased) return this._answerNow(this._waiting.splice(0), position);
    if (!this._overlap.allows(this._rounds, nowMs)) return;
    // The readers must still count as waiting in `startRound`. Otherwise the leader would announce its idle interval.
    const round = position.startRound();
    const previous = this._rounds.at(-1)?.round ?? 0;
    assert(round > previous, "I29: a read waits for a round sent after it arrived");
    this._rounds.push({ round, index: position.visible, sentMs: nowMs, readers: this._waiting.splice(0) });
    // A single voter forms a quorum.
    this._answerConfirmed(position, nowMs);
  }

  /** Refuses reads that arrived before this time. */
  expire(beforeMs: number): void {
    const withoutLate = (readers: readonly Reader[]): Reader[] => {
      for (const reader of readers) if (reader.arrivedMs < beforeMs) this._answer(reader, undefined);
      return readers.filter(({ arrivedMs }) => arrivedMs >= beforeMs);
    };
    for (const round of this._rounds) round.readers = withoutLate(round.readers);
    this._waiting = withoutLate(this._waiting);
  }

  /** Call on losing leadership. Rejects all reads pending under this ballot. */
  refuseAll(): void {
    this.expire(Number.POSITIVE_INFINITY);
  }

  private _answerConfirmed(position: LeaderPosition, nowMs: number): void {
    for (let [first] = this._rounds; first && position.isConfirmed(first.round); [first] = this._rounds) {
      this._rounds.shift();
      this._overlap.onTripEnded(nowMs - first.sentMs);
      for (const reader of first.readers) this._answer(reader, first.index);
    }
  }

  private _answerNow(readers: readonly Asker[], position: LeaderPosition): void {
    // A follower can answer only once it knows that the slots below the index are chosen.
    if (readers.some(({ from }) => from !== this._self)) position.announce();
    for (const reader of readers) this._answer(reader, position.visible);
  }

  private _answer(reader: Asker, index: Slot | undefined): void {
    if (reader.from === this._self) this._outbox.answerRead({ id: reader.id, index });
    else this._outbox.send(reader.from, { kind: "read-index-reply", id: reader.id, index });
  }
}
