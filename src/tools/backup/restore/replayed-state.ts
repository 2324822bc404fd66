import { createHash } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { compareBytes, equalBytes } from "../../../core/base/bytes.ts";
import { CLUSTER_0_2, hasRule } from "../../../core/base/cluster-version.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { TTL_MS_MIN } from "../../../core/base/limits.ts";
import { decodeShape } from "../../../core/base/shape.ts";
import { keyTagOf, passwordTagOf } from "../../../core/kv/access/certified.ts";
import { isPrincipalRow, Principals, principalsMeta } from "../../../core/kv/access/principals.ts";
import { AUDIT_ENTRY, rowAt } from "../../../core/kv/audit/entry.ts";
import { BRIEF_TTL_MS } from "../../../core/kv/expiries.ts";
import type { KeyInterval, KeyRecord } from "../../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../../core/kv/key-text.ts";
import { backupsRow, changedRow, type SideEntry } from "../../../core/kv/side-log.ts";
import type { Row } from "../../../core/kv/slot-effects.ts";
import type { Expiry, Lease, StateRow } from "../../../core/kv/state.ts";
import { watchedByName } from "../../../core/kv/watched-backups.ts";
import type { RangeItem } from "../../../core/wire/reply-messages.ts";
import { type RowTable, readLeaseId, readUserKey, userKey } from "../../../node/storage/format/schema.ts";
import type { StoredRow } from "../../../node/storage/format/snapshot-chunks.ts";
import { stateOperation } from "../../../node/storage/format/state-operation.ts";
import { visibleRow } from "../../../node/storage/format/visible-row.ts";
import { JoinedRows } from "../../../node/storage/offline/offline-join.ts";
import type { SnapshotManifest } from "../../../node/storage/snapshot.ts";
import { openSnapshotSource } from "../../../node/storage/snapshots/snapshot-source.ts";
import { PAST_TABLES } from "../../../node/storage/state/initial-state.ts";
import { local } from "../../../system/files/whole-file.ts";
import { requireEngine } from "../../../system/io/lmdb-engine.ts";
import { collectSpentBuffers } from "../../../system/io/spent-buffers.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { type BackupRecord, principalTag } from "../format/backup-record.ts";
import { type Block, blocksIn, type SavedChange } from "../format/change-file.ts";
import { type Reading, withContent } from "../format/file-content.ts";
import { type RowSource, type SeekableSink, writeRows } from "../snapshot/snapshot-job.ts";
import { cutOf } from "./cut.ts";
import { type RestorePlan, restorePointMsOf } from "./restore-plan.ts";

const crypto = new SystemCrypto();

export interface Replaying extends Reading {
  /** A temporary directory, which needs space for the keys. */
  readonly scratch: string;
  /** Only these keys are kept; by default all. */
  readonly interval?: KeyInterval;
}

interface Revocations {
  readonly withoutRevoked?: boolean;
  /** Principals that count as revoked because they have lost permissions. */
  readonly reduced?: readonly string[];
}

/** A state as a snapshot. Read or write it before the state is closed. */
export interface RestoredSnapshot extends RowSource {
  writeTo(sink: SeekableSink): Promise<SnapshotManifest>;
  /** The principals that were revoked, had their key rotated or lost permissions after the restore point. */
  readonly revoked: readonly string[];
  /** Whether the snapshot has them. */
  readonly hasRevoked: boolean;
  /** How many of the cluster's last principals the snapshot lacks. */
  readonly lacking: number;
}

/** A full backup with later changes applied to it, in a temporary directory. Its memory grows only with leases and TTLs. */
export class ReplayedState {
  readonly #replaying: Replaying;
  readonly #path: string;
  readonly #rows: JoinedRows;
  readonly #base: SnapshotManifest;
  /** The cluster time of the restore point. */
  readonly #nowMs: number;
  /** False if the cluster had no side log. Its leases are then inferred from the puts. */
  readonly #hasSideLog: boolean;
  readonly #copiedLeases = new Set<number>();
  /** Each key's last touch, by its text. Touches are applied last, because a later file may have an earlier put. */
  readonly #touches = new Map<string, { readonly revision: number; readonly expiry: Expiry }>();
  /** The record of the last file. */
  #applied: BackupRecord;

  private constructor(
    replaying: Replaying,
    path: string,
    base: SnapshotManifest,
    plan: Omit<RestorePlan, "newest">,
  ) {
    this.#replaying = replaying;
    this.#path = path;
    this.#rows = new JoinedRows(join(path, "rows"), crypto);
    this.#base = base;
    this.#hasSideLog = plan.full.side !== undefined;
    this.#applied = plan.full;
    const [before = plan.full, last = plan.full] = [plan.changes.at(-2), plan.changes.at(-1)];
    const { earliestMs } = clusterTimesOf(restorePointMsOf(plan), before, last);
    this.#nowMs = Math.max(base.machine.timeMs, earliestMs);
  }

  /** Builds the state of a plan whose full backup is checked. The caller closes it. Rejects with BackupDamage. */
  static async of(plan: Omit<RestorePlan, "newest">, replaying: Replaying): Promise<ReplayedState> {
    // Further down, this failure could pass for a damaged file.
    requireEngine();
    const { full, changes } = plan;
    const { scratch, job } = replaying;
    const path = await local(scratch, () => mkdtemp(join(scratch, "state-")));
    let state: ReplayedState | undefined;
    try {
      const loaded = await withContent(full, replaying, async (pieces) => {
        const source = await openSnapshotSource(crypto, pieces);
        state = new ReplayedState(replaying, path, source.manifest, plan);
        await state.#load(source.rows());
        return state;
      });
      const cut = cutOf(plan);
      for (const [index, record] of changes.entries()) {
        job.onProgress(index / changes.length, `${index} of ${changes.length} incremental backups applied`);
        await replaying.directory.check(record, job.signal);
        await loaded.apply(record, (block) => cut(block, index));
      }
      await loaded.#applyTouches();
      return loaded;
    } catch (error) {
      await state?.close();
      throw error;
    }
  }

  get keyCount(): number {
    return this.#rows.count("keys");
  }

  principals(): Principals {
    return new Principals(
      [...this.#table("principals")].flatMap(({ id, principal }) => (principal ? [{ id, principal }] : [])),
    );
  }

  /** Applies the next file, which must be checked; by default all of it. */
  apply(record: BackupRecord, select = (block: Block) => block): Promise<void> {
    const before = this.#applied;
    this.#applied = record;
    return withContent(record, this.#replaying, async (pieces) => {
      for await (const block of blocksIn(pieces)) {
        const { changes, side } = select(block);
        const wanted = changes.filter((one) => this.#wants(one.key) && !this.#has(one));
        if (this.#touches.size > 0) for (const change of wanted) this.#forgetTouch(change);
        await this.#put(
          wanted.flatMap((change) => {
            const { latestMs } = clusterTimesOf(change.timeMs, before, record);
            return this.#rowsOf(change, Math.min(latestMs, this.#nowMs));
          }),
        );
        if (this.#hasSideLog) await this.#applySide(side);
      }
    });
  }

  /** A hash of all rows in these tables. */
  async digest(tables: readonly RowTable[]): Promise<string> {
    const hash = createHash("sha256");
    for (const table of tables)
      for (const page of this.#rows.pages(table)) {
        for (const { key, value = "" } of page) hash.update(key).update(value);
        await this.#pause();
      }
    return hash.digest("hex");
  }

  /** In ascending order. */
  *keys(): Generator<RangeItem> {
    const expiries = this.#table("expiries");
    let next = expiries.next().value;
    for (const { key, record } of this.#table("keys")) {
      const expiry = next !== undefined && equalBytes(next.key, key) ? next.expiry : undefined;
      if (expiry !== undefined) next = expiries.next().value;
      const ttl = expiry?.kind === "ttl" && {
        timeLeftMs: Math.max(TTL_MS_MIN, Math.ceil(expiry.expiresMs - this.#nowMs)),
      };
      if (record !== undefined) yield { key, record, ...ttl };
    }
  }

  /** Call it once, after the last change. */
  async snapshot(plan: RestorePlan, revocations: Revocations = {}): Promise<RestoredSnapshot> {
    const { withoutRevoked = false, reduced = [] } = revocations;
    const { full, newest } = plan;
    await this.#settleLeases();
    const revoked = [...new Set([...this.#principalsBesides(new Set(newest.principals)), ...reduced])];
    const present = [...this.#table("principals")].filter(({ id }) => isPrincipalRow(id));
    const lacking = newest.principals.length - (present.length - revoked.length);
    // Without a side log, they may have been revoked before the restore point.
    const hasRevoked = this.#hasSideLog && !withoutRevoked;
    if (!hasRevoked)
      await this.#put(revoked.map((id) => ({ table: "principals", id, principal: undefined })));
    if (!this.#hasSideLog)
      this.#replaying.job.onNote(
        `${full.folder} is from before the upgrade to 0.4.0: it lacks later principals and audit entries, and its leases are estimates`,
      );

    const revision = Math.max(this.#base.machine.revision, newest.revision);
    // The full backup's own timestamp may be in the future if the clock was wrong.
    const lastMs = restorePointMsOf(plan);
    if (newest.backups !== undefined && hasRule(this.#base.machine.clusterVersion, "expected-backups"))
      await this.#put([
        backupsRow(
          this.#base.machine.clusterVersion ?? CLUSTER_0_2,
          watchedByName(newest.backups, lastMs),
          lastMs,
        ),
      ]);
    const machine = {
      ...this.#base.machine,
      revision,
      compacted: revision,
      timeMs: this.#nowMs,
      wall: { sinceMs: lastMs, lastMs },
      leaseCount: this.#rows.count("leases"),
      ...principalsMeta(new Set(Array.from(this.#table("principals"), ({ id }) => id))),
      leaderLeaseMs: this.#leaderLeaseMs(plan),
    };
    const manifest = this.#rows.manifest({ ...this.#base, machine });
    const source = { manifest, rows: () => this.#allPages(manifest) };
    const writeTo = (sink: SeekableSink) => writeRows(source, sink, this.#replaying.job);
    return { ...source, writeTo, revoked, hasRevoked, lacking };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async close(): Promise<void> {
    await this.#rows.close();
    await rm(this.#path, { recursive: true, force: true });
  }

  async *#allPages(manifest: SnapshotManifest): AsyncGenerator<readonly StoredRow[]> {
    for (const page of this.#rows.allPages(manifest)) {
      this.#replaying.job.signal.throwIfAborted();
      collectSpentBuffers();
      yield page;
    }
  }

  async #load(pages: AsyncIterable<readonly StoredRow[]>): Promise<void> {
    let done = 0;
    for await (const page of pages) {
      await this.#add(page.flatMap((row) => this.#copied(row) ?? []));
      this.#replaying.job.onProgress(++done / this.#base.chunks, "reading the full backup");
    }
  }

  #copied(stored: StoredRow): StoredRow | undefined {
    const { table, key } = stored;
    if (PAST_TABLES.has(table)) return undefined;
    if ((table === "keys" || table === "expiries") && !this.#wants(readUserKey(key))) return undefined;
    if (table === "leases" && stored.value !== undefined) this.#copiedLeases.add(readLeaseId(key));
    const row = table === "expiries" ? visibleRow(crypto, this.#base.machine, stored) : undefined;
    if (row?.table !== "expiries" || row.expiry?.kind !== "ttl") return stored;
    const seenMs = this.#base.machine.timeMs;
    return encoded({
      ...row,
      expiry: this.#ttl(seenMs, row.expiry.expiresMs - seenMs),
    });
  }

  /** Whether the full backup already includes this change. Reapplying it would undo a later touch. */
  #has({ key, revision, put }: SavedChange): boolean {
    const record = revision <= this.#base.machine.revision ? this.#recordOf(key) : undefined;
    if (record === undefined) return false;
    return (
      record.modRevision > revision ||
      (record.modRevision === revision &&
        put !== undefined &&
        equalBytes(record.value, put.value) &&
        record.version === put.version)
    );
  }

  #recordOf(key: Uint8Array): KeyRecord | undefined {
    return this.#decoded([this.#rows.get("keys", userKey(ROOT_GROUP, key))], "keys")[0]?.record;
  }

  #applySide(entries: readonly SideEntry[]): Promise<void> {
    const rows: Row[] = [];
    for (const entry of entries) {
      const { revision, timeMs } = entry;
      const row = changedRow(entry);
      if (row === undefined) continue;
      // The restored cluster has the version of the full backup, even if an upgrade was finished after that.
      if (row.table === "audit")
        rows.push({ ...row, body: rowAt(this.#base.machine.clusterVersion ?? CLUSTER_0_2, row.body) });
      else if (row.table !== "expiries") rows.push(row);
      else if (row.expiry?.kind === "ttl" && this.#wants(row.key)) {
        const text = keyText(row.key);
        // A moved key has touches in two groups' side logs. Its revisions determine their order.
        if (revision >= (this.#touches.get(text)?.revision ?? 0))
          this.#touches.set(text, { revision, expiry: this.#ttl(timeMs, row.expiry.expiresMs - timeMs) });
      }
    }
    return this.#put(rows);
  }

  #forgetTouch({ key, revision }: SavedChange): void {
    const text = keyText(key);
    if ((this.#touches.get(text)?.revision ?? 0) < revision) this.#touches.delete(text);
  }

  #applyTouches(): Promise<void> {
    const rows = [...this.#touches].flatMap(([text, { revision, expiry }]): Row[] => {
      const key = textBytes(text);
      const record = this.#recordOf(key);
      return record?.leaseId === 0 && record.modRevision <= revision
        ? [{ table: "expiries", key, expiry }]
        : [];
    });
    return this.#put(rows);
  }

  /** `putMs` is the cluster time of the change. */
  #rowsOf({ key, revision, author, put }: SavedChange, putMs: number): readonly StateRow[] {
    const record = put && { ...put, modRevision: revision };
    const rows = (expiry?: Expiry): StateRow[] => [
      { table: "keys", key, record },
      { table: "expiries", key, expiry },
    ];
    const { leaseId = 0, timeLeftMs } = put ?? {};
    if (leaseId === 0) return rows(timeLeftMs === undefined ? undefined : this.#ttl(putMs, timeLeftMs));
    const leased = rows({ kind: "lease", leaseId });
    if (this.#hasSideLog || this.#copiedLeases.has(leaseId)) return leased;
    // A grant changes no key, so the backup knows a lease only from its puts. A principal with a prefix can use
    // only a lease that it owns, and the others ignore the owner.
    const ttlMs = Math.max(TTL_MS_MIN, timeLeftMs ?? 0);
    const lease = {
      ttlMs,
      expiresMs: putMs + ttlMs,
      ...(author?.kind === "principal" && { owner: author.id }),
    };
    return [...leased, { table: "leases", id: leaseId, lease }];
  }

  /** If the key has outlived its TTL, the backup has missed a touch. The TTL then starts again. */
  #ttl(seenMs: number, leftMs: number): Expiry {
    const fromMs = seenMs + leftMs > this.#nowMs ? seenMs : this.#nowMs;
    return { kind: "ttl", expiresMs: fromMs + Math.max(0, leftMs) };
  }

  async #settleLeases(): Promise<void> {
    const used = new Set<number>();
    for (const { expiry } of this.#table("expiries")) if (expiry?.kind === "lease") used.add(expiry.leaseId);
    for (const page of this.#rows.pages("leases")) {
      const rows = this.#decoded(page, "leases");
      await this.#put(
        rows.map((row) => ({ ...row, lease: row.lease && this.#settled(row.lease, used.has(row.id)) })),
      );
      for (const { id } of rows) used.delete(id);
      await this.#pause();
    }
    // While a wrong clock gives all changes one time, a lease's end may be saved one file before the deletes of its keys.
    await this.#put(
      [...used].map((id) => ({ table: "leases", id, lease: { ttlMs: TTL_MS_MIN, expiresMs: 0 } })),
    );
  }

  /** Restarts a lease whose last renewal the backup may have missed. */
  #settled(lease: Lease, hasKeys: boolean): Lease | undefined {
    // A revoked lease has the end 0 while its last keys are deleted.
    if (lease.expiresMs === 0) return lease;
    const renewed = { ...lease, expiresMs: this.#nowMs + lease.ttlMs };
    if (this.#hasSideLog) return lease.ttlMs <= BRIEF_TTL_MS ? renewed : lease;
    if (lease.expiresMs > this.#nowMs) return lease;
    return hasKeys ? renewed : undefined;
  }

  /** A record has the setting as of its time. Only the audit trail shows when it changed between two records. */
  #leaderLeaseMs(plan: RestorePlan): number {
    const atMs = restorePointMsOf(plan);
    const known = plan.changes.findLast(({ until_ms }) => until_ms <= atMs) ?? plan.full;
    let leaseMs = known.leader_lease_ms;
    for (const { body } of this.#table("audit")) {
      const entry = body && decodeShape(AUDIT_ENTRY, body);
      if (typeof entry === "object" && entry.wallMs >= known.until_ms && entry.fact?.kind === "leader-lease")
        leaseMs = entry.fact.ms;
    }
    return leaseMs;
  }

  #principalsBesides(tags: ReadonlySet<string>): readonly string[] {
    return [...this.#table("principals")].flatMap(({ id, principal: one }) =>
      one &&
      isPrincipalRow(id) &&
      !tags.has(
        principalTag(id, one.role, one.prefix, keyTagOf(one.verifier) + passwordTagOf(one.passwordHash)),
      )
        ? [id]
        : [],
    );
  }

  *#table<Table extends Row["table"] & RowTable>(table: Table): Generator<RowOf<Table>, undefined> {
    for (const page of this.#rows.pages(table)) yield* this.#decoded(page, table);
  }

  #decoded<Table extends Row["table"]>(page: readonly StoredRow[], table: Table): RowOf<Table>[] {
    return page
      .map((row) => visibleRow(crypto, this.#base.machine, row))
      .filter((row): row is RowOf<Table> => row.table === table);
  }

  #wants(key: Uint8Array): boolean {
    const { start, end } = this.#replaying.interval ?? {};
    return (!start || compareBytes(key, start) >= 0) && (!end || compareBytes(key, end) < 0);
  }

  #put(rows: readonly Row[]): Promise<void> {
    return this.#add(rows.map(encoded));
  }

  #add(rows: readonly StoredRow[]): Promise<void> {
    this.#replaying.job.signal.throwIfAborted();
    return local(this.#path, async () => this.#rows.add(rows));
  }

  #pause(): Promise<void> {
    return setImmediate(undefined, { signal: this.#replaying.job.signal });
  }
}

type RowOf<Table> = Extract<Row, { table: Table }>;

function encoded(row: Row): StoredRow {
  return { ...stateOperation(crypto, ROOT_GROUP, row), table: row.table };
}

/**
 * Bounds on the cluster time at a wall-clock time between two records. They differ if the cluster was down, because cluster
 * time then stops, and the records do not say when. So that no TTL is shortened, a put gets the latest time, and the
 * restore point the earliest.
 */
function clusterTimesOf(wallMs: number, before: BackupRecord, record: BackupRecord) {
  const byClockOf = (one: BackupRecord): number => wallMs - one.until_ms + one.cluster_time_ms;
  const earliestMs = Math.max(byClockOf(record), before.cluster_time_ms);
  return { earliestMs, latestMs: Math.max(earliestMs, Math.min(byClockOf(before), record.cluster_time_ms)) };
}
