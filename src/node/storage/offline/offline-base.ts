import { join, resolve } from "node:path";
import { equalBytes } from "../../../core/base/bytes.ts";
import { LayoutError } from "../../../core/base/layout.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { throwIfRefused } from "../directory/data-directory-error.ts";
import { ROW_TABLES, type RowTable, SNAPSHOT_TABLES, STATE_TABLES } from "../format/schema.ts";
import { wholeRows } from "../format/shared-values.ts";
import { ChunkChain, chunkKey, openChunk, RowJoiner, type StoredRow } from "../format/snapshot-chunks.ts";
import { rowCounts } from "../format/state-mark.ts";
import { checkLmdbFile } from "../lmdb/lmdb-check.ts";
import { LmdbEnvironment } from "../lmdb/lmdb-environment.ts";
import type { RowReader } from "../log/recent-rows.ts";
import { CHUNK_BYTES, type SnapshotManifest, type StateMark } from "../snapshot.ts";
import type { InitialState } from "../state/initial-state.ts";
import { rowsAfter } from "../state/pinned-state.ts";
import { asRolledBack } from "../state/undo-rows.ts";
import { ValueReferences } from "../state/value-references.ts";
import type { OfflineSnapshot } from "./offline-state.ts";

/** The batch size for reading a state. */
const ROWS_PER_PAGE_MAX = 1000;
const BYTES_PER_PAGE_MAX = CHUNK_BYTES;

/** Thrown when the rows of an on-disk state or snapshot are corrupt. */
export class UnsoundBaseError extends Error {
  override readonly name = "UnsoundBaseError";
}

/**
 * A stopped node's `state-N`, used to seed a new cluster. Reading the rows rejects with UnsoundBaseError unless all are
 * intact and their counts match the mark.
 */
export function stateBase(path: string, mark: StateMark, crypto: Crypto): InitialState {
  return {
    mark,
    rows: () =>
      reading(resolve(path), STATE_TABLES, (environment) =>
        stateRows(asRolledBack(environment, crypto), mark, crypto),
      ),
  };
}

/** Like `stateBase`, for a complete snapshot in the data directory. */
export function snapshotBase(
  dataDirectory: string,
  { directory, manifest }: OfflineSnapshot,
  crypto: Crypto,
): InitialState {
  const { watermark, digest, stateHash, membership, machine, counts } = manifest;
  return {
    mark: { watermark, digest, stateHash, membership, machine, counts },
    rows: () =>
      reading(join(resolve(dataDirectory), directory), SNAPSHOT_TABLES, (environment) =>
        snapshotRows(environment, manifest, crypto),
      ),
  };
}

async function* reading(
  path: string,
  tables: readonly string[],
  rowsOf: (environment: LmdbEnvironment) => Iterable<readonly StoredRow[]>,
): AsyncGenerator<readonly StoredRow[], void, undefined> {
  let environment: LmdbEnvironment | undefined;
  try {
    checkLmdbFile(path);
    environment = new LmdbEnvironment({ path, tables, mode: "read" });
    yield* rowsOf(environment);
  } catch (error) {
    if (error instanceof UnsoundBaseError) throw error;
    throwIfRefused(path, error);
    const reason = error instanceof Error ? error.message : String(error);
    throw new UnsoundBaseError(`it cannot be read: ${reason}`, { cause: error });
  } finally {
    await environment?.close();
  }
}

function* snapshotRows(
  environment: LmdbEnvironment,
  manifest: SnapshotManifest,
  crypto: Crypto,
): Generator<readonly StoredRow[], void, undefined> {
  const chain = new ChunkChain(crypto);
  const joiner = new RowJoiner();
  for (let index = 0; index < manifest.chunks; index++) {
    const chunk = environment.get("chunks", chunkKey(index));
    const content = chunk && openChunk(crypto, index, chunk);
    if (content === undefined) throw new UnsoundBaseError(`its chunk ${index} is damaged`);
    chain.add(content);
    yield sound(joiner.add(content), crypto);
  }
  joiner.end();
  if (!equalBytes(chain.hash, manifest.chain)) throw new UnsoundBaseError("its hash does not match");
}

/** Yields a state's verified rows in pages, except replaced records, which a new cluster does not need. */
export function* stateRows(
  environment: RowReader,
  mark: StateMark,
  crypto: Crypto,
): Generator<readonly StoredRow[], void, undefined> {
  const expected = rowCounts(mark);
  for (const table of ROW_TABLES) {
    if (table === "replaced") continue;
    let count = 0;
    for (const page of tableRows(environment, table, crypto)) {
      count += page.length;
      yield page;
    }
    const wanted = expected[table] ?? count;
    if (count !== wanted) throw new UnsoundBaseError(`it holds ${count} ${table} instead of ${wanted}`);
  }
}

/** The rows of one table, verified, in pages. */
export function* tableRows(
  environment: RowReader,
  table: RowTable,
  crypto: Crypto,
): Generator<readonly StoredRow[], void, undefined> {
  const references = new ValueReferences(
    crypto,
    (from, key) => environment.get(from, key),
    (reason) => {
      throw new UnsoundBaseError(reason);
    },
  );
  for (let after: Uint8Array | undefined; ;) {
    const page = pageOf(environment, references, table, after);
    after = page.at(-1)?.key;
    if (after === undefined) return;
    yield sound(page, crypto);
  }
}

function pageOf(
  environment: RowReader,
  references: ValueReferences,
  table: RowTable,
  after: Uint8Array | undefined,
): StoredRow[] {
  const rows: StoredRow[] = [];
  let bytes = 0;
  for (const { key, value } of environment.range(table, rowsAfter(after))) {
    const row = references.whole({ table, key, value });
    rows.push(row);
    bytes += key.length + (row.value?.length ?? 0);
    if (rows.length === ROWS_PER_PAGE_MAX || bytes > BYTES_PER_PAGE_MAX) break;
  }
  return rows;
}

function sound(rows: readonly StoredRow[], crypto: Crypto): readonly StoredRow[] {
  try {
    return wholeRows(crypto, rows);
  } catch (error) {
    throw error instanceof LayoutError ? new UnsoundBaseError(error.message) : error;
  }
}
