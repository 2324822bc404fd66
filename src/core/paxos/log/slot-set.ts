import type { Slot } from "../../base/ids.ts";

/** Slots in ascending order: an array, or a `SlotSet` if they may be many. */
export type Slots = Iterable<Slot> & { readonly length: number };

/** Up to `count` of the lowest slots. */
export function lowestOf(slots: Slots, count: number): readonly Slot[] {
  const lowest: Slot[] = [];
  for (const slot of slots) if (lowest.push(slot) === count) break;
  return lowest;
}

/** The slots in [from, end). */
interface Run {
  from: number;
  end: number;
}

/**
 * A run-length encoded set of slots that iterates in ascending order. One lost record can make an arbitrarily long gap
 * suspect, so memory and time must not grow with the number of slots.
 */
export class SlotSet implements Iterable<Slot> {
  /** Sorted. Runs are non-empty and non-adjacent. */
  private readonly _runs: Run[] = [];

  constructor(slots: Iterable<Slot> = []) {
    if (slots instanceof SlotSet) this._runs = slots._runs.map((run) => ({ ...run }));
    else for (const slot of slots) this.add(slot);
  }

  get length(): number {
    return this._runs.reduce((sum, { from, end }) => sum + end - from, 0);
  }

  has(slot: Slot): boolean {
    return this.firstFrom(slot) === slot;
  }

  /** The first slot at or after `from`. */
  firstFrom(from: number): Slot | undefined {
    const run = this._runs[this._indexOf(from)];
    return run && (Math.max(run.from, from) as Slot);
  }

  /** Adds one slot, or those in [from, end). */
  add(from: Slot, end: number = from + 1): void {
    if (from >= end) return;
    const first = this._indexOf(from - 1);
    const joined: Run = { from, end };
    let next = first;
    for (let run = this._runs[next]; run !== undefined && run.from <= end; run = this._runs[++next]) {
      joined.from = Math.min(joined.from, run.from);
      joined.end = Math.max(joined.end, run.end);
    }
    this._runs.splice(first, next - first, joined);
  }

  delete(slot: Slot): void {
    const index = this._indexOf(slot);
    const run = this._runs[index];
    if (run === undefined || run.from > slot) return;
    const parts = [
      { from: run.from, end: slot },
      { from: slot + 1, end: run.end },
    ];
    this._runs.splice(index, 1, ...parts.filter(({ from, end }) => from < end));
  }

  deleteBelow(below: Slot): void {
    this._runs.splice(0, this._indexOf(below));
    const [first] = this._runs;
    if (first !== undefined) first.from = Math.max(first.from, below);
  }

  /** The set may be modified during iteration. */
  *[Symbol.iterator](): Iterator<Slot> {
    for (let slot = this.firstFrom(0); slot !== undefined; slot = this.firstFrom(slot + 1)) yield slot;
  }

  /** The index of the first run that ends above this slot. */
  private _indexOf(slot: number): number {
    let low = 0;
    for (let high = this._runs.length; low < high;) {
      const middle = (low + high) >>> 1;
      if ((this._runs[middle]?.end ?? 0) > slot) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
