import { present } from "../../base/assert.ts";
import { type Ballot, NOBODY, type NodeId, type Slot } from "../../base/ids.ts";
import { ELECTION_TIMEOUT_MS_MIN } from "../../base/limits.ts";
import type { Outbox } from "../outbox.ts";
import { Overlap } from "./overlap.ts";

const ATTEMPTS_MAX = 3;

/** The leader that this node would query now, and the highest ballot that it has promised or follows. */
export interface Asking {
  readonly leader: NodeId;
  readonly ballot: Ballot;
  readonly nowMs: number;
}

interface Question {
  readonly id: number;
  readonly leader: NodeId;
  readonly sentMs: number;
  readonly attempt: number;
  readonly readers: readonly number[];
}

/**
 * Linearizable reads at a follower. One request for a read index serves all reads that had arrived when it was sent. A
 * retry is a new request with a new id, so that an old answer is never used (I29).
 */
export class RemoteRead {
  private readonly _outbox: Outbox;
  private readonly _attemptMs: number;
  private _nextId: number;
  private readonly _waiting: number[] = [];
  /** Oldest first. */
  private readonly _questions: Question[] = [];
  private readonly _overlap = new Overlap();

  /** `firstId` is random, so that a late answer to an earlier process of this node matches no request. */
  constructor(outbox: Outbox, firstId: number, electionTimeoutMs: number) {
    this._outbox = outbox;
    this._attemptMs = Math.max(ELECTION_TIMEOUT_MS_MIN, electionTimeoutMs / ATTEMPTS_MAX);
    this._nextId = firstId;
  }

  ask(id: number, asking: Asking): void {
    this._waiting.push(id);
    this._sendNext(asking);
  }

  /** Handles a reply from `asking.leader`. It also satisfies all earlier requests, whose reads had already started. */
  onReply(reply: { readonly id: number; readonly index: Slot | undefined }, asking: Asking): void {
    const at = this._questions.findIndex(({ id, leader }) => id === reply.id && leader === asking.leader);
    const question = this._questions[at];
    if (question === undefined) return;
    this._overlap.onTripEnded(asking.nowMs - question.sentMs);
    for (const { readers } of this._questions.splice(0, at + 1)) this._answer(readers, reply.index);
    this._sendNext(asking);
  }

  /** When to abandon the oldest request: after its timeout, or immediately if it was sent to a different leader. */
  dueMs(leader: NodeId): number {
    const [question] = this._questions;
    if (question === undefined) return Number.POSITIVE_INFINITY;
    return question.sentMs + (question.leader === leader ? this._attemptMs : 0);
  }

  onTick(asking: Asking): void {
    const { leader, nowMs } = asking;
    while (nowMs >= this.dueMs(leader)) {
      const { attempt, readers } = present(this._questions.shift(), "only a question can be due");
      if (attempt >= ATTEMPTS_MAX || leader === NOBODY) this._answer(readers, undefined);
      else this._send(readers, asking, attempt + 1);
    }
    this._sendNext(asking);
  }

  private _sendNext(asking: Asking): void {
    if (this._waiting.length === 0 || !this._overlap.allows(this._questions, asking.nowMs)) return;
    const readers = this._waiting.splice(0);
    if (asking.leader === NOBODY) this._answer(readers, undefined);
    else this._send(readers, asking, 1);
  }

  private _send(readers: readonly number[], { leader, ballot, nowMs }: Asking, attempt: number): void {
    const id = this._nextId++;
    this._questions.push({ id, leader, sentMs: nowMs, attempt, readers });
    this._outbox.send(leader, { kind: "read-index", id, ballot });
  }

  private _answer(readers: readonly number[], index: Slot | undefined): void {
    for (const id of readers) this._outbox.answerRead({ id, index });
  }
}
