import { NOBODY, type NodeId, type Slot } from "../../base/ids.ts";
import { ELECTION_TIMEOUT_MS_MIN } from "../../base/limits.ts";
import type { Outbox } from "../outbox.ts";

const ATTEMPTS_MAX = 3;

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
  private _waiting: number[] = [];
  private _question: Question | undefined;

  /** `firstId` is random, so that a late answer to an earlier process of this node matches no request. */
  constructor(outbox: Outbox, firstId: number, electionTimeoutMs: number) {
    this._outbox = outbox;
    this._attemptMs = Math.max(ELECTION_TIMEOUT_MS_MIN, electionTimeoutMs / ATTEMPTS_MAX);
    this._nextId = firstId;
  }

  ask(id: number, leader: NodeId, nowMs: number): void {
    this._waiting.push(id);
    this._sendNext(leader, nowMs);
  }

  onReply(
    from: NodeId,
    reply: { readonly id: number; readonly index: Slot | undefined },
    nowMs: number,
  ): void {
    const question = this._question;
    if (question === undefined || question.id !== reply.id || question.leader !== from) return;
    this._question = undefined;
    for (const id of question.readers) this._outbox.answerRead({ id, index: reply.index });
    this._sendNext(from, nowMs);
  }

  /** When the open question is to be given up: after its time-out, or at once if it went to another leader. */
  dueMs(leader: NodeId): number {
    const question = this._question;
    if (question === undefined) return Number.POSITIVE_INFINITY;
    return question.sentMs + (question.leader === leader ? this._attemptMs : 0);
  }

  onTick(leader: NodeId, nowMs: number): void {
    const question = this._question;
    if (question === undefined || nowMs < this.dueMs(leader)) return;
    this._question = undefined;
    if (question.attempt >= ATTEMPTS_MAX || leader === NOBODY) {
      for (const id of question.readers) this._outbox.answerRead({ id, index: undefined });
      this._sendNext(leader, nowMs);
    } else {
      this._send(question.readers, { leader, nowMs, attempt: question.attempt + 1 });
    }
  }

  private _sendNext(leader: NodeId, nowMs: number): void {
    if (this._question !== undefined || this._waiting.length === 0) return;
    const readers = this._waiting;
    this._waiting = [];
    if (leader === NOBODY) {
      for (const id of readers) this._outbox.answerRead({ id, index: undefined });
    } else {
      this._send(readers, { leader, nowMs, attempt: 1 });
    }
  }

  private _send(readers: readonly number[], to: { leader: NodeId; nowMs: number; attempt: number }): void {
    const id = this._nextId++;
    this._question = { id, leader: to.leader, sentMs: to.nowMs, attempt: to.attempt, readers };
    this._outbox.send(to.leader, { kind: "read-index", id });
  }
}
