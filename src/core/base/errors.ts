import { unreachable } from "./assert.ts";

/** Whether a failed attempt was definitely not applied, or its outcome is unknown. */
export type Outcome = "not_applied" | "unknown";

/** All request error codes. They are part of the protocol: add new ones, never rename one. */
export const ERROR_CODES = [
  "bad_request", // the request is malformed or invalid; the message names the limit or rule
  "too_large", // a key, value or transaction exceeds its size limit
  "bad_value", // the operation does not apply to the stored value, such as incrementing text, or its result is too large
  "condition_failed", // a condition of the write was not met; nothing was changed
  "fenced", // the change depends on a lock that is no longer held; nothing was changed
  "lease_not_found", // no such lease, or it has expired; nothing was changed
  "lease_exists", // a lease with this ID already exists
  "principal_not_found", // no such principal; nothing was changed
  "principal_exists", // a principal with this ID already exists
  "no_leader", // no leader is known: try again
  "not_leader", // this node is not the leader; the reply names the leader, if known
  "overloaded", // a queue, the write buffer or the table of leases and expiring keys is full, or this client has too many results stored for retries; try again later
  "no_space", // the free disk space is below the reserve
  "timeout", // no reply arrived before the deadline
  "lost_leadership", // the leader proposed the write, but lost leadership before it learned the outcome
  "sequence_reused", // the request ID was already used with a different payload
  "acknowledged", // the client has already acknowledged this request, so its reply was discarded
  "expired", // the request's deadline had passed when its slot was applied
  "deadline_too_far", // the deadline is more than 15 minutes of cluster time ahead
  "behind", // this replica did not catch up with the client's session in time
  "foreign_cluster", // the token, or the node, belongs to another cluster
  "compacted", // the revision is older than the retained history
  "result_too_large", // the request was executed, but its reply was too large to store for retries
  "forbidden", // permission denied; the message names the missing permission
  "unavailable", // the node is shutting down or cannot serve the request
  "cross_shard", // the request spans keys that a sharded prefix does not keep together
  "moved", // another group serves these keys, or is about to; the client library retries there automatically
  "unsafe", // the cluster would lose quorum; nothing was changed
] as const;

export type ErrorCode = (typeof ERROR_CODES)[number];

/** The state that a failed condition found instead of the expected one. */
export type Conflict =
  /** The revision of the key's current record, or 0 when the key does not exist. */
  | { readonly kind: "revision"; readonly revision: number }
  /** The number of keys in the range. Counting stops at 10,000; a larger range is reported as 10,001. */
  | { readonly kind: "count"; readonly count: number };

/** A failed request as data. Every interface (CLI, HTTP, client library) shows the same fields. */
export interface Failure {
  readonly code: ErrorCode;
  readonly outcome: Outcome;
  readonly retryable: boolean;
  /** A human-readable sentence that says what happened and what to do. */
  readonly message: string;
  /** Only with `condition_failed`. */
  readonly conflict?: Conflict;
  /** With `compacted`: the oldest revision that is still kept. A `moved` watch gets it if it starts before that. */
  readonly oldest?: number;
  /** Set when this is the stored answer to a request that was executed earlier. */
  readonly repeated?: true;
}

/** Whether the same request, sent again under the same request id, may succeed. */
export function isRetryable(code: ErrorCode): boolean {
  switch (code) {
    case "no_leader":
    case "not_leader":
    case "overloaded":
    case "no_space":
    case "timeout":
    case "lost_leadership":
    case "behind":
    case "unavailable":
    case "moved":
      return true;
    case "bad_request":
    case "too_large":
    case "bad_value":
    case "condition_failed":
    case "fenced":
    case "lease_not_found":
    case "lease_exists":
    case "principal_not_found":
    case "principal_exists":
    case "sequence_reused":
    case "acknowledged":
    case "expired":
    case "deadline_too_far":
    case "foreign_cluster":
    case "compacted":
    case "result_too_large":
    case "forbidden":
    case "unsafe":
    case "cross_shard":
      return false;
    default:
      return unreachable(code);
  }
}

export function failure(code: ErrorCode, outcome: Outcome, message: string): Failure {
  return { code, outcome, retryable: isRetryable(code), message };
}

/** These errors result from applying the log, so they are final for all attempts of a request. */
export const ANSWERS_OF_THE_LOG: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  "expired",
  "bad_value",
  "condition_failed",
  "fenced",
  "lease_not_found",
  "lease_exists",
  "principal_not_found",
  "principal_exists",
  "result_too_large",
]);

/** The error for a write that an earlier attempt may already have applied. */
export function afterUnknownOutcome(refusal: Failure): Failure {
  return ANSWERS_OF_THE_LOG.has(refusal.code) ? refusal : { ...refusal, outcome: "unknown" };
}

/**
 * The error for a failed condition. It results from applying the log, so no attempt of the request has changed
 * anything.
 */
export function conditionFailed(conflict: Conflict, message: string): Failure {
  return { ...failure("condition_failed", "not_applied", message), conflict };
}

/** The error for a compacted `revision`. `oldest` is the oldest retained revision. */
export function compacted(revision: number, oldest: number): Failure {
  const message = `revision ${revision} is compacted; the history begins at ${oldest}`;
  return { ...failure("compacted", "not_applied", message), oldest };
}

/** Message prefix for a modification that is invalid for the stored value. Results are persisted, so do not change it. */
export const UNFIT_VALUE = "the stored value is not";

/** An invalid argument has the same code, so only the message distinguishes the two. */
export function isUnfitValue({ code, message }: Failure): boolean {
  return code === "bad_value" && message.startsWith(UNFIT_VALUE);
}

/** The next step after a request has found no leader. */
export const QUORUM_ADVICE =
  "a leader needs a majority of the voters: run kvadm doctor to see which are missing";

/** The error for a read that timed out waiting for a range delete. */
export const STILL_DELETING = failure(
  "behind",
  "not_applied",
  "the cluster is still removing the keys of a large range delete; try again in a moment",
);

/** Whether a request failed only because a range delete is still running. Other errors share its code. */
export function isStillDeleting(error: unknown): boolean {
  return error instanceof KvdError && error.failure.message.startsWith(STILL_DELETING.message);
}

/** The client library throws this, and the programs map it to an exit code. */
export class KvdError extends Error {
  override readonly name = "KvdError";
  readonly failure: Failure;
  /** `CLIENT:SEQUENCE:DEADLINE`, with which a change can be repeated safely. Undefined for reads. */
  readonly requestId: string | undefined;
  /** The kind of the request that failed, such as `put`. */
  declare operation?: string;
  /** Its key as text. If it has several keys or a range, this is the first key or the start. */
  declare key?: string;

  constructor(failure: Failure, requestId?: string) {
    super(failure.message);
    this.failure = failure;
    this.requestId = requestId;
  }
}

/** Whether a request has failed with this code. */
export function hasCode(error: unknown, code: ErrorCode): boolean {
  return error instanceof KvdError && error.failure.code === code;
}
