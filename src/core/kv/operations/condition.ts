import { unreachable } from "../../base/assert.ts";
import { equalBytes } from "../../base/bytes.ts";
import { conditionFailed, type Failure } from "../../base/errors.ts";
import type { Condition } from "../arguments/operation-parts.ts";
import type { Draft } from "../draft.ts";
import type { KeyHead, KeyRecord } from "../key-record.ts";
import { COPIES, type SizeOf } from "./value-cost.ts";

/** The `valueCost` of a write with a condition, which may return the previous record. */
export function conditionalCost(
  { key, condition, previous }: { key: Uint8Array; condition?: Condition; previous: boolean },
  sizeOf: SizeOf,
): number {
  const copies = (condition?.kind === "value" ? COPIES.read : 0) + (previous ? COPIES.returned : 0);
  return copies === 0 ? 0 : copies * sizeOf(key);
}

/** Checks the condition against a key's current record. Returns the failure, or undefined if it holds. */
export function conditionFailure(
  condition: Condition,
  key: Uint8Array,
  draft: Pick<Draft, "get" | "head">,
): Failure | undefined {
  switch (condition.kind) {
    case "revision": {
      const present = draft.head(key);
      return condition.revision === (present?.modRevision ?? 0)
        ? undefined
        : revisionConflict(present, otherRevision(condition.revision, present));
    }
    case "value":
      return valueFailure(condition.value, draft.get(key));
    default:
      return unreachable(condition);
  }
}

/** Returns a failure unless the current value equals `expected`. */
export function valueFailure(expected: Uint8Array, present: KeyRecord | undefined): Failure | undefined {
  if (present === undefined) return revisionConflict(present, "the key is absent");
  if (equalBytes(present.value, expected)) return undefined;
  return revisionConflict(present, `the key has another value, since revision ${present.modRevision}`);
}

function otherRevision(expected: number, present: KeyHead | undefined): string {
  if (present === undefined) return `the key is absent, not at revision ${expected}`;
  if (expected === 0) return `the key exists already, at revision ${present.modRevision}`;
  return `the key is at revision ${present.modRevision}, not ${expected}`;
}

function revisionConflict(present: KeyHead | undefined, message: string): Failure {
  return conditionFailed({ kind: "revision", revision: present?.modRevision ?? 0 }, message);
}
