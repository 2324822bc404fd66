import { KvdError } from "../../core/base/errors.ts";

/** An HTTP API error. */
export interface Problem {
  readonly code: string;
  readonly detail: string;
  readonly outcome: "not_applied" | "unknown";
  readonly retryable: boolean;
  /** With `compacted`: the oldest available revision. */
  readonly oldest?: number;
}

export const UNREACHABLE: Problem = {
  code: "unreachable",
  detail: "the node that serves this page is not responding; check it, or open the console of another member",
  outcome: "unknown",
  retryable: true,
};

/** A rejected request. */
export class ApiError extends Error {
  readonly problem: Problem;

  constructor(problem: Problem) {
    super(problem.detail);
    this.problem = problem;
  }
}

/** A client-side validation error. */
export function refusal(detail: string): ApiError {
  return new ApiError({ code: "bad_request", detail, outcome: "not_applied", retryable: false });
}

/** Describes an `Api` error. The browser gives no reason for a failed connection. */
export function problemOf(error: unknown): Problem {
  if (error instanceof KvdError) return refusal(error.failure.message).problem;
  return error instanceof ApiError ? error.problem : UNREACHABLE;
}

/**
 * Says what the failed attempts of a write have left behind. Once an outcome is unknown, a later refusal does not prove
 * that nothing was written.
 */
export function failureText(attempts: readonly Problem[], uncertainty: string): string | undefined {
  const last = attempts.at(-1);
  if (last === undefined) return undefined;
  if (attempts.every(({ outcome }) => outcome === "not_applied"))
    return `Nothing was written: ${last.detail}`;
  return `${uncertainty}: ${last.detail}. It is safe to press the button again.`;
}
