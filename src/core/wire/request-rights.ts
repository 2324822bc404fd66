import { type Failure, failure } from "../base/errors.ts";
import { isUnrestricted } from "../kv/access/principal.ts";
import { operationRefusal, type Rights } from "../kv/access/rights.ts";
import type { Operation } from "../kv/command.ts";
import type { Request } from "./request-messages.ts";
import { declarationOf } from "./requests.ts";

/** Checks a request against these permissions. `forbiddenChange` checks the operation inside a write. */
export function forbiddenRequest(rights: Rights, request: Request): Failure | undefined {
  return isUnrestricted(rights) ? undefined : forbidden(declarationOf(request).refusal(rights, request));
}

/** Checks an operation against these permissions. */
export function forbiddenChange(rights: Rights, operation: Operation): Failure | undefined {
  return isUnrestricted(rights) ? undefined : forbidden(operationRefusal(rights, operation));
}

function forbidden(refusal: string | undefined): Failure | undefined {
  return refusal === undefined ? undefined : failure("forbidden", "not_applied", refusal);
}
