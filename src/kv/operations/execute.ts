import { declarationOf, type Operation } from "../command.ts";
import type { Draft } from "../draft.ts";
import { fenceOf } from "../fence.ts";
import { invalidReason } from "../invalid-reason.ts";
import type { CommandOutcome } from "../outcome.ts";
import { fenceFailure } from "./fence.ts";

/** Executes one operation on the draft. A failure changes nothing. */
export function execute(operation: Operation, draft: Draft): CommandOutcome {
  const invalid = invalidReason(operation);
  if (invalid !== undefined) return { kind: "failure", failure: invalid };
  draft.begin();
  const fence = fenceOf(operation);
  const fenced = fence && fenceFailure(fence, draft);
  if (fenced !== undefined) return { kind: "failure", failure: fenced };
  return declarationOf(operation).apply(operation, draft);
}
