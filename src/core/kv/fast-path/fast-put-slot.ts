import { crc32Within } from "../../base/crc32.ts";
import type { Slot } from "../../base/ids.ts";
import { EVENT_ROW_BYTES_MAX, KEY_BYTES_MAX, VALUE_BYTES_MAX } from "../../base/limits.ts";
import type { Crypto } from "../../base/seams.ts";
import type { FastBatch, FastCommand } from "../command.ts";
import type { Binding } from "../exactly-once/bindings.ts";
import type { ExactlyOnce } from "../exactly-once/exactly-once.ts";
import type { Expiries } from "../expiries.ts";
import type { Authors } from "../history/authors.ts";
import { fastChangeBytes } from "../history/event-layout.ts";
import type { FastChange, FastPut } from "../history/fast-puts.ts";
import { keyHash, keyText } from "../key-text.ts";
import { NOWHERE } from "../memtable/key-index.ts";
import type { Overlay } from "../memtable/overlay.ts";
import type { PackedChanges } from "../memtable/packed-changes.ts";
import type { CommandOutcome } from "../outcome.ts";
import type { OwnedShards } from "../shards/owned-shards.ts";
import type { Row } from "../slot-effects.ts";

/** Up to this length, a JavaScript checksum is faster than a native call. */
const SHORT_VALUE_BYTES_MAX = 96;

/** The state machine components and start-of-slot state used by fast puts. */
export interface SlotStart {
  readonly slot: Slot;
  readonly timeMs: number;
  /** The timestamp for the changes, or 0 if timestamps are not recorded yet. */
  readonly wallMs: number;
  readonly authors: Authors;
  readonly revision: number;
  readonly compacted: number;
  readonly crypto: Pick<Crypto, "crc32">;
  readonly executed: ExactlyOnce;
  readonly ownedShards: OwnedShards;
  /** One per put. Empty until bindings are enabled. */
  readonly bindings: readonly Binding[];
}

/** Whether all keys and values have valid lengths, and the group serves all keys. */
export function canSucceed(
  { bytes, puts }: FastBatch,
  ownedShards: OwnedShards,
  expiries: Expiries,
): boolean {
  const { isWhole } = ownedShards;
  for (const { keyStart, keyEnd, valueStart, end } of puts) {
    if (keyEnd === keyStart || keyEnd - keyStart > KEY_BYTES_MAX || end - valueStart > VALUE_BYTES_MAX)
      return false;
    if (!isWhole && !ownedShards.serves(bytes.subarray(keyStart, keyEnd))) return false;
    // Only the draft records the TTL of a replaced key.
    if (expiries.keyCount > 0 && expiries.of(keyText(bytes.subarray(keyStart, keyEnd)))) return false;
  }
  return true;
}

/**
 * Executes one slot of valid fast puts without a draft. None of them can fail, so each change goes from the bytes of
 * the batch straight into the overlay's blocks, where the next put finds it.
 *
 * This is a shortcut only: `operations/put.ts` and `Draft.put` define a put, and a property test checks that both paths agree.
 */
export class FastPutSlot {
  readonly changes: FastChange[] = [];
  /** Tombstone removals. */
  readonly rows: Row[] = [];
  revision: number;
  addedKeys = 0;
  readonly #start: SlotStart;
  readonly #batch: FastBatch;
  readonly #overlay: Overlay;
  readonly #packed: PackedChanges;
  /** Total encoded size of the changes for the remaining puts. */
  #remainingBytes = 0;
  /** Number of history rows so far, and the size of the changes in the last one. */
  #rowCount = 0;
  #rowBytes = 0;
  /** The author number of the current put. */
  #author = 0;

  constructor(batch: FastBatch, overlay: Overlay, start: SlotStart) {
    this.#start = start;
    this.#batch = batch;
    this.#overlay = overlay;
    this.#packed = overlay.nextChanges();
    this.revision = start.revision;
  }

  /** Returns one outcome for each put. */
  run(): CommandOutcome[] {
    const { bytes, puts } = this.#batch;
    const { wallMs } = this.#start;
    for (const put of puts) this.#remainingBytes += fastChangeBytes(put, wallMs);
    const outcomes: CommandOutcome[] = [];
    for (const put of puts) {
      const hash = keyHash(bytes, put.keyStart, put.keyEnd);
      outcomes.push(this.#answer(put, hash, this.#start.bindings[outcomes.length]));
      this.#remainingBytes -= fastChangeBytes(put, wallMs);
    }
    return outcomes;
  }

  #answer(put: FastCommand, hash: number, binding: Binding | undefined): CommandOutcome {
    const { slot, timeMs, crypto, executed, authors } = this.#start;
    const { bytes, view } = this.#batch;
    const { identity, payloadStart, valueStart, end } = put;
    const value = bytes.subarray(valueStart, end);
    const isShort = end - valueStart <= SHORT_VALUE_BYTES_MAX;
    const valueSum = isShort ? crc32Within(view, valueStart, end) : crypto.crc32(value);
    const checksum = (): number => crypto.crc32(bytes.subarray(payloadStart, end));
    const verdict = executed.examine(identity, checksum, timeMs, binding);
    if (verdict.kind === "answered") return verdict.outcome;
    if (binding !== undefined) this.#author = authors.numberOf(binding.author);
    const { modRevision: revision, createRevision, version } = this.#put(put, hash, value, valueSum);
    const outcome: CommandOutcome = {
      kind: "result",
      result: { kind: "put", revision, createRevision, version, previous: undefined },
    };
    const payloadHash = binding?.fingerprint ?? checksum();
    executed.record(slot, verdict.history, { identity, payloadHash, timeMs, outcome });
    return outcome;
  }

  #put(put: FastPut, hash: number, value: Uint8Array, valueSum: number): FastChange {
    const { wallMs } = this.#start;
    const { view } = this.#batch;
    const packed = this.#packed;
    const number = packed.findInPlace(view, put, hash);
    const key = number === NOWHERE ? this.#keyOf(put) : undefined;
    const previous = key === undefined ? packed.headOf(number) : this.#overlay.head(key, hash);
    const revision = ++this.revision;
    const change: FastChange = {
      put,
      modRevision: revision,
      previousRevision: previous?.modRevision ?? this.#create(key ?? this.#keyOf(put)),
      createRevision: previous?.createRevision ?? revision,
      version: (previous?.version ?? 0) + 1,
      valueSum,
      wallMs,
      author: this.#author,
    };
    this.#reserve(fastChangeBytes(put, wallMs));
    const position = packed.append(view, change, value);
    packed.point(key === undefined ? number : packed.enter(key, hash, position), position, change);
    this.changes.push(change);
    return change;
  }

  /** Counts a new key and removes its tombstone. Returns the revision of its delete, or 0 if unknown. */
  #create(key: Uint8Array): number {
    const { compacted, ownedShards } = this.#start;
    this.addedKeys++;
    const revision = this.#overlay.tombstone(key) ?? 0;
    if (revision <= compacted) return 0;
    this.rows.push({ table: "tombstones", key, revision: undefined });
    return ownedShards.isBeforeArrival(key, revision) ? 0 : revision;
  }

  /** Splits rows the same way as `cutEvents`. */
  #reserve(changeBytes: number): void {
    this.#rowBytes += changeBytes;
    if (this.#rowCount > 0 && this.#rowBytes <= EVENT_ROW_BYTES_MAX) return;
    this.#rowBytes = changeBytes;
    const capacityBytes = Math.max(changeBytes, Math.min(this.#remainingBytes, EVENT_ROW_BYTES_MAX));
    this.#packed.beginRow(this.#rowCount++, capacityBytes);
  }

  #keyOf({ keyStart, keyEnd }: FastPut): Uint8Array {
    return this.#batch.bytes.subarray(keyStart, keyEnd);
  }
}
