import type { Crypto } from "../../../core/base/seams.ts";
import { SYSTEM_FILES } from "../directory/files.ts";
import { type RowTable, STATE_TABLES } from "../format/schema.ts";
import type { StoredRow } from "../format/snapshot-chunks.ts";
import { makeManifest } from "../format/snapshot-manifest.ts";
import { LmdbEnvironment } from "../lmdb/lmdb-environment.ts";
import type { SnapshotManifest, StateMark } from "../snapshot.ts";
import { stateRows, tableRows } from "./offline-base.ts";

/**
 * A temporary state in which each key's last row wins. Snapshots may repeat keys; manifests need exact counts.
 * Rows are verified when they are read back, because they have been on a disk and LMDB has no checksums.
 */
export class JoinedRows {
  readonly #path: string;
  readonly #environment: LmdbEnvironment;
  readonly #crypto: Crypto;

  /** The caller removes the directory after `close`. */
  constructor(path: string, crypto: Crypto) {
    this.#path = path;
    this.#environment = new LmdbEnvironment({
      path,
      tables: STATE_TABLES,
      mode: "create",
      unsafeNoSync: true,
    });
    this.#crypto = crypto;
  }

  /** Blocks, because lmdb would keep the rows of a background commit alive long enough to be promoted. */
  add(rows: readonly StoredRow[]): void {
    try {
      if (rows.length > 0) this.#environment.commitNow(rows);
    } catch (error) {
      // LMDB reports a partial write as an I/O error, which would blame the hardware.
      if (!SYSTEM_FILES.isFull(this.#path)) throw error;
      throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
    }
  }

  get(table: RowTable, key: Uint8Array): StoredRow {
    return { table, key, value: this.#environment.get(table, key) };
  }

  count(table: RowTable): number {
    return this.#environment.rows(table);
  }

  /** The rows of a table, ascending, in pages. */
  pages(table: RowTable): Iterable<readonly StoredRow[]> {
    return tableRows(this.#environment, table, this.#crypto);
  }

  /** The rows of all tables, in pages. Throws unless their counts match the mark. */
  allPages(mark: StateMark): Iterable<readonly StoredRow[]> {
    return stateRows(this.#environment, mark, this.#crypto);
  }

  close(): Promise<void> {
    return this.#environment.close();
  }

  /** Counts the rows. The other fields come from `base`. */
  manifest(base: SnapshotManifest): SnapshotManifest {
    const machine = { ...base.machine, keyCount: this.count("keys"), expiryCount: this.count("expiries") };
    const counts = { eventRows: this.count("events"), tombstones: this.count("tombstones") };
    return makeManifest(this.#crypto, { ...base, machine, counts });
  }
}
