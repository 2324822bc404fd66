import type { RangePage } from "../../../client/replies.ts";

const PAGE_KEYS = 1_000;

type Pages = AsyncGenerator<RangePage, void, undefined>;

/** Yields the pages that `read` returns, and stops fetching after `limit` keys. */
export async function* pagesUpTo(limit: number, read: (size: { limit: number }) => Pages): Pages {
  let left = limit;
  for await (const page of read({ limit: Math.min(limit, PAGE_KEYS) })) {
    const items = page.items.slice(0, left);
    left -= items.length;
    yield { ...page, items, more: page.more || items.length < page.items.length };
    if (left === 0) return;
  }
}
