import { conditionFailed, type Failure, failure } from "../../base/errors.ts";
import { RANGE_READ_BYTES_MAX, SLOT_KEYS_MAX, VALUE_BYTES_MAX } from "../../base/limits.ts";
import { count, fence, field, flag } from "../arguments/fields.ts";
import { badRequest, invalidRangeReason } from "../arguments/invalid-reasons.ts";
import type { Extent } from "../arguments/operation-parts.ts";
import { deletionActs } from "../audit/entry.ts";
import { operation } from "./operation.ts";
import { type RangeKeys, rangeKeys } from "./range-keys.ts";

/**
 * Deletes the first keys in an interval, or the entire interval if its key count is as expected. A range too large for
 * one slot needs additional requests.
 */
export const deleteRange = operation({
  kind: "delete-range",
  type: 3,
  admission: "queued",
  // The keys in [start, end), unbounded without an `end`. `end` and `extent` use two field numbers each.
  fields: {
    start: field("bytes", 1, "start"),
    end: field("bytesIfAny", 2, "end"),
    extent: field("extent", 4, "extent"),
  },
  options: { fence: fence(6) },
  // Number of keys deleted, and whether more remain.
  result: { count: count(12, "count"), more: flag(13) },
  invalidReason: (operation) => invalidRangeReason(operation) ?? invalidExtentReason(operation.extent),
  access: ({ start, end }) => [{ access: "write", start, end }],
  changedKeysMax: ({ extent }) => extent.keys,
  acts: (operation, { count, revision, more }) => deletionActs(operation, { count, revision, isOpen: more }),
  valueCost: ({ extent }) =>
    VALUE_BYTES_MAX +
    Math.min(
      RANGE_READ_BYTES_MAX,
      (extent.kind === "exactly" ? SLOT_KEYS_MAX : extent.keys) * VALUE_BYTES_MAX,
    ),
  *apply(operation, draft) {
    const { extent } = operation;
    const isExact = extent.kind === "exactly";
    const found = yield* rangeKeys(draft, operation, isExact ? SLOT_KEYS_MAX + 1 : extent.keys);
    const failed = isExact ? countFailure(found, extent.keys) : undefined;
    if (failed !== undefined) return { kind: "failure", failure: failed };
    yield* draft.deleteFound(found.keys);
    const [count, more] = [found.keys.length, found.end !== "all"];
    return { kind: "result", result: { kind: "delete-range", revision: draft.revision, count, more } };
  },
});

function invalidExtentReason({ kind, keys }: Extent): Failure | undefined {
  if (keys >= (kind === "up-to" ? 1 : 0) && keys <= SLOT_KEYS_MAX) return undefined;
  return badRequest(
    `one request deletes at most ${SLOT_KEYS_MAX} keys of a range, not ${keys}; use several requests`,
  );
}

function countFailure(found: RangeKeys, expected: number): Failure | undefined {
  if (found.end === "bytes") return tooLargeRange();
  const count = found.keys.length;
  return count === expected ? undefined : wrongCount(count, expected);
}

/** The range's key count differs from the expected count. */
export function wrongCount(count: number, expected: number): Failure {
  const counted = count > SLOT_KEYS_MAX ? `more than ${SLOT_KEYS_MAX}` : `${count}`;
  return conditionFailed({ kind: "count", count }, `the range holds ${counted} keys, not ${expected}`);
}

/** The values in the range exceed the read limit for one slot. */
export function tooLargeRange(): Failure {
  const message =
    `the values of the range exceed ${RANGE_READ_BYTES_MAX} bytes; ` +
    "delete it in steps, without an expected count";
  return failure("bad_value", "not_applied", message);
}
