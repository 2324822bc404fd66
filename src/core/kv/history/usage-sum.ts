import { BOUNDS, type Bounds } from "../../base/bounds.ts";
import { compareBytes } from "../../base/bytes.ts";
import { isInInterval, type KeyInterval } from "../key-record.ts";
import { keyText, textBytes } from "../key-text.ts";
import type { AppliedState } from "../state.ts";
import type { ChangeRecord } from "./change-record.ts";
import type { PastSource } from "./past-record.ts";
import type { Folding, Usage, UsageCursor, UsageStep } from "./usage.ts";
import { BYTES_PER_WORK, type WorkBudget } from "./work-budget.ts";

/** Encoded size of one usage entry, excluding its name. */
const SUM_BYTES = 36;

type Sum = { readonly name: Uint8Array } & { -readonly [Field in keyof Usage]: number };
type HistoryCursor = Extract<UsageCursor, { kind: "history" }>;

export interface UsageQuery extends KeyInterval, Folding {
  /** Selects the keys to count. Defaults to all. */
  readonly includes?: (key: Uint8Array) => boolean;
}

/**
 * Computes one page of a range's space usage by folder, over several iterations. The history is scanned in revision
 * order, because following each key's chain would cost one seek per change.
 */
export class UsageSum {
  readonly #source: PastSource<AppliedState>;
  readonly #query: UsageQuery;
  /** Keyed by the name as a string. */
  readonly #sums = new Map<string, Sum>();
  /** Adjacent keys usually share a folder. */
  #last: Sum | undefined;
  /** Undefined once everything has been read. */
  #cursor: UsageCursor | undefined;
  /** The changes after the cursor, in reverse order. */
  #pending: ChangeRecord[] = [];
  /** The resume row within a revision, and the number of that revision's changes before it. */
  #within: { readonly revision: number; readonly part: number; readonly seen: number } | undefined;
  readonly #bounds: Bounds;
  #work = 0;
  #replyBytes = 0;

  constructor(source: PastSource<AppliedState>, query: UsageQuery, cursor: UsageCursor, bounds = BOUNDS) {
    this.#bounds = bounds;
    this.#source = source;
    this.#query = query;
    this.#cursor = cursor;
  }

  /** Returns undefined if the work budget runs out. */
  run(budget: WorkBudget): UsageStep | undefined {
    if (this.#cursor?.kind === "keys") this.#cursor = this.#sumKeys(this.#cursor.from, budget);
    if (this.#cursor?.kind === "history") this.#cursor = this.#sumHistory(this.#cursor, budget);
    this.#work += budget.spent;
    if (this.#cursor !== undefined && !this.#bounds.usageWork.isReachedBy(this.#work) && !this.#isFull())
      return undefined;
    return { sums: [...this.#sums.values()], next: this.#cursor };
  }

  #isFull(): boolean {
    return this.#bounds.usageBytes.isReachedBy(this.#replyBytes);
  }

  #sumKeys(from: Uint8Array, budget: WorkBudget): UsageCursor {
    const { state, events } = this.#source;
    const { start, end, includes } = this.#query;
    // The permissions were checked for the interval, and the cursor comes from the client.
    for (const [key, { value }] of state.range(compareBytes(from, start) < 0 ? start : from, end)) {
      if (budget.isSpent || this.#isFull()) return { kind: "keys", from: key };
      budget.spend(1 + value.length / BYTES_PER_WORK);
      if (!(includes?.(key) ?? true)) continue;
      const sum = this.#sumOf(key);
      sum.keys++;
      sum.bytes += key.length + value.length;
    }
    return { kind: "history", compacted: events.compacted, last: events.revision, revision: 0, skip: 0 };
  }

  #sumHistory(cursor: HistoryCursor, budget: WorkBudget): UsageCursor | undefined {
    let { revision, skip } = cursor;
    while (!budget.isSpent && !this.#isFull()) {
      if (this.#pending.length === 0) this.#pending = this.#read({ ...cursor, revision, skip }, budget);
      const change = this.#pending.pop();
      if (change === undefined) return this.#within && { ...cursor, revision, skip };
      skip = change.revision === revision ? skip + 1 : 1;
      revision = change.revision;
      if (this.#includes(change.key)) this.#sumChange(change, cursor.compacted, budget);
    }
    return { ...cursor, revision, skip };
  }

  /** Reads the next changes, in reverse order. Changes compacted in the meantime no longer use space. */
  #read({ revision, skip, last }: HistoryCursor, budget: WorkBudget): ChangeRecord[] {
    const { events } = this.#source;
    const changes: ChangeRecord[] = [];
    const from = Math.max(revision, events.compacted + 1);
    const resumed = this.#within?.revision === from ? this.#within : undefined;
    this.#within = undefined;
    let [current, seen] = [from, resumed?.seen ?? 0];
    for (const row of events.rows(from, resumed?.part ?? 0)) {
      if (row.within?.revision === current && budget.isSpent) {
        this.#within = { ...row.within, seen };
        break;
      }
      for (const change of row.events) {
        const isBetween = change.revision !== current;
        if (change.revision > last || (isBetween && changes.length > 0 && budget.isSpent))
          return changes.reverse();
        seen = isBetween ? 1 : seen + 1;
        current = change.revision;
        const work = 0.25 + (change.record?.value.length ?? 0) / BYTES_PER_WORK;
        budget.spend(work);
        if (current !== revision || seen > skip) changes.push(change);
        // Skipping changes that earlier steps counted must not end this step, or no step would make progress.
        else this.#work -= work;
      }
    }
    return changes.reverse();
  }

  #sumChange(change: ChangeRecord, compacted: number, budget: WorkBudget): void {
    const { state, events } = this.#source;
    const { key, record, revision, previousRevision } = change;
    budget.spend(1);
    if (record !== undefined && state.head(key)?.modRevision !== revision) this.#addOld(key, record.value);
    // The history also retains the record replaced by a key's oldest change, even though its own change is compacted.
    const replaced = previousRevision <= compacted ? events.replacedBy(change, budget) : undefined;
    if (typeof replaced !== "object") return;
    budget.spend(replaced.value.length / BYTES_PER_WORK);
    this.#addOld(key, replaced.value);
  }

  #includes(key: Uint8Array): boolean {
    return isInInterval(key, this.#query) && (this.#query.includes?.(key) ?? true);
  }

  #addOld(key: Uint8Array, value: Uint8Array): void {
    const sum = this.#sumOf(key);
    sum.historyValues++;
    sum.historyBytes += key.length + value.length;
  }

  #sumOf(key: Uint8Array): Sum {
    const length = nameBytes(key, this.#query);
    const last = this.#last;
    if (last?.name.length === length && last.name.every((byte, at) => byte === key[at])) return last;
    const text = keyText(key.subarray(0, length));
    this.#last = this.#sums.get(text);
    if (this.#last !== undefined) return this.#last;
    this.#last = { name: textBytes(text), keys: 0, bytes: 0, historyValues: 0, historyBytes: 0 };
    this.#sums.set(text, this.#last);
    this.#replyBytes += SUM_BYTES + length;
    return this.#last;
  }
}

/** The length of the name under which a key's usage is aggregated. */
function nameBytes(key: Uint8Array, { prefixBytes, separator, depth, listsKeys }: Folding): number {
  let folderBytes = prefixBytes;
  let levels = 0;
  for (let at = prefixBytes; at < key.length && levels < depth; at++) {
    if (key[at] !== separator) continue;
    folderBytes = at + 1;
    levels++;
  }
  return listsKeys && levels < depth ? key.length : folderBytes;
}
