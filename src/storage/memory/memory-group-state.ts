import { assert } from "../../base/assert.ts";
import { compareBytes } from "../../base/bytes.ts";
import type { GroupId } from "../../base/ids.ts";
import type { Crypto, Fatal } from "../../base/seams.ts";
import { firstEventRow } from "../../kv/history/event-rows.ts";
import type { KeyRecord } from "../../kv/key-record.ts";
import { keyText, textBytes } from "../../kv/key-text.ts";
import { sliceRows } from "../../kv/memtable/slice.ts";
import type { EventRow } from "../../kv/state.ts";
import type { Membership } from "../../paxos/membership/membership.ts";
import type { RowOperation } from "../format/record.ts";
import { eventKey, type RowTable, userKey } from "../format/schema.ts";
import { type CutChunks, cutChunks, type StoredRow, type StreamParts } from "../format/snapshot-chunks.ts";
import { stateOperation } from "../format/state-operation.ts";
import { SIZES } from "../sizes.ts";
import type { StateMark } from "../snapshot.ts";
import {
  type SnapshotWriter,
  type WalkedState,
  type WalkStart,
  type WalkStep,
  walkStep,
} from "../snapshots/snapshot-writer.ts";
import type { RecoveredState, Slice, StateStorage } from "../storage.ts";
import type { MemoryState, StateRecord, Trimmed } from "./memory-disk.ts";
import { memoryRows } from "./memory-rows.ts";

export interface MemoryGroupStateParts {
  readonly group: GroupId;
  readonly state: MemoryState;
  readonly genesis: Membership;
  readonly crypto: Crypto;
  readonly fatal: Fatal;
  /**
   * Makes one durable commit. `done` gets the rows that were removed besides the slice's own, in the turn in
   * which readers see the commit.
   */
  readonly commit: (slice: Slice, done: (trimmed: Trimmed) => void) => void;
  /** The writer of a snapshot of this state, while one is being made. */
  readonly writer: () => SnapshotWriter | undefined;
}

/** The applied state of one group on a disk in memory. */
export class MemoryGroupState implements StateStorage, WalkedState {
  readonly isLost = false;
  readonly fence = undefined;
  readonly recovered: RecoveredState;
  readonly #state: MemoryState;
  readonly #parts: MemoryGroupStateParts;
  #isFlushing = false;

  constructor(parts: MemoryGroupStateParts) {
    this.#state = parts.state;
    this.#parts = parts;
    const { watermark, machine, digest, stateHash, membership } = this.mark;
    this.recovered = {
      watermark,
      meta: machine,
      digest,
      stateHash,
      membership,
      executed: () => this.#executed(),
      leases: () => this.#leases(),
      expiries: () => this.#expiries(),
      principals: () => this.#principals(),
      audit: () =>
        [...this.#state.audit].map(([id, body]) => ({ id, body })).sort((left, right) => left.id - right.id),
    };
  }

  head(key: Uint8Array): KeyRecord | undefined {
    return this.get(key);
  }

  get(key: Uint8Array): KeyRecord | undefined {
    const record = this.#state.get(key);
    return record && this.#checked(record);
  }

  *range(start: Uint8Array, end: Uint8Array | undefined): Generator<readonly [Uint8Array, KeyRecord]> {
    const { keys } = this.#state;
    const stop = end === undefined ? keys.length : this.#state.indexOf(end);
    for (let index = this.#state.indexOf(start); index < stop; index++) {
      const row = keys[index] as readonly [Uint8Array, KeyRecord];
      this.#checked(row[1]);
      yield row;
    }
  }

  heads(start: Uint8Array, end: Uint8Array | undefined): Generator<readonly [Uint8Array, KeyRecord]> {
    return this.range(start, end);
  }

  replaced(key: Uint8Array): readonly KeyRecord[] {
    return this.#state.replacedRecords(key);
  }

  tombstone(key: Uint8Array): number | undefined {
    return this.#state.tombstones.get(keyText(key));
  }

  *tombstones(start: Uint8Array, end: Uint8Array | undefined): Generator<readonly [Uint8Array, number]> {
    const [startText, endText] = [keyText(start), end && keyText(end)];
    const within = [...this.#state.tombstones].filter(
      ([text]) => text >= startText && (endText === undefined || text < endText),
    );
    within.sort(([left], [right]) => (left < right ? -1 : 1));
    for (const [text, revision] of within) yield [textBytes(text), revision];
  }

  *eventRows(from: number): Generator<EventRow> {
    const { events } = this.#state;
    for (let at = firstEventRow(events, from); at < events.length; at++)
      yield this.#checked(events[at] as EventRow);
  }

  flush(slice: Slice, done: () => void): void {
    const { watermark } = this.#state;
    assert(slice.from === watermark, `I14: a slice from ${slice.from} cannot follow ${watermark}`);
    assert(slice.watermark > slice.from, "I14: a slice holds at least one slot");
    this.#isFlushing = true;
    const commit = (): void =>
      this.#parts.commit(slice, (trimmed) => {
        this.#isFlushing = false;
        this.#parts.writer()?.onFlushed(this.#operations(slice, trimmed));
        done();
      });
    const writer = this.#parts.writer();
    if (writer === undefined) commit();
    else writer.whenRedone(commit);
  }

  get isFlushing(): boolean {
    return this.#isFlushing;
  }

  get mark(): StateMark {
    const { watermark, meta: machine, digest, stateHash, membership, events, tombstones } = this.#state;
    const counts = { eventRows: events.length, tombstones: tombstones.size };
    const known = membership ?? this.#parts.genesis;
    return { watermark, machine, digest, stateHash, membership: known, counts };
  }

  walk({ table, after }: WalkStart, done: (step: WalkStep) => void): void {
    done(walkStep(this.#storedRows(table, after), SIZES.turnRows));
  }

  cut(parts: StreamParts, done: (cut: CutChunks) => void): void {
    done(cutChunks(this.#parts.crypto, parts));
  }

  *#storedRows(table: RowTable, after: Uint8Array | undefined): Generator<StoredRow> {
    const { crypto, group } = this.#parts;
    const rows: StoredRow[] = [];
    for (const { row, record } of memoryRows(this.#state, table)) {
      if (record !== undefined) this.#checked(record);
      const { key, value } = stateOperation(crypto, group, row);
      if (after === undefined || compareBytes(key, after) > 0) rows.push({ table, key, value });
    }
    yield* rows.sort((left, right) => compareBytes(left.key, right.key));
  }

  /** The operations of a flush, in the order in which it wrote them. */
  #operations(slice: Slice, trimmed: Trimmed): RowOperation[] {
    const { crypto, group } = this.#parts;
    const removed = (table: RowTable, key: Uint8Array): RowOperation => ({ table, key, value: undefined });
    return [
      ...trimmed.events.map(({ revision, part }) => removed("events", eventKey(group, revision, part))),
      ...trimmed.tombstones.map((text) => removed("tombstones", userKey(group, textBytes(text)))),
      ...[...trimmed.replaced, ...sliceRows(slice)].map((row) => stateOperation(crypto, group, row)),
    ];
  }

  snapshotBytesMax(): number {
    return this.bytes();
  }

  bytes(): number {
    return this.#state.bytes;
  }

  *#executed() {
    const rows = [...this.#state.executed].sort(([left], [right]) => left - right);
    for (const [slot, records] of rows) yield { slot, records: this.#checked(records) };
  }

  *#leases() {
    const rows = [...this.#state.leases].sort(([left], [right]) => left - right);
    for (const [id, lease] of rows) yield { id, lease: this.#checked(lease) };
  }

  *#expiries() {
    const rows = [...this.#state.expiries].sort(([left], [right]) => (left < right ? -1 : 1));
    for (const [text, expiry] of rows) yield { key: textBytes(text), expiry: this.#checked(expiry) };
  }

  *#principals() {
    const rows = [...this.#state.principals].sort(([left], [right]) => (left < right ? -1 : 1));
    for (const [id, principal] of rows) yield { id, principal: this.#checked(principal) };
  }

  #checked<Content extends StateRecord>(record: Content): Content {
    if (!this.#state.damaged.has(record)) return record;
    this.#state.isCondemned = true;
    return this.#parts.fatal("state: a record fails its checks: it will be rebuilt at the next start");
  }
}
