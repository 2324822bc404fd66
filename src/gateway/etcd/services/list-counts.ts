import { BOUNDS, type Bound } from "../../../core/base/bounds.ts";
import { compareBytes, copyBytes } from "../../../core/base/bytes.ts";
import { equalRights, type Rights } from "../../../core/kv/access/rights.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { keyText } from "../../../core/kv/key-text.ts";

/** The remaining keys of a list. */
export interface Remainder extends KeyInterval {
  readonly revision: number;
}

/** The count to request for a page, and how to derive the number of remaining keys from it. */
export interface Counting {
  readonly counted: KeyInterval;
  readonly total: (count: number) => number;
}

/**
 * Each page of a list reports how many keys are left. Past revisions are immutable, so this is derived from the count for an
 * earlier page, and a list is counted once instead of once for each page.
 */
export class ListCounts {
  /** Keyed by revision and range end, in LRU order. */
  readonly #known = new Map<
    string,
    { readonly start: Uint8Array; readonly count: number; readonly rights: Rights | undefined }
  >();
  readonly #lists: Bound;

  constructor({ etcdLists } = BOUNDS) {
    this.#lists = etcdLists;
  }

  /** A caller with other permissions may not be allowed to count the keys before its page. */
  plan(rest: Remainder, rights: Rights | undefined): Counting {
    const known = this.#known.get(nameOf(rest));
    const isSame = known?.rights && rights ? equalRights(known.rights, rights) : known?.rights === rights;
    if (known === undefined || !isSame || compareBytes(rest.start, known.start) < 0)
      return { counted: rest, total: (count) => count };
    // A client with multiple endpoints may have read the intervening pages from other listeners.
    return { counted: { start: known.start, end: rest.start }, total: (count) => known.count - count };
  }

  remember(rest: Remainder, rights: Rights | undefined, count: number): void {
    const name = nameOf(rest);
    this.#known.delete(name);
    this.#known.set(name, { start: copyBytes(rest.start), count, rights });
    const [oldest = name] = this.#known.keys();
    if (this.#lists.isExceededBy(this.#known.size)) this.#known.delete(oldest);
  }
}

function nameOf({ revision, end }: Remainder): string {
  return `${revision} ${end === undefined ? "" : keyText(end)}`;
}
