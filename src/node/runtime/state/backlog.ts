import { assert } from "../../../core/base/assert.ts";
import type { Slot } from "../../../core/base/ids.ts";
import type { ChosenEntry } from "../../../core/paxos/effects.ts";
import type { LogReader } from "../../../core/paxos/log/log-reader.ts";
import type { Value } from "../../../core/paxos/value.ts";

/** The memory limit for unapplied chosen values. Values beyond it are read back from the log. */
const QUEUED_BYTES_MAX = 16 * 1024 * 1024;

/**
 * Chosen but unapplied slots, in order. Values that were learned before the start, or did not fit in memory, come from
 * the log; all others straight from the replica.
 */
export class Backlog {
  readonly #log: LogReader;
  #next: Slot;
  #end: Slot;
  /** Contiguous, at or above `#next`. The slots before and after them are read from the log. */
  readonly #queue: ChosenEntry[] = [];
  #queuedBytes = 0;

  /** The slots in [next, end) are in the log. */
  constructor(log: LogReader, next: Slot, end: Slot) {
    assert(next <= end, "I14: applied never passes chosen");
    this.#log = log;
    this.#next = next;
    this.#end = end;
  }

  /** The next slot to apply. All lower slots are applied. */
  get next(): Slot {
    return this.#next;
  }

  get isEmpty(): boolean {
    return this.#next === this.#end;
  }

  /** Adds newly chosen slots, which must be ascending and contiguous. */
  add(entries: readonly ChosenEntry[]): void {
    for (const entry of entries) {
      assert(entry.slot === this.#end, "I14: chosen slots arrive without a gap");
      this.#end = (entry.slot + 1) as Slot;
      const first = this.#queue.at(0);
      const continues = first === undefined || first.slot + this.#queue.length === entry.slot;
      if (!continues || this.#queuedBytes + entry.value.bytes.length > QUEUED_BYTES_MAX) continue;
      this.#queue.push(entry);
      this.#queuedBytes += entry.value.bytes.length;
    }
  }

  /**
   * The value of the next slot. Undefined when the backlog is empty, when its row is damaged, or when it is still being
   * written: a later call will find it. At and above `learnedDurable` the log may still hold a value that was
   * accepted once and lost, so nothing is read back from there.
   */
  first(learnedDurable: Slot): Value | undefined {
    if (this.isEmpty) return undefined;
    const queued = this.#queue.at(0);
    if (queued?.slot === this.#next) return queued.value;
    if (this.#next >= learnedDurable) return undefined;
    const entry = this.#log.read(this.#next);
    return entry === undefined || entry === "damaged" ? undefined : entry.value;
  }

  /** Call when the next slot has been applied. */
  shift(): void {
    assert(!this.isEmpty, "I14: applied never passes chosen");
    const queued = this.#queue.at(0);
    if (queued?.slot === this.#next) {
      this.#queuedBytes -= queued.value.bytes.length;
      this.#queue.shift();
    }
    this.#next = (this.#next + 1) as Slot;
  }
}
