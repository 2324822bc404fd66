import { assert } from "../../../core/base/assert.ts";
import { compareBytes, EMPTY_BYTES, ownedBytes } from "../../../core/base/bytes.ts";
import type { Encoded } from "../../../system/etcd-protocol/codec.ts";
import { EtcdError } from "../../../system/etcd-protocol/errors.ts";
import type {
  KeyValue,
  RangeRequest,
  RangeResponse,
} from "../../../system/etcd-protocol/messages.generated.ts";
import type { Sparse } from "../../../system/etcd-protocol/schema.ts";
import type { EtcdCall } from "./service.ts";
import { ALL, type Reading, type View } from "./view.ts";

const MIB = 2 ** 20;
/** The size limit for one range response. A gRPC message begins with its length, so all of it must be in memory. */
const RANGE_BYTES_MAX = 256 * MIB;
/** The size limit for sorted or filtered ranges. Larger sorts would block the listener for too long. */
const SORTED_BYTES_MAX = 64 * MIB;
/** Per-key memory overhead in a response, excluding the key and value. */
const KEY_OVERHEAD_BYTES = 256;

type Keys = Pick<View, "pages" | "records" | "count" | "seen">;
type Order = (left: KeyValue, right: KeyValue) => number;

const ASCENDING: Record<RangeRequest["sortTarget"], Order> = {
  KEY: (left, right) => compareBytes(left.key, right.key),
  VERSION: (left, right) => left.version - right.version,
  CREATE: (left, right) => left.createRevision - right.createRevision,
  MOD: (left, right) => left.modRevision - right.modRevision,
  VALUE: (left, right) => compareBytes(left.value, right.value),
};

/** A reply to a range. Unless its keys are sorted or filtered, they are `encoded`. */
export type Selection = Sparse<RangeResponse> & Encoded;

/** How much of its view a range has to read. */
export function readingOf(request: RangeRequest): Reading {
  if (request.countOnly) return { limit: 1, keysOnly: true };
  if (isInKeyOrder(request)) return { limit: limitOf(request), keysOnly: request.keysOnly };
  return { limit: ALL, keysOnly: request.keysOnly && request.sortTarget !== "VALUE" };
}

/** Filters, sorts and truncates the keys of `view`. `count` ignores the filters and the limit, as in etcd. */
export async function select(
  request: RangeRequest,
  view: Keys,
  call: Pick<EtcdCall, "memory">,
): Promise<Selection> {
  if (request.countOnly) return { count: await view.count() };
  if (!isInKeyOrder(request)) return bestKeys(request, view, call);
  const encoded = await allPages(view, readingOf(request));
  return { encoded, ...(await countOf(request, view)) };
}

/** Call after the view has returned a range's keys in order. */
export async function countOf(request: RangeRequest, view: Keys): Promise<{ more: boolean; count: number }> {
  const count = view.seen < limitOf(request) ? view.seen : await view.count();
  assert(count >= view.seen, "a count includes the keys that were shown");
  return { more: count > view.seen, count };
}

function limitOf({ limit }: RangeRequest): number {
  return limit > 0 ? limit : ALL;
}

/** Whether the response needs neither sorting nor filtering. */
export function isInKeyOrder(request: RangeRequest): boolean {
  return orderOf(request) === undefined && !isFiltered(request);
}

export function isFiltered(request: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  return minModRevision !== 0 || maxModRevision !== 0 || minCreateRevision !== 0 || maxCreateRevision !== 0;
}

/** The `kvs` of each page. */
export async function allPages(view: Keys, reading: Reading): Promise<Uint8Array[]> {
  const pages: Uint8Array[] = [];
  let bytes = 0;
  for await (const { kvs } of view.pages(reading)) {
    bytes += kvs.length;
    if (bytes > RANGE_BYTES_MAX) throw tooLarge("a range", RANGE_BYTES_MAX);
    pages.push(kvs);
  }
  return pages;
}

/** Keeps only the top keys after each page, so memory use depends on the limit rather than the range size. */
async function bestKeys(
  request: RangeRequest,
  view: Keys,
  call: Pick<EtcdCall, "memory">,
): Promise<Selection> {
  // One key beyond the limit shows whether there are more.
  const wanted = limitOf(request) + 1;
  const order = orderOf(request);
  const kvs: KeyValue[] = [];
  let [bytes, heldBytes, isCut] = [0, 0, false];
  for await (const records of view.records(readingOf(request).keysOnly)) {
    // A key that is retained must not keep its whole page alive.
    const page = records
      .filter((kv) => passes(kv, request))
      .map((kv) => ({ ...kv, key: ownedBytes(kv.key), value: ownedBytes(kv.value) }));
    kvs.push(...page);
    bytes += bytesOf(page);
    if (kvs.length > wanted) bytes -= bytesOf(sorted(kvs, order).splice(wanted));
    if (bytes > SORTED_BYTES_MAX) throw tooLarge("a sorted or filtered range", SORTED_BYTES_MAX);
    call.memory.answers.charge(Math.max(0, bytes - heldBytes));
    heldBytes = Math.max(heldBytes, bytes);
    isCut = order === undefined && kvs.length === wanted;
    if (isCut) break;
  }
  const more = sorted(kvs, order).splice(wanted - 1).length > 0;
  const shown = request.keysOnly ? kvs.map((kv) => ({ ...kv, value: EMPTY_BYTES })) : kvs;
  return { kvs: shown, more, count: isCut ? await view.count() : view.seen };
}

/** Sorts in place. The sort is stable, so keys that tie stay in ascending order. */
function sorted(kvs: KeyValue[], order: Order | undefined): KeyValue[] {
  return order === undefined ? kvs : kvs.sort(order);
}

/** Undefined for ascending key order, which is the store's native order. */
function orderOf({ sortOrder, sortTarget }: RangeRequest): Order | undefined {
  const ascending = ASCENDING[sortTarget];
  if (sortOrder === "DESCEND") return (left, right) => ascending(right, left);
  return sortTarget === "KEY" ? undefined : ascending;
}

function passes(record: KeyValue, request: RangeRequest): boolean {
  const isWithin = (revision: number, min: number, max: number): boolean =>
    revision >= min && (max === 0 || revision <= max);
  return (
    isWithin(record.modRevision, request.minModRevision, request.maxModRevision) &&
    isWithin(record.createRevision, request.minCreateRevision, request.maxCreateRevision)
  );
}

function bytesOf(kvs: readonly KeyValue[]): number {
  return kvs.reduce((sum, { key, value }) => sum + KEY_OVERHEAD_BYTES + key.length + value.length, 0);
}

function tooLarge(what: string, bytesMax: number): EtcdError {
  const reason = `${what} may return at most ${bytesMax / MIB} MiB; set a limit, or request keys only`;
  return new EtcdError("ResourceExhausted", `kvd: ${reason}`);
}
