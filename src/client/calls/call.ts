import type { FairQueue, Job, Ticket } from "../../core/admission/fair-queue.ts";
import { assert } from "../../core/base/assert.ts";
import { doubledPauseMs } from "../../core/base/back-off.ts";
import { ANSWERS_OF_THE_LOG, type ErrorCode, type Failure } from "../../core/base/errors.ts";
import { ROOT_GROUP, type Slot } from "../../core/base/ids.ts";
import type { Random } from "../../core/base/seams.ts";
import type { CallRecord, CallTerms } from "../../core/calls/call.ts";
import type { IdOptions } from "../../core/calls/request-id.ts";
import type { Operation } from "../../core/kv/command.ts";
import type { Reply } from "../../core/wire/reply-messages.ts";
import type { KnownNode } from "./directory.ts";
import type { Target } from "./target.ts";

export type CallPhase =
  /** Waits for a link to a suitable node. */
  | { readonly kind: "parked" }
  /** Waits in the backlog. */
  | { readonly kind: "queued" }
  | { readonly kind: "backing-off"; readonly untilMs: number }
  | {
      readonly kind: "sent";
      readonly id: number;
      readonly node: KnownNode;
      readonly atMs: number;
      /** How long to wait for an answer before trying another node. */
      readonly timeoutMs: number;
      /** The session's token when the attempt was sent. */
      readonly token: Slot;
    }
  | { readonly kind: "settled" };

/** Parameters of a client request. */
export interface CallOptions extends CallTerms {
  readonly target: Target;
  /** Maximum time that the node may wait before responding; 0 by default. */
  readonly waitMs?: number;
  /** The principal on whose behalf a gateway process is reading. */
  readonly reader?: string | undefined;
  /** Whether a follower can serve the request, although its target is the leader. */
  readonly mayUseFollower?: boolean;
  /** Set for writes. */
  readonly operation?: Operation;
  /** Rebuilds the request for the next attempt if that avoids this rejection. Returns true if it did. */
  renewAfter?(refusal: Failure): boolean;
  settle(reply: Reply): void;
}

/** The state of a request across retries. */
export interface Call extends CallRecord {
  readonly options: CallOptions;
  phase: CallPhase;
  /** Number of failed attempts, used for backoff. */
  retries: number;
  /** Redirects followed since the last back-off. */
  redirects: number;
  /** The next attempt goes to this node only if no other is available. */
  avoid: KnownNode | undefined;
  /** Earlier attempts, whose late responses are still accepted. */
  abandoned: readonly number[];
  /** Data requests only. The ticket is released while the call waits for a link or a leader. */
  ticket: Ticket<Attempt> | undefined;
}

/** A backlog entry for an attempt. */
export interface Attempt extends Job {
  readonly call: Call;
  readonly queue: FairQueue<Attempt>;
}

export const PARKED: CallPhase = { kind: "parked" };
export const QUEUED: CallPhase = { kind: "queued" };
export const SETTLED: CallPhase = { kind: "settled" };
const NO_ATTEMPTS: readonly number[] = [];

/** Creates a call that has not been attempted yet. */
export function newCall(options: CallOptions): Call {
  return {
    options,
    phase: PARKED,
    group: ROOT_GROUP,
    retries: 0,
    redirects: 0,
    isDoubtful: false,
    lastFailure: undefined,
    avoid: undefined,
    abandoned: NO_ATTEMPTS,
    ticket: undefined,
  };
}

/** These errors depend only on the request's content, so every attempt fails the same way. */
const ANSWERS_TO_THE_CONTENT: ReadonlySet<ErrorCode> = new Set<ErrorCode>(["bad_request", "too_large"]);

/**
 * Returns the final error for a write with a caller-supplied ID. An earlier call with that id may have been executed
 * even if this one was refused.
 */
export function verdictOnRepeat(final: Failure, { requestId, identity }: IdOptions): Failure {
  if (requestId === undefined && identity === undefined) return final;
  // With a caller-supplied identity, each call has its own deadline, so another call may still be executed after this
  // one expires.
  const isOfAllCalls =
    final.code === "expired"
      ? identity === undefined
      : ANSWERS_OF_THE_LOG.has(final.code) || ANSWERS_TO_THE_CONTENT.has(final.code);
  return isOfAllCalls ? final : { ...final, outcome: "unknown" };
}

/**
 * How long to wait before attempt number `attempt` (1 is the second try): exponential with full jitter, so that clients
 * which failed together do not retry together. In [1, 250] ms.
 */
export function backOffMs(attempt: number, random: Random): number {
  return 1 + random.below(doubledPauseMs(attempt));
}

/** Ends the call's current attempt. The phase changes with the node's counts, so no attempt is subtracted twice. */
export function endAttempt(call: Call): void {
  assert(call.phase.kind === "sent", "only an attempt that was sent can end");
  const { node } = call.phase;
  call.phase = PARKED;
  node.outstanding -= 1;
  if (call.options.waitMs) node.longPolls -= 1;
  assert(node.longPolls >= 0 && node.outstanding >= node.longPolls, "a node's attempts are counted exactly");
}
