import type { Crypto } from "../../../core/base/seams.ts";
import { type RowTable, STATE_TABLES } from "../format/schema.ts";
import {
  type CutChunks,
  cutChunks,
  STREAM_START,
  type StoredRow,
  type StreamProgress,
  streamOf,
} from "../format/snapshot-chunks.ts";
import { makeManifest } from "../format/snapshot-manifest.ts";
import { LmdbEnvironment } from "../lmdb/lmdb-environment.ts";
import type { SnapshotManifest, StateMark } from "../snapshot.ts";
import { stateRows, tableRows } from "./offline-base.ts";

/** A temporary state in which each key's last row wins. Snapshots may repeat keys; manifests need exact counts. */
export class JoinedRows {
  readonly #environment: LmdbEnvironment;
  readonly #crypto: Crypto;

  /** The caller removes the directory after `close`. */
  constructor(path: string, crypto: Crypto) {
    this.#environment = new LmdbEnvironment({
      path,
      tables: STATE_TABLES,
      mode: "create",
      unsafeNoSync: true,
    });
    this.#crypto = crypto;
  }

  async add(rows: readonly StoredRow[]): Promise<void> {
    if (rows.length > 0) await this.#environment.commit(rows);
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

  /** Counts the keys and hashes all rows. The other fields come from `base`. Awaits `onChunk` after each chunk. */
  async manifest(base: SnapshotManifest, onChunk: () => Promise<void>): Promise<SnapshotManifest> {
    let progress = STREAM_START;
    for (const cut of this.#cuts(this.#manifestOf(base, progress))) {
      progress = cut.progress;
      for (const _ of cut.sealed) await onChunk();
    }
    return this.#manifestOf(base, progress);
  }

  /** The sealed chunks of that manifest. */
  *chunks(manifest: SnapshotManifest): Generator<Uint8Array> {
    for (const { sealed } of this.#cuts(manifest)) for (const { chunk } of sealed) yield chunk;
  }

  close(): Promise<void> {
    return this.#environment.close();
  }

  #manifestOf(base: SnapshotManifest, { chunks, bytes, chain }: StreamProgress): SnapshotManifest {
    const machine = { ...base.machine, keyCount: this.count("keys"), expiryCount: this.count("expiries") };
    const counts = { eventRows: this.count("events"), tombstones: this.count("tombstones") };
    return makeManifest(this.#crypto, { ...base, machine, counts, chunks, bytes, chain });
  }

  *#cuts(mark: StateMark): Generator<CutChunks> {
    let progress = STREAM_START;
    for (const rows of stateRows(this.#environment, mark, this.#crypto)) {
      const cut = cutChunks(this.#crypto, { progress, streams: [streamOf(rows)], isEnd: false });
      progress = cut.progress;
      yield cut;
    }
    yield cutChunks(this.#crypto, { progress, streams: [], isEnd: true });
  }
}
