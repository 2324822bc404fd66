// A call is one caller's request through all its attempts. Its final failure tells whether a change may have been executed.
// The library's dispatcher and the gateway's port both decide that here.

import type { Reservation } from "../admission/account.ts";
import { afterUnknownOutcome, type ErrorCode, type Failure, failure, QUORUM_ADVICE } from "../base/errors.ts";
import { type GroupId, ROOT_GROUP } from "../base/ids.ts";
import type { Request } from "../wire/request-messages.ts";

export const SHARDED =
  "this request touches a sharded prefix, and only unsharded keys are served here; " +
  "narrow it, or use kvcli for those keys (kvadm shard ls lists the prefixes)";

export interface RequestOptions {
  readonly timeoutMs?: number;
  /** Ends the wait; a change in progress may still be executed. */
  readonly signal?: AbortSignal;
  /** Only for kvd's gateway process, which sends requests on behalf of clients. */
  readonly requester?: Requester | undefined;
}

/** The client on whose behalf the gateway sends a request. Under load, the node schedules clients fairly. */
export interface Requester {
  /** Its principal, or else its address. */
  readonly sender: string;
  /** The same object for all requests on one connection. */
  readonly connection: object;
  /** A stream is open-ended, so prioritizing it would not make it finish sooner. */
  readonly isStream?: boolean;
  /** Whether the client has stopped waiting. If so, a queued request is dropped. */
  readonly isOver: boolean;
  /** Time of the first response. Set by the client. */
  begunMs?: number;
}

/** The parameters of a request. Times are in ms on the sender's monotonic clock. */
export interface CallTerms {
  /** Whether the request changes data. If so, an attempt without a response leaves the outcome unknown. */
  readonly changes: boolean;
  readonly timeoutMs: number;
  readonly giveUpMs: number;
  readonly requester?: Requester | undefined;
  /** In the gateway process: counts the answer against its client's request. */
  readonly memory?: Reservation | undefined;
  /** Builds the request for one attempt. Every attempt of a write carries the same command. */
  request(id: number, timeoutMs: number): Request;
  fail(failure: Failure): void;
}

/** The state that determines a request's final error. */
export interface CallRecord {
  readonly options: CallTerms;
  /** The group of the last attempt. */
  group: GroupId;
  /** Whether an attempt that received no response may have been executed. */
  isDoubtful: boolean;
  /** Why the last attempt failed. */
  lastFailure: Failure | undefined;
}

/**
 * The final error of a request that ends with `refusal`. A change is `not_applied` only if every attempt was refused with
 * that outcome, or if the answer from the log says so.
 */
export function verdict(call: CallRecord, refusal: Failure): Failure {
  // A read changes nothing, so its outcome is never unknown.
  if (!call.options.changes) return { ...refusal, outcome: "not_applied" };
  return call.isDoubtful ? afterUnknownOutcome(refusal) : refusal;
}

/** The final error of a request that the caller canceled. */
export function givenUp(call: CallRecord, reason: string, isSent: boolean): Failure {
  return failure(
    "timeout",
    call.options.changes && (call.isDoubtful || isSent) ? "unknown" : "not_applied",
    reason,
  );
}

const SIGNS_OF_NO_MAJORITY = new Set<ErrorCode>(["timeout", "no_leader", "not_leader", "lost_leadership"]);

/** The final error of a request that timed out. `reason` explains why there was no response. */
export function timeUp(call: CallRecord, reason: string, isSent: boolean): Failure {
  const isDoubtful = call.isDoubtful || isSent;
  const waited = `${Math.round(call.options.timeoutMs)} ms`;
  const last = call.lastFailure;
  const silence = `no answer within ${waited}${reason}${quorumHint(call)}`;
  if (call.options.changes && isDoubtful) return failure("timeout", "unknown", silence);
  if (last === undefined) return failure("unavailable", "not_applied", silence);
  const message = `${causeOf(last)} (gave up after ${waited})${quorumHint(call)}`;
  return { ...last, outcome: "not_applied", message };
}

/** A node's advice to retry or to ask the leader is meant for this client, which has followed it in vain. */
function causeOf({ code, message }: Failure): string {
  if (code === "not_leader" && message.startsWith("this node")) return "no leader could be reached";
  return SIGNS_OF_NO_MAJORITY.has(code) ? message.replace(/; try again$/, "") : message;
}

function quorumHint({ group, lastFailure: last }: CallRecord): string {
  if (!SIGNS_OF_NO_MAJORITY.has(last?.code ?? "timeout")) return "";
  if (group !== ROOT_GROUP)
    return `; if group ${group} has lost its majority, kvadm doctor explains how to recover`;
  // Some refusals name their own cause or next step.
  return last === undefined || /kvadm|bootstrap|restore the quorum/.test(last.message)
    ? ""
    : `; ${QUORUM_ADVICE}`;
}
