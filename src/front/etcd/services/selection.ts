import { compareBytes, EMPTY_BYTES, ownedBytes } from "../../../core/base/bytes.ts";
import { EtcdError } from "../../../system/etcd-protocol/errors.ts";
import { keyValueOf } from "../../../system/etcd-protocol/key-value.ts";
import type {
  KeyValue,
  RangeRequest,
  RangeResponse,
} from "../../../system/etcd-protocol/messages.generated.ts";
import type { DoorCall } from "./service.ts";
import type { View } from "./view.ts";

const MIB = 2 ** 20;
/** What the reply to one range may hold: half of the memory that all replies share. */
const RANGE_BYTES_MAX = 256 * MIB;
/** The same for a sorted or filtered range. One sort of more would block the door for too long. */
const SORTED_BYTES_MAX = 64 * MIB;
/** The memory of a key in a reply, besides its name and value. */
const KEY_OVERHEAD_BYTES = 256;

type Keys = Pick<View, "pages" | "count">;
type Order = (left: KeyValue, right: KeyValue) => number;

const ASCENDING: Record<RangeRequest["sortTarget"], Order> = {
  KEY: (left, right) => compareBytes(left.key, right.key),
  VERSION: (left, right) => left.version - right.version,
  CREATE: (left, right) => left.createRevision - right.createRevision,
  MOD: (left, right) => left.modRevision - right.modRevision,
  VALUE: (left, right) => compareBytes(left.value, right.value),
};

/** A reply to a range, without its header. */
export type Selection = Omit<RangeResponse, "header">;

/** Filters, sorts and cuts the keys of `view`. `count` ignores the filters and the limit, as in etcd. */
export async function select(
  request: RangeRequest,
  view: Keys,
  call: Pick<DoorCall, "hold">,
): Promise<Selection> {
  if (request.countOnly) return { kvs: [], more: false, count: await view.count() };
  const limit = request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
  // One key beyond the limit shows whether there are more.
  const wanted = limit + 1;
  const { kvs, seen } = isInKeyOrder(request)
    ? await firstKeys(view, { wanted, keysOnly: request.keysOnly }, call)
    : await bestKeys(view, { wanted, request }, call);
  const more = kvs.length > limit;
  if (more) kvs.pop();
  return { kvs, more, count: seen ?? (await view.count()) };
}

/** Whether the reply is the start of the range as the store has it: neither sorted nor filtered. */
export function isInKeyOrder(request: RangeRequest): boolean {
  return orderOf(request) === undefined && !isFiltered(request);
}

export function isFiltered(request: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  return minModRevision !== 0 || maxModRevision !== 0 || minCreateRevision !== 0 || maxCreateRevision !== 0;
}

interface Found {
  readonly kvs: KeyValue[];
  /** The number of keys in the range; undefined if the reading stopped early. */
  readonly seen: number | undefined;
}

/** The first `wanted` keys of the view. */
export async function firstKeys(
  view: Keys,
  { wanted, keysOnly }: { readonly wanted: number; readonly keysOnly: boolean },
  call: Pick<DoorCall, "hold">,
): Promise<Found> {
  const kvs: KeyValue[] = [];
  let bytes = 0;
  for await (const items of view.pages(wanted, keysOnly)) {
    const page = items.map(({ key, record }) => keyValueOf(key, record));
    bytes = holdPage(call, bytes, bytesOf(page));
    kvs.push(...page);
  }
  return { kvs, seen: kvs.length < wanted ? kvs.length : undefined };
}

/** Accounts for another page of a reply that has `bytes` so far, and returns the sum. */
export function holdPage(call: Pick<DoorCall, "hold">, bytes: number, pageBytes: number): number {
  if (bytes + pageBytes > RANGE_BYTES_MAX) throw tooLarge("a range", RANGE_BYTES_MAX);
  call.hold(pageBytes);
  return bytes + pageBytes;
}

/** Keeps only the best `wanted` keys after each page, so a small limit needs little memory in a range of any size. */
async function bestKeys(
  view: Keys,
  { wanted, request }: { readonly wanted: number; readonly request: RangeRequest },
  call: Pick<DoorCall, "hold">,
): Promise<Found> {
  const order = orderOf(request);
  const kvs: KeyValue[] = [];
  let [seen, bytes, heldBytes] = [0, 0, 0];
  const keysOnly = request.keysOnly && request.sortTarget !== "VALUE";
  for await (const items of view.pages(Number.POSITIVE_INFINITY, keysOnly)) {
    seen += items.length;
    // A key that stays must not keep its whole page alive.
    const page = items
      .filter(({ record }) => passes(record, request))
      .map(({ key, record }) => keyValueOf(ownedBytes(key), { ...record, value: ownedBytes(record.value) }));
    kvs.push(...page);
    bytes += bytesOf(page);
    if (kvs.length > wanted) bytes -= bytesOf(sorted(kvs, order).splice(wanted));
    if (bytes > SORTED_BYTES_MAX) throw tooLarge("a sorted or filtered range", SORTED_BYTES_MAX);
    call.hold(Math.max(0, bytes - heldBytes));
    heldBytes = Math.max(heldBytes, bytes);
    if (order === undefined && kvs.length === wanted) return { kvs, seen: undefined };
  }
  sorted(kvs, order);
  return { kvs: request.keysOnly ? kvs.map((kv) => ({ ...kv, value: EMPTY_BYTES })) : kvs, seen };
}

/** Sorts in place. The sort is stable, so keys that tie stay in ascending order. */
function sorted(kvs: KeyValue[], order: Order | undefined): KeyValue[] {
  return order === undefined ? kvs : kvs.sort(order);
}

/** Undefined for ascending keys, which is the order of the store. */
function orderOf({ sortOrder, sortTarget }: RangeRequest): Order | undefined {
  const ascending = ASCENDING[sortTarget];
  if (sortOrder === "DESCEND") return (left, right) => ascending(right, left);
  return sortTarget === "KEY" ? undefined : ascending;
}

function passes(record: Pick<KeyValue, "modRevision" | "createRevision">, request: RangeRequest): boolean {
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
  const reason = `${what} may return at most ${bytesMax / MIB} MiB; set a limit, or ask only for the keys`;
  return new EtcdError("ResourceExhausted", `kvd: ${reason}`);
}
