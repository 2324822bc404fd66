import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { equalBytes } from "../../../src/core/base/bytes.ts";
import { BALLOT_ZERO, ROOT_GROUP, slot } from "../../../src/core/base/ids.ts";
import type { Row } from "../../../src/core/kv/slot-effects.ts";
import { Log } from "../../../src/core/paxos/log/log.ts";
import { openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import { makeRecord, RECORD_TYPE, type RowOperation } from "../../../src/node/storage/format/record.ts";
import {
  entryKey,
  eventKey,
  groupKey,
  LOG_TABLES,
  membershipKey,
  STATE_TABLES,
  userKey,
} from "../../../src/node/storage/format/schema.ts";
import { LmdbEnvironment } from "../../../src/node/storage/lmdb/lmdb-environment.ts";
import { recoverGroup } from "../../../src/node/storage/log/log-recovery.ts";
import { encodeSummary } from "../../../src/node/storage/log/summary-record.ts";
import { codeOf, initialised } from "../../framework/storage/scratch.ts";
import {
  crypto,
  deps,
  entryWrite,
  flush,
  flushOf,
  learned,
  pattern,
  promise,
  write,
} from "../../framework/storage/storage-fixture.ts";

/** Slots 1..9 but for 6, learned up to 4, in one row each. */
async function written(t: Test): Promise<string> {
  const path = await initialised(t);
  const storage = await openDataDirectory(path, deps);
  const slots = [1, 2, 3, 4, 5, 7, 8, 9];
  await write(storage, promise(1), ...slots.map((at) => entryWrite(at, pattern(50, at))), learned(4));
  await storage.close();
  return path;
}

/** Changes the log's rows as no kvd would. */
async function tamper(path: string, change: (log: LmdbEnvironment) => RowOperation[]): Promise<void> {
  const log = new LmdbEnvironment({ path: join(path, "log"), tables: LOG_TABLES, mode: "write" });
  await log.commit(change(log));
  await log.close();
}

function removal(at: number): RowOperation {
  return { table: "entries", key: entryKey(ROOT_GROUP, slot(at), 0), value: undefined };
}

async function damagedOf(path: string): Promise<number[]> {
  const storage = await openDataDirectory(path, deps);
  const { damaged } = storage.recoverLog(ROOT_GROUP);
  const reader = storage.logReader(ROOT_GROUP);
  for (const at of damaged) if (reader.read(at) !== "damaged") throw new Error(`slot ${at} reads as sound`);
  await storage.close();
  return [...damaged];
}

t.test("a gap is not damage if no row is missing", async (t) => {
  t.same(await damagedOf(await written(t)), []);
});

t.test("a lost membership is never taken for one that did not change: the node must not vote", async (t) => {
  const path = await written(t);
  await tamper(path, () => [{ table: "meta", key: membershipKey(ROOT_GROUP), value: undefined }]);
  t.equal(await codeOf(t, openDataDirectory(path, deps)), "amnesia");
});

t.test("a lost row below the learned watermark is damage, and names its slot", async (t) => {
  const path = await written(t);
  await tamper(path, () => [removal(2)]);
  t.same(await damagedOf(path), [2]);
});

t.test("a lost row above the learned watermark makes every absent slot damaged, never empty", async (t) => {
  const path = await written(t);
  await tamper(path, () => [removal(8)]);
  t.same(await damagedOf(path), [6, 8]);
  const storage = await openDataDirectory(path, deps);
  await write(storage, entryWrite(10, pattern(50)));
  await storage.close();
  t.same(await damagedOf(path), [6, 8], "and stays so when other slots are written");

  const healing = await openDataDirectory(path, deps);
  await write(healing, entryWrite(8, pattern(60)));
  await healing.close();
  t.same(await damagedOf(path), [6], "until each of them is written again");
  const last = await openDataDirectory(path, deps);
  await write(last, entryWrite(6, pattern(70)));
  await write(last, learned(11));
  await last.close();
  t.same(await damagedOf(path), []);
});

t.test("a lost row above a gap of any length lets the node start, and the gap is damaged", async (t) => {
  const far = 5_000_000_000;
  const path = await written(t);
  const before = await openDataDirectory(path, deps);
  await write(before, entryWrite(far, pattern(50)), entryWrite(far + 1, pattern(50)));
  t.equal(before.unlearnedEntries(ROOT_GROUP), 7);
  await before.close();
  t.same(await damagedOf(path), [], "the gap itself is no damage");
  await tamper(path, () => [removal(far)]);
  const storage = await openDataDirectory(path, deps);
  t.teardown(() => storage.close());
  const log = new Log(storage.logReader(ROOT_GROUP), storage.recoverLog(ROOT_GROUP));
  t.equal(log.damagedCount, far - 8, "slot 6, and those from 10 to the lost one");
  t.same(
    [6, 9, 10, far, far + 1].map((at) => log.read(slot(at)) === "damaged"),
    [true, false, true, true, false],
  );
  log.install(slot(far));
  t.same([...log.damagedSlots()], [far], "a snapshot heals the gap");
});

t.test("an older version of a row makes the whole part above the learned watermark damaged", async (t) => {
  const path = await written(t);
  let old: Uint8Array = new Uint8Array(0);
  const key = entryKey(ROOT_GROUP, slot(7), 0);
  await tamper(path, (log) => {
    old = Uint8Array.from(log.get("entries", key) ?? []);
    return [];
  });
  const storage = await openDataDirectory(path, deps);
  await write(storage, promise(2), entryWrite(7, pattern(50, 99), { round: 2 }));
  await storage.close();
  await tamper(path, () => [{ table: "entries", key, value: old }]);
  t.same(await damagedOf(path), [4, 5, 6, 7, 8, 9]);
});

t.test("a row under another key is not taken for that slot's", async (t) => {
  const path = await written(t);
  await tamper(path, (log) => {
    const value = Uint8Array.from(log.get("entries", entryKey(ROOT_GROUP, slot(9), 0)) ?? []);
    return [{ table: "entries", key: entryKey(ROOT_GROUP, slot(6), 0), value }, removal(9)];
  });
  t.same(await damagedOf(path), [6, 9]);
});

t.test("an older summary beside newer entries is amnesia", async (t) => {
  const path = await written(t);
  const key = new Uint8Array(4);
  let old: Uint8Array = new Uint8Array(0);
  await tamper(path, (log) => {
    old = Uint8Array.from(log.get("groups", key) ?? []);
    return [];
  });
  const storage = await openDataDirectory(path, deps);
  await write(storage, promise(5), entryWrite(10, pattern(50), { round: 5 }));
  await storage.close();
  await tamper(path, () => [{ table: "groups", key, value: old }]);
  t.equal(await codeOf(t, openDataDirectory(path, deps)), "amnesia");
});

t.test(
  "a lost row of the state's changes is noticed at the next start, which rebuilds the state",
  async (t) => {
    const key = new TextEncoder().encode("k");
    const row = { key: eventKey(ROOT_GROUP, 4, 0), table: "events" };
    const tombstone = { key: userKey(ROOT_GROUP, key), table: "tombstones" };
    for (const lost of [row, tombstone]) {
      const path = await written(t);
      const storage = await openDataDirectory(path, deps);
      const events = [{ key, revision: 4, record: undefined, previousRevision: 3 }];
      const rows: Row[] = [
        { table: "events", revision: 4, part: 0, events },
        { table: "tombstones", key, revision: 4 },
      ];
      await flush(storage.state(ROOT_GROUP), flushOf(1, 2, rows, 0));
      await storage.close();
      const state = new LmdbEnvironment({ path: join(path, "state-1"), tables: STATE_TABLES, mode: "write" });
      await state.commit([{ ...lost, value: undefined }]);
      await state.close();
      const reasons: string[] = [];
      const again = await openDataDirectory(path, {
        ...deps,
        onStateLost: (reason) => void reasons.push(reason),
      });
      t.same(reasons, [`it holds 0 ${lost.table} instead of 1`]);
      t.equal(again.state(ROOT_GROUP).recovered.watermark, 1);
      await again.close();
    }
  },
);

t.test("changes that come out of order are never left out silently", async (t) => {
  const key = new TextEncoder().encode("k");
  const change = (revision: number, part: number): Row => {
    const events = [{ key, revision, record: undefined, previousRevision: 0 }];
    return { table: "events", revision, part, events };
  };
  for (const [first, second] of [
    [change(4, 0), change(3, 1)],
    [change(4, 1), change(4, 0)],
    [change(4, 0), change(4, 0)],
  ] as const) {
    const storage = await openDataDirectory(await written(t), deps);
    const flushBatch = flushOf(1, 2, [first, second], 0);
    t.throws(() => storage.state(ROOT_GROUP).flush(flushBatch, () => t.fail("done")), /I18/);
    await storage.close();
  }
});

t.test("a summary that passes its checksum but contradicts the log is amnesia", async (t) => {
  for (const [wrong, message] of [
    [{ promised: BALLOT_ZERO }, /promise of group 0 is older than its entry 4/],
    [{ firstKept: 5 }, /summary's watermarks are out of order/],
    [{ learned: 11 }, /summary's watermarks are out of order/],
  ] as const) {
    const path = await written(t);
    await tamper(path, (log) => {
      const [key, found] = [groupKey(ROOT_GROUP), recoverGroup(log, crypto, ROOT_GROUP)];
      Object.assign(found.summary, wrong);
      return [
        {
          table: "groups",
          key,
          value: makeRecord(crypto, RECORD_TYPE.logSummary, key, encodeSummary(found)),
        },
      ];
    });
    const before = readFileSync(join(path, "log/data.mdb"));
    await t.rejects(openDataDirectory(path, deps), { code: "amnesia", message });
    t.ok(readFileSync(join(path, "log/data.mdb")).equals(before), "the log is left as it was");
  }
});

t.test("a log is not replaced by a copy that has missed a row", async (t) => {
  const path = await written(t);
  const storage = await openDataDirectory(path, deps);
  const { range } = LmdbEnvironment.prototype;
  const hiding = t.capture(
    LmdbEnvironment.prototype,
    "range",
    function (this: LmdbEnvironment, ...asked: Parameters<typeof range>) {
      return [...range.apply(this, asked)].filter(({ key }) => !equalBytes(key, removal(8).key));
    },
  );
  t.equal(
    await new Promise((done) => storage.defragmentLog({ fits: () => true, onCopied() {}, done })),
    "damaged",
  );
  hiding.restore();
  await storage.close();
  t.notOk(existsSync(join(path, "log/next")));
  t.same(await damagedOf(path), []);
});

t.test("a read that fails ends the process, and is never taken for a missing row", async (t) => {
  const path = await written(t);
  const storage = await openDataDirectory(path, deps);
  const [state, key] = [storage.state(ROOT_GROUP), pattern(1)];
  const failing = (["range", "peek"] as const).map((read) =>
    t.capture(LmdbEnvironment.prototype, read, () => {
      throw new Error("MDB_CORRUPTED");
    }),
  );
  t.throws(() => storage.logReader(ROOT_GROUP).read(slot(2)), /log: slot 2 cannot be read/);
  t.throws(() => state.get(key), /state.*it cannot be read/);
  t.throws(() => [...state.range(key, undefined)], /state.*it cannot be read/);
  for (const read of failing) read.restore();
  await storage.close();
  t.equal(readFileSync(join(path, "state-1/condemned"), "utf8"), "it cannot be read\n");
  t.same(await damagedOf(path), []);
});
