import { keyAfter } from "../../core/base/bytes.ts";
import { compacted, hasCode, KvdError } from "../../core/base/errors.ts";
import { EVENTS_PAGE_BYTES_MAX, EVENTS_PAGE_MAX } from "../../core/base/limits.ts";
import { keyText } from "../../core/kv/key-text.ts";
import type { RangeItem } from "../../core/wire/reply-messages.ts";
import { requestOptionsOf } from "../arguments/deadline.ts";
import { continuedFrom } from "../arguments/freshness.ts";
import { intervalOf } from "../arguments/key-bytes.ts";
import type { Client } from "../client.ts";
import type { IntervalOptions, RangeOptions, Revisions } from "../options.ts";
import type { RangePage } from "../replies.ts";
import { Diff } from "./diff.ts";

type Source = Pick<Client, "range" | "scan" | "diff" | "revisions">;
type Pages = AsyncGenerator<RangePage, undefined>;

/** A read that may be stale needs no leader, so it does not wait longer than this for the revisions of the groups. */
const STALE_WAIT_MS = 1_000;

/**
 * Like `Client.pages`, but all pages show one revision, or one of each group under a sharded prefix. Throws `compacted` if
 * that revision is discarded meanwhile. The caller reads at most `keysMax` keys, so it may not need a second page.
 */
export async function* consistentPages(client: Source, options: RangeOptions, keysMax: number): Pages {
  const { prefix: _, ...others } = options;
  const whole = { ...others, ...definedInterval(options) };
  let page = await client.range(options);
  const { revision } = page;
  // Current pages are cheaper, so they are used until the store changes.
  let reading: "unchanged" | "past" | "as-given" =
    (options.revision ?? options.at) === undefined ? "unchanged" : "as-given";
  if (
    page.more &&
    page.items.length < keysMax &&
    reading === "unchanged" &&
    (await isSpread(client, whole, revision))
  ) {
    const pages = spreadPages(client, whole, page);
    // Shards may be moving, or a group may lack the leader that a stale read does not need. The keys are listed anyway.
    const first = await pages.next().catch((error: unknown) => {
      if (!(error instanceof KvdError) || options.signal?.aborted) throw error;
    });
    if (first?.value !== undefined) {
      yield first.value;
      return yield* pages;
    }
    reading = "as-given";
  }
  for (;;) {
    yield page;
    const last = page.items.at(-1);
    if (!page.more || last === undefined) return;
    const rest = { ...whole, start: keyAfter(last.key) };
    if (reading !== "past") page = await client.range(rest);
    if (reading === "unchanged" && page.revision !== revision) reading = "past";
    if (reading === "past")
      page = await withTimesLeft(
        client,
        await pastPage(client, rest, revision),
        continuedFrom(whole, revision),
        revision,
      );
  }
}

/** The history of a range ends for its readers if it is sharded meanwhile. */
function pastPage(client: Source, options: RangeOptions, revision: number): Promise<RangePage> {
  return client.range({ ...options, revision }).catch((error: unknown) => {
    const message = `these keys were sharded after revision ${revision}; read them again`;
    throw hasCode(error, "cross_shard")
      ? new KvdError({ ...compacted(revision, revision + 1), message })
      : error;
  });
}

function definedInterval(options: RangeOptions): IntervalOptions {
  const { start, end } = intervalOf(options);
  return { start, ...(end && { end }) };
}

/** Whether the keys may have several tags of a sharded prefix, and so have no common revision. */
async function isSpread(client: Source, options: RangeOptions, revision: number): Promise<boolean> {
  const probe = client.range({ ...options, revision, limit: 1, keysOnly: true });
  // Any other error recurs when the next page is read.
  return probe.then(
    () => false,
    (error: unknown) => hasCode(error, "cross_shard"),
  );
}

/** A group serves several tags at a revision only as a diff, here against the empty store. */
async function* spreadPages(client: Source, options: RangeOptions, first: RangePage): Pages {
  const { limit = EVENTS_PAGE_MAX, bytesMax = EVENTS_PAGE_BYTES_MAX, keysOnly = false } = options;
  const asked = { ...definedInterval(options), ...requestOptionsOf(options) };
  const revisions = await client.revisions(
    first.level === "linearizable" ? asked : { ...asked, timeoutMs: STALE_WAIT_MS },
  );
  const diff = await client.diff({ ...asked, from: revisions, to: revisions });
  let items: RangeItem[] = [];
  let bytes = 0;
  for await (const { key, record } of Diff.records(diff, keysOnly)) {
    if (items.length >= limit || bytes >= bytesMax) {
      yield await withTimesLeft(client, { ...first, items, more: true }, options, revisions);
      [items, bytes] = [[], 0];
    }
    items.push({ key, record });
    bytes += key.length + record.value.length;
  }
  yield await withTimesLeft(client, { ...first, items, more: false }, options, revisions);
}

/** Each key of a past page gets its current TTL, or the rest of its own if it has been deleted since. */
async function withTimesLeft(
  client: Source,
  page: RangePage,
  options: RangeOptions,
  from: Revisions,
): Promise<RangePage> {
  const [first, last] = [page.items[0], page.items.at(-1)];
  if (first === undefined || last === undefined) return page;
  const keys = { start: first.key, end: keyAfter(last.key), keysOnly: true };
  const timesLeft = new Map<string, number | undefined>();
  for await (const { key, timeLeftMs } of client.scan({ ...options, ...keys }))
    timesLeft.set(keyText(key), timeLeftMs);
  if (page.items.some(({ key }) => !timesLeft.has(keyText(key))))
    for await (const change of await client.diff({ ...keys, ...requestOptionsOf(options), from }))
      if (change.kind === "deleted")
        timesLeft.set(keyText(change.key), change.author?.kind === "expiry" ? 0 : change.timeLeftMs);
  const timed = (item: RangeItem): RangeItem => {
    const timeLeftMs = timesLeft.get(keyText(item.key));
    return timeLeftMs === undefined ? item : { ...item, timeLeftMs };
  };
  return { ...page, items: page.items.map(timed) };
}
