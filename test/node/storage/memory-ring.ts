import { makeRecord, RECORD_TYPE, type RowOperation } from "../../../src/node/storage/format/record.ts";
import {
  BLOCK_SECTORS,
  commitSectors,
  decodeJournal,
  encodeCommit,
  type JournalContent,
  RING_SECTORS,
  SECTOR_BYTES,
} from "../../../src/node/storage/log/journal-layout.ts";
import { SIZES } from "../../../src/node/storage/sizes.ts";
import { crypto, pattern } from "../../framework/storage/storage-fixture.ts";

export const CHECKSUMS = { crypto, salt: 0xfedc_ba98, ringSectors: RING_SECTORS };

/** A row with a body of so many bytes, or its removal. */
export function rowOf(table: string, number: number, bytes?: number, seed = number): RowOperation {
  const key = Uint8Array.of(number >> 8, number);
  if (bytes === undefined) return { table, key, value: undefined };
  return { table, key, value: makeRecord(crypto, RECORD_TYPE.entryRemainder, key, pattern(bytes, seed)) };
}

/** A journal in memory, which begins blank. */
export class MemoryRing {
  readonly bytes = new Uint8Array(RING_SECTORS * SECTOR_BYTES);
  readonly #memory = new Uint8Array(SIZES.commitSectorsMax * SECTOR_BYTES);

  constructor() {
    for (let position = 0; position < RING_SECTORS; position += BLOCK_SECTORS) this.write(position, []);
  }

  /** Returns the sectors of the commit. */
  write(position: number, operations: readonly RowOperation[], arrives = (_index: number) => true): number {
    const count = encodeCommit(CHECKSUMS, position, operations, this.#memory);
    for (let index = 0; index < count; index++) {
      const at = index * SECTOR_BYTES;
      if (arrives(index)) this.#sector(position + index).set(this.#memory.subarray(at, at + SECTOR_BYTES));
    }
    return count;
  }

  read(from: number): JournalContent {
    return decodeJournal(CHECKSUMS, this.bytes, from);
  }

  /** Reads what a power cut during this write would leave. The ring stays as it is. */
  readTorn(
    from: number,
    position: number,
    operations: readonly RowOperation[],
    arrives: (index: number) => boolean,
  ): JournalContent {
    const length = commitSectors(operations);
    const before = Array.from({ length }, (_, index) => this.#sector(position + index).slice());
    this.write(position, operations, arrives);
    const content = this.read(from);
    for (const [index, bytes] of before.entries()) this.#sector(position + index).set(bytes);
    return content;
  }

  flip(bit: number): void {
    this.bytes[bit >> 3] = (this.bytes[bit >> 3] ?? 0) ^ (1 << (bit & 7));
  }

  #sector(position: number): Uint8Array {
    const at = (position % RING_SECTORS) * SECTOR_BYTES;
    return this.bytes.subarray(at, at + SECTOR_BYTES);
  }
}
