import { keyAfter } from "../../../core/base/bytes.ts";
import { EtcdError } from "../../../system/etcd-protocol/errors.ts";
import { intervalOf, isOneKey } from "../../../system/etcd-protocol/intervals.ts";
import type { RangeRequest } from "../../../system/etcd-protocol/messages.generated.ts";
import { checkRevision, readable } from "./floor.ts";
import type { ListCounts } from "./list-counts.ts";
import { countOf, isFiltered, isInKeyOrder, readingOf, type Selection, select } from "./selection.ts";
import type { EtcdCall } from "./service.ts";
import { View } from "./view.ts";

/** The stream chunk size. Many clients limit messages to 4 MiB. */
const PART_BYTES = 2 ** 20;

interface StreamedPart {
  readonly rangeResponse: Selection;
}
/** Per-key message overhead, excluding the key and value. */
const FIELDS_BYTES_MAX = 64;

/** Serves a Range with one call, unless its keys exceed a page. The header has the store's revision. */
export async function range(request: RangeRequest, call: EtcdCall, lists: ListCounts): Promise<Selection> {
  const { key, keysOnly, countOnly, serializable } = request;
  if (isOneKey(request) && request.revision <= 0 && !keysOnly && !countOnly && !isFiltered(request)) {
    const consistency = serializable ? call.serializable : undefined;
    const { kvs, count, revision } = await call.port.read({ kind: "get", key, consistency });
    return { header: call.header(revision), encoded: [kvs], count };
  }
  const { view, revision, rememberRest } = await open(request, call, lists);
  const selection = await select(request, view, call);
  if (isInKeyOrder(request)) rememberRest(selection);
  return { ...selection, header: call.header(revision) };
}

/**
 * Streams a Range response in chunks, all read at the same revision. Only the last has the header, `more` and `count`.
 * Unless sorting is required, at most two pages are buffered, regardless of the range size.
 */
export async function* rangeParts(
  request: RangeRequest,
  call: EtcdCall,
  lists: ListCounts,
): AsyncGenerator<StreamedPart> {
  const { sortOrder, sortTarget } = request;
  if (sortOrder === "DESCEND" || (sortOrder === "ASCEND" && sortTarget !== "KEY"))
    throw unsupported("custom sort orders");
  if (isFiltered(request)) throw unsupported("revision filters");
  // etcd accepts a target without an order, and sorts by it.
  if (!isInKeyOrder(request) || request.countOnly) {
    const selection = await range(request, call, lists);
    return yield* partsOf(selection).map((rangeResponse) => ({ rangeResponse }));
  }
  const { view, revision, rememberRest } = await open(request, call, lists, PART_BYTES);
  const reading = { ...readingOf(request), bytesMax: PART_BYTES };
  // A local variable of the generator would keep each page alive, uncounted, while the next waits for memory.
  const nextPart = async (): Promise<StreamedPart> => {
    const page = await view.next(reading);
    const encoded = page ? [page.kvs] : [];
    if (!view.isDone(reading)) return { rangeResponse: { encoded } };
    const counted = await countOf(request, view);
    rememberRest(counted);
    return { rangeResponse: { header: call.header(revision), encoded, ...counted } };
  };
  do yield await nextPart();
  while (!view.isDone(reading));
}

/** Call `rememberRest` once the view has returned its keys in order, so that the list's next page need not count them. */
async function open(request: RangeRequest, call: EtcdCall, lists: ListCounts, bytesMax?: number) {
  const { view, readAt, revision } = await openView(request, call, lists, bytesMax);
  const rememberRest = ({ more, count = 0 }: Selection): void => {
    if (!more || view.lastKey === undefined) return;
    const rest = { start: keyAfter(view.lastKey), end: intervalOf(request)?.end, revision: readAt };
    lists.remember(rest, call.options.rights, count - view.seen);
  };
  return { view, revision, rememberRest };
}

async function openView(request: RangeRequest, call: EtcdCall, lists: ListCounts, bytesMax?: number) {
  const { revision } = request;
  const consistency = request.serializable ? call.serializable : undefined;
  const interval = intervalOf(request);
  const reading = { ...readingOf(request), ...(bytesMax && { bytesMax }) };
  // The store does not support revisions above 2^53.
  if (interval !== undefined && revision <= Number.MAX_SAFE_INTEGER)
    return View.open(call, { ...interval, revision, ...reading }, consistency, lists);
  const revisions = await readable(call, consistency);
  checkRevision(revision, revisions);
  return { view: new View(call, []), readAt: revisions.revision, revision: revisions.revision };
}

function* partsOf({ kvs = [], ...last }: Selection): Generator<Selection> {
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
