import { compareBytes } from "../../core/base/bytes.ts";
import type { PastKey } from "./listings.ts";

/** A lazily fetched list, with one request per page. A page may be empty. */
export type Pages<Item> = AsyncGenerator<readonly Item[], void>;

export async function* mapped<From, To>(pages: Pages<From>, convert: (row: From) => To): Pages<To> {
  for await (const page of pages) yield page.map(convert);
}

export async function firstOf<Item>(pages: Pages<Item>, count: number): Promise<readonly Item[]> {
  const items: Item[] = [];
  for await (const page of pages) if (items.push(...page) >= count) break;
  return items.slice(0, count);
}

/** Merges two lists sorted by key. If a key is in both, the first list wins. */
export async function* merged(first: Pages<PastKey>, second: Pages<PastKey>): Pages<PastKey> {
  const sides = [first, second].map((pages) => ({ pages, rows: [] as readonly PastKey[], isDone: false }));
  while (sides.some(({ isDone }) => !isDone)) {
    for (const side of sides)
      while (side.rows.length === 0 && !side.isDone) {
        const { done = false, value = [] } = await side.pages.next();
        Object.assign(side, { rows: value, isDone: done });
      }
    // Rows beyond the shorter page have to wait for that list's next page.
    const [horizon] = sides.flatMap(({ rows }) => rows.slice(-1).map(({ key }) => key)).sort(compareBytes);
    const isDue = ({ key }: PastKey): boolean => horizon !== undefined && compareBytes(key, horizon) <= 0;
    const due = new Map(
      sides.toReversed().flatMap(({ rows }) => rows.filter(isDue).map((row) => [row.key.toHex(), row])),
    );
    for (const side of sides) side.rows = side.rows.filter((row) => !isDue(row));
    yield [...due.values()].sort((left, right) => compareBytes(left.key, right.key));
  }
}
