// A count at an older revision differs from the stored keys only by the creates and deletes in between. Reading all changes to
// find those would take far longer than the count, so each slot's are summed up as it is applied. The sums are not stored.

import type { Bound } from "../../base/bounds.ts";
import { compareBytes } from "../../base/bytes.ts";
import { firstAtLeast } from "../../base/lists.ts";
import type { KeyInterval } from "../key-record.ts";
import { keyText } from "../key-text.ts";
import type { SlotEffects } from "../slot-effects.ts";
import { type ChangeRecord, type Growth, type Stretch, touchedKey } from "./change-record.ts";

/** Longer keys are cut, which only widens a span. */
const BOUND_BYTES_MAX = 128;
/** Sorts after every byte of a `keyText`. */
const ABOVE_ALL = "\u0100";

/** The creates and deletes of one slot. Their revisions and keys lie within these inclusive bounds. */
interface Span<Key = string> {
  first: number;
  last: number;
  low: Key;
  high: Key;
  /** Creates minus deletes. */
  growth: number;
  /** A late removal counts at an earlier revision than its own. */
  hasLateRemoval: boolean;
}

/** The spans of the most recent slots that created or deleted keys. */
export class GrowthSpans implements Growth {
  readonly #spansMax: Bound;
  readonly #spans: Span[] = [];
  /** The spans cover the revisions above `#since`, and up to `#upTo`. */
  #since: number;
  #upTo: number;

  /** `revision` is the store's revision before the first slot that is added. */
  constructor(revision: number, spansMax: Bound) {
    this.#since = revision;
    this.#upTo = revision;
    this.#spansMax = spansMax;
  }

  get since(): number {
    return this.#since;
  }

  /** Call for each slot, in order. */
  add(effects: SlotEffects): void {
    this.#upTo = effects.meta.revision;
    const span = spanOf(effects);
    if (span === undefined) return;
    const cut = (key: Uint8Array): string => keyText(key.subarray(0, BOUND_BYTES_MAX));
    const high = span.high.length > BOUND_BYTES_MAX ? cut(span.high) + ABOVE_ALL : cut(span.high);
    const count = this.#spans.push({ ...span, low: cut(span.low), high });
    if (!this.#spansMax.isExceededBy(count)) return;
    this.#since = this.#spans.splice(0, Math.ceil(count / 4)).at(-1)?.last ?? this.#since;
  }

  stretchFrom(from: number, interval: KeyInterval, weightAt: (revision: number) => number): Stretch {
    if (from <= this.#since) return { last: this.#since, growth: undefined };
    if (from > this.#upTo) return { last: Number.POSITIVE_INFINITY, growth: undefined };
    const [start, end] = [keyText(interval.start), interval.end ? keyText(interval.end) : ABOVE_ALL];
    let growth = 0;
    for (let at = firstAtLeast(this.#spans, from, ({ last }) => last); at < this.#spans.length; at++) {
      const { first, last, low, high, hasLateRemoval, growth: own } = this.#spans[at] as Span;
      if (high < start || low >= end) continue;
      const weight = weightAt(first);
      const isUniform = first >= from && weight === weightAt(last) && !hasLateRemoval;
      if (isUniform && (weight === 0 || (low >= start && high < end))) growth += weight * own;
      else return first > from ? { last: first - 1, growth } : { last, growth: undefined };
    }
    return { last: this.#upTo, growth };
  }
}

/** By how much a change alters the number of keys. */
export function growthBy({ record, revision }: ChangeRecord): number {
  return record === undefined ? -1 : Number(record.createRevision === revision);
}

function spanOf({ fast, rows }: SlotEffects): Span<Uint8Array> | undefined {
  let span: Span<Uint8Array> | undefined;
  for (const { put, createRevision, modRevision } of fast?.changes ?? []) {
    if (fast === undefined || createRevision !== modRevision) continue;
    const key = new Uint8Array(
      fast.view.buffer,
      fast.view.byteOffset + put.keyStart,
      put.keyEnd - put.keyStart,
    );
    span = widened(span, key, modRevision, 1);
  }
  for (const row of rows)
    for (const change of row.table === "events" ? row.events : []) {
      const growth = touchedKey(change) === undefined ? growthBy(change) : 0;
      if (growth === 0) continue;
      span = widened(span, change.key, change.revision, growth);
      span.hasLateRemoval ||= change.effectiveRevision !== undefined;
    }
  return span;
}

function widened(
  span: Span<Uint8Array> | undefined,
  key: Uint8Array,
  revision: number,
  growth: number,
): Span<Uint8Array> {
  if (span === undefined)
    return { first: revision, last: revision, low: key, high: key, growth, hasLateRemoval: false };
  span.last = revision;
  span.growth += growth;
  if (compareBytes(key, span.high) > 0) span.high = key;
  else if (compareBytes(key, span.low) < 0) span.low = key;
  return span;
}
