import { assert } from "../base/assert.ts";
import type { ClusterVersion } from "../base/cluster-version.ts";
import type { Failure } from "../base/errors.ts";
import type { Ballot } from "../base/ids.ts";
import { keyAccess } from "./access/key-access.ts";
import { badRequest, invalidKeyReason, invalidValueReason } from "./arguments/invalid-reasons.ts";
import type { Fence } from "./arguments/operation-parts.ts";
import type { FastPut } from "./history/fast-puts.ts";
import type { KeyInterval } from "./key-record.ts";
import { OPERATIONS } from "./operations/all.ts";
import type { Declaration, Rewrite } from "./operations/operation.ts";
import { COPIES, type SizeOf } from "./operations/value-cost.ts";

type AskedIn<Declared> = Declared extends Declaration<infer Asked, infer _> ? Asked : never;
type AnswerIn<Declared> = Declared extends Declaration<infer _, infer Answer> ? Answer : never;

/** A change requested by a client. Each consumes at most one revision. */
export type Operation = AskedIn<(typeof OPERATIONS)[number]>;

/** The result of an executed operation. `revision` is the store revision after execution. */
export type Result = AnswerIn<(typeof OPERATIONS)[number]>;

/** Narrows `Operation` to one kind. */
export type OperationOf<Kind extends Operation["kind"]> = Extract<Operation, { readonly kind: Kind }>;

/** Length of a client ID. */
export const CLIENT_BYTES = 16;

/**
 * Identifies a request, so that any node can detect retries. `client` is 16 random bytes, new for each client object.
 * `sequence` starts at 1. The client will never ask again for results up to and including `acknowledged`. `deadlineMs`
 * is a point in cluster time, fixed with the payload.
 */
export interface RequestIdentity {
  readonly client: Uint8Array;
  readonly sequence: number;
  readonly acknowledged: number;
  readonly deadlineMs: number;
}

export interface Command {
  readonly identity: RequestIdentity;
  readonly operation: Operation;
  /** The operation as the client encoded it. Its hash distinguishes a retry from a reused sequence number. */
  readonly payload: Uint8Array;
}

/** The content of one slot. An empty batch only advances cluster time. */
export interface Batch {
  /** Proposed cluster time, in ms. A value below the previous one is valid and ignored. */
  readonly stampMs: number;
  /** The leader's wall clock, in Unix milliseconds. Timestamps the changes, unless an earlier batch's is later. */
  readonly wallMs: number;
  /** The ballot under which the batch was stamped. A batch recovered after a later leader's does not move time. */
  readonly stampBallot: Ballot;
  /** In a shard group, how far `stampMs` may be behind the root group's clock. A TTL counts from that much later. */
  readonly lagMs?: number;
  readonly commands: readonly Command[];
  /** See `bindings.ts`. Absent in a batch without commands, and in one from a leader before 0.3.0. */
  readonly bindings?: Uint8Array;
  /** Raises the cluster version, beginning with this batch's own commands. */
  readonly clusterVersion?: ClusterVersion;
  /** The sender address of each command, or empty if the audit trail does not need it. Absent if all are empty. */
  readonly sources?: readonly string[];
}

export interface FastCommand extends FastPut {
  readonly identity: RequestIdentity;
}

/** A non-empty batch that contains only puts without options. */
export interface FastBatch
  extends Pick<Batch, "stampMs" | "wallMs" | "stampBallot" | "bindings" | "clusterVersion"> {
  readonly bytes: Uint8Array;
  /** A view of `bytes`. */
  readonly view: DataView;
  readonly puts: readonly FastCommand[];
}

const BY_KIND = new Map<string, Declaration<Operation, Result>>(OPERATIONS.map((one) => [one.kind, one]));

export const OPERATION_KINDS = OPERATIONS.map(({ kind }) => kind as Operation["kind"]);

/** The operation's declaration in operations/. */
export function declarationOf({ kind }: Pick<Operation, "kind">): Declaration<Operation, Result> {
  const declared = BY_KIND.get(kind);
  assert(declared !== undefined, "every operation is declared");
  return declared;
}

/** Most operations are puts without options, so these have fast paths through codecs and checks. */
export function isFastPut({ condition, lifetime, owner, fence }: OperationOf<"put">): boolean {
  return condition === undefined && lifetime === undefined && owner === undefined && fence === undefined;
}

/** Validates an operation regardless of the store's state. Both the leader and the state machine run this check. */
export function invalidReason(operation: Operation): Failure | undefined {
  if (operation.kind === "put" && isFastPut(operation))
    return invalidKeyReason(operation.key) ?? invalidValueReason(operation.value);
  const fence = fenceOf(operation);
  return (fence && invalidFenceReason(fence)) ?? declarationOf(operation).invalidReason(operation);
}

/** Validates the numeric fields of a request id. Returns undefined if they are valid. */
export function invalidIdentityReason(identity: RequestIdentity): Failure | undefined {
  if (identity.acknowledged < identity.sequence) return undefined;
  const { sequence, acknowledged } = identity;
  return badRequest(
    `request ${sequence} acknowledges all requests up to ${acknowledged}, which includes itself`,
  );
}

/** The lock that an operation depends on, if any. */
export function fenceOf(operation: Operation): Fence | undefined {
  return "fence" in operation ? operation.fence : undefined;
}

/** Validates a fence regardless of the store's state. */
function invalidFenceReason({ key, token }: Fence): Failure | undefined {
  if (!Number.isSafeInteger(token) || token < 1)
    return badRequest(`${token} is not a fencing token: tokens are positive integers`);
  return invalidKeyReason(key);
}

/** The keys that an operation depends on, including its fence. Empty for keyless operations. */
export function keysOfOperation(operation: Operation): readonly KeyInterval[] {
  const access = declarationOf(operation).access(operation);
  const keys = typeof access === "string" ? [] : access;
  const fence = fenceOf(operation);
  return fence === undefined ? keys : [...keys, keyAccess("read", fence.key)];
}

/** Upper bound on the number of keys changed. Used to keep a batch within the slot limit. */
export function changedKeysMax(operation: Operation): number {
  return declarationOf(operation).changedKeysMax(operation);
}

/** The operation's admission control class. */
export function admissionOf(operation: Operation) {
  return declarationOf(operation).admission;
}

/** The operation's maximum cost against a slot's work budget, in keys. */
export function workInKeys(operation: Operation): number {
  const declared = declarationOf(operation);
  return Math.max(declared.changedKeysMax(operation), declared.readKeysMax(operation));
}

/** The most memory that applying the command takes, as counted against `SLOT_BYTES_MAX`. */
export function slotBytesOf({ operation, payload }: Command, sizeOf: SizeOf): number {
  const declared = declarationOf(operation);
  let written = payload.length;
  for (const { key } of declared.rewrites(operation)) written += sizeOf(key);
  return COPIES.written * written + declared.valueCost(operation, sizeOf);
}

/** The stored values that the operation may write again. */
export function rewritesOf(operation: Operation): readonly Rewrite[] {
  return declarationOf(operation).rewrites(operation);
}

/** The minimum cluster version for the operation. Older members would exit or return a different result. */
export function versionNeeded(operation: Operation): ClusterVersion {
  return declarationOf(operation).versionNeeded(operation);
}

/** The keys that the operation can give a TTL or a lease. An empty one stands for a new lease. */
export function expiringKeys(operation: Operation): readonly Uint8Array[] {
  return declarationOf(operation).expiringKeys(operation);
}

/** Whether the operation may be audited. */
export function isAudited(operation: Operation): boolean {
  return operation.kind !== "put" && declarationOf(operation).isAudited(operation);
}

/** Whether the operation can increase storage usage. */
export function needsSpace(operation: Operation): boolean {
  return declarationOf(operation).needsSpace(operation);
}
