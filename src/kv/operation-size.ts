import { declarationOf, type Operation } from "./command.ts";

/** Keys that the operation changes at most: a batch takes no more of them than fit into its slot. */
export function changedKeysMax(operation: Operation): number {
  return declarationOf(operation).changedKeysMax(operation);
}

/** Whether there may be more leases, or more keys that expire, after it. */
export function addsExpiries(operation: Operation): boolean {
  return declarationOf(operation).addsExpiries(operation);
}

/** Whether the store is larger afterwards for good. */
export function needsSpace(operation: Operation): boolean {
  return declarationOf(operation).needsSpace(operation);
}
