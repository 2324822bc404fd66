import { unreachable } from "../../base/assert.ts";
import type { Failure } from "../../base/errors.ts";
import { parseDecimal } from "./decimal.ts";
import { badRequest, invalidValueReason } from "./invalid-key-reason.ts";
import { parseJson } from "./json-text.ts";
import type { Change } from "./operation-parts.ts";

/** Why a change of a value is refused, whatever the value is. */
export function invalidChangeReason(change: Change): Failure | undefined {
  const tooLong = invalidValueReason(change.argument);
  if (tooLong !== undefined) return tooLong;
  switch (change.kind) {
    case "incr":
    case "max":
    case "min":
      return parseDecimal(change.argument) === undefined
        ? badRequest(`the argument of ${change.kind} is not a signed 64-bit integer in decimal text`)
        : undefined;
    case "append":
    case "prepend":
    case "set-if-absent":
      return undefined;
    case "cas":
      return invalidValueReason(change.expected);
    case "json-merge": {
      const patch = parseJson(change.argument);
      return typeof patch === "string" ? badRequest(`the patch is not JSON: ${patch}`) : undefined;
    }
    default:
      return unreachable(change);
  }
}
