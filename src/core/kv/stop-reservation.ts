import type { Operation } from "./command.ts";
import { keyText } from "./key-text.ts";

/** The key in which `kvadm ok-to-stop --reserve` records whose turn it is. */
export const RESERVATION_KEY = "_kvd/stop-reservation";

/** The IDs of that key's leases. They are above all IDs that kvd assigns, or derives from etcd's. */
export const RESERVATION_LEASES = { first: 6e15, count: 2 ** 32 } as const;

export function reservesStop(operation: Operation): boolean {
  if (operation.kind === "put") return keyText(operation.key) === RESERVATION_KEY;
  const { first, count } = RESERVATION_LEASES;
  return operation.kind === "lease-grant" && operation.leaseId >= first && operation.leaseId < first + count;
}
