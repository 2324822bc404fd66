import { BOUNDS, type Bounds } from "../../../core/base/bounds.ts";
import { type Failure, failure } from "../../../core/base/errors.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { WorkBudget } from "../../../core/kv/history/work-budget.ts";
import type { LinkId } from "../../../core/transport/service.ts";
import type { Freshness } from "../../../core/wire/reply-messages.ts";
import type { ReplyHead } from "../replica/context.ts";
import type { Origin, Replies } from "../replies/replies.ts";
import type { PastAnswer } from "./past-answer.ts";
import type { ReadRequest } from "./waiting-reads.ts";

/** The cost of a read that completes immediately. */
const READ_COST = 8;
/** The time for each kind of read per iteration, so that heartbeats and renewals are not delayed. */
export const ITERATION_MS = 10;
/** Further reads fail with `overloaded`. */
export const PAST_READS_MAX = 4_096;

export interface PastRead {
  readonly origin: Origin;
  readonly request: ReadRequest;
  readonly deadlineMs: number;
  /** The freshness at the start of the read. It stays valid, because history is immutable. */
  readonly freshness: Freshness;
  readonly past: PastAnswer;
  /** See `readsPresent`. */
  head?: ReplyHead;
}

/** Historical reads, and large reads of leases, in progress. Each advances a little in every iteration. */
export class PastReads {
  readonly #replies: Pick<Replies, "answer" | "refuse" | "head">;
  readonly #bounds: Bounds;
  /** The first `readsUnderWay` reads are active, in the order in which they will run. */
  #reads: PastRead[] = [];

  constructor(replies: Pick<Replies, "answer" | "refuse" | "head">, bounds = BOUNDS) {
    this.#bounds = bounds;
    this.#replies = replies;
  }

  get count(): number {
    return this.#reads.length;
  }

  /** Queues a read for this iteration's `run` or a later one. */
  add(read: PastRead): void {
    if (this.#reads.length < PAST_READS_MAX) this.#reads.push(read);
    else this.#refuse(read, "overloaded", "too many large reads are pending on this node; try another node");
  }

  /** Call at the end of an iteration. Returns whether work remains. The clock bounds work that is slower than it counts. */
  run(clock: Pick<Clock, "nowMs">): boolean {
    if (this.#reads.length === 0) return false;
    const { readWorkPerIteration, workPerRead, readsUnderWay } = this.#bounds;
    const iteration = new WorkBudget(readWorkPerIteration);
    for (const endMs = clock.nowMs() + ITERATION_MS; !iteration.isSpent && clock.nowMs() < endMs;) {
      const read = this.#reads.shift();
      if (read === undefined) return false;
      const budget = new WorkBudget(workPerRead);
      if (read.past.readsPresent) read.head ??= { ...this.#replies.head };
      const body = read.past.run(budget);
      iteration.spend(READ_COST + budget.spent);
      if (body !== undefined) this.#replies.answer(read.origin, body, read.freshness, read.head);
      else if (readsUnderWay.isReachedBy(this.#reads.length))
        this.#reads.splice(readsUnderWay.max - 1, 0, read);
      else this.#reads.push(read);
    }
    return this.#reads.length > 0;
  }

  /** Fails the reads that have timed out. */
  expire(nowMs: number): void {
    if (this.#reads.length === 0) return;
    this.#reads = this.#reads.filter((read) => {
      if (read.deadlineMs > nowMs) return true;
      this.#refuse(read, "timeout", "the read timed out; request fewer keys, or increase the timeout");
      return false;
    });
  }

  /** Rejects each read for which `refusal` returns a failure. */
  refuseWhere(refusal: (read: PastRead) => Failure | undefined): void {
    this.#reads = this.#reads.filter((read) => {
      const reason = refusal(read);
      if (reason !== undefined) this.#replies.refuse(read.origin, reason);
      return reason === undefined;
    });
  }

  /** Call when the state being read has been discarded. */
  refuseAll(): void {
    const message = "this node installed a snapshot during the read; try again";
    for (const read of this.#reads.splice(0)) this.#refuse(read, "behind", message);
  }

  /** Drops the pending requests of a closed link. */
  dropLink(link: LinkId): void {
    this.#reads = this.#reads.filter(({ origin }) => origin.link !== link);
  }

  #refuse({ origin }: PastRead, code: "behind" | "overloaded" | "timeout", message: string): void {
    this.#replies.refuse(origin, failure(code, "not_applied", message));
  }
}
