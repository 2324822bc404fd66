import { EMPTY_BYTES } from "../../../../core/base/bytes.ts";
import { CLUSTER_LATEST, type ClusterVersion } from "../../../../core/base/cluster-version.ts";
import { type Failure, failure } from "../../../../core/base/errors.ts";
import { ROOT_GROUP, type Slot } from "../../../../core/base/ids.ts";
import {
  COMMAND_BYTES_MAX,
  DEADLINE_AHEAD_MS_MAX,
  EXPIRIES_MAX,
  OVERLAY_BYTES_MAX,
  PRINCIPALS_MAX,
  ROOT_STAMP_MS,
} from "../../../../core/base/limits.ts";
import type { Principal } from "../../../../core/kv/access/principal.ts";
import { isUnrestricted } from "../../../../core/kv/access/principal.ts";
import { tooLarge } from "../../../../core/kv/arguments/invalid-reasons.ts";
import type { Batch, Command, Operation } from "../../../../core/kv/command.ts";
import {
  addsExpiries,
  invalidReason,
  isAudited,
  needsSpace,
  versionNeeded,
} from "../../../../core/kv/command.ts";
import { encodeBindings } from "../../../../core/kv/exactly-once/bindings.ts";
import { LEASE_SENDER } from "../../../../core/kv/history/authors.ts";
import { encodeBatch } from "../../../../core/wire/commands/command-codec.ts";
import type { NodeKeys } from "../../access/node-keys.ts";
import type { Stamp } from "../../cluster-clock.ts";
import type { GroupContext } from "../../group-context.ts";
import type { Origin } from "../../replies.ts";
import { futureReason, untimedReason } from "../reads/time-reads.ts";
import { ClockWatch } from "./clock-watch.ts";
import { Compactor } from "./compactor.ts";
import { type EncodedCommand, OwnRequests } from "./encoded-command.ts";
import { EtcdUpkeep } from "./etcd-upkeep.ts";
import { LeaseEnds } from "./lease-ends.ts";
import type { Admitted, Proposals, ProposedBatch } from "./proposals.ts";
import { notUpgraded, raisedVersion, unfinishableReason, usableVersion } from "./upgrade.ts";

/** The maximum number of results kept for retries, across all clients. Further mutations fail with `overloaded`. */
const EXECUTED_RECORDS_MAX = 2_000_000;

const NOT_READY = failure("no_leader", "not_applied", "the new leader is still applying its log; try again");

/** The minimum interval between empty batches. */
const EMPTY_BATCH_MS = 100;

/**
 * The commands that this node has admitted as the leader of a group, until they are proposed. Everything that arrives during
 * an iteration of the loop is proposed together at its end.
 */
export class Writes {
  readonly compactor: Compactor;
  readonly #context: GroupContext;
  readonly #proposals: Proposals;
  readonly #emptyBatches = new EmptyBatchPacer();
  /** Whether the last batch had no commands. */
  #wasEmpty = false;
  readonly #leaseEnds: LeaseEnds;
  readonly #clockWatch: ClockWatch;
  readonly #etcd: EtcdUpkeep;
  readonly #ownRequests: OwnRequests;
  /** A new leader can stamp and propose batches only after applying all slots below this one. */
  #readyAt: Slot | undefined;
  /** The first commands of a new cluster, until they are proposed. */
  #founding: readonly Admitted[] | undefined;
  /** Cluster time at the first admission of this iteration, which is exact enough for all of them. */
  #iterationTimeMs: number | undefined;
  /** The stamp that the batches of this iteration share. */
  #stamp: Stamp | undefined;
  /** The latest wall-clock time that a read waits for. */
  #awaitedMs: number | undefined;

  constructor(context: GroupContext) {
    this.#context = context;
    this.compactor = new Compactor(context);
    this.#leaseEnds = new LeaseEnds(context);
    this.#clockWatch = new ClockWatch(context);
    this.#proposals = context.proposals;
    this.#etcd = new EtcdUpkeep(context);
    this.#ownRequests = new OwnRequests(context.random);
  }

  /** The last revision known to be at least this old in cluster time, or 0 if there is none. */
  lastRevisionAt(ageMs: number): number {
    return this.#context.compaction.lastBefore(this.#context.time.timeMs - ageMs);
  }

  /** The size of the commands that are admitted and not applied yet. */
  get pendingBytes(): number {
    return this.#proposals.bytes;
  }

  /** Whether any commands are queued. */
  get isGathering(): boolean {
    return this.#proposals.queued > 0;
  }

  /** Admits a command, or replies with the reason for rejecting it. */
  admit(origin: Origin, { bytes, command, principal, source, recheck }: EncodedCommand): void {
    const { state, time, space, replies } = this.#context;
    const { machine } = state;
    this.#iterationTimeMs ??= time.timeMs;
    const isFinish = command.operation.kind === "finish-upgrade";
    const refusal =
      (isFinish ? unfinishableReason(this.#context) : this.#otherLeaseReason(command.operation)) ??
      admissionRefusal(command, {
        commandBytes: bytes.length,
        timeMs: this.#iterationTimeMs,
        // A renewal counts from the time of its slot, however late that is applied.
        isFull:
          this.#proposals.isFull || (!state.hasCapacity && command.operation.kind !== "lease-keep-alive"),
        results: machine.tableSize,
        expiries: machine.expiries.size,
        principals: machine.principals.used,
        clusterVersion: isFinish ? this.#context.disks.commonVersion : usableVersion(this.#context),
        noSpace: this.#spaceRefusal(),
      });
    // Until it has applied its log, a new leader offers clients its wall clock. A new deadline would be too far again.
    if (refusal?.code === "deadline_too_far" && !time.isLeading) return replies.refuse(origin, NOT_READY);
    if (refusal !== undefined) return replies.refuse(origin, refusal);
    space.onAdmitted(bytes.length);
    this.#proposals.enqueue({ origin, bytes, principal, source, command, recheck });
  }

  /** Queues an internal compaction, unless the queue is full. */
  compactTo(revision: number): void {
    if (!this.#proposals.isFull) this.#proposals.enqueue(this.#ownCommand({ kind: "compact", revision }));
  }

  /** Proposes empty batches until the state machine passes this wall-clock time, or returns an error. */
  passTime(atMs: number): Failure | undefined {
    const refusal = this.#unreachableReason(atMs);
    if (refusal === undefined) this.#awaitedMs = Math.max(atMs, this.#awaitedMs ?? 0);
    return refusal;
  }

  /** Call on the leader once its first entry, the last one below `chosen`, has been chosen. */
  onServing(chosen: Slot): void {
    this.#readyAt = chosen;
  }

  /** Call before `next` in each iteration. Starts stamping when ready, and queues the leader's internal commands. */
  prepare(): void {
    this.#becomeReady();
    this.#iterationTimeMs = undefined;
    this.#stamp = undefined;
    if (!this.#context.time.isLeading) return;
    const expired = this.compactor.due();
    if (expired !== undefined) this.compactTo(expired);
    for (let due = this.#etcd.next(); due !== undefined; due = this.#etcd.next())
      this.#proposals.enqueue(this.#ownCommand(due));
  }

  /** The batch to propose now, if any. */
  next(): ProposedBatch | undefined {
    if (!this.#context.time.canStamp) return undefined;
    if (this.#founding !== undefined) {
      const founding = this.#founding;
      this.#founding = undefined;
      return this.#batchOf(founding);
    }
    const isClearing = this.#isClearingDue();
    const hasCommands = !isClearing && this.#proposals.queued > 0;
    // Other batches usually advance time, but they may be rare, or too full to expire everything that is due.
    const isDue = isClearing || hasCommands || this.#isEmptyBatchDue();
    const stamp = isDue ? this.#iterationStamp() : undefined;
    const ending = stamp && this.#leaseEnds.before(stamp.stampMs);
    if (ending === "wait") return undefined;
    if (ending !== undefined) return this.#batchOf(this.#revocationsOf(ending.leaseIds), ending.stampMs);
    const note = this.#clockWatch.next(isDue);
    if (note !== undefined) return this.#batchOf([this.#ownCommand(note)]);
    if (!isDue) return undefined;
    const taken = hasCommands ? this.#proposals.takeBatch() : [];
    return this.#batchOf(taken.map((admitted) => this.compactor.limited(admitted)));
  }

  /** Call after proposing a batch from `next` in this slot. */
  onProposed(slot: Slot, proposed: ProposedBatch): void {
    this.#proposals.proposed(slot, proposed);
    this.#wasEmpty = proposed.origins.length === 0;
    if (this.#wasEmpty) this.#emptyBatches.proposed(slot, this.#context.clock.nowMs());
  }

  /** Call when this node is a follower. If it just lost leadership, fails all pending commands. */
  stopLeading(): void {
    this.#readyAt = undefined;
    if (!this.#context.time.isLeading && this.#proposals.isEmpty) return;
    this.#context.time.stopLeading();
    this.#emptyBatches.forget();
    this.#founding = undefined;
    const { queued, proposed } = this.#proposals.abandon();
    const { replies } = this.#context;
    for (const origin of queued)
      replies.refuse(
        origin,
        failure("not_leader", "not_applied", "this node is no longer the leader; retry on the new leader"),
      );
    for (const origin of proposed)
      replies.refuse(
        origin,
        failure("lost_leadership", "unknown", "this node lost leadership before the outcome was known"),
      );
  }

  /** A holder must not renew a different lease that has reused its lease's id. */
  #otherLeaseReason(operation: Operation): Failure | undefined {
    if (operation.kind !== "lease-keep-alive") return undefined;
    const { leaseId, grantedBefore = Number.POSITIVE_INFINITY } = operation;
    if (this.#context.state.machine.expiries.grantRevision(leaseId) < grantedBefore) return undefined;
    return failure("lease_not_found", "not_applied", `lease ${leaseId} has ended, and its id was reused`);
  }

  #becomeReady(): void {
    const { consensus, state, time, group, keys } = this.#context;
    const founder = group === ROOT_GROUP ? keys?.founder : undefined;
    const { role, ballot } = consensus.view;
    if (this.#readyAt === undefined || state.applied < this.#readyAt || role !== "leader") return;
    const isFounding = founder !== undefined && !state.hasBegun;
    if (isFounding && !consensus.canPropose) return;
    this.#readyAt = undefined;
    time.lead(ballot);
    this.#proposals.dropUnauthorized((origin, refusal) => this.#context.replies.refuse(origin, refusal));
    this.#etcd.onLeading();
    this.#clockWatch.onLeading();
    if (!isFounding) return;
    // These commands form the very first batch, so a later leader finds all of them applied, or none.
    this.#founding = foundingOperations(founder, state.machine.principals.get(founder.id)).map((operation) =>
      this.#ownCommand(operation),
    );
  }

  /** An internal command, which needs no reply. */
  #ownCommand(operation: Operation): Admitted {
    return { origin: undefined, ...this.#ownRequests.make(operation, this.#context.time.timeMs) };
  }

  /** Whether an empty batch is needed to advance cluster time for an expiry, to finish an upgrade, or to serve a read. */
  #isEmptyBatchDue(): boolean {
    const { clock, state, time } = this.#context;
    if (!this.#emptyBatches.isTime(clock.nowMs(), state.applied)) return false;
    // Record an upgrade now, so that older nodes are refused.
    if (usableVersion(this.#context) > state.machine.clusterVersion) return true;
    // A restored group supports point-in-time reads only from its first batch on.
    if (!state.machine.hasBegun) return true;
    if (this.#isTimeAwaited()) return true;
    const { ownedShards, timeMs: stampedMs, dueMs } = state.machine;
    if (ownedShards.map.groups.length > 0 && time.timeMs >= stampedMs + ROOT_STAMP_MS) return true;
    // A new cluster's time starts with its first leader. Until then, clients use any node's wall clock.
    return stampedMs === 0 || time.timeMs >= dueMs;
  }

  /** An empty batch takes the next step of a large range delete. One is in progress at a time, and waiting writes come in between. */
  #isClearingDue(): boolean {
    const { state } = this.#context;
    if (state.machine.clearings.length === 0 || !this.#emptyBatches.isApplied(state.applied)) return false;
    // A single node has applied a step by the time it may propose again.
    if (this.#wasEmpty && this.isGathering) return false;
    // The other half of the memory stays free for those writes.
    return state.space.unflushedBytes < OVERLAY_BYTES_MAX / 2;
  }

  /** Clients do not retry `no_space`, so they must not receive it from a leader that has a successor with space. */
  #spaceRefusal(): Failure | undefined {
    const { space, consensus, group } = this.#context;
    const { quorumSpace } = consensus;
    const refusal = space.refusal(group, quorumSpace);
    if (refusal === undefined || quorumSpace !== "enough" || !consensus.mustStepAside()) return refusal;
    return failure(
      "unavailable",
      "not_applied",
      "the leader is out of space, and is transferring leadership; try again",
    );
  }

  #isTimeAwaited(): boolean {
    const atMs = this.#awaitedMs;
    if (atMs === undefined) return false;
    // A clock that was set back may take a long time to catch up.
    if (this.#context.state.machine.hasPassed(atMs) || this.#unreachableReason(atMs) !== undefined)
      this.#awaitedMs = undefined;
    return this.#awaitedMs !== undefined;
  }

  #unreachableReason(atMs: number): Failure | undefined {
    return untimedReason(this.#context) ?? futureReason(atMs, this.#context.clock.wallMs());
  }

  #revocationsOf(leaseIds: readonly number[]): readonly Admitted[] {
    return leaseIds.map((leaseId) => ({
      ...this.#ownCommand({ kind: "lease-revoke", leaseId }),
      principal: LEASE_SENDER,
    }));
  }

  #iterationStamp(): Stamp | undefined {
    this.#stamp ??= this.#context.time.stamp();
    return this.#stamp;
  }

  #batchOf(admitted: readonly Admitted[], earlierMs?: number): ProposedBatch | undefined {
    const stamp = this.#iterationStamp();
    if (stamp === undefined) return undefined;
    const origins: (Origin | undefined)[] = [];
    const commands: Command[] = [];
    const encoded: Uint8Array[] = [];
    for (const { origin, command, bytes } of admitted) {
      origins.push(origin);
      commands.push(command);
      encoded.push(bytes);
    }
    const { stampMs, wallMs, stampBallot } = stamp;
    const batch = {
      stampMs: earlierMs ?? stampMs,
      wallMs,
      stampBallot,
      commands,
      ...this.#bindingsOf(admitted),
      ...raisedVersion(this.#context, commands),
      ...sourcesOf(admitted),
    };
    return { batch, origins, bytes: encodeBatch(batch, encoded) };
  }

  /** Every batch has its bindings, because an earlier slot that is not applied yet may make them count. */
  #bindingsOf(admitted: readonly Admitted[]): Pick<Batch, "bindings"> {
    if (admitted.length === 0) return {};
    const { crypto } = this.#context;
    const bindings = encodeBindings(
      admitted.map(({ principal = "", command, sentPayload = command.payload }) => ({
        principal,
        hash: crypto.sha256Text(sentPayload),
      })),
    );
    return { bindings };
  }
}

function sourcesOf(admitted: readonly Admitted[]): Pick<Batch, "sources"> {
  const sourceOf = ({ source = "", command }: Admitted): string =>
    isAudited(command.operation) ? source : "";
  return admitted.some(sourceOf) ? { sources: admitted.map(sourceOf) } : {};
}

/** Makes the bootstrap principal an admin. A restored cluster may have one of that name: its key is lost, but all else stays. */
function foundingOperations(
  { id, verifier }: NonNullable<NodeKeys["founder"]>,
  present: Principal | undefined,
): readonly Operation[] {
  if (present !== undefined && isUnrestricted(present))
    return [{ kind: "principal-rotate", id, verifier, graceMs: 0 }];
  const create: Operation = { kind: "principal-create", id, role: "admin", prefix: EMPTY_BYTES, verifier };
  return present === undefined ? [create] : [{ kind: "principal-revoke", id }, create];
}

/** The load of this node, which admission checks besides the command. */
export interface Load {
  /** The command's size as received, including unknown fields. */
  readonly commandBytes: number;
  /** The current cluster time. */
  readonly timeMs: number;
  /** Whether the queue or the apply buffer is full. */
  readonly isFull: boolean;
  readonly results: number;
  readonly expiries: number;
  readonly principals: number;
  /** The version under which the command would be executed. */
  readonly clusterVersion: ClusterVersion;
  /** Why writes that need free space on the disk are refused; undefined while there is enough. */
  readonly noSpace: Failure | undefined;
}

/** Why a command is rejected, and therefore definitely not applied. Undefined if it may be proposed. */
export function admissionRefusal({ identity, operation }: Command, load: Load): Failure | undefined {
  const invalid = invalidReason(operation);
  if (invalid !== undefined) return invalid;
  if (load.clusterVersion < CLUSTER_LATEST && load.clusterVersion < versionNeeded(operation))
    return notUpgraded(versionNeeded(operation), operation);
  // No message could carry its slot, and all later slots would wait for it.
  if (load.commandBytes > COMMAND_BYTES_MAX)
    return tooLarge("encoded request", load.commandBytes, COMMAND_BYTES_MAX, "txn_bytes_max");
  if (identity.deadlineMs > load.timeMs + DEADLINE_AHEAD_MS_MAX) {
    const message = "the request's deadline is more than 15 minutes of cluster time ahead";
    return failure("deadline_too_far", "not_applied", message);
  }
  if (load.isFull || load.results >= EXECUTED_RECORDS_MAX) {
    return overloaded("the leader has too many pending writes; try again later");
  }
  if (load.expiries >= EXPIRIES_MAX && addsExpiries(operation)) {
    return overloaded(`the cluster has reached its limit of ${EXPIRIES_MAX} leases and expiring keys`);
  }
  if (load.noSpace !== undefined && needsSpace(operation)) return load.noSpace;
  if (load.principals >= PRINCIPALS_MAX && operation.kind === "principal-create") {
    return overloaded(
      `the cluster has reached its limit of ${PRINCIPALS_MAX} principals; revoke unused ones`,
    );
  }
  return undefined;
}

function overloaded(message: string): Failure {
  return failure("overloaded", "not_applied", message);
}

/**
 * Paces the empty batches with which an idle leader advances cluster time so that leases expire. The next batch is due once
 * the previous one is applied and a minimum interval has passed.
 */
export class EmptyBatchPacer {
  #proposedAtMs = Number.NEGATIVE_INFINITY;
  #slot: Slot | undefined;

  /** `nowMs` is monotonic; every slot below `applied` is applied. */
  isTime(nowMs: number, applied: Slot): boolean {
    return this.isApplied(applied) && nowMs - this.#proposedAtMs >= EMPTY_BATCH_MS;
  }

  /** Whether no empty batch is in progress. */
  isApplied(applied: Slot): boolean {
    return this.#slot === undefined || this.#slot < applied;
  }

  /** Records that an empty batch was proposed in `slot`. */
  proposed(slot: Slot, nowMs: number): void {
    this.#slot = slot;
    this.#proposedAtMs = nowMs;
  }

  /** Call on losing leadership. The last empty batch no longer matters. */
  forget(): void {
    this.#slot = undefined;
  }
}
