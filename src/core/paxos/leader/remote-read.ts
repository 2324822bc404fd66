import { assert } from "../../base/assert.ts";
import { type Ballot, NOBODY, type NodeId, type Slot } from "../../base/ids.ts";
import { ELECTION_TIMEOUT_MS_MIN } from "../../base/limits.ts";
import type { Outbox } from "../outbox.ts";
import { Overlap } from "./overlap.ts";

/** A read is refused after this many retry intervals or response times, so that its client can try another node. */
const ATTEMPTS_MAX = 3;
/** Caps the measured response time, which a paused process inflates. */
const RESPONSE_MS_MAX = 2_000;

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
  /** The reads that arrived since the previous request. A retry may have none. */
  readonly readers: readonly number[];
}

/**
 * Linearizable reads at a follower. A read index response covers only the reads that arrived before the request was
 * sent (I29). Late responses remain valid, so a retry leaves earlier requests open.
 */
export class RemoteRead {
  private readonly _outbox: Outbox;
  private readonly _attemptMs: number;
  /** Only grows, so a reply matches at most one request (I29). */
  private _nextId: number;
  /** Reads that arrived after the last request. An unanswered read is here or in exactly one request. */
  private readonly _waiting: number[] = [];
  /** In ascending order of id. The oldest always has reads. */
  private readonly _questions: Question[] = [];
  private readonly _overlap = new Overlap();
  /** The leader's latest response time, if it exceeded the retry interval. */
  private _slowMs: number | undefined;
  /** The latest request that timed out, or -1. It is below the id of every open request. */
  private _expiredId = -1;

  /** `firstId` is random, so that late responses from before a restart match no request. */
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
    if (question === undefined) {
      // The leader is slow rather than unreachable, so later reads wait longer.
      if (reply.id <= this._expiredId) this._slowMs = RESPONSE_MS_MAX;
      return;
    }
    // A former leader's rejection does not affect the retry sent to its successor.
    if (reply.index === undefined && this._questions.at(-1)?.leader !== asking.leader) return;
    const tookMs = asking.nowMs - question.sentMs;
    this._overlap.onTripEnded(tookMs);
    this._slowMs = tookMs > this._attemptMs ? Math.min(tookMs, RESPONSE_MS_MAX) : undefined;
    this._settle(this._questions.splice(0, at + 1), reply.index);
    this._sendNext(asking);
  }

  /** When to retry, or to refuse the oldest reads. */
  dueMs(leader: NodeId): number {
    return Math.min(this._retryMs(leader), this._expiryMs());
  }

  onTick(asking: Asking): void {
    const { leader, nowMs } = asking;
    if (leader === NOBODY) this._settle(this._questions.splice(0), undefined);
    for (let [oldest] = this._questions; oldest && nowMs >= this._expiryMs(); [oldest] = this._questions) {
      this._expiredId = oldest.id;
      this._settle(this._questions.splice(0, 1), undefined);
    }
    if (nowMs >= this._retryMs(leader)) this._send(asking);
    else this._sendNext(asking);
  }

  private _retryMs(leader: NodeId): number {
    const latest = this._questions.at(-1);
    if (latest === undefined) return Number.POSITIVE_INFINITY;
    return latest.sentMs + (latest.leader === leader ? this._attemptMs : 0);
  }

  private _expiryMs(): number {
    const sentMs = this._questions[0]?.sentMs ?? Number.POSITIVE_INFINITY;
    return sentMs + ATTEMPTS_MAX * Math.max(this._attemptMs, this._slowMs ?? 0);
  }

  private _sendNext(asking: Asking): void {
    if (this._waiting.length === 0 || !this._overlap.allows(this._questions, asking.nowMs)) return;
    if (asking.leader === NOBODY) this._answer(this._waiting.splice(0), undefined);
    else this._send(asking);
  }

  private _send({ leader, ballot, nowMs }: Asking): void {
    assert(this._waiting.length > 0 || this._questions.length > 0, "a read index request serves some read");
    const id = this._nextId++;
    this._questions.push({ id, leader, sentMs: nowMs, readers: this._waiting.splice(0) });
    this._outbox.send(leader, { kind: "read-index", id, ballot });
  }

  /** Completes these requests' reads, and drops retries that are no longer needed. */
  private _settle(questions: readonly Question[], index: Slot | undefined): void {
    for (const { readers } of questions) this._answer(readers, index);
    while (this._questions[0]?.readers.length === 0) this._questions.shift();
  }

  private _answer(readers: readonly number[], index: Slot | undefined): void {
    for (const id of readers) this._outbox.answerRead({ id, index });
  }
}
