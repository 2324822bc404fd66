import { isDeepStrictEqual } from "node:util";
import t from "tap";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import type { RowOperation } from "../../../../src/node/storage/format/record.ts";
import { isSoundRecord, RECORD_TYPE } from "../../../../src/node/storage/format/record.ts";
import {
  BLOCK_SECTORS,
  commitSectors,
  decodeJournal,
  FIRST_POSITION,
  RING_SECTORS,
  SECTOR_BYTES,
} from "../../../../src/node/storage/log/journal-layout.ts";
import { crypto } from "../../../framework/storage/storage-fixture.ts";
import { CHECKSUMS, MemoryRing, rowOf } from "../memory-ring.ts";

const SMALL = [rowOf("entries", 1, 300), rowOf("entries", 2), rowOf("groups", 3, 70)];
/** Two blocks. */
const LARGE = [rowOf("meta", 4, 20), rowOf("entries", 5, 1990), rowOf("entries", 6, 1990)];
/** The second commit from here passes the end of the ring. */
const NEAR_END = 2 * RING_SECTORS - 2 * BLOCK_SECTORS;

/** A ring with these commits from position `from` on, and older ones before it. */
function ringWith(from: number, ...commits: (readonly RowOperation[])[]): MemoryRing {
  const ring = new MemoryRing();
  let at = from - RING_SECTORS;
  while (at < from) at += ring.write(at, [rowOf("groups", 3, 10)]);
  for (const commit of commits) at += ring.write(at, commit);
  return ring;
}

function isSound({ key, value }: RowOperation): boolean {
  return value === undefined || isSoundRecord(crypto, RECORD_TYPE.entryRemainder, key, value);
}

t.test("commits are read back in order, also across the end of the ring and in late laps", async (t) => {
  t.same(new MemoryRing().read(FIRST_POSITION), { operations: [], isDamaged: false });
  for (const from of [FIRST_POSITION, NEAR_END, 2 ** 32 - BLOCK_SECTORS, 2 ** 50])
    t.strictSame(ringWith(from, SMALL, LARGE, [], SMALL).read(from), {
      operations: [...SMALL, ...LARGE, ...SMALL],
      isDamaged: false,
    });
});

t.test("a commit fills its block to the last byte, and a full ring is read whole", async (t) => {
  const fitting = [rowOf("entries", 1, 4003)];
  const longer = [rowOf("entries", 1, 4004)];
  t.same([commitSectors(fitting), commitSectors(longer)], [BLOCK_SECTORS, 2 * BLOCK_SECTORS]);
  t.strictSame(ringWith(NEAR_END, fitting, longer).read(NEAR_END).operations, [...fitting, ...longer]);
  const { operations, isDamaged } = ringWith(NEAR_END).read(NEAR_END - RING_SECTORS);
  t.same([operations.length, isDamaged], [RING_SECTORS / BLOCK_SECTORS, false]);
});

t.test("a commit of which a power cut left only some sectors is dropped, and is no damage", async (t) => {
  const ring = ringWith(NEAR_END, SMALL);
  const random = new SeededRandom(1);
  const single = Array.from({ length: 16 }, (_, index) => 1 << index);
  const drawn = Array.from({ length: 100 }, () => random.below(0xffff));
  for (const subset of [0, 0xff, 0xff00, ...single, ...single.map((bit) => 0xffff ^ bit), ...drawn]) {
    const found = ring.readTorn(
      NEAR_END,
      NEAR_END + BLOCK_SECTORS,
      LARGE,
      (at) => ((subset >> at) & 1) === 1,
    );
    if (!isDeepStrictEqual(found, { operations: SMALL, isDamaged: false })) t.fail(`sectors ${subset}`);
  }
});

t.test("a flipped bit never drops a commit or changes a row without notice", async (t) => {
  const ring = ringWith(FIRST_POSITION, SMALL, LARGE);
  const written = [...SMALL, ...LARGE];
  const random = new SeededRandom(2);
  const lastCommit = BLOCK_SECTORS * SECTOR_BYTES * 8;
  const heads = Array.from({ length: 200 }, (_, bit) => lastCommit + bit);
  const drawn = Array.from({ length: 200 }, () => random.below(4 * lastCommit));
  const outcomes = new Set<string>();
  for (const bit of [...heads, ...drawn]) {
    ring.flip(bit);
    const { operations, isDamaged } = ring.read(FIRST_POSITION);
    ring.flip(bit);
    const isRight = (row: RowOperation, index: number): boolean => {
      const found = operations[index];
      if (found === undefined) return false;
      return isDeepStrictEqual(isSound(found) ? found : { ...found, value: row.value }, row);
    };
    if (!isDamaged && !written.every(isRight)) t.fail(`bit ${bit}`);
    outcomes.add(isDamaged ? "journal" : `${operations.filter((row) => !isSound(row)).length} rows`);
  }
  t.same([...outcomes].sort(), ["0 rows", "1 rows", "journal"]);
});

t.test("a last commit that is wiped, or a lost write before another commit, is damage", async (t) => {
  const wiped = ringWith(FIRST_POSITION, SMALL);
  wiped.bytes.fill(0, 0, BLOCK_SECTORS * SECTOR_BYTES);
  t.ok(wiped.read(FIRST_POSITION).isDamaged);
  for (const sectors of [1, BLOCK_SECTORS]) {
    const ring = ringWith(FIRST_POSITION, SMALL, SMALL);
    ring.bytes.set(ringWith(FIRST_POSITION).bytes.subarray(0, sectors * SECTOR_BYTES));
    t.ok(ring.read(FIRST_POSITION).isDamaged, `${sectors} lost`);
  }
});

t.test("an older record of the same row in the same place is not sound", async (t) => {
  const ring = ringWith(FIRST_POSITION, [rowOf("groups", 3, 70, 2)]);
  const older = ringWith(FIRST_POSITION, [rowOf("groups", 3, 70, 1)]);
  const recordAt = 28;
  ring.bytes.set(older.bytes.subarray(recordAt, SECTOR_BYTES), recordAt);
  t.same(ring.read(FIRST_POSITION).operations.map(isSound), [false]);
});

t.test("the journal of another start, or of another lap, is damage", async (t) => {
  const ring = ringWith(NEAR_END, SMALL);
  t.ok(decodeJournal({ ...CHECKSUMS, salt: CHECKSUMS.salt + 1 }, ring.bytes, NEAR_END).isDamaged);
  t.ok(ring.read(NEAR_END - RING_SECTORS).isDamaged);
  t.ok(ring.read(NEAR_END + 2 * RING_SECTORS).isDamaged);
});

t.test("a last commit that the disk has written to another place counts as lost", async (t) => {
  const ring = new MemoryRing();
  const blockBytes = BLOCK_SECTORS * SECTOR_BYTES;
  ring.bytes.set(ringWith(FIRST_POSITION, SMALL).bytes.subarray(0, blockBytes), 5 * blockBytes);
  t.same(ring.read(FIRST_POSITION), { operations: [], isDamaged: true });
});
