import { intervalOf } from "../../../client/arguments/key-bytes.ts";
import type { Client } from "../../../client/client.ts";
import type { RangeOptions } from "../../../client/options.ts";
import { consistentPages } from "../../../client/past/consistent-pages.ts";
import type { RangePage } from "../../../client/replies.ts";
import { keyAfter } from "../../../core/base/bytes.ts";
import { hasCode } from "../../../core/base/errors.ts";
import type { Run } from "../../shared/program/command.ts";
import { warn } from "../../shared/program/output.ts";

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

/** Lists one revision. A slow reader such as a pager can outlast the history, and then gets the rest with a warning. */
export async function* listedPages(run: Run, client: Client, options: RangeOptions, keysMax: number): Pages {
  let last: Uint8Array | undefined;
  try {
    for await (const page of consistentPages(client, options, keysMax)) {
      last = page.items.at(-1)?.key;
      yield page;
    }
  } catch (error) {
    const isPast = (options.revision ?? options.at) !== undefined;
    if (last === undefined || isPast || !hasCode(error, "compacted")) throw error;
    warn(run, "the listed revision was compacted, so the remaining keys show a later state");
    const { prefix: _, ...others } = options;
    const { end } = intervalOf(options);
    yield* client.pages({ ...others, start: keyAfter(last), ...(end && { end }) });
  }
}
