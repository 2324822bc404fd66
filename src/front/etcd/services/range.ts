import { keyAfter } from "../../../client/arguments/key-bytes.ts";
import { present } from "../../../core/base/assert.ts";
import { RANGE_PAGE_KEYS_MAX } from "../../../core/base/limits.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import type { RangeRequest, RangeResponse } from "../protocol/messages.generated.ts";
import type { DoorCall } from "../protocol/service.ts";
import { readable, revisionError } from "./floor.ts";
import { intervalOf, isOneKey } from "./intervals.ts";
import { keyValueOf } from "./key-value.ts";
import type { ListCounts, Rest } from "./list-counts.ts";
import { firstKeys, isFiltered, isInKeyOrder, select } from "./selection.ts";
import { View } from "./view.ts";

/** Answers a Range. The header has the store's revision, also when an earlier one is read. */
export function range(request: RangeRequest, call: DoorCall, lists: ListCounts): Promise<RangeResponse> {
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
): Promise<RangeResponse> {
  const { revision, keysOnly } = request;
  const consistency = request.serializable ? call.serializable : "linearizable";
  const wanted = request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
  const { counted, total } = lists.plan({ ...interval, revision }, call.client);
  const query = { ...interval, limit: Math.min(wanted, RANGE_PAGE_KEYS_MAX), keysOnly, alsoCounts: counted };
  const first = await call.client.listPage(revision > 0 ? { ...query, revision } : query, {
    ...call.options,
    consistency,
  });
  const refusal = revisionError(revision, first);
  if (refusal !== undefined) throw refusal;
  const restAfter = (items: readonly { readonly key: Uint8Array }[]): Rest => {
    const { key } = present(items.at(-1), "a page that more keys follow is not empty");
    return { start: keyAfter(key), end: interval.end, revision: first.readAt };
  };
  async function* pages() {
    yield first.items;
    if (first.more)
      yield* new View(call, [restAfter(first.items)], consistency).pages(
        wanted - first.items.length,
        keysOnly,
      );
  }
  const { kvs } = await firstKeys({ pages }, { wanted, keysOnly }, call);
  const count = first.more ? total(first.count) : kvs.length;
  const more = count > kvs.length;
  if (more) lists.remember(restAfter(kvs), call.client, count - kvs.length);
  return { header: call.header(revision > 0 ? first.revision : first.readAt), kvs, more, count };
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
