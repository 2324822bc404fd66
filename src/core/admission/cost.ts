import { SLOT_KEYS_MAX, TXN_BYTES_MAX } from "../base/limits.ts";
import { admissionOf, type Command, type Operation, slotBytesOf, workInKeys } from "../kv/command.ts";
import { COPIES, type SizeOf, sizesUpTo } from "../kv/operations/value-cost.ts";
import type { CallHead } from "../wire/port-codec.ts";
import type { Reply } from "../wire/reply-messages.ts";
import type { Request } from "../wire/request-messages.ts";
import { WINDOW_COST_MIN } from "./window.ts";

// Cost is measured in bytes. Other work is converted to the number of bytes that takes as long to process.

/** The minimum cost of a request. */
export const REQUEST_COST = 1024;
/** A range request may scan thousands of keys, which is not known until it completes. */
const WALK_COST = 32 * REQUEST_COST;
/** The cost of a write that may scan a full slot's worth of keys. It blocks later writes, so the minimum window admits only two. */
const SLOT_COST = WINDOW_COST_MIN / 2;

/**
 * The cost of a request, excluding its response. `operation` is set for writes. Undefined for requests that are never
 * queued: those that keep the cluster running, and watches, which the node paces separately.
 */
export function costOf(request: Request, operation: Operation | undefined): number | undefined {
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
      return REQUEST_COST;
    case "range":
    case "history":
    case "leases":
      return pageCost(request.limit, "counts" in request || "alsoCounts" in request);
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

/** What its value adds to the cost of a get: enough that only gets of small values bypass the queue. */
export function valueCostOf(bytes: number): number {
  return Math.min(WALK_COST, bytes);
}

function pageCost(limit: number, counts: boolean): number {
  return counts ? WALK_COST : Math.min(WALK_COST, (1 + limit) * REQUEST_COST);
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
): number | undefined {
  if (request.kind === "floor" && pages.success.length > 0) {
    const sum = pages.success.reduce((cost, { limit, counts }) => cost + pageCost(limit, counts), 0);
    return Math.min(SLOT_COST, sum);
  }
  return request.kind === "watch" && request.waitMs === 0 ? WALK_COST : costOf(request, operation);
}

/** Whether the request may bypass the queue. At most `URGENT_MAX` per connection do. */
export function isUrgent(operation: Operation | undefined): boolean {
  return operation !== undefined && admissionOf(operation) === "urgent";
}

/** False for rejected requests, which are not representative of the service cost. */
export function wasServed({ body }: Reply): boolean {
  return body.kind !== "failure" || !body.failure.retryable;
}
