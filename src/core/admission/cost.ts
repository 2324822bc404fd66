import { SLOT_KEYS_MAX, TXN_BYTES_MAX } from "../base/limits.ts";
import { admissionOf, type Command, type Operation, slotBytesOf, workInKeys } from "../kv/command.ts";
import type { KeyInterval } from "../kv/key-record.ts";
import { COPIES, type SizeOf, sizesUpTo } from "../kv/operations/value-cost.ts";
import type { CallHead } from "../wire/port-codec.ts";
import type { Reply } from "../wire/reply-messages.ts";
import type { Request } from "../wire/request-messages.ts";
import { WINDOW_COST_MIN } from "./window.ts";

// Cost is measured in bytes. Other work is converted to the number of bytes that takes as long to process.

/** The minimum cost of a request. */
export const REQUEST_COST = 1024;
/** A read costs this much for each key, and this part of its size. So 64 KiB, or 100 small keys, cost less than `WALK_COST`. */
const READ = { keyCost: 256, part: 1 / 3 };
/** A range request may scan thousands of keys, which is not known until it completes. */
export const WALK_COST = 32 * REQUEST_COST;
/** The cost of a write that may scan a full slot's worth of keys. It blocks later writes, so the minimum window admits only two. */
const SLOT_COST = WINDOW_COST_MIN / 2;

/** What the store has now, from which the cost of a read follows. */
export interface StoredSizes {
  readonly sizeOf: SizeOf;
  /** The size of each key of an interval, with its value. */
  sizesIn(interval: KeyInterval): Iterable<number>;
}

/**
 * The cost of a request. `operation` is set for writes. Undefined for requests that are never queued: those that keep the
 * cluster running, and watches, which the node paces separately. Without `stored`, a read is judged by its limit.
 */
export function costOf(request: Request, operation?: Operation, stored?: StoredSizes): number | undefined {
  switch (request.kind) {
    case "mutate": {
      if (operation === undefined || admissionOf(operation) === "exempt") return undefined;
      const share = workInKeys(operation) / SLOT_KEYS_MAX;
      // All commands of a sharded delete must be sent together. Otherwise a sender crash would leave keys in some groups.
      const isShare = operation.kind === "clear-range" && operation.scope !== undefined;
      if (isShare) return REQUEST_COST + request.command.length;
      const walkCost = share >= 1 ? SLOT_COST : Math.floor(WALK_COST * share);
      return REQUEST_COST + request.command.length + walkCost;
    }
    case "get":
      return stored === undefined ? REQUEST_COST : readCost([stored.sizeOf(request.key)], 1);
    case "range": {
      const counts = "counts" in request || "alsoCounts" in request;
      return pageCost(request, counts, request.revision === undefined ? stored : undefined);
    }
    case "history":
    case "leases":
      return limitCost(request.limit);
    default:
      return undefined;
  }
}

/** What the stored values add to the cost of a write that names their keys. It is at most that of the largest request. */
export function storedCostOf(command: Command, sizeOf: SizeOf): number {
  const bytes = slotBytesOf(command, sizesUpTo(2 * TXN_BYTES_MAX, sizeOf)) - slotBytesOf(command, () => 0);
  // An append then costs as much as a put of the whole value.
  return Math.min(TXN_BYTES_MAX, Math.floor(bytes / (COPIES.read + COPIES.written)));
}

function pageCost(
  page: KeyInterval & { readonly limit: number },
  counts: boolean,
  stored?: StoredSizes,
): number {
  const limit = counts ? Number.POSITIVE_INFINITY : page.limit;
  return stored === undefined ? limitCost(limit) : readCost(stored.sizesIn(page), limit);
}

function limitCost(limit: number): number {
  return Math.min(WALK_COST, (1 + limit) * REQUEST_COST);
}

/** Looks at no more sizes than a small read has. A larger one is charged for its answer afterwards. */
function readCost(sizes: Iterable<number>, limit: number): number {
  let cost = REQUEST_COST;
  for (const bytes of Iterator.from(sizes).take(limit)) {
    cost += READ.keyCost + Math.ceil(READ.part * bytes);
    if (cost >= WALK_COST) return WALK_COST;
  }
  return cost;
}

/**
 * The cost of a request that a gateway sends for a client. Pages of past changes are queued too: each lagging watcher
 * reads its own, and hundreds of them would saturate the single link to the node. A read-only transaction costs as much
 * as its pages.
 */
export function proxiedCostOf(
  request: Request,
  operation: Operation | undefined,
  { pages }: CallHead,
  stored?: StoredSizes,
): number | undefined {
  if (request.kind === "floor" && pages.success.length > 0) {
    // Looking up a large value's size is slow, so the measuring ends once the transaction is large.
    const sum = pages.success.reduce(
      (cost, page) => cost + pageCost(page, page.counts, cost < WALK_COST ? stored : undefined),
      0,
    );
    return Math.min(SLOT_COST, sum);
  }
  return request.kind === "watch" && request.waitMs === 0 ? WALK_COST : costOf(request, operation, stored);
}

/** Whether the request may bypass the queue. At most `URGENT_MAX` per connection do. */
export function isUrgent(operation: Operation | undefined): boolean {
  return operation !== undefined && admissionOf(operation) === "urgent";
}

/** False for rejected requests, which are not representative of the service cost. */
export function wasServed({ body }: Reply): boolean {
  return body.kind !== "failure" || !body.failure.retryable;
}
