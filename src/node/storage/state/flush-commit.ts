import { compareBytes } from "../../../core/base/bytes.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { firstAtLeast } from "../../../core/base/lists.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import { keyText } from "../../../core/kv/key-text.ts";
import {
  eventRowsInPlace,
  type PackedKeyRow,
  packedKeyRows,
  placeOf,
} from "../../../core/kv/memtable/packed-rows.ts";
import { type FirstRows, PAGE_BYTES } from "../disk.ts";
import { makeRecord, RECORD_TYPE, type RowOperation } from "../format/record.ts";
import { isReference } from "../format/reference-rows.ts";
import { userKey } from "../format/schema.ts";
import { isShared } from "../format/shared-values.ts";
import { type StreamRow, splitRows } from "../format/snapshot-chunks.ts";
import { encodeStateMark } from "../format/state-mark.ts";
import { stateOperation, unsealedOperation, withChecksum } from "../format/state-operation.ts";
import type { Sizes, StoragePath } from "../sizes.ts";
import type { StateMark } from "../snapshot.ts";
import type { WalkStart } from "../snapshots/snapshot-writer.ts";
import { HistoryTrim, type TrimProgress, type TrimSpace } from "./history-trim.ts";
import type { PackedBatch } from "./packed-batch.ts";
import { MARK_KEY, type OnDamage, PinnedState, type StateFiles } from "./pinned-state.ts";
import { changesAt, ReplacedRecords } from "./replaced-records.ts";
import { keyOperation } from "./value-references.ts";

/** The disk space that one commit may use for optional work. */
export interface FlushSpace {
  /** For copies of replaced records. A full disk must still allow deletes, so the records beyond that are dropped. */
  readonly copyBytes: number;
  readonly trim: TrimSpace;
  /** As the last commit left it. */
  readonly trimProgress: TrimProgress;
  /** Whether less than the reserve is free. Once set, it stays set while a range delete is unfinished. */
  readonly isLow: boolean;
}

interface CommitDeps {
  readonly crypto: Crypto;
  readonly sizes: Sizes;
}

/** The operations that commit a flush batch on either thread: the trim, the flushed rows, and the new mark. */
export class FlushCommit {
  /** The code paths taken by `operations`. */
  readonly paths = new Set<StoragePath>();
  readonly #before: PinnedState;
  readonly #batch: PackedBatch;
  readonly #crypto: Crypto;
  readonly #space: FlushSpace;
  readonly #trim: HistoryTrim;
  /** The flush's rows, excluding those in its blocks. `operations` adds their checksums in place. */
  readonly #rows: RowOperation[];
  readonly #replaced: ReplacedRecords;
  /** The operations on the `replaced` table, populated by `operations`. */
  readonly #replacedRows: RowOperation[] = [];

  /** `before` must not change while the operations are in use, because they read large records from it. */
  constructor(before: PinnedState, batch: PackedBatch, space: FlushSpace, { crypto, sizes }: CommitDeps) {
    const { compacted } = batch.mark.machine;
    this.#before = before;
    this.#batch = batch;
    this.#crypto = crypto;
    this.#space = space;
    this.#rows = batch.rows.flatMap((stream) => splitRows(stream).rows);
    const { revisions, lengths } = batch.changes.rows;
    const changeBytes = lengths.slice(firstAtLeast(revisions, compacted + 1, Number));
    for (const { table, value } of this.#rows) if (table === "events") changeBytes.push(value?.length ?? 0);
    this.#replaced = new ReplacedRecords(before, batch.changes, batch.mark.machine, space.isLow);
    this.#trim = new HistoryTrim(
      before,
      { compacted, changeBytes, replaced: this.#replaced, before: space.trimProgress },
      sizes,
    );
  }

  /** The state's mark after the commit. Available once `operations` has finished. */
  get mark(): StateMark {
    return { ...this.#batch.mark, counts: this.#trim.counts };
  }

  /** An estimate of the rows that `trim` will read. */
  get trimmed(): FirstRows {
    return this.#trim.wanted;
  }

  get trimProgress(): TrimProgress {
    return this.#trim.progress;
  }

  /** Looks for compacted changes to remove, for one step. Call until it returns false, and before `operations`. */
  trim(): boolean {
    return this.#trim.step(this.#space.trim);
  }

  /** Encodes lazily, so that the main thread can do the work incrementally. Consume it once, before any is written. */
  *operations(): Generator<RowOperation> {
    const crypto = this.#crypto;
    const { changes, mark } = this.#batch;
    for (const operation of this.#trim.operations) {
      this.paths.add(operation.table === "keys" ? "value-rescued" : "changes-trimmed");
      yield withChecksum(crypto, operation);
    }
    for (const operation of this.#replacedOperations()) {
      this.#replacedRows.push(operation);
      yield operation;
    }
    for (const operation of this.#rows) {
      this.#trim.count(operation);
      yield withChecksum(crypto, operation);
    }
    for (const row of eventRowsInPlace(changes, mark.machine.compacted + 1)) {
      this.#trim.countChanges(row.revision, row.part);
      yield stateOperation(crypto, ROOT_GROUP, row);
    }
    for (const row of packedKeyRows(changes)) {
      const operation = keyOperation(row, changes.rows, mark.machine.compacted);
      if (operation.value !== undefined && isReference(operation.value)) this.paths.add("reference-written");
      yield withChecksum(crypto, operation);
    }
    const value = makeRecord(crypto, RECORD_TYPE.stateMeta, MARK_KEY, encodeStateMark(this.mark));
    yield { table: "meta", key: MARK_KEY, value };
  }

  /** The committed rows in snapshot format. Call after `operations`. */
  *snapshotRows({ sharesValues }: Pick<WalkStart, "sharesValues">): Generator<StreamRow> {
    yield* this.#trim.operations;
    yield* this.#replacedRows;
    yield* this.#rows;
    const { changes, mark } = this.#batch;
    const { compacted } = mark.machine;
    const holders = new Set<string>();
    const repeated: PackedKeyRow[] = [];
    for (const row of packedKeyRows(changes)) {
      const place = sharesValues ? placeOf(changes.rows, row.position) : undefined;
      if (place !== undefined && place.revision > compacted && isShared(row.inPlace(), place.offset))
        holders.add(`${place.revision} ${place.part}`);
      else repeated.push(row);
    }
    // `operations` has written the checksums of these rows into the blocks.
    for (const row of eventRowsInPlace(changes, compacted + 1))
      yield { ...unsealedOperation(ROOT_GROUP, row), holdsKey: holders.has(`${row.revision} ${row.part}`) };
    for (const row of repeated) yield stateOperation(this.#crypto, ROOT_GROUP, row);
  }

  /** Call after the commit, and before readers see it. */
  verify(files: StateFiles, damaged: OnDamage): void {
    const { changes } = this.#batch;
    const { revision } = this.#before.mark.machine;
    const arrived = changesAt(changes, changes.arrived);
    const added: Uint8Array[] = [];
    for (const row of packedKeyRows(changes)) {
      const { key, record } = row.inPlace();
      if (record === undefined) continue;
      // A key that arrived in a shard move is new to this state, regardless of its age.
      if (record.createRevision > revision || (arrived.size > 0 && arrived.has(keyText(key))))
        added.push(userKey(ROOT_GROUP, key));
    }
    const after = new PinnedState(files, this.mark, damaged);
    after.verifyWrites("keys", added.sort(compareBytes));
    after.verifyWrites("tombstones", this.#writtenTombstones().sort(compareBytes));
    after.release();
  }

  #writtenTombstones(): Uint8Array[] {
    const all = this.#rows.filter(({ table }) => table === "tombstones");
    const last = new Map(all.map((operation) => [keyText(operation.key), operation]));
    return [...last.values()].flatMap(({ key, value }) => (value === undefined ? [] : [key]));
  }

  *#replacedOperations(): Generator<RowOperation> {
    let leftBytes = this.#space.copyBytes;
    for (const { key, record } of this.#replaced.writes()) {
      if (record !== "stored") {
        yield stateOperation(this.#crypto, ROOT_GROUP, { table: "replaced", key, record });
        continue;
      }
      const rowKey = userKey(ROOT_GROUP, key);
      const value = this.#before.wholeKeyRow(rowKey);
      // A value that the row refers to is still in its change, and the trim of that change will keep it.
      if (value === undefined || value.length > leftBytes) continue;
      leftBytes -= value.length;
      // One flush may replace gigabytes of old values, so a large one is in memory only while it is being written.
      yield value.length > PAGE_BYTES
        ? lazyCopy(this.#before, rowKey)
        : { table: "replaced", key: rowKey, value };
    }
  }
}

function lazyCopy(state: PinnedState, key: Uint8Array): RowOperation {
  return {
    table: "replaced",
    key,
    get value() {
      return state.wholeKeyRow(key);
    },
  };
}
