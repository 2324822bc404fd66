import { assert } from "../base/assert.ts";
import type { Failure, Outcome } from "../base/errors.ts";
import { DEADLINE_AHEAD_MS_MAX, UNACKNOWLEDGED_MAX } from "../base/limits.ts";
import type { Clock } from "../base/seams.ts";
import { type Rights, senderName } from "../kv/access/rights.ts";
import { isAudited, type Operation } from "../kv/command.ts";
import { changedByChoice } from "../kv/operations/txn/txn-steps.ts";
import { decodeCommand, encodeCommand } from "../wire/commands/command-codec.ts";
import type { Request } from "../wire/request-messages.ts";
import type { ClusterTime } from "./cluster-time.ts";
import type { ChosenIdentity, IdOptions, RequestId } from "./request-id.ts";
import { formatRequestId } from "./request-id.ts";
import { SequenceWindow } from "./sequence-window.ts";

/**
 * A node that has not yet heard from a leader offers its wall clock as cluster time, which is far ahead after a long
 * outage. This can happen once per node, even after the client has queried the leader.
 */
export const DEADLINE_RESETS_MAX = 8;

/** Smaller wall clock jumps are attributed to drift or rounding. */
const SLEEP_MS_MIN = 1_000;

/** The default retry window for a write with this timeout. It leaves a margin, because the estimate of cluster time may be ahead. */
export function repeatableMsOf(timeoutMs: number): number {
  return Math.min(timeoutMs + 10_000, DEADLINE_AHEAD_MS_MAX - 60_000);
}

/** The principal name to send in a request. A node would drop a much longer name, and no valid principal has one. */
export function senderOf(rights: Rights): string {
  return senderName(rights).slice(0, 96);
}

/** The principal and address of the client on whose behalf a gateway writes. */
export interface Proxying {
  readonly principal?: string | undefined;
  readonly source?: string | undefined;
}

/** The state of a write across retries. Its ID and encoding are fixed on the first attempt. */
export interface Mutation {
  /** Once `command` is set, the caller may have reused the value's buffer. */
  operation: Operation;
  readonly repeatableMs: number;
  /** Undefined when the caller supplied the request id. */
  sequence: number | undefined;
  readonly chosen: ChosenIdentity | undefined;
  id: RequestId | undefined;
  command: Uint8Array | undefined;
  deadlineResets: number;
}

/** Assigns request IDs to a client's writes, and tracks which results the cluster may discard. */
export class Writer {
  readonly #client: Uint8Array;
  readonly #time: ClusterTime;
  readonly #clock: Clock;
  readonly #window = new SequenceWindow();
  /** How far the wall clock was ahead of the monotonic one at the last check. */
  #wallLeadMs: number;

  /** `client` is a unique id of 16 random bytes. */
  constructor(client: Uint8Array, time: ClusterTime, clock: Clock) {
    this.#client = client;
    this.#time = time;
    this.#clock = clock;
    this.#wallLeadMs = clock.wallMs() - clock.nowMs();
  }

  /**
   * The monotonic clock stops during system suspend, so the next deadline could be in the past. The wall clock keeps
   * running. If it was only set forward, deadlines are later than needed until the next sample of cluster time.
   */
  countSleep(nowMs: number): void {
    const leadMs = this.#clock.wallMs() - nowMs;
    if (leadMs - this.#wallLeadMs >= SLEEP_MS_MIN) this.#time.skip(leadMs - this.#wallLeadMs);
    this.#wallLeadMs = leadMs;
  }

  /** `repeatableMs` is ignored if the options supply the request id. */
  begin(operation: Operation, repeatableMs: number, { requestId, identity }: IdOptions): Mutation {
    const isOwn = requestId === undefined && identity === undefined;
    return {
      operation,
      repeatableMs: identity?.repeatableMs ?? repeatableMs,
      sequence: isOwn ? this.#window.next() : undefined,
      chosen: identity,
      id: requestId,
      command: undefined,
      deadlineResets: 0,
    };
  }

  /** Builds the request for one attempt. Cluster time must be known. */
  request(mutation: Mutation, id: number, timeoutMs: number, { principal, source }: Proxying = {}): Request {
    mutation.command ??= this.#encode(mutation);
    const request = { kind: "mutate", id, timeoutMs, command: mutation.command, forwarded: false } as const;
    if (principal !== undefined) Object.assign(request, { principal });
    return source && this.#needsSource(mutation) ? Object.assign(request, { source }) : request;
  }

  /** The audit trail records the source, and the leader charges it for a result that is not acknowledged soon. */
  #needsSource({ operation, sequence }: Mutation): boolean {
    if (sequence === undefined || sequence - this.#window.acknowledged > UNACKNOWLEDGED_MAX) return true;
    return isAudited(operation);
  }

  /** Resets the deadline if it was rejected as too far in the future. Returns true if so. */
  resetDeadline(mutation: Mutation, refusal: Failure): boolean {
    if (refusal.code !== "deadline_too_far" || refusal.outcome !== "not_applied") return false;
    const isFixed = mutation.sequence === undefined && mutation.chosen === undefined;
    if (isFixed || mutation.deadlineResets === DEADLINE_RESETS_MAX) return false;
    mutation.deadlineResets++;
    forgetCommand(mutation);
    return true;
  }

  /**
   * Assigns a new ID if the log shows that this one expired without being applied. Returns true if so. That happens
   * after a pause that stopped both clocks.
   */
  renewExpired(mutation: Mutation, { code, outcome }: Failure): boolean {
    if (code !== "expired" || outcome !== "not_applied") return false;
    if (mutation.sequence === undefined || mutation.deadlineResets === DEADLINE_RESETS_MAX) return false;
    mutation.deadlineResets++;
    this.#renew(mutation, mutation.sequence);
    return true;
  }

  /**
   * Assigns a new ID and returns true if a read-only transaction's large response was lost. The cluster does not store
   * such responses, but re-executing is harmless.
   */
  renewLostRead(mutation: Mutation, refusal: Failure): boolean {
    const { operation, sequence } = mutation;
    if (refusal.code !== "result_too_large" || sequence === undefined) return false;
    if (operation.kind !== "txn" || changedByChoice(operation) > 0) return false;
    this.#renew(mutation, sequence);
    return true;
  }

  finish(mutation: Mutation, outcome: Outcome | "answered"): void {
    if (this.#window.hasDoubts) this.#window.expire(this.#time.at(this.#clock.nowMs()));
    if (mutation.sequence === undefined) return;
    if (outcome === "unknown" && mutation.id !== undefined) {
      this.#window.markInDoubt(mutation.sequence, mutation.id.deadlineMs);
    } else {
      this.#window.finish(mutation.sequence);
    }
  }

  /** The ID for retrying the write, or undefined if it was never sent. */
  requestIdText(mutation: Mutation): string | undefined {
    return mutation.id === undefined ? undefined : formatRequestId(mutation.id);
  }

  #renew(mutation: Mutation, sequence: number): void {
    this.#window.finish(sequence);
    mutation.sequence = this.#window.next();
    forgetCommand(mutation);
  }

  #encode(mutation: Mutation): Uint8Array {
    // An id from the caller belongs to another client, whose other requests this one cannot acknowledge.
    const acknowledged = mutation.sequence === undefined ? 0 : this.#window.acknowledged;
    mutation.id ??= {
      client: mutation.chosen?.client ?? this.#client,
      sequence: mutation.chosen?.sequence ?? mutation.sequence ?? 0,
      // Timeouts may be fractional, but deadlines are integers.
      deadlineMs: Math.ceil(this.#time.at(this.#clock.nowMs()) + mutation.repeatableMs),
    };
    const { client, sequence, deadlineMs } = mutation.id;
    return encodeCommand({ client, sequence, acknowledged, deadlineMs }, mutation.operation);
  }
}

/** Makes the next attempt rebuild its command from the previously encoded bytes. */
function forgetCommand(mutation: Mutation): void {
  const sent = mutation.command === undefined ? mutation : decodeCommand(mutation.command);
  assert(typeof sent !== "string", "a writer can read its own command");
  mutation.operation = sent.operation;
  mutation.id = undefined;
  mutation.command = undefined;
}
