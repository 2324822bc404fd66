import { copyBytes } from "../../../core/base/bytes.ts";
import type { ChangeReader, ReplacedRow } from "../../../core/kv/state.ts";

/** Limits on the changes examined and the bytes removed per step, so that a step does not block other work. */
const CHANGES_PER_STEP = 2000;
const BYTES_PER_STEP = 32 * 1024 * 1024;

/**
 * Incrementally deletes the records replaced by one revision's changes. That revision must be the oldest in the
 * history. Its changes stay, so a watch can still begin there, but a large delete no longer keeps its values.
 */
export class ReplacedDrop {
  readonly revision: number;
  /** The change row at which the next step begins. Undefined after the last step. */
  #next: { readonly revision: number; readonly part: number } | undefined;

  constructor(revision: number) {
    this.revision = revision;
    this.#next = { revision, part: 0 };
  }

  get isDone(): boolean {
    return this.#next === undefined;
  }

  /** Returns the next deletions. The previous step's must already be written. */
  step(stored: Pick<ChangeReader, "eventRows" | "replaced">): readonly ReplacedRow[] {
    const removals: ReplacedRow[] = [];
    if (this.#next === undefined) return removals;
    let [changes, bytes] = [0, 0];
    for (const { revision, part, events } of stored.eventRows(this.#next.revision, this.#next.part)) {
      this.#next = { revision, part };
      if (changes >= CHANGES_PER_STEP) return removals;
      for (const change of events) {
        const [record] = change.revision === this.revision ? stored.replaced(change.key) : [];
        if (record === undefined) continue;
        removals.push({ table: "replaced", key: copyBytes(change.key), record: undefined });
        bytes += record.value.length;
        if (bytes >= BYTES_PER_STEP) return removals;
      }
      changes += events.length;
      if (revision > this.revision) break;
    }
    this.#next = undefined;
    return removals;
  }
}
