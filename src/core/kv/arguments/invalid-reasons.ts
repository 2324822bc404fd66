import { unreachable } from "../../base/assert.ts";
import { compareBytes } from "../../base/bytes.ts";
import { type Failure, failure } from "../../base/errors.ts";
import { KEY_BYTES_MAX, TTL_MS_MAX, TTL_MS_MIN, VALUE_BYTES_MAX } from "../../base/limits.ts";
import type { KeyInterval } from "../key-record.ts";
import { isWideLeaseId, type LeaseIds, leaseIdsOf } from "../lease-id.ts";
import { parseDecimal } from "./decimal.ts";
import { invalidJsonReason } from "./json-tokens.ts";
import type { Change, Lifetime } from "./operation-parts.ts";

/** Returns why a key is invalid, or undefined if it is valid. */
export function invalidKeyReason(key: Uint8Array): Failure | undefined {
  if (key.length === 0) return badRequest("the key is empty; keys have at least 1 byte");
  if (key.length > KEY_BYTES_MAX) return tooLarge("key", key.length, KEY_BYTES_MAX, "key_bytes_max");
  return undefined;
}

export function invalidValueReason(value: Uint8Array): Failure | undefined {
  if (value.length <= VALUE_BYTES_MAX) return undefined;
  return tooLarge("value", value.length, VALUE_BYTES_MAX, "value_bytes_max");
}

/** Validates the key range [start, end). An empty start means the first key. */
export function invalidIntervalReason(start: Uint8Array, end: Uint8Array | undefined): Failure | undefined {
  // The bound right after the longest key is that key plus a zero byte.
  const bytesMax = KEY_BYTES_MAX + 1;
  if (start.length > bytesMax) return tooLarge("range's start", start.length, bytesMax, "key_bytes_max");
  if (end === undefined || end.length <= bytesMax) return undefined;
  return tooLarge("range's end", end.length, bytesMax, "key_bytes_max");
}

/** Validates the range of a delete. Bounds that cannot contain any key are an error. */
export function invalidRangeReason({ start, end }: KeyInterval): Failure | undefined {
  const invalid = invalidIntervalReason(start, end);
  if (invalid !== undefined || end === undefined || compareBytes(start, end) < 0) return invalid;
  return badRequest("the end of the range must come after its start; the end is exclusive");
}

export function badRequest(message: string): Failure {
  return failure("bad_request", "not_applied", message);
}

export function tooLarge(what: string, actual: number, limit: number, setting: string): Failure {
  const message = `the ${what} has ${actual} bytes; the limit is ${limit} bytes (${setting})`;
  return failure("too_large", "not_applied", message);
}

/** Validates a key's lifetime, regardless of the store's state. */
export function invalidLifetimeReason(lifetime: Lifetime | undefined): Failure | undefined {
  if (lifetime === undefined) return undefined;
  switch (lifetime.kind) {
    case "ttl":
      return invalidTtlReason(lifetime.ttlMs);
    case "lease":
      return invalidLeaseIdReason(lifetime.leaseId);
    case "kept":
      return invalidNewTtlReason(lifetime.newTtlMs);
    default:
      return unreachable(lifetime);
  }
}

/** Checks a time to live that applies only to new keys. 0 means that they are permanent. */
export function invalidNewTtlReason(newTtlMs: number): Failure | undefined {
  return newTtlMs === 0 ? undefined : invalidTtlReason(newTtlMs);
}

/** JavaScript callers can pass anything, such as the text of an environment variable. */
function notNumberReason(name: string, value: unknown): Failure | undefined {
  if (typeof value === "number") return undefined;
  const found = value === undefined || value === null ? value : `of type ${typeof value}`;
  return badRequest(`${name} is ${found}; expected a number`);
}

export function invalidTtlReason(ttlMs: number): Failure | undefined {
  if (Number.isSafeInteger(ttlMs) && ttlMs >= TTL_MS_MIN && ttlMs <= TTL_MS_MAX) return undefined;
  return (
    notNumberReason("ttlMs", ttlMs) ??
    badRequest(
      `a time to live of ${ttlMs} ms is out of range; use an integer from ${TTL_MS_MIN} (ttl_ms_min) to ${TTL_MS_MAX} ` +
        "(ttl_ms_max, ten years)",
    )
  );
}

export function invalidLeaseIdReason(leaseId: number): Failure | undefined {
  if (Number.isSafeInteger(leaseId) && leaseId > 0) return undefined;
  return (
    notNumberReason("leaseId", leaseId) ??
    badRequest(`${leaseId} is not a lease id: ids are positive integers`)
  );
}

export function invalidWideIdReason({ leaseId, wideLeaseId }: LeaseIds): Failure | undefined {
  if (wideLeaseId === undefined) return undefined;
  if (isWideLeaseId(wideLeaseId) && leaseIdsOf(BigInt(wideLeaseId)).leaseId === leaseId) return undefined;
  return badRequest(`${wideLeaseId} is not a wide id of lease ${leaseId}; omit it`);
}

/** Validates a modification, regardless of the current value. */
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
      const reason = invalidJsonReason(change.argument);
      return reason === undefined ? undefined : badRequest(`the patch is not JSON: ${reason}`);
    }
    default:
      return unreachable(change);
  }
}
