import { EtcdError } from "../../../system/etcd-protocol/errors.ts";
import { intervalOf, isOneKey } from "../../../system/etcd-protocol/intervals.ts";
import { keyValueOf } from "../../../system/etcd-protocol/key-value.ts";
import type {
  KeyValue,
  RangeRequest,
  RangeResponse,
} from "../../../system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../system/etcd-protocol/schema.ts";
import { readable, revisionError } from "./floor.ts";
import type { ListCounts } from "./list-counts.ts";
import { range } from "./range.ts";
import { isFiltered, isInKeyOrder } from "./selection.ts";
import type { DoorCall } from "./service.ts";
import { View } from "./view.ts";

/** Many clients take messages of 4 MiB at most. */
const PART_BYTES = 2 ** 20;
/** What a key takes in a message besides its name and value. */
const FIELDS_BYTES_MAX = 64;

/**
 * The reply to a Range in parts, which are all read at one revision. Only the last has the header, `more` and `count`.
 * Unless they are sorted, the door holds two pages of the store at most, whatever the size of the range.
 */
export async function* rangeParts(
  request: RangeRequest,
  call: DoorCall,
  lists: ListCounts,
): AsyncGenerator<Sparse<RangeResponse>> {
  const { sortOrder, sortTarget } = request;
  if (sortOrder === "DESCEND" || (sortOrder === "ASCEND" && sortTarget !== "KEY"))
    throw unsupported("custom sort orders");
  if (isFiltered(request)) throw unsupported("revision filters");
  // etcd accepts a target without an order, and sorts by it.
  if (!isInKeyOrder(request)) return yield* partsOf(await range(request, call, lists));
  const interval = intervalOf(request);
  if (interval === undefined || request.countOnly || isOneKey(request))
    return yield await range(request, call, lists);
  const { revision, keysOnly } = request;
  const consistency = request.serializable ? call.serializable : "linearizable";
  const revisions = revision > 0 ? await readable(call, consistency) : undefined;
  const refusal = revisions && revisionError(revision, revisions);
  if (refusal !== undefined) throw refusal;
  const view = new View(call, [revisions ? { ...interval, revision } : interval], consistency);
  const limit = request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
  let kvs: KeyValue[] = [];
  let seen = 0;
  // One key beyond the limit shows whether there are more.
  for await (const items of view.pages(limit + 1, keysOnly, PART_BYTES)) {
    const page = items.slice(0, limit - seen).map(({ key, record }) => keyValueOf(key, record));
    seen += items.length;
    if (page.length === 0) continue;
    if (kvs.length > 0) yield { kvs };
    kvs = page;
  }
  const more = seen > limit;
  const count = more ? await view.count() : seen;
  yield { header: call.header(revisions?.revision ?? view.revision), kvs, more, count };
}

function* partsOf({ kvs = [], ...last }: Sparse<RangeResponse>): Generator<Sparse<RangeResponse>> {
  let [start, bytes] = [0, 0];
  for (const [index, { key, value }] of kvs.entries()) {
    if (bytes >= PART_BYTES) {
      yield { kvs: kvs.slice(start, index) };
      [start, bytes] = [index, 0];
    }
    bytes += (key?.length ?? 0) + (value?.length ?? 0) + FIELDS_BYTES_MAX;
  }
  yield { ...last, kvs: kvs.slice(start) };
}

function unsupported(what: string): EtcdError {
  return new EtcdError("Unimplemented", `RangeStream does not support ${what}`);
}
