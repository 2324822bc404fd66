import { equalBytes } from "../../core/base/bytes.ts";

/** Whether two values are structurally equal. A field that is undefined counts as missing. */
export function equalData(left: unknown, right: unknown): boolean {
  if (left === right) return true;
  if (typeof left !== "object" || typeof right !== "object" || left === null || right === null) return false;
  if (left instanceof Uint8Array || right instanceof Uint8Array)
    return left instanceof Uint8Array && right instanceof Uint8Array && equalBytes(left, right);
  for (const field in left) if (!equalData(Reflect.get(left, field), Reflect.get(right, field))) return false;
  // Common fields were compared above.
  for (const field in right) {
    if (!(field in left) && Reflect.get(right, field) !== undefined) return false;
  }
  return true;
}
