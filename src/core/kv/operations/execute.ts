import { hasRule } from "../../base/cluster-version.ts";
import { type Failure, failure } from "../../base/errors.ts";
import type { Fence } from "../arguments/operation-parts.ts";
import { declarationOf, fenceOf, invalidReason, keysOfOperation, type Operation } from "../command.ts";
import type { Draft } from "../draft.ts";
import { isOverwrittenLock, leaseInKey } from "../lock-key.ts";
import type { CommandOutcome } from "../outcome.ts";
import type { Pausable } from "../pausable.ts";
import { clearingRefusal, removeNamed } from "./clear-range.ts";

/** Executes one operation on the draft. A failed operation has no effect. */
export function* execute(operation: Operation, draft: Draft): Pausable<CommandOutcome> {
  const invalid = invalidReason(operation);
  if (invalid !== undefined) return { kind: "failure", failure: invalid };
  draft.begin();
  const fence = fenceOf(operation);
  const fenced = fence && fenceFailure(fence, draft);
  if (fenced !== undefined) return { kind: "failure", failure: fenced };
  const applied = declarationOf(operation).apply(operation, draft);
  return "kind" in applied ? applied : yield* applied;
}

/** Ensures that the operation touches no covered key, or returns why it must be retried later. */
export function* makeWay(operation: Operation, draft: Draft): Pausable<Failure | undefined> {
  if (invalidReason(operation) !== undefined) return undefined;
  const intervals = keysOfOperation(operation);
  const refusal = clearingRefusal(draft.clearings, intervals, operation.kind === "clear-range");
  if (refusal === undefined) yield* removeNamed(intervals, draft);
  return refusal;
}

/** Fails unless the lock key's creation revision matches the token and the key is still queued. */
function fenceFailure({ key, token }: Fence, draft: Draft): Failure | undefined {
  const isLockKey = hasRule(draft.clusterVersion, "overwritten-locks") && leaseInKey(key) !== undefined;
  const isOverwritten = isLockKey && isOverwrittenLock(key, draft.leased(key));
  if (draft.head(key)?.createRevision === token && !isOverwritten) return undefined;
  const message = `the lock with token ${token} is not held any more; nothing was changed`;
  return failure("fenced", "not_applied", message);
}
