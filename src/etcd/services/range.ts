import { keyAfter } from "../../client/arguments/key-bytes.ts";
import type { RangeRequest, RangeResponse } from "../protocol/messages.generated.ts";
import type { Call } from "../protocol/service.ts";
import { readable, revisionError } from "./floor.ts";
import { intervalOf, isOneKey } from "./intervals.ts";
import { keyValueOf } from "./key-value.ts";
import type { ListCounts } from "./list-counts.ts";
import { isFiltered, isInKeyOrder, select } from "./selection.ts";
import { View } from "./view.ts";

/** Answers a Range. The header has the store's revision, also when an earlier one is read. */
export function range(request: RangeRequest, call: Call, lists: ListCounts): Promise<RangeResponse> {
  const { revision, keysOnly, countOnly } = request;
  const isGet = isOneKey(request) && revision <= 0 && !keysOnly && !countOnly && !isFiltered(request);
  return isGet ? get(request, call) : read(request, call, lists);
}

async function get(request: RangeRequest, call: Call): Promise<RangeResponse> {
  const { key, serializable } = request;
  const options = serializable ? { ...call.options, consistency: call.serializable } : call.options;
  const { record, revision } = await call.client.get(key, options);
  call.hold(record?.value.length ?? 0);
  const kvs = record === undefined ? [] : [keyValueOf(key, record)];
  return { header: call.header(revision), kvs, more: false, count: kvs.length };
}

async function read(request: RangeRequest, call: Call, lists: ListCounts): Promise<RangeResponse> {
  const consistency = request.serializable ? call.serializable : "linearizable";
  const interval = intervalOf(request);
  const isPast = request.revision > 0;
  const revisions = isPast || interval === undefined ? await readable(call, consistency) : undefined;
  const refusal = revisions && revisionError(request.revision, revisions);
  if (refusal !== undefined) throw refusal;
  if (interval === undefined)
    return { header: call.header(revisions?.revision ?? 0), kvs: [], more: false, count: 0 };
  const view = new View(call, [isPast ? { ...interval, revision: request.revision } : interval], consistency);
  const rest = (start: Uint8Array) => {
    return { start, end: interval.end, revision: isPast ? request.revision : view.revision };
  };
  const countAll = (): Promise<number> => lists.count(rest(interval.start), { ...call.options, consistency });
  const { kvs, more, count } = await select(request, view, call, countAll);
  const last = kvs.at(-1);
  if (more && last !== undefined && isInKeyOrder(request))
    lists.remember(rest(keyAfter(last.key)), count - kvs.length);
  return { header: call.header(revisions?.revision ?? view.revision), kvs, more, count };
}
