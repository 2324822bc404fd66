import { BOUNDS, type Bounds } from "../base/bounds.ts";
import type { KeyRecord } from "./key-record.ts";
import type { Scope } from "./shards/shard.ts";
import { walkScope } from "./shards/walk.ts";
import type { StateReader } from "./state.ts";

/** Approximate encoded size of a reply item, excluding its key and value. */
const ITEM_BYTES = 48;
const NO_VALUE = new Uint8Array(0);

export interface RangeQuery {
  /** The keys in [start, end). An undefined `end` means no upper bound. */
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
  /** Maximum number of items, and the byte offset beyond which no item may start. At least one item is allowed. */
  readonly limit: number;
  readonly bytesMax: number;
  /** Whether to return empty values. */
  readonly keysOnly: boolean;
  /** Restricts the read to these shards. */
  readonly scope?: Scope;
}

export interface RangeAnswer {
  readonly kind: "page";
  /** Sorted by key. */
  readonly items: readonly PageItem[];
  /** Whether more keys follow. The next page starts at the last key plus a zero byte. */
  readonly more: boolean;
  /** With a scope, the next page starts here instead. A page may then be empty even though more keys follow. */
  readonly nextKey?: Uint8Array;
}

interface PageItem {
  readonly key: Uint8Array;
  readonly record: KeyRecord;
  readonly timeLeftMs?: number;
}

/** Builds one page of a range read. */
export class RangePage {
  readonly #query: Pick<RangeQuery, "limit" | "bytesMax" | "keysOnly">;
  readonly #items: PageItem[] = [];
  readonly #bounds: Bounds;
  #bytes = 0;

  constructor(query: Pick<RangeQuery, "limit" | "bytesMax" | "keysOnly">, bounds = BOUNDS) {
    this.#bounds = bounds;
    this.#query = query;
  }

  /** Adds the next key in ascending order. False when the page is full; the first item always fits. */
  offer(key: Uint8Array, record: KeyRecord, timeLeftMs?: number): boolean {
    const { limit, bytesMax, keysOnly } = this.#query;
    const itemBytes = ITEM_BYTES + key.length + (keysOnly ? 0 : record.value.length);
    const { pageKeys, pageKeyBytes } = this.#bounds;
    const count = this.#items.length;
    const bytes = this.#bytes + itemBytes;
    const isFull =
      count >= limit || bytes > bytesMax || pageKeys.isReachedBy(count) || pageKeyBytes.isExceededBy(bytes);
    if (isFull && count > 0) return false;
    const item = { key, record: keysOnly ? { ...record, value: NO_VALUE } : record };
    this.#items.push(timeLeftMs === undefined ? item : { ...item, timeLeftMs });
    this.#bytes = bytes;
    return true;
  }

  answer(more: boolean): RangeAnswer {
    return { kind: "page", items: this.#items, more };
  }
}

/**
 * Reads an interval up to the query's bounds; a first item above `bytesMax` is still returned, so that the reader makes
 * progress.
 */
export function readRange(
  reader: Pick<StateReader, "range">,
  query: RangeQuery,
  bounds = BOUNDS,
): RangeAnswer {
  const page = new RangePage(query, bounds);
  if (query.scope !== undefined) {
    const nextKey = walkScope(
      reader.range(query.start, query.end),
      query.scope,
      (key, record) => page.offer(key, record),
      bounds.shardScanRows,
    );
    return nextKey === undefined ? page.answer(false) : { ...page.answer(true), nextKey };
  }
  for (const [key, record] of reader.range(query.start, query.end))
    if (!page.offer(key, record)) return page.answer(true);
  return page.answer(false);
}
