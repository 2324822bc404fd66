import { keyAfter } from "../../core/base/bytes.ts";
import { hasCode } from "../../core/base/errors.ts";
import { ROOT_GROUP } from "../../core/base/ids.ts";
import { RANGE_PAGE_BYTES_MAX, RANGE_PAGE_KEYS_MAX } from "../../core/base/limits.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { locate } from "../../core/kv/shards/location.ts";
import { answeredAs, consistencyOf, readTarget } from "../arguments/freshness.ts";
import { intervalOf } from "../arguments/key-bytes.ts";
import { revisionOf } from "../arguments/misuse.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import { atOf } from "../arguments/past.ts";
import type { Caller } from "../calls/caller.ts";
import { type Share, sectionsOf, sharesOf } from "../calls/sections.ts";
import type { CountOptions } from "../options.ts";
import type { CountReply } from "../replies.ts";
import { throughMoves, together } from "./ranges.ts";

/** Nodes before 0.3.0 do not support counting, and return pages of keys instead. */
const PAGE = { limit: RANGE_PAGE_KEYS_MAX, bytesMax: RANGE_PAGE_BYTES_MAX, keysOnly: true } as const;

/** Counts the keys of a range. Each group counts its share at one revision. */
export async function countKeys(caller: Caller, options: CountOptions): Promise<CountReply> {
  consistencyOf(options, READ_NAMES.count);
  const { start: first, end } = intervalOf(options);
  const namesRevision = options.revision !== undefined || (options.minRevision ?? 0) > 0;
  const parts: CountReply[] = [];
  /** Counts the first section, and returns the start of the next. */
  const countSection = async (rest: KeyInterval): Promise<Uint8Array | undefined> => {
    const { map } = caller;
    // The root group rejects this with an explanation, since revisions are per group.
    const isRefused = namesRevision && locate(map.prefixes, rest).kind === "spread";
    const [section = rest, following] = isRefused ? [] : sectionsOf(map.prefixes, rest);
    const shares = isRefused ? [{ ...rest, group: ROOT_GROUP }] : sharesOf(map, section);
    parts.push(...(await Promise.all(shares.map((share) => countShare(caller, share, options)))));
    return following?.start;
  };
  for (let start: Uint8Array | undefined = first; start !== undefined; ) {
    const rest: KeyInterval = { start, end };
    start = await throughMoves(caller, options, () => countSection(rest));
  }
  return parts.reduce(added);
}

/** A large share takes several requests. Later ones reuse the first revision if the keys share one order. */
async function countShare(caller: Caller, share: Share, options: CountOptions): Promise<CountReply> {
  const { start: first, end, ...routing } = share;
  const consistency = consistencyOf(options, READ_NAMES.count);
  const isSpread =
    routing.scope !== undefined && locate([routing.scope], { start: first, end }).kind === "spread";
  const parts: CountReply[] = [];
  let past = { ...revisionOf(options), ...atOf(options, "revision") };
  for (let start = first; ; ) {
    const question = { kind: "range", start, end, counts: true, ...PAGE, ...past, consistency } as const;
    const reply = await caller
      .ask({ ...readTarget(options), ...routing }, question, options)
      .catch((error: unknown) => {
        if (start === first || !hasCode(error, "cross_shard")) throw error;
      });
    // The range has been sharded since the first request, so its keys no longer share that revision.
    if (reply === undefined) return countShare(caller, share, options);
    const { items, more, nextKey, counted } = reply.body;
    const revision = options.revision === undefined ? (counted?.revision ?? reply.revision) : reply.revision;
    parts.push({ ...answeredAs(reply, options), revision, count: counted?.keys ?? items.length });
    if (!more) return parts.reduce(added);
    if (counted !== undefined && !isSpread) past = { revision: counted.revision };
    start = nextKey ?? keyAfter(items.at(-1)?.key ?? start);
  }
}

function added(first: CountReply, other: CountReply): CountReply {
  return { ...together(first, other), count: first.count + other.count };
}
