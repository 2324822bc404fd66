/**
 * Exactly-once execution. A client that gets no response retries, so the log may contain a write twice. The state
 * machine therefore stores the result of each write under the client's id and sequence number. A retry returns that
 * result without being executed. The table is replicated state, so this holds at every node, under every leader, and
 * after a restart.
 *
 * Entries must be evicted without letting their requests run again. Two rules ensure this. Each request acknowledges
 * the results that its client has received, and an acknowledged sequence number is refused. Requests are also rejected
 * after their deadline, so their results can then be dropped. No client sessions are needed, and a crashed client leaks
 * no state. Deadlines are in cluster time, which comes from the log, so all replicas agree.
 */
import { assert } from "../../base/assert.ts";
import { copyBytes, equalBytes } from "../../base/bytes.ts";
import { failure, type Outcome } from "../../base/errors.ts";
import type { Slot } from "../../base/ids.ts";
import { RESULT_GRACE_MS } from "../../base/limits.ts";
import { SerialMap } from "../../base/serial-map.ts";
import { CLIENT_BYTES, type RequestIdentity } from "../command.ts";
import { Heap } from "../heap.ts";
import { keyText } from "../key-text.ts";
import { type CommandOutcome, repeatedOutcome, storedOutcome } from "../outcome.ts";
import { resultHeapBytes } from "../result-memory.ts";
import type { ExecutedRecord, StoredOutcome } from "../slot-effects.ts";
import type { Binding } from "./bindings.ts";

/** More than a slot can add, so that a backlog drains, but small enough not to delay the slot. */
const ROWS_DROPPED_PER_SLOT_MAX = 16;

/** Every slot drops expired rows. If the log is idle for this long, the leader proposes a slot to do so. */
const ROWS_OVERDUE_MS = 60_000;

/** Up to this many failed lookups cost less than listing all of a client's results. */
const SKIPPED_SEQUENCES_MAX = 64;

/** The heap that V8 uses for a record with a small result, a `ClientHistory`, a row, and a reference in a row. */
const RECORD_BYTES = 300;
const CLIENT_HISTORY_BYTES = 500;
const ROW_BYTES = 260;
const REFERENCE_BYTES = 8;

/** A sparse row is trimmed after this many slots. Most rows are dropped before that, which costs nothing. */
const TRIM_DELAY_SLOTS = 256;

/** The records of one slot. The row is kept while any of them may still be needed. */
interface ExecutedRow {
  readonly slot: Slot;
  /** Empty once the row is dropped. A trimmed record leaves a gap, because a shard move resumes at an index. */
  records: (ExecutedRecord | undefined)[];
  /** The memory of the row and its records. */
  bytes: number;
  /** The row is queued for trimming when `pending` falls to this number. */
  sparseAt: number;
  /** Requests not yet acknowledged by a later request from the same client. */
  pending: number;
  /** The time after which all of the records have expired. */
  expiresMs: number;
  dropped: boolean;
}

/** One client's latest record, and the results that it has not acknowledged. */
interface ClientHistory {
  readonly text: string;
  /** The client id as a string, without the principal. Set only if the client has a principal. */
  readonly unboundText: string | undefined;
  readonly client: Uint8Array;
  /** Maps each sequence number to its result's row, so that releasing a result causes no CPU cache misses. */
  readonly results: SerialMap<ExecutedRow>;
  /**
   * The older rows of each sequence number that was used again. They stay pending until that number is acknowledged: an
   * expired client starts again from zero, so an older record may acknowledge more than its replacement.
   */
  replaced?: Map<number, Set<ExecutedRow>>;
  latest: ExecutedRecord | undefined;
}

/** Either a response or permission to execute. After executing, the caller must call `record`. */
export type Verdict =
  | { readonly kind: "answered"; readonly outcome: CommandOutcome }
  | { readonly kind: "execute"; readonly history: ClientHistory };

/**
 * Deduplicates requests. A record's validity depends only on cluster time, so late eviction never changes a response.
 * Each record carries its client's acknowledgement and retention time so far. The stored rows therefore rebuild this
 * table exactly: a row is dropped only when later rows acknowledge all of it, or when it is the oldest and has expired.
 */
export class ExactlyOnce {
  readonly #clients = new Map<string, ClientHistory>();
  readonly #superseded = new Heap<ExecutedRow>((left, right) => left.slot < right.slot);
  /** Sorted by slot. Dropped rows stay in place until they make up half of the list. */
  #rows: ExecutedRow[] = [];
  /** All earlier entries in `#rows` have been dropped. */
  #oldest = 0;
  #droppedCount = 0;
  #open: ExecutedRow | undefined;
  /** Rows in which most records are acknowledged. One lasting result must not keep the rest of its slot in memory. */
  #sparse: ExecutedRow[] = [];
  /** The rows that were sparse at the last trimming. */
  #due: ExecutedRow[] = [];
  #closedSlots = 0;
  /** Caches the last client looked up, because consecutive commands usually come from the same client. */
  #recent: ClientHistory | undefined;
  /** The array used for that lookup. Decoded commands of one client share it. */
  #recentId: Uint8Array | undefined;
  #size = 0;
  #rowBytes = 0;

  /** `recovered`: all rows still stored, sorted by slot. */
  constructor(recovered: Iterable<{ readonly slot: Slot; readonly records: readonly ExecutedRecord[] }>) {
    for (const { slot, records } of recovered) {
      for (const record of records) this.#hold(this.#historyOf(record.client), record, this.#openRow(slot));
      this.closeSlot();
    }
  }

  /** Number of results retained for retries. */
  get size(): number {
    return this.#size;
  }

  /** An estimate of the table's memory. It differs between members, so no result may depend on it. */
  get bytes(): number {
    return this.#rowBytes + CLIENT_HISTORY_BYTES * this.#clients.size;
  }

  /**
   * The cluster time at which a slot should be proposed to drop the oldest row; infinite without rows. Deliberately
   * delayed so that rows are dropped in batches.
   */
  get dueMs(): number {
    const row = this.#oldestRow();
    return row === undefined ? Number.POSITIVE_INFINITY : row.expiresMs + ROWS_OVERDUE_MS;
  }

  /**
   * Checks for a retry, an acknowledged sequence and a passed deadline, in this order (I20). `checksum` gives the
   * payload's CRC-32, which only a record without a binding needs.
   */
  examine(identity: RequestIdentity, checksum: () => number, timeMs: number, binding?: Binding): Verdict {
    const history = this.#historyOf(binding?.client ?? identity.client);
    const { sequence } = identity;
    // An earlier attempt may have been executed before requests were bound to principals. No principal can add such a
    // record now.
    const unbound = history.unboundText === undefined ? undefined : this.#clients.get(history.unboundText);
    const earlier = recall(history, sequence, timeMs) ?? (unbound && recall(unbound, sequence, timeMs));
    if (earlier === "acknowledged") {
      const message = `the client has already acknowledged request ${sequence}, so its result is no longer kept`;
      return answered({ kind: "failure", failure: failure("acknowledged", "unknown", message) });
    }
    if (earlier !== undefined)
      return answered(
        repeat(earlier, typeof earlier.payloadHash === "number" ? checksum() : binding?.fingerprint),
      );
    if (timeMs > identity.deadlineMs) return answered(expired(identity, timeMs));
    return { kind: "execute", history };
  }

  /** Records an executed command in the current slot's row. */
  record(slot: Slot, history: ClientHistory, executed: Executed): void {
    const { identity, timeMs } = executed;
    assert(timeMs <= identity.deadlineMs, "I20: no request is executed after its deadline");
    const { latest } = history;
    const present = latest !== undefined && timeMs <= latest.clientKeepUntilMs ? latest : undefined;
    const keepUntilMs = identity.deadlineMs + RESULT_GRACE_MS;
    const record: ExecutedRecord = {
      client: history.client,
      sequence: identity.sequence,
      acknowledged: Math.max(present?.acknowledged ?? 0, identity.acknowledged),
      payloadHash: executed.payloadHash,
      keepUntilMs,
      clientKeepUntilMs: Math.max(present?.clientKeepUntilMs ?? 0, keepUntilMs),
      // Only an upgraded cluster has fingerprints.
      outcome: storedOutcome(executed.outcome, typeof executed.payloadHash === "string"),
    };
    this.#hold(history, record, this.#openRow(slot));
  }

  /**
   * Merges a record received in a shard move. The acknowledgements are merged by maximum: otherwise a late duplicate of
   * a request that the source group has executed and forgotten would be executed again here.
   */
  inherit(slot: Slot, record: ExecutedRecord, timeMs: number): void {
    const history = this.#historyOf(record.client);
    const { latest } = history;
    const present = latest !== undefined && timeMs <= latest.clientKeepUntilMs ? latest : undefined;
    const own = present && heldRecord(history, record.sequence);
    // The client has already acknowledged this request, so the record only extends the client's retention time.
    const kept =
      present !== undefined && record.sequence <= present.acknowledged
        ? present
        : own !== undefined && timeMs <= own.keepUntilMs
          ? own
          : record;
    const { outcome } = kept;
    const merged = {
      ...kept,
      client: history.client,
      acknowledged: Math.max(present?.acknowledged ?? 0, record.acknowledged),
      clientKeepUntilMs: Math.max(present?.clientKeepUntilMs ?? 0, record.clientKeepUntilMs),
      outcome: outcome.kind === "result" ? storedOutcome(outcome) : outcome,
    };
    this.#hold(history, merged, this.#openRow(slot));
  }

  /** Yields rows in slot order, starting at `from`. */
  *rowsFrom(from: number): Iterable<Pick<ExecutedRow, "slot" | "records">> {
    for (const row of this.#rows) if (row.slot >= from && !row.dropped) yield row;
  }

  /** Whether a result is stored for this request. `client` includes the principal. */
  has(client: Uint8Array, sequence: number): boolean {
    return this.#historyOf(client).results.get(sequence) !== undefined;
  }

  /** Whether this record is still unacknowledged and has not been superseded. */
  holds(record: ExecutedRecord): boolean {
    return heldRecord(this.#historyOf(record.client), record.sequence) === record;
  }

  /** Closes the slot and returns its records, or undefined if it executed nothing. */
  closeSlot(): readonly ExecutedRecord[] | undefined {
    const row = this.#open;
    this.#open = undefined;
    if (row !== undefined) this.#watch(row, row.records.length);
    if (++this.#closedSlots % TRIM_DELAY_SLOTS === 0) {
      const due = this.#due;
      [this.#due, this.#sparse] = [this.#sparse, []];
      for (const sparse of due) if (!sparse.dropped) this.#trim(sparse);
    }
    // Trimming replaces the array, so this one has no gaps.
    return row?.records as readonly ExecutedRecord[] | undefined;
  }

  /** Drops a batch of obsolete rows, and returns their slots for deletion from disk. */
  dropRows(timeMs: number): readonly Slot[] {
    const slots: Slot[] = [];
    while (slots.length < ROWS_DROPPED_PER_SLOT_MAX && this.#superseded.size > 0) {
      const row = this.#superseded.pop();
      if (row !== undefined && !row.dropped) slots.push(this.#drop(row));
    }
    // Only the oldest row may be dropped by age. A newer row may acknowledge an older row's records, and a table
    // rebuilt without it would lose that acknowledgment.
    while (slots.length < ROWS_DROPPED_PER_SLOT_MAX) {
      const row = this.#oldestRow();
      if (row === undefined || timeMs <= row.expiresMs) break;
      this.#forget(row);
      slots.push(this.#drop(row));
    }
    if (this.#droppedCount * 2 > Math.max(this.#rows.length, ROWS_DROPPED_PER_SLOT_MAX)) this.#compact();
    return slots;
  }

  #oldestRow(): ExecutedRow | undefined {
    while (this.#rows[this.#oldest]?.dropped === true) this.#oldest++;
    return this.#rows[this.#oldest];
  }

  #historyOf(client: Uint8Array): ClientHistory {
    const recent = this.#recent;
    if (recent !== undefined && (client === this.#recentId || equalBytes(recent.client, client))) {
      this.#recentId = client;
      return recent;
    }
    const text = keyText(client);
    const known = this.#clients.get(text);
    if (known === undefined) {
      const unboundText =
        client.length > CLIENT_BYTES ? keyText(client.subarray(0, CLIENT_BYTES)) : undefined;
      return { text, unboundText, client: copyBytes(client), results: new SerialMap(), latest: undefined };
    }
    this.#recent = known;
    this.#recentId = client;
    return known;
  }

  #openRow(slot: Slot): ExecutedRow {
    if (this.#open === undefined) {
      this.#open = {
        slot,
        records: [],
        bytes: ROW_BYTES,
        sparseAt: -1,
        pending: 0,
        expiresMs: 0,
        dropped: false,
      };
      this.#rowBytes += ROW_BYTES;
      this.#rows.push(this.#open);
    }
    assert(this.#open.slot === slot, "I14: one slot is applied at a time");
    return this.#open;
  }

  #hold(history: ClientHistory, record: ExecutedRecord, row: ExecutedRow): void {
    const previous = history.latest;
    if (previous === undefined) this.#clients.set(history.text, history);
    history.latest = record;
    const { sequence } = record;
    const older = history.results.get(sequence);
    if (older === undefined) this.#size++;
    else if (older !== row) {
      history.replaced ??= new Map();
      history.replaced.getOrInsert(sequence, new Set()).add(older);
    }
    if (older !== row) row.pending++;
    history.results.set(sequence, row);
    row.records.push(record);
    this.#resize(row, recordBytes(record.outcome));
    row.expiresMs = Math.max(row.expiresMs, record.clientKeepUntilMs);
    this.#release(history, previous?.acknowledged ?? 0, record.acknowledged);
  }

  /** Releases the results of the sequences in (after, through]. */
  #release(history: ClientHistory, after: number, through: number): void {
    const { results } = history;
    // A client may skip any number of sequences.
    if (through - after > results.size + SKIPPED_SEQUENCES_MAX) {
      for (const [sequence] of results.entries())
        if (sequence <= through) this.#releaseOne(history, sequence);
      return;
    }
    for (let sequence = after + 1; sequence <= through; sequence++) this.#releaseOne(history, sequence);
  }

  #releaseOne({ results, replaced }: ClientHistory, sequence: number): void {
    const row = results.get(sequence);
    if (row === undefined) return;
    results.delete(sequence);
    this.#size--;
    this.#settle(row);
    for (const older of replaced?.get(sequence) ?? []) this.#settle(older);
    replaced?.delete(sequence);
  }

  #settle(row: ExecutedRow): void {
    row.pending--;
    assert(row.pending >= 0 && this.#size >= 0, "I24: a result is released once");
    if (row.pending === 0) this.#superseded.push(row);
    else if (row.pending === row.sparseAt) this.#sparse.push(row);
  }

  /** Arranges for a row that holds `count` records to be trimmed once half of them are released. */
  #watch(row: ExecutedRow, count: number): void {
    row.sparseAt = Math.floor(count / 2);
    if (row.pending > 0 && row.pending <= row.sparseAt) this.#sparse.push(row);
  }

  /** Frees the acknowledged records in memory. The stored row keeps them. */
  #trim(row: ExecutedRow): void {
    row.records = row.records.map((record) => {
      if (record === undefined) return undefined;
      const { latest, results } = this.#historyOf(record.client);
      if (record === latest || results.get(record.sequence) !== undefined) return record;
      this.#resize(row, REFERENCE_BYTES - recordBytes(record.outcome));
      return undefined;
    });
    this.#watch(row, row.pending);
  }

  #resize(row: ExecutedRow, bytes: number): void {
    row.bytes += bytes;
    this.#rowBytes += bytes;
  }

  #forget(row: ExecutedRow): void {
    for (const record of row.records) {
      if (record === undefined) continue;
      const history = this.#clients.get(keyText(record.client));
      if (history === undefined) continue;
      history.replaced?.get(record.sequence)?.delete(row);
      if (history.results.get(record.sequence) === row) {
        history.results.delete(record.sequence);
        history.replaced?.delete(record.sequence);
        this.#size--;
      }
      if (history.latest !== record) continue;
      this.#clients.delete(history.text);
      if (this.#recent === history) this.#recent = undefined;
    }
  }

  #drop(row: ExecutedRow): Slot {
    row.dropped = true;
    // The row stays in the list for a while, and the garbage collector would copy its records meanwhile.
    row.records = [];
    this.#resize(row, -row.bytes);
    this.#droppedCount++;
    return row.slot;
  }

  #compact(): void {
    this.#rows = this.#rows.filter((row) => !row.dropped);
    this.#oldest = 0;
    this.#droppedCount = 0;
  }
}

/** The data to record for an executed command. */
export interface Executed {
  readonly identity: RequestIdentity;
  readonly payloadHash: ExecutedRecord["payloadHash"];
  readonly timeMs: number;
  readonly outcome: CommandOutcome;
}

/** An estimate of the memory that the table needs for one more result. */
export function addedBytes(outcome: StoredOutcome, isNewClient: boolean): number {
  return recordBytes(outcome) + (isNewClient ? CLIENT_HISTORY_BYTES : 0);
}

function recordBytes(outcome: StoredOutcome): number {
  if (outcome.kind === "result") return RECORD_BYTES + resultHeapBytes(outcome.result);
  return RECORD_BYTES + (outcome.kind === "failure" ? 2 * outcome.failure.message.length : 0);
}

/** Looks up a request in a client's history. */
function recall(
  history: ClientHistory,
  sequence: number,
  timeMs: number,
): ExecutedRecord | "acknowledged" | undefined {
  const { latest } = history;
  if (latest === undefined || timeMs > latest.clientKeepUntilMs) return undefined;
  const held = heldRecord(history, sequence);
  if (held !== undefined && timeMs <= held.keepUntilMs) return held;
  return sequence <= latest.acknowledged ? "acknowledged" : undefined;
}

/**
 * Finds a stored result by searching its row. That is slow, but only retries and shard moves need it. If a row has two
 * matching records, the later one wins.
 */
function heldRecord({ client, results }: ClientHistory, sequence: number): ExecutedRecord | undefined {
  const records = results.get(sequence)?.records;
  return records?.findLast((record) => record?.sequence === sequence && equalBytes(record.client, client));
}

function answered(outcome: CommandOutcome): Verdict {
  return { kind: "answered", outcome };
}

function repeat(record: ExecutedRecord, payloadHash: string | number | undefined): CommandOutcome {
  if (record.payloadHash === payloadHash) return repeatedOutcome(record.outcome);
  const message = `request ${record.sequence} of this client was executed before with different content`;
  // The caller may be retrying that very write, with different options.
  return { kind: "failure", failure: failure("sequence_reused", "unknown", message) };
}

function expired(identity: RequestIdentity, timeMs: number): CommandOutcome {
  // Within the grace period an executed request would still have its record, so this one was never executed.
  const outcome: Outcome = timeMs <= identity.deadlineMs + RESULT_GRACE_MS ? "not_applied" : "unknown";
  const lateMs = timeMs - identity.deadlineMs;
  const message = `the request's deadline passed ${lateMs} ms (cluster time) before it could be executed`;
  return { kind: "failure", failure: failure("expired", outcome, message) };
}
