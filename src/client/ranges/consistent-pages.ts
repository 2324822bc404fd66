import { keyAfter } from "../../core/base/bytes.ts";
import { hasCode } from "../../core/base/errors.ts";
import { keyText } from "../../core/kv/key-text.ts";
import type { RangeItem } from "../../core/wire/reply-messages.ts";
import { intervalOf } from "../arguments/key-bytes.ts";
import type { Client } from "../client.ts";
import type { RangeOptions } from "../options.ts";
import type { RangePage } from "../replies.ts";

type Source = Pick<Client, "range" | "scan" | "diff">;

/**
 * Like `Client.pages`, but all pages show the revision of the first. Throws `compacted` if that revision is discarded
 * meanwhile. A range with several tags of a sharded prefix has no common revision, so its pages show the current state.
 */
export async function* consistentPages(
  client: Source,
  options: RangeOptions,
): AsyncGenerator<RangePage, undefined> {
  const { start: first, end } = intervalOf(options);
  const { prefix: _, ...others } = options;
  const from = (start: Uint8Array) => ({ ...others, start, ...(end && { end }) });
  let page = await client.range(options);
  const { revision } = page;
  // Current pages are cheaper, so they are used until the store changes.
  let reading: "unchanged" | "past" | "as-given" =
    (options.revision ?? options.at) === undefined ? "unchanged" : "as-given";
  for (;;) {
    yield page;
    const last = page.items.at(-1);
    if (!page.more || last === undefined) return;
    const rest = from(keyAfter(last.key));
    if (reading !== "past") page = await client.range(rest);
    if (reading === "unchanged" && page.revision !== revision)
      reading = (await hasOneRevision(client, from(first), revision)) ? "past" : "as-given";
    if (reading === "past") page = await pastPage(client, rest, revision);
  }
}

async function hasOneRevision(client: Source, options: RangeOptions, revision: number): Promise<boolean> {
  try {
    await client.range({ ...options, revision, limit: 1, keysOnly: true });
    return true;
  } catch (error) {
    if (hasCode(error, "cross_shard")) return false;
    throw error;
  }
}

/** The history has no TTLs, so each key gets its current one, or 0 if it has expired since. */
async function pastPage(
  client: Source,
  options: RangeOptions & { readonly start: Uint8Array },
  revision: number,
): Promise<RangePage> {
  const page = await client.range({ ...options, revision });
  const last = page.items.at(-1);
  if (last === undefined) return page;
  const { start, timeoutMs, signal } = options;
  const keys = { start, end: keyAfter(last.key), keysOnly: true };
  const timesLeft = new Map<string, number | undefined>();
  for await (const { key, timeLeftMs } of client.scan({ ...options, ...keys }))
    timesLeft.set(keyText(key), timeLeftMs);
  if (page.items.some(({ key }) => !timesLeft.has(keyText(key)))) {
    const how = { ...(timeoutMs !== undefined && { timeoutMs }), ...(signal && { signal }) };
    for await (const { key, author } of await client.diff({ ...keys, ...how, from: revision }))
      if (author?.kind === "expiry") timesLeft.set(keyText(key), 0);
  }
  const timed = (item: RangeItem): RangeItem => {
    const timeLeftMs = timesLeft.get(keyText(item.key));
    return timeLeftMs === undefined ? item : { ...item, timeLeftMs };
  };
  return { ...page, items: page.items.map(timed) };
}
