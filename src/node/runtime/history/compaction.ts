import type { HistoryWindow } from "../base/node-options.ts";

/** Long enough for a watcher that was briefly disconnected. */
export const HISTORY_WINDOW: HistoryWindow = { ageMs: 3_600_000, revisions: 1_000_000 };

/** History is discarded in steps of this fraction of the window. */
const MARKS_PER_WINDOW = 128;
/** Operators can specify any age. It is resolved to within this fraction of the age, or `FINEST_MS` if larger. */
const MARKS_PER_AGE = 16;
const FINEST_MS = 100;

/** The store's revision at a point in time. */
export interface StoreTime {
  /** Cluster time. */
  readonly timeMs: number;
  readonly revision: number;
}

/**
 * Tracks the age of the history. Every node records the store's revision over time, so that a new leader can take over. A
 * restart loses these records, which delays the compaction of older changes.
 */
export class Compaction {
  readonly #window: HistoryWindow;
  /** In ascending order. Older marks are sparser, and at most one predates the window. */
  #marks: StoreTime[];

  constructor(window: HistoryWindow, { timeMs, revision }: StoreTime) {
    this.#window = window;
    // History migrated from etcd predates cluster time, so its age counts from the first batch.
    this.#marks = [{ timeMs, revision: timeMs === 0 ? 0 : revision }];
  }

  /** Call after applying a slot. */
  note({ timeMs, revision }: StoreTime): void {
    const last = this.#marks.at(-1);
    if (last?.revision === revision) return;
    const mark = { timeMs, revision };
    if (last !== undefined && Math.floor(last.timeMs / FINEST_MS) === Math.floor(timeMs / FINEST_MS))
      this.#marks[this.#marks.length - 1] = mark;
    else this.#marks = this.#thinnedBefore(mark);
  }

  /** The marks to retain after adding this one. */
  #thinnedBefore(newest: StoreTime): StoreTime[] {
    const { ageMs } = this.#window;
    const kept = [newest];
    let later = newest;
    for (let at = this.#marks.length - 1; at >= 0 && newest.timeMs - later.timeMs < ageMs; at--) {
      const [earlier, mark = later] = [this.#marks[at - 1], this.#marks[at]];
      const stepMs = Math.min(ageMs / MARKS_PER_WINDOW, (newest.timeMs - later.timeMs) / MARKS_PER_AGE);
      if (earlier !== undefined && later.timeMs - earlier.timeMs <= stepMs) continue;
      kept.push(mark);
      later = mark;
    }
    return kept.reverse();
  }

  /** Returns the cluster time at which the oldest change above `compacted` leaves the window, or infinity without one. */
  agedAtMs(compacted: number): number {
    const mark = this.#marks.find(({ revision }) => revision > compacted);
    return (mark?.timeMs ?? Number.POSITIVE_INFINITY) + this.#window.ageMs;
  }

  /** The last revision known to exist at this cluster time, or 0 if there is none. */
  lastBefore(timeMs: number): number {
    let revision = 0;
    for (const mark of this.#marks) if (mark.timeMs <= timeMs) revision = mark.revision;
    return revision;
  }
}
