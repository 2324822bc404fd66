import type { Failure } from "../base/errors.ts";
import { badRequest, invalidKeyReason } from "./arguments/invalid-key-reason.ts";
import type { Fence } from "./arguments/operation-parts.ts";
import type { Operation } from "./command.ts";

/** The lock that an operation depends on, if any. */
export function fenceOf(operation: Operation): Fence | undefined {
  return "fence" in operation ? operation.fence : undefined;
}

/** Why a fence is refused whatever the store holds. */
export function invalidFenceReason({ key, token }: Fence): Failure | undefined {
  if (!Number.isSafeInteger(token) || token < 1)
    return badRequest(`${token} is not a fencing token: tokens are positive integers`);
  return invalidKeyReason(key);
}
