import type { Timers } from "../../../core/base/seams.ts";
import { ROW_TABLES, type RowTable } from "../format/schema.ts";
import { rowCounts } from "../format/state-mark.ts";
import type { StateMark } from "../snapshot.ts";
import type { Scrub } from "../storage.ts";
import type { OnDamage, PinnedState } from "./pinned-state.ts";

/** A step's pages may be uncached, and each miss blocks the main thread. */
const STEP_BYTES = 64 * 1024;
/** At this interval, the background scrub covers about 5 GB a day. */
const STEP_MS = 1000;
const PAUSE_MS = 60_000;

/** The progress of a pass through one table. */
interface Progress {
  readonly table: RowTable;
  /** The state's mark at the first step in this table. */
  mark?: StateMark;
  after?: Uint8Array;
  rows: number;
}

/** Continuously reads and verifies all rows of a state, so that damage is found while other members can still repair it. */
export class StateScrub implements Scrub {
  readonly #state: PinnedState;
  readonly #timers: Pick<Timers, "soon">;
  readonly #damaged: OnDamage;
  /** The tables that this pass has not finished. */
  #tables = wholePass();
  #pace: "slow" | "fast" | "stopped" = "slow";
  #dueMs: number | undefined;

  constructor(state: PinnedState, timers: Pick<Timers, "soon">, damaged: OnDamage) {
    this.#state = state;
    this.#timers = timers;
    this.#damaged = damaged;
  }

  get isHurrying(): boolean {
    return this.#pace === "fast";
  }

  tick(nowMs: number): void {
    this.#dueMs ??= nowMs + STEP_MS;
    if (this.#pace === "slow" && nowMs >= this.#dueMs)
      this.#dueMs = nowMs + (this.#step() ? STEP_MS : PAUSE_MS);
  }

  hurry(): void {
    if (this.#pace !== "slow") return;
    this.#pace = "fast";
    this.#tables = wholePass();
    const goOn = (): void => {
      if (this.#pace !== "fast") return;
      if (this.#step()) this.#timers.soon(goOn);
      else this.#pace = "slow";
    };
    this.#timers.soon(goOn);
  }

  /** Call before the environment is closed. */
  stop(): void {
    this.#pace = "stopped";
  }

  /** Returns false when the pass is complete. */
  #step(): boolean {
    let bytes = 0;
    for (let at = this.#tables[0]; at !== undefined; at = this.#tables[0]) {
      at.mark ??= this.#state.mark;
      for (const { key, value } of this.#state.storedRows(at.table, at.after)) {
        at.after = key;
        at.rows++;
        bytes += key.length + value.length;
        if (bytes >= STEP_BYTES) return true;
      }
      this.#compareCount(at);
      this.#tables.shift();
    }
    this.#tables = wholePass();
    return false;
  }

  /** A damaged page header can hide rows that are intact. */
  #compareCount({ table, mark, rows }: Progress): void {
    const state = this.#state;
    const expected = rowCounts(state.mark)[table];
    const hasChanged = mark !== state.mark;
    // A modified table must be recounted, which is cheap only while a fast pass keeps its pages cached.
    if (expected === undefined || (hasChanged && !this.isHurrying)) return;
    const found = hasChanged ? state.countRows(table) : rows;
    if (found !== expected) this.#damaged(`it holds ${found} ${table} instead of ${expected}`);
  }
}

function wholePass(): Progress[] {
  return ROW_TABLES.map((table) => ({ table, rows: 0 }));
}
