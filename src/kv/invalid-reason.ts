import type { Failure } from "../base/errors.ts";
import { badRequest, invalidKeyReason, invalidValueReason } from "./arguments/invalid-key-reason.ts";
import { declarationOf, isFastPut, type Operation, type RequestIdentity } from "./command.ts";
import { fenceOf, invalidFenceReason } from "./fence.ts";

/** Why an operation is refused whatever the store holds; the same answer at admission and at apply. */
export function invalidReason(operation: Operation): Failure | undefined {
  if (operation.kind === "put" && isFastPut(operation))
    return invalidKeyReason(operation.key) ?? invalidValueReason(operation.value);
  const fence = fenceOf(operation);
  return (fence && invalidFenceReason(fence)) ?? declarationOf(operation).invalidReason(operation);
}

/** Why a request's numbers are invalid; undefined when they are valid. */
export function invalidIdentityReason(identity: RequestIdentity): Failure | undefined {
  if (identity.acknowledged < identity.sequence) return undefined;
  const { sequence, acknowledged } = identity;
  return badRequest(
    `request ${sequence} acknowledges all requests up to ${acknowledged}, which includes itself`,
  );
}
