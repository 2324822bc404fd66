import { assert } from "../base/assert.ts";
import { RESULT_GRACE_MS } from "../base/limits.ts";

interface InDoubt {
  readonly sequence: number;
  readonly deadlineMs: number;
}

/**
 * Allocates sequence numbers and tracks which results the cluster may discard: `acknowledged` is the largest n such
 * that no sequence up to n will be retried. A request with an unknown outcome may be retried by ID, so it blocks
 * `acknowledged` until its result expires.
 */
export class SequenceWindow {
  #last = 0;
  #acknowledged = 0;
  /** Finished sequences that cannot be acknowledged yet, because an earlier one is unfinished. */
  readonly #finished = new Set<number>();
  #doubtful: InDoubt[] = [];

  get acknowledged(): number {
    return this.#acknowledged;
  }

  get hasDoubts(): boolean {
    return this.#doubtful.length > 0;
  }

  next(): number {
    this.#last += 1;
    return this.#last;
  }

  /** Marks `sequence` as finished, so its result is no longer needed. */
  finish(sequence: number): void {
    assert(sequence <= this.#last, "I20: only a sequence that was handed out can finish");
    assert(sequence > this.#acknowledged, "I20: a sequence finishes once");
    if (sequence === this.#acknowledged + 1) this.#acknowledged = sequence;
    else this.#finished.add(sequence);
    while (this.#finished.size > 0 && this.#finished.delete(this.#acknowledged + 1)) this.#acknowledged += 1;
  }

  /** Marks the outcome as unknown. The caller may retry until `deadlineMs`. */
  markInDoubt(sequence: number, deadlineMs: number): void {
    this.#doubtful.push({ sequence, deadlineMs });
  }

  /** Finishes requests with an unknown outcome that no node can still execute or remember at cluster time `timeMs`. */
  expire(timeMs: number): void {
    const kept: InDoubt[] = [];
    for (const entry of this.#doubtful) {
      if (timeMs > entry.deadlineMs + RESULT_GRACE_MS) this.finish(entry.sequence);
      else kept.push(entry);
    }
    this.#doubtful = kept;
  }
}
