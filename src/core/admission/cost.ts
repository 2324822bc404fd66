import { SLOT_KEYS_MAX } from "../base/limits.ts";
import { admissionOf, type Operation, workInKeys } from "../kv/command.ts";
import type { CallHead } from "../wire/port-codec.ts";
import type { Reply } from "../wire/reply-messages.ts";
import type { Request } from "../wire/request-messages.ts";
import { WINDOW_COST_MIN } from "./window.ts";

// Cost is counted in bytes. Other work counts as the bytes that take about as long to handle.

/** The cost of the smallest request. */
export const REQUEST_COST = 1024;
/** A request that walks over keys may have to visit thousands, and only its answer tells. */
const WALK_COST = 32 * REQUEST_COST;
/** A write that may walk over all the keys of a slot. It holds up every later write, so the smallest window takes only two. */
const SLOT_COST = WINDOW_COST_MIN / 2;

/**
 * The cost of a request without its answer. `operation` is that of a write. Undefined for a request that never waits:
 * one that keeps the cluster alive, and a watch, which the node paces by itself.
 */
export function costOf(request: Request, operation: Operation | undefined): number | undefined {
  switch (request.kind) {
    case "mutate": {
      if (operation === undefined || admissionOf(operation) === "exempt") return undefined;
      const share = workInKeys(operation) / SLOT_KEYS_MAX;
      // The commands of a sharded delete must all leave at once, or a sender that died would leave some groups' keys.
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

function pageCost(limit: number, counts: boolean): number {
  return counts ? WALK_COST : Math.min(WALK_COST, (1 + limit) * REQUEST_COST);
}

/**
 * The cost of a request that a gateway makes for one of its callers. There a page of past changes is queued too:
 * each watcher that has fallen behind reads its own, and hundreds of those would fill the one link to the node.
 * A transaction that only reads costs as much as its pages.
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

/** Whether the request may skip the queue, as `URGENT_MAX` of each connection do. */
export function isUrgent(operation: Operation | undefined): boolean {
  return operation !== undefined && admissionOf(operation) === "urgent";
}

/** False if the request was refused, which says nothing about the cost of serving it. */
export function wasServed({ body }: Reply): boolean {
  return body.kind !== "failure" || !body.failure.retryable;
}
