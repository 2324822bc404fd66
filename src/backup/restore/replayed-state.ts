import { createHash } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { present } from "../../base/assert.ts";
import { compareBytes, equalBytes } from "../../base/bytes.ts";
import { GROUP_ZERO } from "../../base/ids.ts";
import { TTL_MS_MIN } from "../../base/limits.ts";
import { local } from "../../files/whole-file.ts";
import { SystemCrypto } from "../../io/system-crypto.ts";
import { keyTagOf } from "../../kv/access/certified.ts";
import type { KeyInterval } from "../../kv/key-record.ts";
import type { Expiry, StateRow } from "../../kv/state.ts";
import { readLeaseId, readUserKey } from "../../storage/format/schema.ts";
import type { StoredRow } from "../../storage/format/snapshot-chunks.ts";
import { stateOperation } from "../../storage/format/state-operation.ts";
import { decodeStoredRow } from "../../storage/format/stored-row.ts";
import { JoinedRows } from "../../storage/offline/offline-join.ts";
import type { SnapshotManifest } from "../../storage/snapshot.ts";
import { openSnapshotSource } from "../../storage/snapshots/snapshot-source.ts";
import type { RangeItem } from "../../wire/reply-messages.ts";
import { type BackupRecord, principalTag } from "../format/backup-record.ts";
import { blocksIn, type SavedChange } from "../format/change-file.ts";
import { type Reading, withContent } from "../format/file-content.ts";
import { momentMsOf, type RestorePlan } from "./restore-plan.ts";

const crypto = new SystemCrypto();
/** A full copy's history and stored answers end before the changes, so they are left out. */
const PAST_TABLES: ReadonlySet<StoredRow["table"]> = new Set([
  "executed",
  "events",
  "tombstones",
  "replaced",
]);
/** The backup does not know all leases that were granted after its full copy, so a restored cluster skips this many ids. */
const SKIPPED_LEASE_IDS = 2 ** 32;

export interface Replaying extends Reading {
  /** A temporary directory, which needs room for the keys. */
  readonly scratch: string;
  /** Only these keys are kept; by default all. */
  readonly interval?: KeyInterval;
}

/** A state as a snapshot. */
export interface RestoredSnapshot {
  readonly manifest: SnapshotManifest;
  readonly chunks: Iterable<Uint8Array>;
  /** The principals that are left out, because they were revoked or got another key later. */
  readonly revoked: readonly string[];
  /** How many of the cluster's last principals the snapshot lacks. */
  readonly lacking: number;
}

/** A full copy with later changes applied to it, in a temporary directory. Its memory grows only with the leases. */
export class ReplayedState {
  readonly #replaying: Replaying;
  readonly #path: string;
  readonly #rows: JoinedRows;
  readonly #base: SnapshotManifest;
  /** The cluster time of the moment that is restored. */
  readonly #nowMs: number;
  readonly #copiedLeases = new Set<number>();

  private constructor(replaying: Replaying, path: string, base: SnapshotManifest, nowMs: number) {
    this.#replaying = replaying;
    this.#path = path;
    this.#rows = new JoinedRows(join(path, "rows"), crypto);
    this.#base = base;
    this.#nowMs = Math.max(base.machine.timeMs, nowMs);
  }

  /** Builds the state of a plan whose full copy is checked. The caller closes it. Rejects with BackupDamage. */
  static async of(plan: Omit<RestorePlan, "newest">, replaying: Replaying): Promise<ReplayedState> {
    const { full, changes, atMs } = plan;
    const { scratch, job } = replaying;
    const path = await local(scratch, () => mkdtemp(join(scratch, "state-")));
    const nowMs = clusterTimeOf(momentMsOf(plan), changes.at(-1) ?? full);
    let state: ReplayedState | undefined;
    try {
      const loaded = await withContent(full, replaying, async (pieces) => {
        const source = await openSnapshotSource(crypto, pieces);
        state = new ReplayedState(replaying, path, source.manifest, nowMs);
        await state.#load(source.rows());
        return state;
      });
      for (const [index, record] of changes.entries()) {
        job.onProgress(index / changes.length, `${index} of ${changes.length} files of changes applied`);
        await replaying.directory.check(record, job.signal);
        await loaded.apply(record, atMs);
      }
      return loaded;
    } catch (error) {
      await state?.close();
      throw error;
    }
  }

  get keyCount(): number {
    return this.#rows.count("keys");
  }

  /** Applies a checked file's changes up to a moment. Each has the whole record, so one that the copy has does no harm. */
  apply(record: BackupRecord, atMs = Number.POSITIVE_INFINITY): Promise<void> {
    return withContent(record, this.#replaying, async (pieces) => {
      for await (const block of blocksIn(pieces)) {
        const wanted = block.filter(({ key, timeMs }) => timeMs <= atMs && this.#wants(key));
        await this.#put(
          wanted.flatMap((change) => this.#rowsOf(change, clusterTimeOf(change.timeMs, record))),
        );
      }
    });
  }

  /** A hash of all keys with their values, revisions and leases. */
  async digest(): Promise<string> {
    const hash = createHash("sha256");
    for (const page of this.#rows.pages("keys")) {
      for (const { key, value = "" } of page) hash.update(key).update(value);
      await this.#pause();
    }
    return hash.digest("hex");
  }

  /** Ascending. */
  *keys(): Generator<RangeItem> {
    const expiries = this.#table("expiries");
    let next = expiries.next().value;
    for (const { key, record } of this.#table("keys")) {
      const expiry = next !== undefined && equalBytes(next.key, key) ? next.expiry : undefined;
      if (expiry !== undefined) next = expiries.next().value;
      const ttl = expiry?.kind === "ttl" && {
        timeLeftMs: Math.max(TTL_MS_MIN, Math.ceil(expiry.expiresMs - this.#nowMs)),
      };
      yield { key, record: present(record, "a stored row has a record"), ...ttl };
    }
  }

  /** Call it once, after the last change. `newest` decides the principals and the lowest revision. */
  async snapshot(plan: RestorePlan): Promise<RestoredSnapshot> {
    const { full, changes, newest } = plan;
    await this.#settleLeases();
    const revoked = await this.#removeRevoked(new Set(newest.principals));
    const principalCount = this.#rows.count("principals");
    const revision = Math.max(this.#base.machine.revision, newest.revision);
    const lastMs = Math.max(this.#base.machine.wall?.lastMs ?? 0, momentMsOf(plan));
    const machine = {
      ...this.#base.machine,
      revision,
      compacted: revision,
      timeMs: this.#nowMs,
      wall: { sinceMs: lastMs, lastMs },
      leaseCount: this.#rows.count("leases"),
      lastLeaseId: this.#base.machine.lastLeaseId + SKIPPED_LEASE_IDS,
      principalCount,
      leaderLeaseMs: (changes.at(-1) ?? full).leader_lease_ms,
    };
    this.#replaying.job.onProgress(undefined, "making the snapshot");
    const manifest = await this.#rows.manifest({ ...this.#base, machine }, () => this.#pause());
    const lacking = newest.principals.length - principalCount;
    return { manifest, chunks: this.#rows.chunks(manifest), revoked, lacking };
  }

  async close(): Promise<void> {
    await this.#rows.close();
    await rm(this.#path, { recursive: true, force: true });
  }

  async #load(pages: AsyncIterable<readonly StoredRow[]>): Promise<void> {
    let done = 0;
    for await (const page of pages) {
      await this.#add(page.flatMap((row) => this.#copied(row) ?? []));
      this.#replaying.job.onProgress(++done / this.#base.chunks, "reading the full copy");
    }
  }

  #copied(stored: StoredRow): StoredRow | undefined {
    const { table, key } = stored;
    if (PAST_TABLES.has(table)) return undefined;
    if ((table === "keys" || table === "expiries") && !this.#wants(readUserKey(key))) return undefined;
    if (table === "leases" && stored.value !== undefined) this.#copiedLeases.add(readLeaseId(key));
    const row = table === "expiries" ? decodeStoredRow(crypto, stored) : undefined;
    if (row?.table !== "expiries" || row.expiry?.kind !== "ttl") return stored;
    const seenMs = this.#base.machine.timeMs;
    return encoded({
      ...row,
      expiry: this.#ttl(seenMs, row.expiry.expiresMs - seenMs),
    });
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
    if (this.#copiedLeases.has(leaseId)) return leased;
    // The grant of a lease is no change of a key, so only the puts tell of it. A principal with a prefix can use
    // only a lease that it owns, and the others ignore the owner.
    const ttlMs = Math.max(TTL_MS_MIN, timeLeftMs ?? 0);
    const lease = {
      ttlMs,
      expiresMs: putMs + ttlMs,
      ...(author?.kind === "principal" && { owner: author.id }),
    };
    return [...leased, { table: "leases", id: leaseId, lease }];
  }

  /** A key that has outlived its TTL was touched, which is no change. It gets the time again that it was last known to have. */
  #ttl(seenMs: number, leftMs: number): Expiry {
    const fromMs = seenMs + leftMs > this.#nowMs ? seenMs : this.#nowMs;
    return { kind: "ttl", expiresMs: fromMs + Math.max(0, leftMs) };
  }

  /** A lease that has outlived its time was kept alive if it still has keys, and has ended otherwise. */
  async #settleLeases(): Promise<void> {
    const used = new Set<number>();
    for (const { expiry } of this.#table("expiries")) if (expiry?.kind === "lease") used.add(expiry.leaseId);
    for (const page of this.#rows.pages("leases")) {
      const settled = decoded(page, "leases").flatMap((row): StateRow[] => {
        const { id, lease } = row;
        // A revoked lease has the end 0 while its last keys are deleted.
        if (lease === undefined || lease.expiresMs > this.#nowMs || lease.expiresMs === 0) return [];
        return [
          { ...row, lease: used.has(id) ? { ...lease, expiresMs: this.#nowMs + lease.ttlMs } : undefined },
        ];
      });
      await this.#put(settled);
    }
  }

  async #removeRevoked(tags: ReadonlySet<string>): Promise<readonly string[]> {
    const revoked = [...this.#table("principals")].filter(
      ({ id, principal: one }) =>
        one && !tags.has(principalTag(id, one.role, one.prefix, keyTagOf(one.verifier))),
    );
    await this.#put(revoked.map((row) => ({ ...row, principal: undefined })));
    return revoked.map(({ id }) => id);
  }

  *#table<Table extends StateRow["table"]>(table: Table): Generator<RowOf<Table>, undefined> {
    for (const page of this.#rows.pages(table)) yield* decoded(page, table);
  }

  #wants(key: Uint8Array): boolean {
    const { start, end } = this.#replaying.interval ?? {};
    return (!start || compareBytes(key, start) >= 0) && (!end || compareBytes(key, end) < 0);
  }

  #put(rows: readonly StateRow[]): Promise<void> {
    return this.#add(rows.map(encoded));
  }

  #add(rows: readonly StoredRow[]): Promise<void> {
    this.#replaying.job.signal.throwIfAborted();
    return local(this.#path, () => this.#rows.add(rows));
  }

  #pause(): Promise<void> {
    return setImmediate(undefined, { signal: this.#replaying.job.signal });
  }
}

type RowOf<Table> = Extract<StateRow, { table: Table }>;

function encoded(row: StateRow): StoredRow {
  return { ...stateOperation(crypto, GROUP_ZERO, row), table: row.table };
}

function decoded<Table extends StateRow["table"]>(page: readonly StoredRow[], table: Table): RowOf<Table>[] {
  return page
    .map((row) => decodeStoredRow(crypto, row))
    .filter((row): row is RowOf<Table> => row.table === table);
}

/** Cluster time stops while a cluster is down, so each record says how far it is from the wall clock. */
function clusterTimeOf(wallMs: number, record: BackupRecord): number {
  return wallMs - record.until_ms + record.cluster_time_ms;
}
