import { ok } from "node:assert";
import { setImmediate as nextPass } from "node:timers/promises";
import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { DISK_TIMEOUT_MS } from "../../../../src/core/base/limits.ts";
import { decodeCount } from "../../../../src/core/kv/row-bodies.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import {
  checksumOf,
  RECORD_HEADER_BYTES,
  type RowOperation,
} from "../../../../src/node/storage/format/record.ts";
import { JOURNAL_KEY } from "../../../../src/node/storage/format/schema.ts";
import { FIRST_POSITION, RING_SECTORS } from "../../../../src/node/storage/log/journal-layout.ts";
import { journalOperation } from "../../../../src/node/storage/log/journal-recovery.ts";
import { JournaledLog } from "../../../../src/node/storage/log/journaled-log.ts";
import { RecentRows, type RowReader } from "../../../../src/node/storage/log/recent-rows.ts";
import { SIZES } from "../../../../src/node/storage/sizes.ts";
import { crypto, fatal, stillTimers } from "../../../framework/storage/storage-fixture.ts";
import { MapRows } from "../map-rows.ts";
import { MemoryRing, rowOf } from "../memory-ring.ts";

const EVERY_KEY = { start: Uint8Array.of(0), end: Uint8Array.of(0xff) };
/** More than the journal takes in one commit. */
const LARGE_BYTES = 140_000;

interface JournalWrite {
  readonly position: number;
  readonly operations: readonly RowOperation[];
  readonly done: (error?: Error) => void;
}

interface Commit {
  readonly operations: readonly RowOperation[];
  readonly resolve: (value: undefined) => void;
  readonly reject: (error: Error) => void;
  isStored: boolean;
}

/** A log whose writes end when the test says so. */
class Rig {
  readonly stored = new MapRows();
  readonly ring = new MemoryRing();
  readonly timeouts = new Set<() => void>();
  readonly ticks: (() => void)[] = [];
  readonly log: JournaledLog;
  write: JournalWrite | undefined;
  commit: Commit | undefined;

  constructor() {
    this.stored.apply([journalOperation(crypto, FIRST_POSITION)]);
    this.log = new JournaledLog({
      crypto,
      fatal,
      sizes: SIZES,
      environment: Object.assign(this.stored, {
        commit: (operations: Iterable<RowOperation>) =>
          new Promise((resolve, reject) => {
            ok(this.commit === undefined, "one checkpoint at a time");
            this.commit = { operations: [...operations], resolve, reject, isStored: false };
          }),
        lastKey: () => undefined,
        pin: () => ({ done: () => undefined }),
        unpin: () => undefined,
        rows: () => 0,
        fileBytes: () => 0,
        bytes: () => 0,
        close: async () => undefined,
      }),
      journal: {
        write: (position, operations, done) => {
          this.write = { position, operations, done };
        },
        close: () => undefined,
      },
      timers: {
        ...stillTimers,
        after: (_ms, action) => {
          this.timeouts.add(action);
          return { cancel: () => this.timeouts.delete(action) };
        },
        every: (_ms, action) => {
          this.ticks.push(action);
          return { cancel: () => undefined };
        },
      },
    });
  }

  get savedPosition(): number {
    return decodeCount(present(this.stored.get("meta", JOURNAL_KEY), "a row").subarray(RECORD_HEADER_BYTES));
  }

  endWrite(): void {
    const { write } = this;
    if (write === undefined) return;
    this.write = undefined;
    this.ring.write(write.position, write.operations);
    write.done();
  }

  /** LMDB shows a commit first, and resolves its promise later. */
  advanceCommit(): void {
    const { commit } = this;
    if (commit === undefined) return;
    if (commit.isStored) {
      this.commit = undefined;
      commit.resolve(undefined);
    } else this.stored.apply(commit.operations);
    commit.isStored = true;
  }

  /** The rows that a start would find after a power cut now. */
  recover(arrives: (index: number) => boolean): RowReader {
    const { write, ring, savedPosition } = this;
    const { operations, isDamaged } =
      write === undefined
        ? ring.read(savedPosition)
        : ring.readTorn(savedPosition, write.position, write.operations, arrives);
    ok(!isDamaged, "a power cut is no damage");
    const rows = new RecentRows(this.stored);
    rows.add(operations);
    return rows;
  }
}

function contentOf(rows: RowReader, table = "entries"): string {
  return Array.from(rows.range(table, EVERY_KEY), ({ key, value }) => `${key}=${checksumOf(value)}`).join();
}

/** Like a longer or shorter entry in a slot: its first row, and others that are written or removed. */
function drawCommit(random: SeededRandom): RowOperation[] {
  const [first, seed] = [random.below(8) * 4, random.below(1000)];
  const bytes = random.isLucky(0.01) ? LARGE_BYTES : random.pick([100, 5000, 100_000]);
  const rest = [1, 2, 3].map((row) => rowOf("entries", first + row, random.pick([10, undefined]), seed));
  return [rowOf("entries", first, bytes, seed), ...rest, rowOf("groups", 0, 10, seed)];
}

for (const [disk, commitChance] of Object.entries({ fast: 0.4, slow: 0.01 }))
  t.test(`a power cut at any step leaves every commit that was done, with ${disk} checkpoints`, async (t) => {
    const random = new SeededRandom(3);
    const rig = new Rig();
    const [done, begun] = [new MapRows(), new MapRows()];
    let isAppending = false;
    for (let step = 0; rig.savedPosition < FIRST_POSITION + 2 * RING_SECTORS; step++) {
      if (random.isLucky(commitChance)) rig.advanceCommit();
      else if (random.isLucky(0.02)) for (const fire of [...rig.timeouts]) fire();
      else if (rig.write !== undefined) rig.endWrite();
      else if (isAppending) rig.advanceCommit();
      else {
        const operations = drawCommit(random);
        isAppending = true;
        begun.apply(operations);
        rig.log.append(operations, () => {
          isAppending = false;
          done.apply(operations);
        });
      }
      await nextPass();
      const isWhole = (rows: RowReader, tables: readonly string[]) =>
        [done, begun].some((model) => tables.every((one) => contentOf(rows, one) === contentOf(model, one)));
      const chance = random.pick([0.5, 0.99, 1]);
      const recovered = rig.recover(() => random.isLucky(chance));
      ok(isWhole(recovered, ["entries", "groups"]), `a start after step ${step}`);
      ok(isWhole(rig.log.rows, ["entries"]), `a read after step ${step}`);
    }
    t.pass("two laps");
  });

t.test("a large commit never shows a mix of its rows and the recent ones of the same slot", async (t) => {
  const rig = new Rig();
  rig.log.append([rowOf("entries", 0, 10)], () => undefined);
  rig.endWrite();
  const seen = new Set([contentOf(rig.log.rows)]);
  rig.log.append([rowOf("entries", 0, 20), rowOf("entries", 1, LARGE_BYTES)], () => undefined);
  for (let step = 0; step < 6; step++) {
    await nextPass();
    rig.advanceCommit();
    seen.add(contentOf(rig.log.rows));
  }
  t.same([seen.size, [...seen].at(-1)], [2, contentOf(rig.stored)]);
});

t.test("an idle log has everything in LMDB, and no timeout", async (t) => {
  const rig = new Rig();
  rig.log.append([rowOf("entries", 0, 10)], () => undefined);
  rig.endWrite();
  for (const fire of [...rig.timeouts]) fire();
  for (let step = 0; step < 3; step++) {
    await nextPass();
    rig.advanceCommit();
  }
  t.same([rig.stored.keys("entries", EVERY_KEY).length, rig.timeouts.size, rig.log.bytes()], [1, 0, 0]);
});

t.test(
  "garbage takes no space in the journal, and leaves with the commit that made it garbage",
  async (t) => {
    const rig = new Rig();
    rig.log.append([rowOf("entries", 0, 10), rowOf("groups", 0, 10)], () => undefined);
    rig.endWrite();
    rig.log.discard([rowOf("entries", 0)]);
    t.equal(rig.write, undefined);
    void rig.log.checkpoint();
    await nextPass();
    rig.advanceCommit();
    t.same([contentOf(rig.stored), rig.stored.keys("groups", EVERY_KEY).length], ["", 1]);
  },
);

t.test("a failed write is fatal, and is neither done nor shown", async (t) => {
  const rig = new Rig();
  rig.log.append([rowOf("entries", 0, 10)], () => t.fail("done"));
  t.throws(() => rig.write?.done(new Error("EIO")), /log: a commit failed: EIO/);
  t.equal(contentOf(rig.log.rows), "");
});

t.test("a checkpoint that hangs or fails is fatal, and none follows it", async (t) => {
  const rig = new Rig();
  void rig.log.checkpoint([rowOf("entries", 0, 10)]);
  const second = rig.log.checkpoint([rowOf("entries", 1, 10)]);
  await nextPass();
  t.throws(() => {
    for (let ms = 0; ms < DISK_TIMEOUT_MS; ms += 1000) for (const tick of rig.ticks) tick();
  }, /the disk hangs/);
  rig.commit?.reject(new Error("EIO"));
  rig.commit = undefined;
  await t.rejects(second, /log: a commit failed: EIO/);
  t.equal(rig.commit, undefined);
});
