import { unreachable } from "../../base/assert.ts";
import { SLOT_KEYS_MAX } from "../../base/limits.ts";
import { type KeyAccess, keyAccess } from "../access/key-access.ts";
import type { Change, Txn, TxnStep } from "../arguments/operation-parts.ts";

/** The steps of both lists. */
export function stepsOf({ steps, otherwise }: Pick<Txn, "steps" | "otherwise">): readonly TxnStep[] {
  return [...steps, ...otherwise];
}

/** Keys that a list of steps changes at most. */
export function changedBySteps(steps: readonly TxnStep[]): number {
  let keys = 0;
  for (const step of steps) {
    // How many keys a range holds is known only when it is done.
    if (step.kind === "delete-range") return SLOT_KEYS_MAX;
    if (step.kind !== "get") keys++;
  }
  return keys;
}

export function stepBytes(step: TxnStep): number {
  switch (step.kind) {
    case "put":
      return step.key.length + step.value.length;
    case "modify":
      return step.key.length + step.change.argument.length + expectedBytes(step.change);
    case "delete":
    case "get":
      return step.key.length;
    case "delete-range":
      return step.start.length + (step.end?.length ?? 0);
    default:
      return unreachable(step);
  }
}

function expectedBytes(change: Change): number {
  return change.kind === "cas" ? change.expected.length : 0;
}

export function stepAccess(step: TxnStep): KeyAccess {
  switch (step.kind) {
    case "put":
    case "modify":
    case "delete":
      return keyAccess("write", step.key);
    case "get":
      return keyAccess("read", step.key);
    case "delete-range":
      return { access: "write", start: step.start, end: step.end };
    default:
      return unreachable(step);
  }
}
