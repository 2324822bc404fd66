import { present } from "../../core/base/assert.ts";
import { RANGE_PAGE_BYTES_MAX } from "../../core/base/limits.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import type { EtcdPage, RangeItem } from "../../core/wire/reply-messages.ts";
import { consistencyOf, readTarget } from "../arguments/freshness.ts";
import { READ_NAMES } from "../arguments/option-names.ts";
import type { Caller } from "../calls/caller.ts";
import type { ReadOptions } from "../options.ts";
import { countKeys } from "./count.ts";

export interface ListQuery extends KeyInterval {
  /** Defaults to the current revision. */
  readonly revision?: number;
  readonly limit: number;
  readonly keysOnly: boolean;
  /** The keys to count if more follow the page. It may be empty. Without it, `revision` is needed and `oldest` is 0. */
  readonly alsoCounts?: KeyInterval;
  /** Requests `etcdPage` instead of `items`. */
  readonly forEtcd?: true;
}

export interface ListPage {
  /** Empty if `readAt` is below `oldest` or above `revision`. */
  readonly items: readonly RangeItem[];
  readonly etcdPage?: EtcdPage;
  readonly more: boolean;
  /** The keys in `alsoCounts`; 0 unless `more` is true. */
  readonly count: number;
  /** The revision of the items and the count. */
  readonly readAt: number;
  /** The oldest revision readable by etcd clients, and the current revision. */
  readonly oldest: number;
  readonly revision: number;
}

/** Reads a page of unsharded keys with a count in one request. Only very large counts need additional requests. */
export async function listPage(caller: Caller, query: ListQuery, options: ReadOptions): Promise<ListPage> {
  const consistency = consistencyOf(options, READ_NAMES.floor);
  const question = { kind: "range", bytesMax: RANGE_PAGE_BYTES_MAX, consistency, ...query } as const;
  const reply = await caller.ask(readTarget(options), question, options);
  const { items, etcdPage, more, counted, nextKey: start } = reply.body;
  const page = { items, ...(etcdPage && { etcdPage }), more, revision: reply.revision };
  if (query.alsoCounts === undefined) return { ...page, count: 0, readAt: query.revision ?? 0, oldest: 0 };
  const { keys, revision, oldest = 0 } = present(counted, "a node counts when it is asked to");
  const { end } = query.alsoCounts;
  const rest = start && (await countKeys(caller, { ...options, start, ...(end && { end }), revision }));
  return { ...page, count: keys + (rest?.count ?? 0), readAt: revision, oldest };
}
