import { unreachable } from "../base/assert.ts";
import { copyBytes } from "../base/bytes.ts";
import { CLUSTER_0_13, type ClusterVersion } from "../base/cluster-version.ts";
import { FieldReader, FieldWriter } from "../base/layout.ts";
import { BYTES, encodeShape, listOf, optional, struct, TEXT, variants, WHOLE } from "../base/shape.ts";
import { rowAt } from "./audit/entry.ts";
import type { AuditRow } from "./audit/trail.ts";
import { BackupHolds } from "./backup-holds.ts";
import {
  decodeExpiry,
  decodeLease,
  decodePrincipal,
  encodeExpiry,
  encodeLease,
  encodePrincipal,
} from "./row-bodies.ts";
import type { ExpiryRow, LeaseRow, PrincipalRow } from "./state.ts";
import { readWatched, type WatchedBackup, writeWatched } from "./watched-backups.ts";

/** A row that can change without a revision. */
export type UnversionedRow = LeaseRow | ExpiryRow | PrincipalRow | AuditRow;

/** A side log entry. Id 0 instead holds the time covered by the last backup and the list of monitored backups. */
export interface SideRow {
  readonly table: "side";
  readonly id: number;
  readonly body: Uint8Array | undefined;
}

/** A row with its stored body, or the mark that a backup sets to recognize this history later. */
type SideChange =
  | { readonly kind: "mark" }
  | { readonly kind: "leases"; readonly id: number; readonly body: Uint8Array | undefined }
  | { readonly kind: "expiries"; readonly key: Uint8Array; readonly body: Uint8Array | undefined }
  | { readonly kind: "principals"; readonly id: string; readonly body: Uint8Array | undefined }
  | { readonly kind: "audit"; readonly id: number; readonly body: Uint8Array | undefined };

/** The store's revision, wall-clock time and cluster time at the end of a slot. */
interface SlotEnd {
  readonly revision: number;
  readonly wallMs: number;
  readonly timeMs: number;
}

export interface SideEntry extends SlotEnd {
  readonly change: SideChange;
}

/** Consecutive entries. `first` is the id of the first one, and `newest` the highest id in the log. */
export interface SidePage {
  readonly first: number;
  readonly newest: number;
  readonly entries: readonly SideEntry[];
}

const BODY = optional(BYTES);
export const SIDE_ENTRY = struct<SideEntry>({
  revision: WHOLE,
  wallMs: WHOLE,
  timeMs: WHOLE,
  change: variants<SideChange>({
    mark: {},
    leases: { id: WHOLE, body: BODY },
    expiries: { key: BYTES, body: BODY },
    principals: { id: TEXT, body: BODY },
    audit: { id: WHOLE, body: BODY },
  }),
});
export const SIDE_PAGE = struct<SidePage>({ first: WHOLE, newest: WHOLE, entries: listOf(SIDE_ENTRY) });

export const BACKUP_ID = 0;
export const SIDE_ENTRIES_MAX = 100_000;
/** A compaction drops its entries over several slots, so that no slot takes long. */
const DROPS_PER_SLOT = 1000;
const PAGE_BYTES = 128 * 1024;

/**
 * The recent changes that take no revision, so that a watch does not show them: those of leases, TTLs, principals and
 * the audit trail. Backups read it. In the root group it stays empty until the first backup sets a mark. It is compacted with the history.
 */
export class SideLog {
  readonly holds: BackupHolds;
  /** Their ids are consecutive. The newest is never dropped, so its id survives a restart. */
  readonly #entries = new Map<number, { readonly revision: number; readonly body: Uint8Array }>();
  #newest = 0;
  #backupUntilMs: number | undefined;
  #watched: readonly WatchedBackup[] = [];
  #isMarkDue = false;
  #rows: SideRow[] = [];

  /** `recovered` is sorted by id. */
  constructor(
    recovered: Iterable<{ readonly id: number; readonly body: Uint8Array }>,
    compacted: number,
    isShardGroup = false,
  ) {
    const marks: SlotEnd[] = [];
    for (const { id, body } of recovered) {
      this.#newest = id;
      if (id === BACKUP_ID) {
        const reader = new FieldReader(body);
        this.#backupUntilMs = reader.safeInteger();
        this.#watched = readWatched(reader);
        reader.finish();
        continue;
      }
      const entry = entryOf(body);
      this.#entries.set(id, { revision: entry.revision, body: copyBytes(body) });
      if (entry.change.kind === "mark") marks.push(entry);
    }
    // A shard group may be newer than a running backup, whose first mark there held all earlier changes.
    const [first] = marks;
    if (isShardGroup && compacted === 0 && first !== undefined) marks.unshift({ ...first, revision: 0 });
    this.holds = new BackupHolds(marks, compacted);
  }

  /** The wall-clock time up to which the last backup has all changes. */
  get backupUntilMs(): number | undefined {
    return this.#backupUntilMs;
  }

  get watched(): readonly WatchedBackup[] {
    return this.#watched;
  }

  /** Adds a mark at the end of this slot. */
  mark(): void {
    this.#isMarkDue = true;
  }

  noteBackups(
    version: ClusterVersion,
    watched: readonly WatchedBackup[],
    untilMs = this.#backupUntilMs ?? 0,
  ): void {
    this.#backupUntilMs = untilMs;
    this.#watched = watched;
    this.#rows.push(backupsRow(version, watched, untilMs));
  }

  /** Records what a slot has changed, and returns the log's own changed rows. With `isOn`, it does not wait for a first mark. */
  closeSlot(
    changed: readonly UnversionedRow[],
    end: SlotEnd,
    compacted: number,
    isOn = false,
  ): readonly SideRow[] {
    if (isOn || this.#newest > 0) for (const row of changed) this.#add({ ...end, change: changeOf(row) });
    if (this.#isMarkDue) this.#add({ ...end, change: { kind: "mark" } });
    this.#isMarkDue = false;
    this.#trim(compacted);
    return this.#rows.splice(0);
  }

  /** Entries starting at an id, or only the newest for 0. Empty if that entry is gone; otherwise at least two, if available. */
  page(from: number, withFacts = true): SidePage {
    const first = from || this.#newest;
    const entries: SideEntry[] = [];
    for (let bytes = 0; bytes < PAGE_BYTES || entries.length < 2;) {
      const body = this.#entries.get(first + entries.length)?.body;
      if (body === undefined) break;
      entries.push(withFacts ? entryOf(body) : withoutFact(entryOf(body)));
      bytes += body.length;
    }
    return { first, newest: this.#newest, entries };
  }

  #add(entry: SideEntry): void {
    const body = copyBytes(encodeShape(SIDE_ENTRY, entry));
    this.#entries.set(++this.#newest, { revision: entry.revision, body });
    this.#rows.push({ table: "side", id: this.#newest, body });
  }

  /** A backup continues from the last entry that it has read. So an entry stays until the next one is compacted. */
  #trim(compacted: number): void {
    for (let drops = 0; this.#entries.size > 1; drops++) {
      const id = this.#newest - this.#entries.size + 1;
      const isCompacted = drops < DROPS_PER_SLOT && (this.#entries.get(id + 1)?.revision ?? 0) < compacted;
      if (!isCompacted && this.#entries.size <= SIDE_ENTRIES_MAX) return;
      this.#entries.delete(id);
      this.#rows.push({ table: "side", id, body: undefined });
    }
  }
}

export function backupsRow(
  version: ClusterVersion,
  watched: readonly WatchedBackup[],
  untilMs: number,
): SideRow {
  const writer = new FieldWriter().safeInteger(untilMs);
  writeWatched(writer, watched, version);
  return { table: "side", id: BACKUP_ID, body: copyBytes(writer.finish()) };
}

function entryOf(body: Uint8Array): SideEntry {
  return SIDE_ENTRY.read(new FieldReader(body));
}

/** The entry as a backup job of 0.13.0 can read it. */
function withoutFact(entry: SideEntry): SideEntry {
  const { change } = entry;
  return change.kind === "audit"
    ? { ...entry, change: { ...change, body: rowAt(CLUSTER_0_13, change.body) } }
    : entry;
}

function changeOf(row: UnversionedRow): SideChange {
  switch (row.table) {
    case "leases":
      return { kind: row.table, id: row.id, body: row.lease && encodeLease(row.lease) };
    case "expiries":
      return { kind: row.table, key: row.key, body: row.expiry && encodeExpiry(row.expiry) };
    case "principals":
      return { kind: row.table, id: row.id, body: row.principal && encodePrincipal(row.principal) };
    case "audit":
      return { kind: row.table, id: row.id, body: row.body };
    default:
      return unreachable(row);
  }
}

/** The row that an entry has recorded; undefined for a mark. Throws LayoutError. */
export function changedRow({ change }: SideEntry): UnversionedRow | undefined {
  switch (change.kind) {
    case "mark":
      return undefined;
    case "leases":
      return { table: change.kind, id: change.id, lease: change.body && decodeLease(change.body) };
    case "expiries":
      return { table: change.kind, key: change.key, expiry: change.body && decodeExpiry(change.body) };
    case "principals":
      return { table: change.kind, id: change.id, principal: change.body && decodePrincipal(change.body) };
    case "audit":
      return { table: change.kind, id: change.id, body: change.body };
    default:
      return unreachable(change);
  }
}
