import { assert } from "../base/assert.ts";
import {
  CLUSTER_0_2,
  CLUSTER_0_3,
  type ClusterVersion,
  hasRule,
  laterVersion,
} from "../base/cluster-version.ts";
import { failure } from "../base/errors.ts";
import type { GroupId } from "../base/ids.ts";
import { BALLOT_ZERO, type Ballot, ROOT_GROUP, type Slot } from "../base/ids.ts";
import { DEFAULT_LEADER_POLICY, isDefaultPolicy, type LeaderPolicy } from "../base/leader-policy.ts";
import { SLOT_BYTES_MAX, SLOT_KEYS_MAX } from "../base/limits.ts";
import type { Crypto } from "../base/seams.ts";
import { decodeShape } from "../base/shape.ts";
import type { Principal } from "./access/principal.ts";
import { hasExpired } from "./access/principal.ts";
import { Principals, type ReadonlyPrincipals } from "./access/principals.ts";
import type { AuditNote } from "./audit/entry.ts";
import { AuditTrail } from "./audit/trail.ts";
import type { Clearing } from "./clearings.ts";
import type { Batch, Command, FastBatch, Result } from "./command.ts";
import { CLIENT_BYTES, changedKeysMax, declarationOf, invalidIdentityReason } from "./command.ts";
import { Draft, type DraftReader, type DraftStart } from "./draft.ts";
import { type Binding, decodeBindings } from "./exactly-once/bindings.ts";
import type { Verdict } from "./exactly-once/exactly-once.ts";
import { ExactlyOnce } from "./exactly-once/exactly-once.ts";
import { EXECUTED_RECORDS } from "./exactly-once/executed-layout.ts";
import { Expiries } from "./expiries.ts";
import { canSucceed, FastPutSlot } from "./fast-path/fast-put-slot.ts";
import { ANONYMOUS, Authors } from "./history/authors.ts";
import type { FastChanges } from "./history/fast-puts.ts";
import { firstChangeFrom, nextWallMs } from "./history/revision-at.ts";
import type { Overlay } from "./memtable/overlay.ts";
import { firstUnusedAt } from "./operations/advance-revision.ts";
import { continueClearing } from "./operations/clear-range.ts";
import { execute, makeWay } from "./operations/execute.ts";
import { expireDue } from "./operations/expire.ts";
import { expirePrincipals } from "./operations/principal.ts";
import { type CommandOutcome, withoutLargeAnswer } from "./outcome.ts";
import { type MustPause, NEVER, type Pausable, runToEnd } from "./pausable.ts";
import { resultBytes } from "./result-memory.ts";
import { OwnedShards } from "./shards/owned-shards.ts";
import { writeRefusal } from "./shards/write-refusal.ts";
import { SideLog, type UnversionedRow } from "./side-log.ts";
import type { ExecutedRecord, Row, SlotEffects } from "./slot-effects.ts";
import type { ChangeReader, ExpiryRows, MachineMeta } from "./state.ts";

/** The state machine's recovered state: its metadata and all non-key rows. */
export interface RecoveredMachine extends ExpiryRows {
  readonly meta: MachineMeta;
  /** Sorted by slot. */
  executed(): Iterable<{ readonly slot: Slot; readonly records: readonly ExecutedRecord[] }>;
  principals(): Iterable<{ readonly id: string; readonly principal: Principal }>;
  /** Sorted by id. */
  audit(): Iterable<{ readonly id: number; readonly body: Uint8Array }>;
  /** Sorted by id. */
  side(): Iterable<{ readonly id: number; readonly body: Uint8Array }>;
}

type MachineReader = DraftReader & Pick<ChangeReader, "eventRows">;

export interface AppliedSlot {
  readonly effects: SlotEffects;
  /** One per command, in the batch's order. */
  readonly outcomes: readonly CommandOutcome[];
}

/**
 * A leader before 0.3.0 proposed the command, and its batch was recovered after the upgrade. Its sender has long
 * since retried, and without a binding the table would not recognize that.
 */
const UNBOUND: CommandOutcome = {
  kind: "failure",
  failure: failure("lost_leadership", "not_applied", "a leader of an earlier version proposed this request"),
};

/**
 * The replicated state machine. Applying the same slots in order produces identical rows and results on every node. It
 * reads the state through `reader`. The caller must make each slot's effects visible there before it applies the next
 * slot. Source: Schneider 1990, "Implementing fault-tolerant services using the state machine approach".
 */
export class Machine {
  /** The shards after the last applied slot. */
  readonly ownedShards: OwnedShards;
  readonly #reader: MachineReader;
  readonly #crypto: Pick<Crypto, "crc32">;
  readonly #executed: ExactlyOnce;
  readonly #expiries: Expiries;
  readonly #principals: Principals;
  readonly #audit: AuditTrail;
  readonly #sideLog: SideLog;
  #notes: AuditNote[] = [];
  readonly #authors: Authors;
  #lastSlot: Slot | undefined;
  #timeMs: number;
  #stampBallot: Ballot;
  #revision: number;
  #keyCount: number;
  #lastLeaseId: number;
  #compacted: number;
  #floor: number;
  #leaderLeaseMs: number;
  #leaderPolicy: LeaderPolicy;
  #clusterVersion: ClusterVersion;
  #wallMs: number;
  #sinceMs: number;
  #mustSkip: boolean;
  #clearings: readonly Clearing[];
  #lastClearingRevision: number;

  constructor(
    reader: MachineReader,
    recovered: RecoveredMachine,
    crypto: Pick<Crypto, "crc32">,
    group: GroupId = ROOT_GROUP,
  ) {
    this.ownedShards = new OwnedShards(group, recovered.meta.sharding);
    this.#reader = reader;
    this.#crypto = crypto;
    this.#executed = new ExactlyOnce(recovered.executed());
    this.#expiries = new Expiries(recovered);
    this.#principals = new Principals(recovered.principals());
    this.#audit = new AuditTrail(recovered.audit());
    this.#sideLog = new SideLog(recovered.side(), recovered.meta.compacted, group !== ROOT_GROUP);
    this.#timeMs = recovered.meta.timeMs;
    this.#stampBallot = recovered.meta.stampBallot;
    this.#revision = recovered.meta.revision;
    this.#keyCount = recovered.meta.keyCount;
    this.#lastLeaseId = recovered.meta.lastLeaseId;
    this.#compacted = recovered.meta.compacted;
    this.#floor = recovered.meta.floor ?? 0;
    this.#leaderLeaseMs = recovered.meta.leaderLeaseMs;
    this.#leaderPolicy = recovered.meta.leaderPolicy ?? DEFAULT_LEADER_POLICY;
    this.#clusterVersion = recovered.meta.clusterVersion ?? CLUSTER_0_2;
    this.#wallMs = recovered.meta.wall?.lastMs ?? 0;
    this.#sinceMs = recovered.meta.wall?.sinceMs ?? 0;
    this.#mustSkip = recovered.meta.mustSkip === true;
    this.#clearings = recovered.meta.clearings ?? [];
    this.#lastClearingRevision = this.#revision;
    this.#authors = new Authors(recovered.meta.authors);
  }

  /** Cluster time after the last applied slot, ms. */
  get timeMs(): number {
    return this.#timeMs;
  }

  /** The wall-clock time of the last applied batch, in ms since 1970. It decreases only on a reset, and is 0 until the upgrade. */
  get wallMs(): number {
    return this.#wallMs;
  }

  /** The earliest wall-clock time at which the store can be read. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  /** Whether all changes up to this wall-clock time are applied, so any future change is stamped later. */
  hasPassed(wallMs: number): boolean {
    return this.#wallMs > wallMs && this.hasBegun;
  }

  get authors(): Pick<Authors, "named"> {
    return this.#authors;
  }

  /** The store's revision: that of the last change, unless it was advanced since. */
  get revision(): number {
    return this.#revision;
  }

  /** The highest compacted revision, or 0 if nothing is compacted. */
  get compacted(): number {
    return this.#compacted;
  }

  /** etcd API clients may not read below this revision. */
  get floor(): number {
    return this.#floor;
  }

  /** Leader lease duration in ms; 0 if disabled. */
  get leaderLeaseMs(): number {
    return this.#leaderLeaseMs;
  }

  /** Replaced with a new object whenever the operator sets it, even to the same values. */
  get leaderPolicy(): LeaderPolicy {
    return this.#leaderPolicy;
  }

  /** Whether any batch was applied since the cluster was bootstrapped or restored. */
  get hasBegun(): boolean {
    return this.#stampBallot !== BALLOT_ZERO;
  }

  /** The highest ballot under which an applied batch was stamped. */
  get stampBallot(): Ballot {
    return this.#stampBallot;
  }

  /** Whether the revision may still be below one that clients observed before a restore. */
  get mustSkip(): boolean {
    return this.#mustSkip;
  }

  /** Whether a range delete may have been in progress at this revision or later. It is assumed for the time before a restart. */
  mayHaveClearedSince(revision: number): boolean {
    return this.#clearings.length > 0 || revision <= this.#lastClearingRevision;
  }

  /** Unfinished range deletes. */
  get clearings(): readonly Clearing[] {
    return this.#clearings;
  }

  get clusterVersion(): ClusterVersion {
    return this.#clusterVersion;
  }

  /** Whether request ids are scoped to their principals. */
  #usesBindings(): boolean {
    return hasRule(this.#clusterVersion, "bound-requests");
  }

  /** The number of keys. */
  get keyCount(): number {
    return this.#keyCount;
  }

  /** Number of results retained for retries. */
  get tableSize(): number {
    return this.#executed.size;
  }

  /** The exactly-once table, for shard moves and admission to read. */
  get executed(): Pick<ExactlyOnce, "rowsFrom" | "holds" | "has" | "bytes"> {
    return this.#executed;
  }

  /** Leases and key expiries as of the last applied slot. */
  get expiries(): Omit<
    Expiries,
    `set${string}` | `take${string}` | "touch" | "postponeLeases" | "removeLease" | "suspendFirst" | "resume"
  > {
    return this.#expiries;
  }

  /** The principals after the last applied slot. */
  get principals(): ReadonlyPrincipals {
    return this.#principals;
  }

  /** The audit trail. It is empty outside of the root group. */
  get audit(): Pick<AuditTrail, "newestFirst" | "limit" | "dropped" | "uncertainties"> {
    return this.#audit;
  }

  /** Outside the root group, it records only key TTLs. */
  get sideLog(): Pick<SideLog, "page" | "backupUntilMs" | "watched" | "holds"> {
    return this.#sideLog;
  }

  /** Audit notes from the last slot of a non-root group, to be recorded by the root group. */
  get notes(): readonly AuditNote[] {
    return this.#notes;
  }

  /** The cluster time at which a key, lease, principal or stored result is next due for removal; infinite if none is. */
  get dueMs(): number {
    return this.#clearings.length > 0 ? this.#timeMs : this.expiryDueMs;
  }

  /** Like `dueMs`, but ignores unfinished range deletes. */
  get expiryDueMs(): number {
    const keyMs = this.#expiries.first?.atMs ?? Number.POSITIVE_INFINITY;
    return Math.min(this.#executed.dueMs, keyMs, this.#principals.firstExpiry.timeMs);
  }

  /** A state migrated from etcd has leases before cluster time starts. Their TTLs count from the first batch. */
  #isBeforeTime(): boolean {
    return !this.hasBegun && this.#timeMs === 0;
  }

  /** Executes a batch. Slots must be applied in order, without gaps (I14). */
  apply(slot: Slot, batch: Batch): AppliedSlot {
    return runToEnd(this.applying(slot, batch, NEVER));
  }

  /** Like `apply`. While paused, the slot is only partially applied, so reads must not be served. */
  *applying(slot: Slot, batch: Batch, mustPause: MustPause): Pausable<AppliedSlot> {
    const { hasBegun } = this;
    const mustPostpone = this.#isBeforeTime() && hasRule(this.#clusterVersion, "postponed-leases");
    this.#advance(slot);
    this.#stamp(batch);
    if (mustPostpone) this.#expiries.postponeLeases(this.#timeMs);
    const start: DraftStart = {
      revision: this.#revision,
      keyCount: this.#keyCount,
      lastLeaseId: this.#lastLeaseId,
      compacted: this.#compacted,
      floor: this.#floor,
      clearings: this.#clearings,
      leaderLeaseMs: this.#leaderLeaseMs,
      leaderPolicy: this.#leaderPolicy,
      timeMs: this.#timeMs,
      ttlStartMs: this.#ttlStartMs(batch),
      wallMs: this.#wallMs,
      leaderMs: nextWallMs(0, batch.wallMs),
      authors: this.#authors,
      expiries: this.#expiries,
      principals: this.#principals,
      audit: this.#audit,
      sideLog: this.#sideLog,
      ownedShards: this.ownedShards,
      clusterVersion: this.#clusterVersion,
      // The first admin may write before the first batch creates it, so its name must not change then. The time is
      // added because a restored cluster keeps its principals, but restarts slot numbering.
      serial: this.#usesBindings() && hasBegun ? slot + this.#timeMs : undefined,
      inheritResults: (records) => this.#inherit(slot, records),
      mustPause,
    };
    const draft = new Draft(this.#reader, start, batch.commands.length);
    // Expire first, so that no command in the slot sees an expired key.
    expirePrincipals(draft);
    if (this.#expiries.first !== undefined) yield* expireDue(draft, SLOT_KEYS_MAX - keysChangedMax(batch));
    // Only empty batches run this step, so that it never delays a command in the same slot.
    if (batch.commands.length === 0) yield* continueClearing(draft);
    const outcomes: CommandOutcome[] = [];
    let answerBytes = 0;
    const bindings = this.#bindingsOf(batch, batch.commands);
    const isUnbound = this.#usesBindings() && bindings.length === 0;
    for (const command of batch.commands) {
      const source = hasRule(this.#clusterVersion, "audit-trail")
        ? batch.sources?.[outcomes.length]
        : undefined;
      const outcome = isUnbound
        ? UNBOUND
        : yield* this.#answer(slot, command, draft, bindings[outcomes.length]);
      if (source && outcome.kind === "result" && !outcome.repeated)
        this.#note(command, outcome.result, source, draft);
      answerBytes += outcome.kind === "result" ? resultBytes(outcome.result) : 0;
      // A leader before 0.13.0 put any number of answers into a slot.
      outcomes.push(answerBytes > SLOT_BYTES_MAX ? withoutLargeAnswer(outcome) : outcome);
      if (mustPause()) yield;
    }
    assert(draft.revision >= this.#revision, "I22: the revision never falls");
    assert(draft.compacted >= this.#compacted, "I22: compacted history does not return");
    assert(draft.lastLeaseId >= this.#lastLeaseId, "a lease id is assigned only once");
    this.#revision = draft.revision;
    this.#keyCount = draft.keyCount;
    this.#lastLeaseId = draft.lastLeaseId;
    this.#wallMs = draft.wallMs;
    this.#compact(draft.compacted);
    // After a time reset, the history starts at the new time.
    this.#sinceMs = Math.min(this.#sinceMs, this.#wallMs);
    this.#floor = draft.floor;
    if (this.#clearings.length > 0) this.#lastClearingRevision = this.#revision;
    this.#clearings = draft.clearings;
    this.#leaderLeaseMs = draft.leaderLeaseMs;
    this.#leaderPolicy = draft.leaderPolicy;
    return { effects: this.#effects(slot, draft.rows()), outcomes };
  }

  /**
   * Like `apply`, but writes key changes directly to the overlay, which must be the machine's reader. Returns undefined
   * without side effects unless the slot needs only puts that cannot fail.
   */
  applyFast(slot: Slot, batch: FastBatch, overlay: Overlay): AppliedSlot | undefined {
    const expiryMs = this.#expiries.first?.atMs ?? Number.POSITIVE_INFINITY;
    const timeMs = Math.max(this.#timeMs, batch.stampMs);
    if (expiryMs <= timeMs || this.#clearings.length > 0) return undefined;
    if (hasExpired(this.#principals.firstExpiry, timeMs, batch.wallMs)) return undefined;
    if (
      !canSucceed(batch, this.ownedShards, this.#expiries) ||
      (this.#usesBindings() && batch.bindings === undefined)
    )
      return undefined;
    this.#advance(slot);
    this.#stamp(batch);
    const fast = new FastPutSlot(batch, overlay, {
      slot,
      timeMs: this.#timeMs,
      wallMs: this.#wallMs,
      authors: this.#authors,
      revision: this.#revision,
      compacted: this.#compacted,
      crypto: this.#crypto,
      executed: this.#executed,
      ownedShards: this.ownedShards,
      bindings: this.#bindingsOf(batch, batch.puts),
    });
    const outcomes = fast.run();
    assert(outcomes.length === batch.puts.length, "I20: each command has an outcome");
    assert(fast.addedKeys <= fast.revision - this.#revision, "I22: each put takes a revision");
    this.#revision = fast.revision;
    this.#keyCount += fast.addedKeys;
    return {
      effects: this.#effects(slot, fast.rows, { view: batch.view, changes: fast.changes }),
      outcomes,
    };
  }

  /** Applies a slot that has no batch. */
  applyNoop(slot: Slot): AppliedSlot {
    this.#advance(slot);
    return { effects: this.#effects(slot, []), outcomes: [] };
  }

  #advance(slot: Slot): void {
    const isNext = this.#lastSlot === undefined || slot === this.#lastSlot + 1;
    assert(isNext, "I14: slots are applied in order, without a gap");
    this.#lastSlot = slot;
    if (this.#notes.length > 0) this.#notes = [];
  }

  #stamp({ stampMs, wallMs, stampBallot, clusterVersion }: Batch | FastBatch): void {
    this.#clusterVersion = laterVersion(this.#clusterVersion, clusterVersion);
    if (hasRule(this.#clusterVersion, "timed-changes")) this.#followWall(wallMs);
    if (this.#mustSkip) this.#skipTo(firstUnusedAt(wallMs, this.#revision, this.#clusterVersion));
    // A lower timestamp is valid, because a new leader's clock may be behind. A stale leader's batch that is recovered
    // after its successor's may be ahead. Its timestamp is ignored, or leases granted since would expire early.
    if (stampBallot >= this.#stampBallot) this.#timeMs = Math.max(this.#timeMs, stampMs);
    if (stampBallot > this.#stampBallot) this.#stampBallot = stampBallot;
  }

  /**
   * The root group's next leader continues from `timeMs`. That of a shard group takes its time from the root group, so a
   * TTL that counted from before an ignored timestamp would end early.
   */
  #ttlStartMs({ stampMs, lagMs = 0 }: Batch): number {
    const isBorrowed =
      this.ownedShards.group !== ROOT_GROUP && hasRule(this.#clusterVersion, "ttl-from-stamp");
    return isBorrowed ? Math.max(this.#timeMs, stampMs + lagMs) : this.#timeMs;
  }

  /** The revision itself is not compacted, so that clients can watch from it. */
  #skipTo(unused: number): void {
    this.#revision = Math.max(this.#revision, unused);
    this.#compacted = this.#revision - 1;
    this.#lastLeaseId = Math.max(this.#lastLeaseId, this.#revision);
    this.#mustSkip = false;
  }

  #followWall(leaderMs: number): void {
    // There are no timestamps before the upgrade, and a restored cluster has no history.
    const isFirst = this.#wallMs === 0 || !this.hasBegun;
    this.#wallMs = nextWallMs(this.#wallMs, leaderMs);
    if (isFirst) this.#sinceMs = this.#wallMs;
  }

  /** The history now begins at the time of this revision. A revision without changes takes the time of the next one. */
  #compact(revision: number): void {
    if (revision > this.#compacted && this.#wallMs > 0) {
      const change = firstChangeFrom(this.#reader, revision);
      this.#sinceMs = Math.max(this.#sinceMs, change === undefined ? this.#wallMs : (change.wallMs ?? 0));
    }
    this.#compacted = revision;
  }

  /** Bindings count only from the rule `bound-requests` on. */
  #bindingsOf({ bindings }: Batch | FastBatch, commands: readonly Pick<Command, "identity">[]): Binding[] {
    return this.#usesBindings() && bindings !== undefined ? decodeBindings(bindings, commands) : [];
  }

  *#answer(
    slot: Slot,
    command: Command,
    draft: Draft,
    binding: Binding | undefined,
  ): Pausable<CommandOutcome> {
    const { identity } = command;
    const wrongIdentity = invalidIdentityReason(identity);
    if (wrongIdentity !== undefined) return { kind: "failure", failure: wrongIdentity };
    draft.author = binding?.author ?? ANONYMOUS;
    // These steps are idempotent, and a retry must return the current status of the shard move.
    if (command.operation.kind === "move-step") return yield* execute(command.operation, draft);
    const checksum = (): number => this.#crypto.crc32(command.payload);
    const timeMs = this.#timeMs;
    const verdict = this.#executed.examine(identity, checksum, timeMs, binding);
    // Without the shard, only a stored result may be returned: another group may have executed the request.
    const refusal = isRepeat(verdict)
      ? undefined
      : writeRefusal(this.ownedShards, command.operation, this.#clusterVersion);
    if (refusal !== undefined) return { kind: "failure", failure: refusal };
    if (verdict.kind === "answered") return verdict.outcome;
    const blocked = draft.clearings.length === 0 ? undefined : yield* makeWay(command.operation, draft);
    if (blocked !== undefined) return { kind: "failure", failure: blocked };
    const outcome = yield* execute(command.operation, draft);
    const payloadHash = binding?.fingerprint ?? checksum();
    this.#executed.record(slot, verdict.history, { identity, payloadHash, timeMs, outcome });
    return outcome;
  }

  #note({ operation }: Command, result: Result, source: string, { author, wallMs }: Draft): void {
    const { group } = this.ownedShards;
    for (const act of declarationOf(operation).acts?.(operation, result) ?? []) {
      const note = { ...act, who: author.kind === "principal" ? author.id : "", source, wallMs };
      if (group === ROOT_GROUP) this.#audit.add(note);
      else if (act.deleted) this.#notes.push({ ...note, deleted: { ...act.deleted, revision: 0 } });
      else this.#notes.push({ ...note, detail: `${act.detail} in group ${group}` });
    }
  }

  #inherit(slot: Slot, bytes: Uint8Array): boolean {
    const records = decodeShape(EXECUTED_RECORDS, bytes);
    if (
      typeof records === "string" ||
      records.some(
        ({ client, sequence, acknowledged }) => client.length < CLIENT_BYTES || acknowledged >= sequence,
      )
    )
      return false;
    // A record bound to a principal matches only requests that are also bound.
    if (records.some(({ payloadHash }) => typeof payloadHash === "string"))
      this.#clusterVersion = laterVersion(this.#clusterVersion, CLUSTER_0_3);
    for (const record of records) this.#executed.inherit(slot, record, this.#timeMs);
    return true;
  }

  /** Appends the slot's remaining rows to `rows`, which already contains the key and history rows. */
  #effects(slot: Slot, rows: Row[], fast?: FastChanges): SlotEffects {
    const records = this.#executed.closeSlot();
    if (records !== undefined) rows.push({ table: "executed", slot, records });
    for (const dropped of this.#executed.dropRows(this.#timeMs)) {
      rows.push({ table: "executed", slot: dropped, records: undefined });
    }
    for (const row of this.#expiries.takeRows()) rows.push(row);
    const unversioned: UnversionedRow[] = [
      ...this.#principals.takeRows(),
      ...this.#audit.takeRows(this.#clusterVersion),
    ];
    for (const row of unversioned) rows.push(row);
    for (const row of this.#expiries.takeNotableRows()) unversioned.push(row);
    const end = { revision: this.#revision, wallMs: this.#wallMs, timeMs: Math.floor(this.#timeMs) };
    const isEarly = this.ownedShards.group !== ROOT_GROUP && hasRule(this.#clusterVersion, "early-side-logs");
    for (const row of this.#sideLog.closeSlot(unversioned, end, this.#compacted, isEarly)) rows.push(row);
    assert(this.#compacted <= this.#revision, "I22: compaction never passes the current revision");
    const authors = this.#authors.encoded;
    const meta: MachineMeta = {
      revision: this.#revision,
      timeMs: this.#timeMs,
      stampBallot: this.#stampBallot,
      keyCount: this.#keyCount,
      expiryCount: this.#expiries.keyCount,
      leaseCount: this.#expiries.leaseCount,
      lastLeaseId: this.#lastLeaseId,
      ...this.#principals.meta,
      compacted: this.#compacted,
      leaderLeaseMs: this.#leaderLeaseMs,
      ...(hasRule(this.#clusterVersion, "stored-version") && { clusterVersion: this.#clusterVersion }),
      ...(this.#floor > 0 && { floor: this.#floor }),
      ...(this.#wallMs > 0 && { wall: { sinceMs: this.#sinceMs, lastMs: this.#wallMs } }),
      ...(authors && { authors }),
      ...(this.#mustSkip && { mustSkip: true }),
      ...(!isDefaultPolicy(this.#leaderPolicy) && { leaderPolicy: this.#leaderPolicy }),
      ...(this.#clearings.length > 0 && { clearings: this.#clearings }),
    };
    const sharding = this.ownedShards.encoded;
    return { slot, fast, rows, meta: sharding === undefined ? meta : { ...meta, sharding } };
  }
}

function isRepeat(verdict: Verdict): boolean {
  if (verdict.kind !== "answered") return false;
  return verdict.outcome.kind === "result" || verdict.outcome.failure.repeated === true;
}

function keysChangedMax(batch: Batch): number {
  let keys = 0;
  for (const { operation } of batch.commands) keys += changedKeysMax(operation);
  return keys;
}
