import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { ClusterVersion } from "../../../core/base/cluster-version.ts";
import { type Failure, failure } from "../../../core/base/errors.ts";
import type { Slot } from "../../../core/base/ids.ts";
import {
  BATCH_COMMANDS_MAX,
  OVERLAY_BYTES_MAX,
  ROOT_STAMP_MS,
  SLOT_BYTES_MAX,
  SLOT_KEYS_MAX,
} from "../../../core/base/limits.ts";
import { keyTagOf } from "../../../core/kv/access/certified.ts";
import type { Principal } from "../../../core/kv/access/principal.ts";
import { isPermanentAdmin } from "../../../core/kv/access/principal.ts";
import { encodeNotes } from "../../../core/kv/audit/entry.ts";
import { installationAct } from "../../../core/kv/audit/withdrawals.ts";
import { changedKeysMax, type Operation } from "../../../core/kv/command.ts";
import type { NodeKeys } from "../base/node-keys.ts";
import type { Compaction } from "../history/compaction.ts";
import type { PeerDisks } from "../members/peer-disks.ts";
import type { PeerLinks } from "../members/peer-links.ts";
import { futureReason } from "../reads/time-reads.ts";
import type { AuditNotes } from "../replica/audit-notes.ts";
import type { Stamp } from "../replica/cluster-clock.ts";
import type { GroupBase } from "../replica/context.ts";
import type { Replies } from "../replies/replies.ts";
import type { MemberSpace } from "../space/member-space.ts";
import type { Space } from "../space/space.ts";
import { ClockWatch } from "./clock-watch.ts";
import { Compactor } from "./compactor.ts";
import { Deletes, expiryBrake } from "./deletes.ts";
import { isExecuted, OwnRequests } from "./encoded-command.ts";
import { EtcdUpkeep } from "./etcd-upkeep.ts";
import { withOwnLeases } from "./own-leases.ts";
import type { Admitted, Proposals } from "./proposals.ts";
import { usableVersion } from "./upgrade.ts";

/** The minimum interval between empty batches. */
const EMPTY_BATCH_MS = 100;

/** The commands of one batch. */
type Proposal = readonly Admitted[];

/**
 * A `filler` has no client commands: it advances cluster time, expires keys, or takes a step of a range delete. The commands of a
 * `crowded` batch reserve most of the keys that a slot may change, and expiry gets only the rest.
 */
type BatchKind = "filler" | "crowded" | "ordinary";

const OVERSIZED = failure(
  "too_large",
  "not_applied",
  `the values that the request reads and rewrites would take more than ${SLOT_BYTES_MAX / 2 ** 20} MiB of memory; split it into several`,
);

/** It only queries the compacted revision. */
const NO_CHANGE: Operation = { kind: "compact", revision: 0 };

interface Context
  extends Pick<
    GroupBase,
    | "alarms"
    | "clock"
    | "consensus"
    | "group"
    | "groupRoster"
    | "homeState"
    | "log"
    | "options"
    | "random"
    | "roster"
    | "self"
    | "state"
    | "storage"
    | "time"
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
 * Decides what a leader proposes next. The first of these that is due takes the slot:
 *
 * 1. the bootstrap of a new cluster;
 * 2. an audit entry about a wrong wall clock;
 * 3. a filler, for the next step of a large range delete, or for expiries that the commands leave no room for;
 * 4. the queued commands: client writes, compactions and maintenance for etcd clients;
 * 5. a filler, to advance cluster time.
 */
export class ProposalOrder {
  readonly compactor: Compactor;
  readonly deletes: Deletes;
  readonly #context: Context;
  readonly #proposals: Proposals;
  readonly #clockWatch: ClockWatch;
  readonly #etcd: EtcdUpkeep;
  readonly #ownRequests: OwnRequests;
  readonly #emptyBatches = new EmptyBatchPacer();
  #lastBatch: BatchKind = "ordinary";
  /** These form the very first batch, so a later leader finds all of them applied, or none. */
  #bootstrap: Operation[] = [];
  /** The latest wall-clock time that a read waits for. */
  #awaitedMs: number | undefined;

  constructor(context: Context) {
    this.#context = context;
    this.#proposals = context.proposals;
    this.compactor = new Compactor(context);
    this.deletes = new Deletes(context);
    this.#clockWatch = new ClockWatch(context);
    this.#etcd = new EtcdUpkeep(context);
    this.#ownRequests = new OwnRequests(context.random);
  }

  /** The caller must propose the result, with this stamp. */
  next({ stampMs, stampBallot }: Stamp): Proposal | undefined {
    // After a move to a higher ballot, the recovered slots may still set the clock back.
    if (stampBallot !== this.#context.consensus.view.ballot) return undefined;
    this.deletes.begin(stampMs);
    const [proposal, limit] = [this.#due(stampMs), this.deletes.expiryLimit];
    if (proposal === undefined || limit === undefined) return proposal;
    return [...proposal, this.#ownCommand(expiryBrake(limit))];
  }

  #due(stampMs: number): Proposal | undefined {
    if (this.#bootstrap.length > 0) return this.#internal(this.#bootstrap.splice(0));
    const isClearing = this.#isClearingDue();
    const hasCommands = this.#proposals.queued > 0;
    const isDue = isClearing || hasCommands || this.#isFillerDue(stampMs);
    const note = this.#clockWatch.next(isDue);
    if (note !== undefined) return this.#internal([note]);
    if (isClearing || this.#isExpiryCrowdedOut(stampMs)) return this.#filler();
    if (hasCommands) return this.#queued();
    return isDue ? this.#filler() : undefined;
  }

  onProposed(slot: Slot): void {
    this.deletes.onProposed(slot);
    if (this.#lastBatch === "filler") this.#emptyBatches.proposed(slot, this.#context.clock.nowMs());
  }

  /** Call when a new leader has applied its log. With `firstAdmin`, it bootstraps the cluster. */
  onLeading(firstAdmin: NodeKeys["founder"]): void {
    const { principals, revision, clusterVersion } = this.#context.state.machine;
    this.#etcd.onLeading();
    this.#clockWatch.onLeading();
    if (firstAdmin === undefined) return;
    this.#bootstrap = bootstrapOperations(firstAdmin, principals.get(firstAdmin.id));
    // A cluster that starts empty has the id of its node files, which identifies them well enough.
    if (revision > 0) this.#bootstrap.push(installationNote(firstAdmin.verifier, clusterVersion));
  }

  stopLeading(): void {
    this.#emptyBatches.forget();
    this.deletes.stopLeading();
    this.#bootstrap = [];
  }

  /** Queues the maintenance that etcd clients need. */
  queueUpkeep(): void {
    for (let due = this.#etcd.next(); due !== undefined; due = this.#etcd.next())
      this.#proposals.enqueue(this.#ownCommand(due));
  }

  /** Queues an internal compaction, unless the queue is full. */
  compactTo(revision: number): void {
    if (!this.#proposals.isFull) this.#proposals.enqueue(this.#ownCommand({ kind: "compact", revision }));
  }

  /** See `Writes.passTime`. */
  passTime(atMs: number): Failure | undefined {
    const refusal = futureReason(atMs, this.#context.clock.wallMs());
    if (refusal === undefined) this.#awaitedMs = Math.max(atMs, this.#awaitedMs ?? 0);
    return refusal;
  }

  /** Every batch without commands takes a step of a range delete. While that must wait, the filler has a command that does nothing. */
  #filler(): Proposal {
    this.#lastBatch = "filler";
    if (this.deletes.isAwaiting || this.deletes.isStepPostponed) return [this.#ownCommand(NO_CHANGE)];
    this.deletes.addStep();
    return [];
  }

  #queued(): Proposal | undefined {
    const { machine, sizeOf } = this.#context.state;
    // The last place in a batch is kept for the command that limits expiry.
    const commandsMax = BATCH_COMMANDS_MAX - (this.deletes.expiryLimit === undefined ? 0 : 1);
    const mustWait = (operation: Operation, index = 0): boolean =>
      index >= commandsMax || this.deletes.mustWait(operation);
    this.#proposals.advanceRenewals(mustWait);
    const { batch: taken, oversized } = this.#proposals.takeBatch(sizeOf, mustWait);
    if (oversized !== undefined) {
      // Its first attempt may have made the values larger. A retry only fetches the result.
      if (isExecuted(oversized, machine)) return this.#batch([withOwnLeases(oversized, machine)]);
      this.#refuse(oversized, OVERSIZED);
      return this.#queued();
    }
    const batch: Admitted[] = [];
    for (const one of taken) {
      const fitted = this.deletes.add(this.compactor.limited(one));
      if ("code" in fitted) this.#refuse(one, fitted);
      else batch.push(withOwnLeases(fitted, machine));
    }
    // A refusal may have taken a long scan, so the rest of the queue waits for the next iteration.
    return batch.length > 0 ? this.#batch(batch) : undefined;
  }

  #batch(commands: Proposal): Proposal {
    const keys = commands.reduce((sum, { command }) => sum + changedKeysMax(command.operation), 0);
    this.#lastBatch = keys > SLOT_KEYS_MAX / 2 ? "crowded" : "ordinary";
    return commands;
  }

  #refuse({ origin }: Admitted, refusal: Failure): void {
    if (origin !== undefined) this.#context.replies.refuse(origin, refusal);
  }

  #internal(operations: readonly Operation[]): Proposal {
    return this.#batch(operations.map((operation) => this.#ownCommand(operation)));
  }

  /** An internal command, which needs no reply. */
  #ownCommand(operation: Operation): Admitted {
    return { origin: undefined, ...this.#ownRequests.make(operation, this.#context.time.timeMs) };
  }

  /** A filler takes the next step of a large range delete. One is in progress at a time, and waiting writes come in between. */
  #isClearingDue(): boolean {
    const { state } = this.#context;
    if (state.machine.clearings.length === 0 || !this.#emptyBatches.isApplied(state.applied)) return false;
    if (this.deletes.isAwaiting) return false;
    // A single node has applied a step by the time it may propose again.
    if (this.#lastBatch === "filler" && this.#proposals.queued > 0) return false;
    // The other half of the memory stays free for those writes.
    return state.space.unflushedBytes < OVERLAY_BYTES_MAX / 2 && !this.deletes.isStepPostponed;
  }

  #isExpiryCrowdedOut(stampMs: number): boolean {
    const { clock, state } = this.#context;
    if (
      this.#lastBatch !== "crowded" ||
      this.deletes.expiryLimit === 0 ||
      stampMs < (state.machine.expiries.first?.atMs ?? Number.POSITIVE_INFINITY)
    )
      return false;
    return this.#emptyBatches.isTime(clock.nowMs(), state.applied);
  }

  /** Whether a filler is needed to advance cluster time for an expiry, to finish an upgrade, or to serve a read. */
  #isFillerDue(stampMs: number): boolean {
    const { clock, state, consensus } = this.#context;
    if (!this.#emptyBatches.isTime(clock.nowMs(), state.applied)) return false;
    // Record an upgrade now, so that older nodes are refused.
    if (usableVersion(this.#context) > state.machine.clusterVersion) return true;
    // A restored group supports point-in-time reads only from its first batch on.
    if (!state.machine.hasBegun) return true;
    if (this.#isTimeAwaited()) return true;
    const { ownedShards, timeMs: stampedMs, dueMs, expiryDueMs, stampBallot } = state.machine;
    // The other groups use this leader's clock only once it has stamped a batch.
    const isStampDue = stampBallot !== consensus.view.ballot || stampMs >= stampedMs + ROOT_STAMP_MS;
    if (ownedShards.map.groups.length > 0 && isStampDue) return true;
    if (this.deletes.expiryLimit === 0) return false;
    if (clock.wallMs() >= state.machine.principals.firstExpiry.wallMs) return true;
    // A new cluster's time starts with its first leader. Until then, clients use any node's wall clock.
    return stampedMs === 0 || stampMs >= (this.deletes.isStepPostponed ? expiryDueMs : dueMs);
  }

  #isTimeAwaited(): boolean {
    const atMs = this.#awaitedMs;
    if (atMs === undefined) return false;
    // A clock that was set back may take a long time to catch up.
    if (
      this.#context.state.machine.hasPassed(atMs) ||
      futureReason(atMs, this.#context.clock.wallMs()) !== undefined
    )
      this.#awaitedMs = undefined;
    return this.#awaitedMs !== undefined;
  }
}

/** Makes the bootstrap principal an admin. A restored cluster may have one of that name: its key is lost, but all else stays. */
function bootstrapOperations(
  { id, verifier }: NonNullable<NodeKeys["founder"]>,
  present: Principal | undefined,
): Operation[] {
  if (present !== undefined && isPermanentAdmin(present))
    return [{ kind: "principal-rotate", id, verifier, graceMs: 0 }];
  const create: Operation = { kind: "principal-create", id, role: "admin", prefix: EMPTY_BYTES, verifier };
  return present === undefined ? [create] : [{ kind: "principal-revoke", id }, create];
}

function installationNote(verifier: Uint8Array, version: ClusterVersion): Operation {
  const note = { ...installationAct(keyTagOf(verifier)), who: "", source: "", wallMs: 0 };
  return { kind: "audit-note", notes: encodeNotes(version, [note]) };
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
