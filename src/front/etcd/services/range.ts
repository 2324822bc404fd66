import { present } from "../../../core/base/assert.ts";
import { keyAfter } from "../../../core/base/bytes.ts";
import { RANGE_PAGE_KEYS_MAX } from "../../../core/base/limits.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import type { Encoded } from "../../../system/etcd-protocol/codec.ts";
import { intervalOf, isOneKey } from "../../../system/etcd-protocol/intervals.ts";
import { keyValueOf } from "../../../system/etcd-protocol/key-value.ts";
import type { RangeRequest, RangeResponse } from "../../../system/etcd-protocol/messages.generated.ts";
import { readable, revisionError } from "./floor.ts";
import type { ListCounts, Remainder } from "./list-counts.ts";
import { holdPage, isFiltered, isInKeyOrder, select } from "./selection.ts";
import type { DoorCall } from "./service.ts";
import { View } from "./view.ts";

/** Answers a Range. The header has the store's revision, also when an earlier one is read. */
export function range(
  request: RangeRequest,
  call: DoorCall,
  lists: ListCounts,
): Promise<RangeResponse & Encoded> {
  const { revision, keysOnly, countOnly } = request;
  const isGet = isOneKey(request) && revision <= 0 && !keysOnly && !countOnly && !isFiltered(request);
  if (isGet) return get(request, call);
  const interval = intervalOf(request);
  // The store cannot be asked for a revision beyond 2^53.
  const isList =
    interval !== undefined && isInKeyOrder(request) && !countOnly && Number.isSafeInteger(revision);
  return isList ? list(request, interval, call, lists) : read(request, interval, call);
}

async function get(request: RangeRequest, call: DoorCall): Promise<RangeResponse> {
  const { key, serializable } = request;
  const options = serializable ? { ...call.options, consistency: call.serializable } : call.options;
  const { record, revision } = await call.client.get(key, options);
  call.hold(record?.value.length ?? 0);
  const kvs = record === undefined ? [] : [keyValueOf(key, record)];
  return { header: call.header(revision), kvs, more: false, count: kvs.length };
}

/** The first keys of an interval and the number of all. That takes one request, unless the keys exceed a page of the store. */
async function list(
  request: RangeRequest,
  interval: KeyInterval,
  call: DoorCall,
  lists: ListCounts,
): Promise<RangeResponse & Encoded> {
  const { revision, keysOnly } = request;
  const consistency = request.serializable ? call.serializable : "linearizable";
  const wanted = request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
  const { counted, total } = lists.plan({ ...interval, revision }, call.client);
  const options = { ...call.options, consistency };
  const query = {
    ...interval,
    limit: Math.min(wanted, RANGE_PAGE_KEYS_MAX),
    keysOnly,
    forEtcd: true,
  } as const;
  const first = await call.client.listPage(
    { ...query, ...(revision > 0 && { revision }), alsoCounts: counted },
    options,
  );
  const refusal = revisionError(revision, first);
  if (refusal !== undefined) throw refusal;
  const encoded: Uint8Array[] = [];
  let [keys, bytes] = [0, 0];
  let remainder: Remainder;
  for (let page = first; ; ) {
    const { kvs, count, lastKey } = present(page.etcdPage, "a node encodes the pages of its own front");
    bytes = holdPage(call, bytes, kvs.length);
    keys += count;
    if (count > 0) encoded.push(kvs);
    remainder = { start: keyAfter(lastKey), end: interval.end, revision: first.readAt };
    if (!page.more || keys >= wanted) break;
    const limit = Math.min(wanted - keys, RANGE_PAGE_KEYS_MAX);
    page = await call.client.listPage({ ...query, ...remainder, limit }, options);
  }
  const count = first.more ? total(first.count) : keys;
  const more = count > keys;
  if (more) lists.remember(remainder, call.client, count - keys);
  return { header: call.header(revision > 0 ? first.revision : first.readAt), kvs: [], encoded, more, count };
}

async function read(
  request: RangeRequest,
  interval: KeyInterval | undefined,
  call: DoorCall,
): Promise<RangeResponse> {
  const consistency = request.serializable ? call.serializable : "linearizable";
  const isPast = request.revision > 0;
  const revisions = isPast || interval === undefined ? await readable(call, consistency) : undefined;
  const refusal = revisions && revisionError(request.revision, revisions);
  if (refusal !== undefined) throw refusal;
  if (interval === undefined)
    return { header: call.header(revisions?.revision ?? 0), kvs: [], more: false, count: 0 };
  const view = new View(call, [isPast ? { ...interval, revision: request.revision } : interval], consistency);
  const { kvs, more, count } = await select(request, view, call);
  return { header: call.header(revisions?.revision ?? view.revision), kvs, more, count };
}
