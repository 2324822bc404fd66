import { unreachable } from "../base/assert.ts";
import { failure } from "../base/errors.ts";
import { RESULT_BYTES_MAX } from "../base/limits.ts";
import type { Result } from "./command.ts";
import type { OutcomeOf } from "./operations/operation.ts";
import { holdsRecords, ownedResult, resultBytes } from "./result-memory.ts";
import type { StoredOutcome } from "./slot-effects.ts";

/** The response to a command. */
export type CommandOutcome = OutcomeOf<Result>;

/** Upper bound on a result's size, excluding values. */
const RESULT_FIXED_BYTES = 64;

/**
 * Converts an outcome to the form stored for retries. It owns its memory, and a large response is omitted. Once all
 * members run 0.3.0 or later (`isUpgraded`), the response of a transaction that holds no record is kept at any length.
 */
export function storedOutcome(outcome: CommandOutcome, isUpgraded = true): StoredOutcome {
  if (outcome.kind === "failure") return outcome;
  const { result } = outcome;
  const bytes = resultBytes(result);
  if (bytes === 0 || (isUpgraded && result.kind === "txn" && !holdsRecords(result.answers))) return outcome;
  if (bytes + RESULT_FIXED_BYTES > RESULT_BYTES_MAX) return { kind: "too-large", revision: result.revision };
  return { kind: "result", result: ownedResult(result) };
}

/** The outcome itself if it is small, and otherwise the response to its retry. */
export function withoutLargeAnswer(outcome: CommandOutcome): CommandOutcome {
  const stored = storedOutcome(outcome);
  return stored.kind === "too-large" ? repeatedOutcome(stored) : outcome;
}

/** The response to a retry. */
export function repeatedOutcome(stored: StoredOutcome): CommandOutcome {
  switch (stored.kind) {
    case "result":
      return { ...stored, repeated: true };
    case "failure":
      return { kind: "failure", failure: { ...stored.failure, repeated: true } };
    case "too-large": {
      const message =
        `executed before, at revision ${stored.revision}; ` +
        `its answer exceeded ${RESULT_BYTES_MAX} bytes and was not kept for retries`;
      return {
        kind: "failure",
        failure: { ...failure("result_too_large", "unknown", message), repeated: true },
      };
    }
    default:
      return unreachable(stored);
  }
}
