import { CLUSTER_LATEST, type ClusterVersion } from "../../../core/base/cluster-version.ts";
import { type Failure, failure } from "../../../core/base/errors.ts";
import { ROOT_GROUP, type Slot } from "../../../core/base/ids.ts";
import { COMMAND_BYTES_MAX, DEADLINE_AHEAD_MS_MAX, PRINCIPALS_MAX } from "../../../core/base/limits.ts";
import { idOfSender } from "../../../core/kv/access/rights.ts";
import { badRequest, tooLarge } from "../../../core/kv/arguments/invalid-reasons.ts";
import type { Batch, Command, Operation } from "../../../core/kv/command.ts";
import {
  expiringKeys,
  invalidReason,
  isAudited,
  needsSpace,
  versionNeeded,
} from "../../../core/kv/command.ts";
import { encodeBindings } from "../../../core/kv/exactly-once/bindings.ts";
import { addsRow } from "../../../core/kv/operations/change-access.ts";
import { reservesStop } from "../../../core/kv/stop-reservation.ts";
import { encodeBatch } from "../../../core/wire/commands/command-codec.ts";
import type { Compaction } from "../history/compaction.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import type { AuditNotes } from "../replica/audit-notes.ts";
import type { Stamp } from "../replica/cluster-clock.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Origin, Replies } from "../replies/replies.ts";
import type { MemberSpace } from "../space/member-space.ts";
import type { Space } from "../space/space.ts";
import { WriteRoom } from "../space/write-room.ts";
import type { EncodedCommand } from "./encoded-command.ts";
import { VoteSharing } from "./forwarded-writes.ts";
import { ProposalOrder } from "./proposal-order.ts";
import { type Admitted, type Proposals, type ProposedBatch, totalExtraBytes } from "./proposals.ts";
import { RewrittenValues } from "./rewritten-values.ts";
import { notUpgraded, raisedVersion, unfinishableReason, usableVersion } from "./upgrade.ts";

export const NOT_READY = failure(
  "no_leader",
  "not_applied",
  "the new leader is still applying its log; try again",
);

interface Context
  extends Pick<
    GroupBase,
    | "alarms"
    | "clock"
    | "consensus"
    | "crypto"
    | "group"
    | "groupRoster"
    | "homeState"
    | "keys"
    | "log"
    | "options"
    | "random"
    | "roster"
    | "self"
    | "state"
    | "storage"
    | "time"
    | "transport"
  > {
  readonly auditNotes: AuditNotes;
  readonly compaction: Compaction;
  readonly disks: Pick<PeerDisks, "clusterVersion" | "commonVersion" | "etcdUrlOf">;
  readonly memberSpace: MemberSpace;
  readonly peers: Pick<PeerLinks, "linkTo">;
  readonly proposals: Proposals;
  readonly replies: Replies;
  readonly space: Space;
}

/**
 * The commands that this node has admitted as the leader of a group, until they are proposed. Everything that arrives during
 * an iteration of the loop is proposed together at its end.
 */
export class Writes {
  readonly order: ProposalOrder;
  readonly voteSharing: VoteSharing;
  readonly room: WriteRoom;
  readonly #context: Context;
  readonly #proposals: Proposals;
  readonly #rewritten: RewrittenValues;
  #hasWork = false;
  /** A new leader can stamp and propose batches only after applying all slots below this one. */
  #readyAt: Slot | undefined;
  /** Cluster time at the first admission of this iteration, which is exact enough for all of them. */
  #iterationTimeMs: number | undefined;
  /** The stamp that the batches of this iteration share. Undefined if this node may not propose. */
  #stamp: Stamp | undefined;

  constructor(context: Context) {
    this.#context = context;
    this.#proposals = context.proposals;
    this.#rewritten = new RewrittenValues(context);
    this.voteSharing = new VoteSharing(context);
    this.room = new WriteRoom(context);
    this.order = new ProposalOrder(context);
  }

  /** Whether there may be something to propose. It stays set while the window is full. */
  get hasWork(): boolean {
    return this.#hasWork;
  }

  /** Call when the state has changed or time has passed, since either can make an internal proposal due. */
  wake(): void {
    this.#hasWork ||= this.#readyAt !== undefined || this.#context.time.isLeading;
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
  admit(
    origin: Origin,
    { bytes, command, principal, source, recheck }: EncodedCommand,
    expiryBytes = 0,
  ): void {
    const { state, time, space, replies } = this.#context;
    this.#hasWork = true;
    this.#iterationTimeMs ??= time.timeMs;
    const isFinish = command.operation.kind === "finish-upgrade";
    const extraBytes = this.#rewritten.extraBytesOf(command.operation);
    const noSpace = this.#spaceRefusal(command.operation, bytes.length, extraBytes);
    const refusal =
      (isFinish ? unfinishableReason(this.#context) : this.#otherLeaseReason(command.operation)) ??
      admissionRefusal(command, {
        commandBytes: bytes.length,
        timeMs: this.#iterationTimeMs,
        // A renewal counts from the time of its slot, however late that is applied.
        isFull:
          this.#proposals.isFull || (!state.hasCapacity && command.operation.kind !== "lease-keep-alive"),
        principals: this.#principalsBefore(command.operation),
        clusterVersion: isFinish ? this.#context.disks.commonVersion : usableVersion(this.#context),
        noSpace: noSpace && this.#mayExceedSpace(command.operation, principal) ? undefined : noSpace,
      });
    // Until it has applied its log, a new leader offers clients its wall clock. A new deadline would be too far again.
    if (refusal?.code === "deadline_too_far" && !time.isLeading) return replies.refuse(origin, NOT_READY);
    if (refusal !== undefined) return replies.refuse(origin, refusal);
    space.onAdmitted(bytes.length + extraBytes);
    this.#proposals.enqueue({ origin, bytes, principal, source, command, recheck, extraBytes, expiryBytes });
  }

  /** Call on the leader once its first entry, the last one below `chosen`, has been chosen. */
  onServing(chosen: Slot): void {
    this.#readyAt = chosen;
    this.#hasWork = true;
  }

  /** Proposes empty batches until the state machine has passed this wall-clock time, or says why it cannot. */
  passTime(atMs: number): Failure | undefined {
    this.wake();
    return this.order.passTime(atMs);
  }

  /** Call once in an iteration, before `next`. */
  prepare(): void {
    const { time } = this.#context;
    if (this.#readyAt !== undefined) this.#becomeReady(this.#readyAt);
    this.#iterationTimeMs = undefined;
    this.#rewritten.forget();
    this.room.forget();
    this.#stamp = time.canStamp ? time.stamp() : undefined;
    if (time.isLeading) this.order.queueUpkeep();
  }

  /** The batch to propose now, if any. */
  next(): ProposedBatch | undefined {
    const stamp = this.#stamp;
    const proposal = stamp && this.order.next(stamp);
    this.#hasWork = proposal !== undefined || (stamp !== undefined && this.isGathering);
    return stamp && proposal && this.#batchOf(proposal, stamp);
  }

  /** Call when a batch from `next` was proposed in this slot. */
  onProposed(slot: Slot, proposed: ProposedBatch): void {
    this.#proposals.proposed(slot, proposed);
    this.voteSharing.onProposed(slot, proposed);
    this.order.onProposed(slot);
  }

  /** Call when this node is a follower. If it just lost leadership, fails all pending commands. */
  stopLeading(): void {
    this.#readyAt = undefined;
    this.#iterationTimeMs = undefined;
    this.#rewritten.forget();
    this.room.forget();
    this.#hasWork = false;
    if (!this.#context.time.isLeading && this.#proposals.isEmpty) return;
    this.#context.time.stopLeading();
    this.order.stopLeading();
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

  /** The state machine does not limit `principal-create`, and clients cannot decode a table far beyond the limit. */
  #principalsBefore(operation: Operation): number {
    const { principals } = this.#context.state.machine;
    // A repeated request adds nothing, and needs its answer.
    if (operation.kind !== "principal-create" || principals.get(operation.id) !== undefined) return 0;
    const pending = this.#proposals.pending.filter(
      (other) =>
        (other.kind === operation.kind && other.id !== operation.id) ||
        (other.kind === "change-access" && addsRow(other.change)),
    );
    return principals.used + pending.length;
  }

  /** A holder must not renew a different lease that has reused its lease's id. */
  #otherLeaseReason(operation: Operation): Failure | undefined {
    if (operation.kind !== "lease-keep-alive") return undefined;
    const { leaseId, grantedBefore = Number.POSITIVE_INFINITY } = operation;
    if (this.#context.state.machine.expiries.grantRevision(leaseId) < grantedBefore) return undefined;
    return failure("lease_not_found", "not_applied", `lease ${leaseId} has ended, and its id was reused`);
  }

  /** Clients do not retry `no_space`, so they must not receive it from a leader that has a successor with space. */
  #spaceRefusal(operation: Operation, commandBytes: number, extraBytes: number): Failure | undefined {
    const { space, consensus, group } = this.#context;
    const { quorumSpace } = consensus;
    // Without a quorum that stores entries, any command would only wait. A renewal should, since a refusal may end its session.
    const isHopeless = quorumSpace === "exhausted" && operation.kind !== "lease-keep-alive";
    if (!isHopeless && !needsSpace(operation)) return undefined;
    const refusal = space.refusal(group, quorumSpace);
    const bytes = commandBytes + extraBytes;
    // A single node has no follower that could drop a large entry. It is at risk only if it cannot flush the result.
    const isSizeChecked = consensus.membership.members.length > 1 || extraBytes > 0;
    if (refusal === undefined)
      return isSizeChecked ? (space.sizeRefusal(group, bytes) ?? this.room.refusal(bytes)) : undefined;
    if (quorumSpace !== "enough" || !consensus.mustStepAside()) return refusal;
    return failure(
      "unavailable",
      "not_applied",
      "the leader is out of space, and is transferring leadership; try again",
    );
  }

  /** Raising a quota takes a rolling restart, so an admin can reserve a stop for as long as a quorum can store anything. */
  #mayExceedSpace(operation: Operation, principal: string | undefined): boolean {
    const { consensus, state } = this.#context;
    // Root and the clients of an unencrypted cluster have no stored principal.
    const role = state.machine.principals.get(idOfSender(principal ?? ""))?.role ?? "admin";
    return role === "admin" && reservesStop(operation) && consensus.quorumSpace !== "exhausted";
  }

  #becomeReady(readyAt: Slot): void {
    const { consensus, state, time, group, keys, replies } = this.#context;
    const { role, ballot } = consensus.view;
    if (state.applied < readyAt || role !== "leader") return;
    const firstAdmin = group === ROOT_GROUP && !state.hasBegun ? keys?.founder : undefined;
    if (firstAdmin !== undefined && !consensus.canPropose) return;
    this.#readyAt = undefined;
    time.lead(ballot);
    this.#proposals.dropUnauthorized((origin, refusal) => replies.refuse(origin, refusal));
    this.order.onLeading(firstAdmin);
  }

  #batchOf(admitted: readonly Admitted[], stamp: Stamp): ProposedBatch {
    const origins: (Origin | undefined)[] = [];
    const commands: Command[] = [];
    const encoded: Uint8Array[] = [];
    for (const { origin, command, bytes } of admitted) {
      origins.push(origin);
      commands.push(command);
      encoded.push(bytes);
    }
    const { stampMs, wallMs, stampBallot, lagMs } = stamp;
    const startsTtl =
      lagMs !== undefined && commands.some(({ operation }) => expiringKeys(operation).length > 0);
    const batch = {
      stampMs,
      wallMs,
      stampBallot,
      ...(startsTtl && { lagMs }),
      commands,
      ...this.#bindingsOf(admitted),
      ...raisedVersion(this.#context, commands),
      ...sourcesOf(admitted),
    };
    const extraBytes = totalExtraBytes(admitted);
    const expiryBytes = admitted.reduce((sum, one) => sum + (one.expiryBytes ?? 0), 0);
    const proposed = { batch, origins, bytes: encodeBatch(batch, encoded), extraBytes, expiryBytes };
    return this.voteSharing.allows(proposed) ? { ...proposed, sharesVote: true } : proposed;
  }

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

/** The load of this node, which admission checks besides the command. */
export interface Load {
  /** The command's size as received, including unknown fields. */
  readonly commandBytes: number;
  /** The current cluster time. */
  readonly timeMs: number;
  /** Whether the queue or the apply buffer is full. */
  readonly isFull: boolean;
  readonly principals: number;
  /** The version under which the command would be executed. */
  readonly clusterVersion: ClusterVersion;
  /** Why the command is refused for lack of disk space, if it is. */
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
  if (load.isFull)
    return failure("overloaded", "not_applied", "the leader has too many pending writes; try again later");
  if (load.noSpace !== undefined) return load.noSpace;
  if (load.principals >= PRINCIPALS_MAX && operation.kind === "principal-create") {
    return badRequest(
      `the cluster has reached its limit of ${PRINCIPALS_MAX} principals; revoke unused ones`,
    );
  }
  return undefined;
}
