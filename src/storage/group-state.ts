import { assert } from "../base/assert.ts";
import { concatBytes } from "../base/bytes.ts";
import type { GroupId, Slot } from "../base/ids.ts";
import type { Crypto, Fatal, Timers } from "../base/seams.ts";
import { decodeEvents } from "../kv/event-layout.ts";
import { decodeExecuted } from "../kv/executed-layout.ts";
import type { KeyHead, KeyRecord } from "../kv/key-record.ts";
import { keyText } from "../kv/key-text.ts";
import type { Principal } from "../kv/principal.ts";
import type { ExecutedRecord } from "../kv/slot-effects.ts";
import type { EventRow, Expiry, Lease } from "../kv/state.ts";
import { EventTrim, type StoredChanges } from "./event-trim.ts";
import { decodeExpiry, decodeLease } from "./expiry-rows.ts";
import type { HangGuard } from "./hang-guard.ts";
import type { GrowingCommit, LargeCommits } from "./large-commits.ts";
import { SMALL_COMMIT_ROWS_MAX } from "./large-commits.ts";
import {
  failStop,
  type LmdbEnvironment,
  type RangeBounds,
  type ReadTransaction,
  type RowOperation,
} from "./lmdb-environment.ts";
import { decodePrincipal } from "./principal-rows.ts";
import { openRecord, RECORD_TYPE, type RecordType, unsealedRecord } from "./record.ts";
import {
  eventKey,
  groupKey,
  type RowTable,
  readChunk,
  readLeaseId,
  readPrincipalId,
  readRevision,
  readSlot,
  readUserKey,
  userKey,
} from "./schema.ts";
import type { StateMark } from "./snapshot.ts";
import { snapshotRows } from "./snapshot-rows.ts";
import type { SnapshotWriter, WalkedState, WalkStart, WalkStep } from "./snapshot-writer.ts";
import { walkStep } from "./snapshot-writer.ts";
import { stateOperation, unsealedOperation } from "./state-operation.ts";
import { encodeStateMark } from "./state-rows.ts";
import type { RecoveredState, Slice, StateStorage } from "./storage.ts";
import { decodeTombstone } from "./tombstone-rows.ts";
import { takeForTurn } from "./turn-rows.ts";
import { SliceReferences, ValueReferences } from "./value-references.ts";

export interface GroupStateDeps {
  readonly environment: LmdbEnvironment;
  readonly commits: LargeCommits;
  readonly crypto: Crypto;
  readonly timers: Pick<Timers, "soon">;
  readonly guard: HangGuard;
  readonly fatal: Fatal;
  /** Marks the whole state as damaged, so that the next start rebuilds it. */
  readonly condemn: (reason: string) => void;
}

const ZERO_BYTE = new Uint8Array(1);

/** A flush between its start and its durable commit. */
interface Flush {
  readonly slice: Slice;
  readonly done: () => void;
  readonly trim: EventTrim;
}

/** The applied state of one group in LMDB. */
export class GroupState implements StateStorage, WalkedState {
  readonly isLost = false;
  readonly fence = undefined;
  readonly recovered: RecoveredState;
  readonly #deps: GroupStateDeps;
  readonly #group: GroupId;
  readonly #references: ValueReferences;
  /** The LMDB snapshot that reads use. It moves at the end of a flush, so they see no slice before `done`. */
  #snapshot: ReadTransaction;
  #flush: Flush | undefined;
  /** Resolves when readers see the last commit. */
  #committed = Promise.resolve();
  /** The mark of the state as readers see it. The next slice begins at its watermark. */
  #mark: StateMark;
  /** Writes a snapshot of this state, while one is being made. */
  writer: SnapshotWriter | undefined;
  /** Resolves when the last step of a walk has ended. The environment must stay open until then. */
  walked = Promise.resolve();

  constructor(deps: GroupStateDeps, group: GroupId, mark: StateMark) {
    this.#deps = deps;
    this.#group = group;
    this.#references = new ValueReferences(
      deps.crypto,
      (table, key) => this.#read(table, key),
      (reason) => this.#damaged(reason),
    );
    this.#mark = mark;
    this.#snapshot = deps.environment.pin("meta", groupKey(group));
    this.recovered = {
      watermark: mark.watermark,
      meta: mark.machine,
      digest: mark.digest,
      stateHash: mark.stateHash,
      membership: mark.membership,
      executed: () => this.#executed(),
      leases: () => this.#leases(),
      expiries: () => this.#expiries(),
      principals: () => this.#principals(),
    };
  }

  get(key: Uint8Array): KeyRecord | undefined {
    const rowKey = userKey(this.#group, key);
    const record = this.#read("keys", rowKey);
    return record && this.#references.resolve(rowKey, record);
  }

  head(key: Uint8Array): KeyHead | undefined {
    const rowKey = userKey(this.#group, key);
    const record = this.#read("keys", rowKey);
    return record && this.#references.open(rowKey, record);
  }

  *range(start: Uint8Array, end: Uint8Array | undefined): Generator<readonly [Uint8Array, KeyRecord]> {
    for (const row of this.#rows("keys", this.#within(start, end))) {
      yield [readUserKey(row.key), this.#references.resolve(row.key, row.value)];
    }
  }

  tombstone(key: Uint8Array): number | undefined {
    if (this.#mark.counts.tombstones === 0) return undefined;
    const rowKey = userKey(this.#group, key);
    const record = this.#read("tombstones", rowKey);
    return record && decodeTombstone(this.#open(RECORD_TYPE.tombstone, rowKey, record));
  }

  *tombstones(start: Uint8Array, end: Uint8Array | undefined): Generator<readonly [Uint8Array, number]> {
    for (const row of this.#rows("tombstones", this.#within(start, end))) {
      yield [readUserKey(row.key), decodeTombstone(this.#open(RECORD_TYPE.tombstone, row.key, row.value))];
    }
  }

  *eventRows(from: number): Generator<EventRow> {
    const bounds = { start: eventKey(this.#group, from, 0), end: this.#all().end };
    for (const { key, body } of this.#eventBodies(bounds)) {
      const events = decodeEvents(body);
      yield { table: "events", revision: readRevision(key), part: readChunk(key), events };
    }
  }

  flush(slice: Slice, done: () => void): void {
    assert(this.#flush === undefined, "one flush at a time");
    assert(
      slice.from === this.#mark.watermark,
      `I14: a slice from ${slice.from} cannot follow ${this.#mark.watermark}`,
    );
    assert(slice.watermark > slice.from, "I14: a slice holds at least one slot");
    const trim = new EventTrim(this.#storedChanges(slice), slice, {
      counts: this.#mark.counts,
      revision: this.#mark.machine.revision,
    });
    this.#flush = { slice, done, trim };
    this.#trim(this.#flush);
  }

  get mark(): StateMark {
    return this.#mark;
  }

  get isFlushing(): boolean {
    return this.#flush !== undefined;
  }

  walk(start: WalkStart, done: (step: WalkStep) => void): void {
    const { machine, counts } = this.#mark;
    const thread =
      machine.keyCount + counts.eventRows > SMALL_COMMIT_ROWS_MAX ? this.#deps.commits.thread : undefined;
    if (thread === undefined) return done(this.#walkHere(start));
    this.#deps.guard.begin();
    // The thread reads the latest commit, so readers must see that too. The writer holds the next one back meanwhile.
    const stepping = Promise.all([thread, this.#committed]).then(([opened]) => opened?.walk(start));
    // A failed step is repeated in the main thread, to tell a damaged state from a failure of the worker.
    this.walked = stepping
      .catch(() => undefined)
      .then((step) => {
        this.#deps.guard.end();
        done(step ?? this.#walkHere(start));
      });
  }

  bytes(): number {
    return this.#reading(() => this.#deps.environment.bytes());
  }

  snapshotBytesMax(): number {
    // A snapshot has each referenced value twice.
    return this.bytes() + this.#reading(() => this.#deps.environment.largeRowBytes("events"));
  }

  #walkHere(start: WalkStart): WalkStep {
    const { crypto, environment } = this.#deps;
    try {
      return walkStep(snapshotRows(crypto, environment, this.#snapshot, start));
    } catch (error) {
      return this.#damaged(error instanceof Error ? error.message : String(error), error);
    }
  }

  #trim(flush: Flush): void {
    const { timers, commits } = this.#deps;
    const { trim, slice } = flush;
    if (trim.step()) return timers.soon(() => this.#trim(flush));
    const operations = this.#operations(flush);
    this.#encode(flush, operations, commits.begin(trim.operations.length + slice.rows.length));
  }

  /** The rows of a flush, encoded lazily. Keeping them all until the commit would burden the garbage collector. */
  *#operations({ trim, slice }: Flush): Generator<RowOperation> {
    const references = new SliceReferences();
    yield* trim.operations;
    for (const row of slice.rows) {
      trim.count(row);
      yield references.offer(row) ?? unsealedOperation(this.#group, row);
    }
  }

  /** The same with whole records, for a snapshot that is being written. */
  *#redo({ trim, slice }: Flush): Generator<RowOperation> {
    yield* trim.operations;
    for (const row of slice.rows) yield stateOperation(this.#deps.crypto, this.#group, row);
  }

  #encode(flush: Flush, operations: Iterator<RowOperation>, growing: GrowingCommit): void {
    const { taken, hasEnded } = takeForTurn(operations);
    growing.add(taken);
    if (!hasEnded) this.#deps.timers.soon(() => this.#encode(flush, operations, growing));
    else if (this.writer === undefined) this.#commit(flush, growing);
    else this.writer.whenRedone(() => this.#commit(flush, growing));
  }

  #commit(flush: Flush, growing: GrowingCommit): void {
    const { slice, done, trim } = flush;
    const { environment, guard, fatal } = this.#deps;
    const key = groupKey(this.#group);
    const { watermark, meta: machine, digest, stateHash, membership } = slice;
    const mark = { watermark, machine, digest, stateHash, membership, counts: trim.counts };
    const body = encodeStateMark(mark);
    const value = unsealedRecord(RECORD_TYPE.stateMeta, body);
    guard.begin();
    growing.add([{ table: "meta", key, value }]);
    this.#committed = growing.commit().then(
      () => {
        guard.end();
        environment.unpin(this.#snapshot);
        this.#snapshot = this.#reading(() => environment.pin("meta", key));
        this.#flush = undefined;
        this.#mark = mark;
        this.writer?.onFlushed(this.#redo(flush));
        done();
      },
      (error: unknown) => failStop("state", fatal, error),
    );
  }

  #storedChanges({ rows }: Slice): StoredChanges {
    const all = this.#all();
    let written: ReadonlySet<string> | undefined;
    return {
      rows: (after, through) => {
        const end = eventKey(this.#group, through + 1, 0);
        return this.#eventBodies({
          start: after === undefined ? all.start : concatBytes([after, ZERO_BYTE]),
          end,
        });
      },
      tombstone: (key) => this.tombstone(key),
      rescue: (key, body) => {
        const row = this.#references.dissolve(key, body);
        if (row === undefined) return undefined;
        // If the same commit overwrote the rescued value, LMDB would keep its pages.
        written ??= new Set(rows.flatMap((one) => (one.table === "keys" ? keyText(one.key) : [])));
        return written.has(keyText(row.key))
          ? undefined
          : stateOperation(this.#deps.crypto, this.#group, row);
      },
      removal: (key) => ({ table: "tombstones", key: userKey(this.#group, key), value: undefined }),
    };
  }

  *#executed(): Generator<{ slot: Slot; records: readonly ExecutedRecord[] }> {
    for (const row of this.#rows("executed", this.#all())) {
      const records = decodeExecuted(this.#open(RECORD_TYPE.executed, row.key, row.value));
      yield { slot: readSlot(row.key), records };
    }
  }

  *#leases(): Generator<{ id: number; lease: Lease }> {
    for (const row of this.#rows("leases", this.#all())) {
      const lease = decodeLease(this.#open(RECORD_TYPE.lease, row.key, row.value));
      yield { id: readLeaseId(row.key), lease };
    }
  }

  *#expiries(): Generator<{ key: Uint8Array; expiry: Expiry }> {
    for (const row of this.#rows("expiries", this.#all())) {
      const expiry = decodeExpiry(this.#open(RECORD_TYPE.expiry, row.key, row.value));
      yield { key: readUserKey(row.key), expiry };
    }
  }

  *#principals(): Generator<{ id: string; principal: Principal }> {
    for (const row of this.#rows("principals", this.#all())) {
      const principal = decodePrincipal(this.#open(RECORD_TYPE.principal, row.key, row.value));
      yield { id: readPrincipalId(row.key), principal };
    }
  }

  #all(): RangeBounds {
    return { start: groupKey(this.#group), end: groupKey((this.#group + 1) as GroupId) };
  }

  /** The range of the rows whose user keys are in [start, end). */
  #within(start: Uint8Array, end: Uint8Array | undefined): RangeBounds {
    return {
      start: userKey(this.#group, start),
      end: end === undefined ? this.#all().end : userKey(this.#group, end),
    };
  }

  *#eventBodies(bounds: RangeBounds): Generator<{ key: Uint8Array; body: Uint8Array }> {
    for (const { key, value } of this.#rows("events", bounds))
      yield { key, body: this.#open(RECORD_TYPE.events, key, value) };
  }

  *#rows(table: string, bounds: { start: Uint8Array; end: Uint8Array }) {
    try {
      // An error of the caller's loop does not arrive here: it only closes the range.
      yield* this.#deps.environment.range(table, bounds, this.#snapshot);
    } catch (error) {
      this.#damaged("it cannot be read", error);
    }
  }

  /** The next read overwrites the result. */
  #read(table: RowTable, key: Uint8Array): Uint8Array | undefined {
    return this.#reading(() => this.#deps.environment.peek(table, key, this.#snapshot));
  }

  #open(type: RecordType, key: Uint8Array, record: Uint8Array): Uint8Array {
    const body = openRecord(this.#deps.crypto, type, key, record);
    return body ?? this.#damaged("a record fails its checks");
  }

  #reading<Result>(read: () => Result): Result {
    try {
      return read();
    } catch (error) {
      return this.#damaged("it cannot be read", error);
    }
  }

  #damaged(reason: string, cause?: unknown): never {
    this.#deps.condemn(reason);
    return this.#deps.fatal(`state: ${reason}: it will be rebuilt at the next start`, cause);
  }
}
