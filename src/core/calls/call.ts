// A call is one caller's request through all its attempts. Its final failure tells whether a change may have been executed.
// The library's dispatcher and the gateway's port both decide that here.

import { afterUnknownOutcome, type ErrorCode, type Failure, failure } from "../base/errors.ts";
import { type GroupId, ROOT_GROUP } from "../base/ids.ts";
import type { Request } from "../wire/request-messages.ts";

export const SHARDED =
  "this request touches a sharded prefix, and only unsharded keys are served here; " +
  "narrow it, or use kvcli for those keys (kvadm shard ls lists the prefixes)";

export interface RequestOptions {
  readonly timeoutMs?: number;
  /** Ends the wait; a change under way may still be executed. */
  readonly signal?: AbortSignal;
  /** Only for kvd's gateway process, which sends requests on behalf of clients. */
  readonly requester?: Requester | undefined;
}

/** The caller for which the gateway asks. Its node shares a busy cluster fairly among them. */
export interface Requester {
  /** Its principal, or else its address. */
  readonly sender: string;
  /** The same object for all calls on one connection. */
  readonly connection: object;
  /** A stream has no end that would be worth hurrying to. */
  readonly isStream?: boolean;
  /** Whether it has stopped waiting. A request that is still queued is then dropped. */
  readonly isOver: boolean;
  /** When it had its first answer. The client sets this. */
  begunMs?: number;
}

/** What the carrier of a call is told. Times are in ms on its monotonic clock. */
export interface CallTerms {
  /** Whether the call changes data. If so, an attempt without an answer leaves the outcome unknown. */
  readonly changes: boolean;
  readonly timeoutMs: number;
  readonly giveUpMs: number;
  readonly requester?: Requester | undefined;
  /** The request of one attempt; every attempt of a write carries the same command. */
  request(id: number, timeoutMs: number): Request;
  fail(failure: Failure): void;
}

/** What decides the final failure of a call. */
export interface CallRecord {
  readonly options: CallTerms;
  /** The group of the last attempt. */
  group: GroupId;
  /** Whether an attempt without an answer may have been executed. */
  isDoubtful: boolean;
  /** Why the last attempt failed. */
  lastFailure: Failure | undefined;
}

/**
 * The final failure of a call that `refusal` ends. A change is `not_applied` only if every attempt was refused with
 * that outcome, or if the answer from the log says so.
 */
export function verdict(call: CallRecord, refusal: Failure): Failure {
  // A read changes nothing, so its outcome is never unknown.
  if (!call.options.changes) return { ...refusal, outcome: "not_applied" };
  return call.isDoubtful ? afterUnknownOutcome(refusal) : refusal;
}

/** The final failure of a call whose caller has lost interest. */
export function givenUp(call: CallRecord, reason: string, isSent: boolean): Failure {
  return failure(
    "timeout",
    call.options.changes && (call.isDoubtful || isSent) ? "unknown" : "not_applied",
    reason,
  );
}

const SIGNS_OF_NO_MAJORITY = new Set<ErrorCode>(["timeout", "no_leader", "not_leader", "lost_leadership"]);

/** The final failure of a call that has timed out. `reason` says why no answer came. */
export function timeUp(call: CallRecord, reason: string, isSent: boolean): Failure {
  const isDoubtful = call.isDoubtful || isSent;
  const within = `within ${Math.round(call.options.timeoutMs)} ms`;
  const last = call.lastFailure;
  const isGroupSilent = call.group !== ROOT_GROUP && SIGNS_OF_NO_MAJORITY.has(last?.code ?? "timeout");
  const hint = isGroupSilent
    ? `; if group ${call.group} has lost its majority, kvadm doctor explains how to recover`
    : "";
  if (call.options.changes && isDoubtful)
    return failure("timeout", "unknown", `no answer ${within}${reason}${hint}`);
  if (last !== undefined)
    return { ...last, outcome: "not_applied", message: `${last.message} (${within})${hint}` };
  return failure("unavailable", "not_applied", `no answer ${within}${reason}${hint}`);
}
