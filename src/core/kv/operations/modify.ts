import { unreachable } from "../../base/assert.ts";
import { concatBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import { type Failure, failure, UNFIT_VALUE } from "../../base/errors.ts";
import { keyAccess } from "../access/key-access.ts";
import { decimalText, parseDecimal, within64Bits } from "../arguments/decimal.ts";
import { fence, field, flag, key, previous } from "../arguments/fields.ts";
import { invalidChangeReason } from "../arguments/invalid-reasons.ts";
import { mergeJson } from "../arguments/json-merge.ts";
import { readJson } from "../arguments/json-tokens.ts";
import type { Change } from "../arguments/operation-parts.ts";
import type { Draft } from "../draft.ts";
import type { KeyRecord } from "../key-record.ts";
import { keyText } from "../key-text.ts";
import type { Pausable } from "../pausable.ts";
import { valueFailure } from "./condition.ts";
import { operation, type Rewrite } from "./operation.ts";
import { COPIES } from "./value-cost.ts";

/** The effect of a change on the value. */
export type Next =
  | { readonly kind: "value"; readonly value: Uint8Array }
  /** The existing record needs no change. */
  | { readonly kind: "same"; readonly record: KeyRecord }
  | { readonly kind: "refused"; readonly failure: Failure };

/** Computes a key's new value from its current one. The key keeps its expiry. */
export const modify = operation({
  kind: "modify",
  type: 5,
  admission: "queued",
  fields: {
    key: key(1),
    // Uses three field numbers.
    change: field("change", 2, "change", invalidChangeReason),
    // Whether to return the new value and the previous record.
    returnsValue: flag(5),
    previous: flag(6),
  },
  options: { fence: fence(7) },
  result: {
    // False if the record is unchanged. `max`, `min` and `set-if-absent` then do not increment the revision.
    changed: flag(14),
    createRevision: field("positive", 8, "create revision"),
    modRevision: field("positive", 15, "mod revision"),
    version: field("positive", 9, "version"),
    value: field("bytesIfAny", 16, "value"),
    previous: previous(11),
  },
  access: ({ key }) => [keyAccess("read-write", key)],
  changedKeysMax: () => 1,
  rewrites: rewritesOfChange,
  needsSpace: () => true,
  valueCost({ key, change, previous, returnsValue }, sizeOf) {
    const size = sizeOf(key);
    return (
      size * (previous ? COPIES.returned : COPIES.read) + (returnsValue ? size + change.argument.length : 0)
    );
  },
  *apply(operation, draft) {
    const { key, returnsValue } = operation;
    const previous = draft.get(key);
    const next = yield* nextValue(operation.change, previous, draft);
    if (next.kind === "refused") return { kind: "failure", failure: next.failure };
    const changed = next.kind === "value";
    const { value, createRevision, modRevision, version } = changed
      ? draft.put(key, next.value, draft.expiries.of(keyText(key)))
      : next.record;
    return {
      kind: "result",
      result: {
        kind: "modify",
        revision: draft.revision,
        changed,
        createRevision,
        modRevision,
        version,
        value: returnsValue ? value : undefined,
        previous: operation.previous ? previous : undefined,
      },
    };
  },
});

/** The other changes store only their argument, or a number. */
export function rewritesOfChange({
  key,
  change,
}: {
  readonly key: Uint8Array;
  readonly change: Change;
}): Rewrite[] {
  const keepsValue = change.kind === "append" || change.kind === "prepend" || change.kind === "json-merge";
  return keepsValue ? [{ key, addedBytes: change.argument.length }] : [];
}

/** Computes the new value from the current one. */
export function* nextValue(change: Change, present: KeyRecord | undefined, draft: Draft): Pausable<Next> {
  const bytesMax = draft.valueBytesMax;
  const { argument } = change;
  switch (change.kind) {
    case "incr":
    case "max":
    case "min":
      return nextNumber(change.kind, present, argument);
    case "append":
      return joined([present?.value ?? EMPTY_BYTES, argument], bytesMax);
    case "prepend":
      return joined([argument, present?.value ?? EMPTY_BYTES], bytesMax);
    case "set-if-absent":
      return present === undefined ? { kind: "value", value: argument } : { kind: "same", record: present };
    case "cas": {
      const failed = valueFailure(change.expected, present);
      return failed === undefined ? { kind: "value", value: argument } : { kind: "refused", failure: failed };
    }
    case "json-merge":
      return yield* merged(present, argument, draft);
    default:
      return unreachable(change);
  }
}

function nextNumber(
  kind: "incr" | "max" | "min",
  present: KeyRecord | undefined,
  argument: Uint8Array,
): Next {
  const given = parseDecimal(argument);
  const stored = present === undefined ? undefined : parseDecimal(present.value);
  if (given === undefined || (present !== undefined && stored === undefined)) {
    return badValue(`${UNFIT_VALUE} a signed 64-bit integer in decimal text`);
  }
  if (kind === "incr") {
    const sum = within64Bits((stored ?? 0n) + given);
    return sum === undefined
      ? badValue(`the sum of ${stored ?? 0n} and ${given} overflows a signed 64-bit integer`)
      : { kind: "value", value: decimalText(sum) };
  }
  if (present === undefined || stored === undefined) return { kind: "value", value: decimalText(given) };
  const stays = kind === "max" ? stored >= given : stored <= given;
  return stays ? { kind: "same", record: present } : { kind: "value", value: decimalText(given) };
}

function joined(parts: readonly [Uint8Array, Uint8Array], bytesMax: number): Next {
  const bytes = parts[0].length + parts[1].length;
  return bytes > bytesMax ? outgrown(bytes, bytesMax) : { kind: "value", value: concatBytes(parts) };
}

function* merged(present: KeyRecord | undefined, argument: Uint8Array, draft: Draft): Pausable<Next> {
  const { valueBytesMax: bytesMax, mustPause } = draft;
  const patch = yield* readJson(argument, mustPause);
  if (typeof patch === "string") return badValue(`the patch is not JSON: ${patch}`);
  const target = present === undefined ? undefined : yield* readJson(present.value, mustPause);
  if (typeof target === "string") return badValue(`${UNFIT_VALUE} JSON: ${target}`);
  const value = yield* mergeJson(target, patch, mustPause);
  return value.length > bytesMax ? outgrown(value.length, bytesMax) : { kind: "value", value };
}

function outgrown(bytes: number, bytesMax: number): Next {
  return badValue(`the value would have ${bytes} bytes; the limit is ${bytesMax} bytes (value_bytes_max)`);
}

function badValue(message: string): Next {
  return { kind: "refused", failure: failure("bad_value", "not_applied", message) };
}
