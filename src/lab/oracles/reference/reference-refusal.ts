import type { Conflict, ErrorCode } from "../../../core/base/errors.ts";
import type { Result } from "../../../core/kv/command.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";

/** An operation's expected outcome, excluding the message text. */
export type ReferenceOutcome =
  | { readonly kind: "result"; readonly result: Result }
  | { readonly kind: "failure"; readonly code: ErrorCode; readonly conflict: Conflict | undefined };

/** Thrown by an operation that must be refused. It does not extend Error, because its stack is never used. */
export class Refused {
  readonly outcome: Extract<ReferenceOutcome, { kind: "failure" }>;

  constructor(code: ErrorCode, conflict?: Conflict) {
    this.outcome = { kind: "failure", code, conflict };
  }
}

/** The error for a failed precondition on a key. */
export function conflictWith(present: KeyRecord | undefined): Refused {
  return new Refused("condition_failed", { kind: "revision", revision: present?.modRevision ?? 0 });
}
