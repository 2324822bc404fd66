import { present } from "../../core/base/assert.ts";
import { compareBytes, equalBytes } from "../../core/base/bytes.ts";
import { newCopy } from "../../core/base/new-bytes.ts";
import type { Random } from "../../core/base/seams.ts";
import { PAGE_BYTES, type ReadTransaction, type RowCheck, type TableBytes } from "../../node/storage/disk.ts";
import type { RowOperation } from "../../node/storage/format/record.ts";

/** Longer rows use overflow pages. */
const SMALL_ROW_BYTES_MAX = PAGE_BYTES / 2;

/** Table versions share rows, so corrupting a row affects all of them. */
export interface StoredPair {
  key: Uint8Array;
  value: Uint8Array;
}

/** The original bytes of each corrupted key. */
const SOUND_KEYS = new WeakMap<Uint8Array, Uint8Array>();

interface Table {
  /** Sorted by key, unless a key is corrupt. */
  readonly rows: StoredPair[];
  smallBytes: number;
  largeBytes: number;
}

/** An immutable view of the tables as of one commit. */
export class Version implements ReadTransaction {
  readonly tables: Map<string, Table>;
  /** The size of the pages replaced by all commits up to this one. */
  freedBytes: number;

  constructor(tables: Iterable<readonly [string, Table]>, freedBytes = 0) {
    this.tables = new Map(tables);
    this.freedBytes = freedBytes;
  }

  done(): void {}

  table(name: string): Table {
    return present(this.tables.get(name), "a table is made with its environment");
  }

  tableBytes(name: string): TableBytes {
    const { smallBytes, largeBytes } = this.table(name);
    return { branches: 0, leaves: inPages(smallBytes), large: largeBytes };
  }

  get bytes(): number {
    let bytes = 0;
    for (const { smallBytes, largeBytes } of this.tables.values()) bytes += inPages(smallBytes) + largeBytes;
    return bytes;
  }

  /** Whether a damaged key misdirects the search for this row. */
  misleads({ table, key }: RowOperation): boolean {
    const { rows } = this.table(table);
    const at = indexOf(rows, key);
    const [before, after] = [rows[at - 1], rows[at]].map((row) => row && compareBytes(soundKeyOf(row), key));
    return (before ?? -1) >= 0 || (after ?? 0) < 0;
  }

  /** The version after a commit. Out-of-order appends are omitted. */
  with(operations: readonly RowOperation[], onDropped: () => void): Version {
    const next = new Version(this.tables, this.freedBytes);
    for (const { table: name, key, value, isLast } of operations) {
      const before = this.table(name);
      if (next.table(name) === before) {
        next.tables.set(name, { ...before, rows: before.rows.slice() });
        const rows = operations.filter(({ table }) => table === name).length;
        next.freedBytes += Math.min(inPages(before.smallBytes), rows * PAGE_BYTES);
      }
      const table = next.table(name);
      const at = indexOf(table.rows, key);
      if (isLast === true && at < table.rows.length) {
        onDropped();
        continue;
      }
      const old = table.rows[at];
      const isReplaced = old !== undefined && equalBytes(old.key, key);
      if (isReplaced) next.freedBytes += countRow(table, old, -1);
      const added = value === undefined ? [] : [{ key: newCopy(key), value: newCopy(value) }];
      for (const row of added) countRow(table, row, 1);
      table.rows.splice(at, isReplaced ? 1 : 0, ...added);
    }
    return next;
  }
}

/** The file of an environment. */
export class EnvironmentFile {
  /** Undefined if power failed before the first sync. */
  latest: Version | undefined;
  #durable: Version | undefined;
  /** The size of the file. */
  bytes = 2 * PAGE_BYTES;
  /** The versions pinned by readers. */
  readonly pins: Version[] = [];
  isDamaged = false;

  constructor(tables: readonly string[]) {
    this.latest = new Version(tables.map((name) => [name, { rows: [], smallBytes: 0, largeBytes: 0 }]));
  }

  /** The size that the file needs for this commit. The last commit and every reader keep their pages. */
  bytesFor(next: Version): number {
    const oldest = Math.min(...[this.latest ?? next, ...this.pins].map(({ freedBytes }) => freedBytes));
    return Math.max(this.bytes, 2 * PAGE_BYTES + next.bytes + next.freedBytes - oldest);
  }

  sync(): void {
    this.#durable = this.latest;
  }

  cutPower(random: Random): void {
    if (this.latest !== this.#durable && random.below(3) > 0) this.latest = this.#durable;
    this.sync();
  }

  copy(): EnvironmentFile {
    const copy = new EnvironmentFile([]);
    const tables = [...(this.latest?.tables ?? [])].map(
      ([name, table]) => [name, { ...table, rows: table.rows.map((row) => ({ ...row })) }] as const,
    );
    copy.latest = this.latest && new Version(tables);
    copy.bytes = this.bytes;
    copy.isDamaged = this.isDamaged;
    copy.sync();
    return copy;
  }

  /** Flips one bit of a row without moving the row. */
  flip(row: StoredPair, part: keyof StoredPair, bit: number): void {
    const soundKey = soundKeyOf(row);
    row[part] = newCopy(row[part]);
    flipBit(row[part], bit);
    SOUND_KEYS.set(row.key, soundKey);
    this.isDamaged = true;
  }

  /** Returns the corruption that `checkEnvironment` would report. */
  damage(isSound: RowCheck | undefined): string | undefined {
    if (this.latest === undefined) return "has no meta page";
    for (const { rows } of this.latest.tables.values())
      for (const [at, row] of rows.entries()) {
        if (at > 0 && compareBytes((rows[at - 1] as StoredPair).key, row.key) >= 0)
          return "has keys out of order";
        if (!isLarge(row) && isSound?.(row.key, row.value) === false)
          return "has a record with a wrong checksum";
      }
    return undefined;
  }
}

/** Returns the index at which a search for the key stops. */
export function indexOf(rows: readonly StoredPair[], key: Uint8Array): number {
  let [low, high] = [0, rows.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareBytes((rows[middle] as StoredPair).key, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function flipBit(bytes: Uint8Array, bit: number): void {
  bytes[bit >> 3] = (bytes[bit >> 3] as number) ^ (1 << (bit & 7));
}

function soundKeyOf({ key }: StoredPair): Uint8Array {
  return SOUND_KEYS.get(key) ?? key;
}

function isLarge({ key, value }: StoredPair): boolean {
  return key.length + value.length > SMALL_ROW_BYTES_MAX;
}

/** Adds or subtracts a row in its table's size. Returns the size of its overflow pages. */
function countRow(table: Table, row: StoredPair, sign: 1 | -1): number {
  const ownBytes = isLarge(row) ? inPages(row.value.length) : 0;
  table.largeBytes += sign * ownBytes;
  table.smallBytes += sign * (row.key.length + (ownBytes === 0 ? row.value.length : 0));
  return ownBytes;
}

function inPages(bytes: number): number {
  return Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES;
}
