import type { ErrorCode, Failure } from "./errors.ts";

/** The failure category, which determines the exit code. */
export type Reason =
  /** A negative result: something was not found, or a condition failed. */
  | "negative"
  /** The input is invalid. */
  | "usage"
  /** The cluster did not respond. The operation was either not applied or has an unknown outcome. */
  | "notApplied"
  | "unknown"
  /** The cluster rejected the operation, or it risks losing data or quorum. */
  | "refused"
  | "unsafe"
  /** A member, a directory or a file is damaged. */
  | "unhealthy"
  /** A local file, socket or command failed. */
  | "local"
  /** A lock or leadership was lost. */
  | "lost"
  | "interrupted";

export interface ProgramErrorOptions {
  readonly reason: Reason;
  /** A machine-readable code in snake case. */
  readonly code: string;
  /** Additional fields for JSON output. */
  readonly details?: Readonly<Record<string, unknown>>;
  readonly cause?: unknown;
}

/** A fatal error. Prints one line per problem to stderr, with the cause and a suggested fix. */
export class ProgramError extends Error {
  override readonly name = "ProgramError";
  readonly reason: Reason;
  readonly code: string;
  readonly details: Readonly<Record<string, unknown>>;

  constructor(message: string, options: ProgramErrorOptions) {
    super(message, { cause: options.cause });
    this.reason = options.reason;
    this.code = options.code;
    this.details = options.details ?? {};
  }
}

/**
 * Identifies the input that would resolve the problem. Messages must make sense without it, as in the console. The CLI
 * appends the matching flag (cli/shared/program/hints.ts).
 */
export type Hint = PointInTimeHint | SourceHint | FileHint | ImportHint | MoveHint;
type PointInTimeHint =
  "pointInTime" | "rollBack" | "anyState" | "olderState" | "earlier" | "last" | "generation";
type SourceHint = "backup" | "scope" | "endpoints" | "etcdTls" | "etcdLogin" | "wrongLogin" | "noQuorum";
type FileHint = "identity" | "authority" | "replace" | "oldAccess";
type ImportHint =
  | "format"
  | "base64"
  | "unchanged"
  | "etcdDump"
  | "pair"
  | "slash"
  | "splitList"
  | "lines"
  | "header"
  | "literal"
  | "leased"
  | "otherValue";
type MoveHint = "etcdConfig" | "etcdutl" | "node" | "directory" | "wait" | "loseWrites" | "looser";

export interface HintedError extends Error {
  readonly hint?: Hint | undefined;
}

export function hinted(hint: Hint | undefined, error: Error): HintedError {
  return Object.assign(error, { hint });
}

/** The advice when the outcome is unknown and a retry with the same request id cannot succeed. */
export const READ_AGAIN = "read the key to see whether the change was applied";

/** The error for a missing key or lease. It carries the same fields as in the library and over HTTP. */
export function notFound(
  what: string,
  details: Readonly<Record<string, unknown>> = {},
  code: "not_found" | "lease_not_found" = "not_found",
): ProgramError {
  return new ProgramError(what, {
    reason: "negative",
    code,
    details: { outcome: "not_applied", retryable: false, ...details },
  });
}

export function usageError(message: string): ProgramError {
  return new ProgramError(message, { reason: "usage", code: "usage" });
}

export function localError(code: string, message: string, cause?: unknown): ProgramError {
  return new ProgramError(message, { reason: "local", code, cause });
}

/** These codes are negative answers rather than errors. */
const NEGATIVE_CODES: readonly ErrorCode[] = [
  "condition_failed",
  "fenced",
  "lease_not_found",
  "lease_exists",
  "principal_not_found",
  "principal_exists",
];

export function reasonOf(failure: Failure): Reason {
  if (failure.outcome === "unknown") return "unknown";
  if (failure.code === "bad_request") return "usage";
  if (NEGATIVE_CODES.includes(failure.code)) return "negative";
  if (failure.code === "unsafe") return "unsafe";
  if (failure.code === "no_space") return "refused";
  return failure.retryable ? "notApplied" : "refused";
}

/** The error of a command that has applied some of its writes, so it must not report that nothing was applied. */
export function afterWrites(
  error: ProgramError,
  applied: string,
  details: Readonly<Record<string, unknown>>,
): ProgramError {
  return new ProgramError(`${error.message}; ${applied}`, {
    reason: error.reason === "notApplied" ? "unknown" : error.reason,
    code: error.code,
    details: { ...error.details, ...details, outcome: "unknown" },
    cause: error.cause,
  });
}
