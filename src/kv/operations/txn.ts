import { unreachable } from "../../base/assert.ts";
import { type Failure, failure } from "../../base/errors.ts";
import { ITEM_BYTES, SLOT_KEYS_MAX, TXN_BYTES_MAX } from "../../base/limits.ts";
import { keyAccess } from "../access/key-access.ts";
import { fence, field, flag, owner } from "../arguments/fields.ts";
import type { StepAnswer, TxnStep } from "../arguments/operation-parts.ts";
import type { Draft } from "../draft.ts";
import type { KeyInterval, KeyRecord } from "../key-record.ts";
import { holds } from "./compare.ts";
import { tooLargeRange } from "./delete-range.ts";
import { invalidTxnReason } from "./invalid-txn-reason.ts";
import { expiryOf, lifetimeFailure } from "./lifetime.ts";
import { nextValue } from "./modify.ts";
import { operation } from "./operation.ts";
import { rangeKeys } from "./range-keys.ts";
import { changedBySteps, stepAccess, stepsOf } from "./txn-steps.ts";

/** Runs `steps` if all compares hold, and else `otherwise`. The list runs in order and atomically. */
export const txn = operation({
  kind: "txn",
  type: 6,
  fields: {
    compares: field("compares", 1, "compares"),
    steps: field("steps", 2, "steps"),
    otherwise: field("steps", 3, "steps"),
  },
  options: { owner: owner(4), fence: fence(5) },
  // Whether all compares held, and one answer for each step of the list that was done.
  result: { succeeded: flag(18), answers: field("answers", 19, "answers") },
  invalidReason: invalidTxnReason,
  access: ({ compares, steps, otherwise }) => [
    ...compares.map(({ key }) => keyAccess("read", key)),
    ...[...steps, ...otherwise].map(stepAccess),
  ],
  namesLease: (operation) =>
    stepsOf(operation).some((step) => step.kind === "put" && step.lifetime?.kind === "lease"),
  changedKeysMax: ({ steps, otherwise }) => Math.max(changedBySteps(steps), changedBySteps(otherwise)),
  addsExpiries: (operation) =>
    stepsOf(operation).some(
      (step) =>
        (step.kind === "put" && step.lifetime !== undefined) || (step.kind === "modify" && step.newTtlMs > 0),
    ),
  needsSpace: (operation) => stepsOf(operation).some(({ kind }) => kind === "put" || kind === "modify"),
  apply(operation, draft) {
    const succeeded = operation.compares.every((compare) => holds(compare, draft.get(compare.key)));
    draft.remember();
    const answers: StepAnswer[] = [];
    let keysLeft = SLOT_KEYS_MAX;
    let bytesLeft = TXN_BYTES_MAX;
    for (const step of succeeded ? operation.steps : operation.otherwise) {
      const answer = perform(step, draft, { owner: operation.owner, keysLeft });
      keysLeft -= changedKeys(answer);
      bytesLeft -= answerBytes(answer);
      const failed = answer.kind === "refused" ? answer.failure : failureOf(answer, keysLeft, bytesLeft);
      if (failed !== undefined) {
        draft.undo();
        return { kind: "failure", failure: failed };
      }
      if (answer.kind !== "too-large" && answer.kind !== "refused") answers.push(answer);
    }
    return { kind: "result", result: { kind: "txn", revision: draft.revision, succeeded, answers } };
  },
});

type Performed =
  | StepAnswer
  | { readonly kind: "too-large" }
  | { readonly kind: "refused"; readonly failure: Failure };

interface Terms {
  /** Only this principal's leases may be named; undefined: any lease. */
  readonly owner: string | undefined;
  readonly keysLeft: number;
}

function perform(step: TxnStep, draft: Draft, { owner, keysLeft }: Terms): Performed {
  switch (step.kind) {
    case "put": {
      const { key, value, lifetime } = step;
      const failure = lifetimeFailure(lifetime, owner, draft);
      if (failure !== undefined) return { kind: "refused", failure };
      const previous = step.previous ? draft.get(key) : undefined;
      const { createRevision, version } = draft.put(key, value, expiryOf(lifetime, key, draft));
      return { kind: "put", createRevision, version, previous };
    }
    case "modify":
      return modify(step, draft);
    case "delete": {
      const previous = draft.delete(step.key);
      const deleted = previous !== undefined;
      return { kind: "delete", deleted, previous: step.previous ? previous : undefined };
    }
    case "delete-range":
      return deleteAll(step, draft, keysLeft);
    case "get":
      return { kind: "get", record: draft.get(step.key) };
    default:
      return unreachable(step);
  }
}

function modify(step: Extract<TxnStep, { kind: "modify" }>, draft: Draft): Performed {
  const { key, newTtlMs } = step;
  const present = draft.get(key);
  const next = nextValue(step.change, present);
  if (next.kind === "refused") return next;
  const { createRevision, version } =
    next.kind === "same"
      ? next.record
      : draft.put(key, next.value, expiryOf({ kind: "kept", newTtlMs }, key, draft));
  return { kind: "put", createRevision, version, previous: step.previous ? present : undefined };
}

/** Counts one key more than fits, to detect a range that is too large. */
function deleteAll(interval: KeyInterval, draft: Draft, keysLeft: number): Performed {
  const { keys, end } = rangeKeys(draft, interval, keysLeft + 1);
  if (end === "bytes") return { kind: "too-large" };
  for (const { key, modRevision } of keys) draft.deleteFound(key, modRevision);
  return { kind: "delete-range", count: keys.length };
}

function changedKeys(answer: Performed): number {
  switch (answer.kind) {
    case "put":
      return 1;
    case "delete":
      return answer.deleted ? 1 : 0;
    case "delete-range":
      return answer.count;
    case "get":
    case "too-large":
    case "refused":
      return 0;
    default:
      return unreachable(answer);
  }
}

function answerBytes(answer: Performed): number {
  switch (answer.kind) {
    case "put":
    case "delete":
      return ITEM_BYTES + recordBytes(answer.previous);
    case "get":
      return ITEM_BYTES + recordBytes(answer.record);
    case "delete-range":
    case "too-large":
    case "refused":
      return ITEM_BYTES;
    default:
      return unreachable(answer);
  }
}

function recordBytes(record: KeyRecord | undefined): number {
  return record === undefined ? 0 : 2 * ITEM_BYTES + record.value.length;
}

function failureOf(answer: Performed, keysLeft: number, bytesLeft: number): Failure | undefined {
  if (answer.kind === "too-large") return tooLargeRange();
  if (keysLeft < 0) return refused(`it would change more than ${SLOT_KEYS_MAX} keys; delete ranges in steps`);
  if (bytesLeft < 0)
    return refused(`its answer exceeds ${TXN_BYTES_MAX} bytes; read less in it (txn_bytes_max)`);
  return undefined;
}

function refused(reason: string): Failure {
  return failure("bad_value", "not_applied", `the transaction was not applied: ${reason}`);
}
