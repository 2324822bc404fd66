import { deepStrictEqual } from "node:assert/strict";
import { cpSync } from "node:fs";
import { basename, join } from "node:path";
import t, { type Test } from "tap";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { LOG_ROW_BYTES_MAX } from "../../../../src/core/base/limits.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import { STATE_TABLES, undoKey } from "../../../../src/node/storage/format/schema.ts";
import { createEnvironment, LmdbEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.ts";
import type { RowReader } from "../../../../src/node/storage/log/recent-rows.ts";
import { stateBase } from "../../../../src/node/storage/offline/offline-base.ts";
import type { GroupState } from "../../../../src/node/storage/state/group-state.ts";
import { PieceWriter } from "../../../../src/node/storage/state/piece-writer.ts";
import { asRolledBack, rollBack } from "../../../../src/node/storage/state/undo-rows.ts";
import { del } from "../../../framework/fixtures/test-state.ts";
import { afterEachPiece, contentOf, put, setUp } from "../../../framework/storage/disk-machine.ts";
import { scratch } from "../../../framework/storage/scratch.ts";
import { comparable, crypto, deps } from "../../../framework/storage/storage-fixture.ts";

const EVERYTHING = { start: Uint8Array.of(0), end: Uint8Array.of(255) };

async function withState<Result>(
  directory: string,
  use: (state: LmdbEnvironment) => Result,
): Promise<Result> {
  const state = new LmdbEnvironment({
    path: join(directory, "state-1"),
    tables: STATE_TABLES,
    mode: "write",
  });
  try {
    return use(state);
  } finally {
    await state.close();
  }
}

const storedRows = (directory: string) =>
  withState(directory, (state) =>
    comparable(STATE_TABLES.map((table) => [...state.range(table, EVERYTHING)])),
  );

function copyOf(t: Test, directory: string): string {
  const copy = scratch(t);
  cpSync(directory, copy, { recursive: true, filter: (file) => !basename(file).includes("lock") });
  return copy;
}

/** Starts and stops a node's storage, and returns why it gave up its state, if it did. */
async function restart(directory: string): Promise<string | undefined> {
  let loss: string | undefined;
  const onStateLost = (reason: string) => {
    loss = reason;
  };
  await (await openDataDirectory(directory, { ...deps, onStateLost })).close();
  return loss;
}

/**
 * Copies of a data directory before a flush, and after each of its pieces but the last. The flush overwrites, adds and
 * deletes keys, revives deleted ones, and compacts changes that hold large values.
 */
async function crashes(t: Test) {
  let halves: string[] | undefined;
  const { path, storage, state, model, write } = await setUp(
    t,
    afterEachPiece(({ part }) => part < 1 && halves?.push(copyOf(t, path)), 64),
  );
  const random = new SeededRandom(7);
  const draw = () =>
    random.isLucky(0.3)
      ? del(`k${random.below(1500)}`)
      : put(random.below(1500), random.isLucky(0.05) ? 5000 : 900, random.below(99));
  await write(...Array.from({ length: 2000 }, draw));
  const [whole, { mark }] = [copyOf(t, path), state as GroupState];
  halves = [];
  await write({ kind: "compact", revision: model.meta.revision }, ...Array.from({ length: 1500 }, draw));
  await storage.close();
  t.ok(halves.length >= 5, `${halves.length} pieces`);
  return { path, whole, halves, mark, latest: halves.at(-1) as string };
}

t.test("a start after a crash between any two pieces finds exactly the state before the flush", async (t) => {
  const { path, whole, halves } = await crashes(t);
  const before = await storedRows(whole);
  for (const half of halves) {
    t.notSame(await withState(half, (state) => state.rows("meta")), 2, "it has undo rows");
    t.equal(await restart(half), undefined);
    deepStrictEqual(await storedRows(half), before);
  }
  t.equal(await withState(path, (state) => state.rows("meta")), 2, "the last piece leaves no undo row");
});

t.test("so does one after a second crash, while the flush was taken back", async (t) => {
  const { whole, latest } = await crashes(t);
  await withState(latest, (state) => {
    const commits = [...rollBack(state, crypto)];
    t.ok(commits.length > 2);
    for (const operations of commits.slice(0, -2)) state.commitNow(operations);
  });
  t.equal(await restart(latest), undefined);
  deepStrictEqual(await storedRows(latest), await storedRows(whole));
});

t.test("a recovery reads the state before the flush, and leaves the files as they are", async (t) => {
  const { whole, halves, mark, latest } = await crashes(t);
  const read = async (directory: string) => {
    const rows = [];
    for await (const page of stateBase(join(directory, "state-1"), mark, crypto).rows()) rows.push(...page);
    return comparable(rows);
  };
  const [before, stored] = [await read(whole), await storedRows(latest)];
  for (const half of halves) deepStrictEqual(await read(half), before);
  deepStrictEqual(await storedRows(latest), stored);
});

t.test("large values that a flush deletes are not copied, and survive a crash all the same", async (t) => {
  const halves: string[] = [];
  let isDeleting = false;
  const { path, storage, state, model, write } = await setUp(
    t,
    afterEachPiece(({ part }) => isDeleting && part < 1 && halves.push(copyOf(t, path)), 16),
  );
  const keys = Array.from({ length: 1000 }, (_, key) => key);
  const isLarge = (key: number) => key % 50 === 0;
  await write(...keys.map((key) => put(key, isLarge(key) ? 200_000 : 500)));
  // This moves the large values from their changes into their records.
  for (const _ of [1, 2]) await write({ kind: "compact", revision: model.meta.revision });
  const whole = copyOf(t, path);
  isDeleting = true;
  await write(...keys.map((key) => (isLarge(key) ? del(`k${key}`) : put(key, 500, 1))));
  deepStrictEqual(contentOf(state, model.meta.compacted), contentOf(model, model.meta.compacted));
  await storage.close();
  const latest = halves.at(-1) as string;
  const undoBytes = await withState(latest, (stored) => stored.rows("meta") * LOG_ROW_BYTES_MAX);
  t.ok(
    undoBytes > 400_000 && undoBytes < 800_000,
    `${undoBytes} bytes for 500 KB of small values and 4 MB of large ones`,
  );
  t.equal(await restart(latest), undefined);
  deepStrictEqual(await storedRows(latest), await storedRows(whole));
});

t.test("a row that two pieces write gets its last value, or after a crash its first", async (t) => {
  const environment = await createEnvironment(scratch(t), STATE_TABLES);
  const row = (bytes: number) => ({ table: "keys", key: Uint8Array.of(1), value: new Uint8Array(bytes) });
  const lengthIn = (rows: RowReader) => rows.get("keys", Uint8Array.of(1))?.length;
  // The first piece is too small to copy the large value, and the second is not.
  for (const [old, first, second] of [
    [10, 20, 30],
    [20_000, 20, 30_000],
  ] as const) {
    environment.commitNow([row(old)]);
    const writer = new PieceWriter({ environment, crypto }, { nowMs: () => 0 }, [row(first), row(second)]);
    t.ok(writer.write(0.01).part < 1 && writer.write(0.01).part < 1);
    t.equal(lengthIn(asRolledBack(environment, crypto)), old);
    t.equal(writer.write(0.01).part, 1);
    t.equal(lengthIn(environment), second);
  }
  const writer = new PieceWriter({ environment, crypto }, { nowMs: () => 0 }, [row(20), row(40)]);
  writer.write(0.01);
  t.ok(writer.hasDeferred && writer.write(100).isLast);
  t.equal(lengthIn(environment), 40, "the last piece writes its own rows after those that waited for it");
  await environment.close();
});

t.test("a state whose undo rows are damaged or missing is not used", async (t) => {
  const { halves } = await crashes(t);
  const key = undoKey(1);
  const flip = (record: Uint8Array | undefined) => record?.map((byte, at) => (at === 20 ? ~byte : byte));
  for (const [damage, why] of [
    [flip, /has a record with a checksum mismatch|a record failed verification/],
    [() => undefined, /whose undo records are damaged/],
  ] as const) {
    const half = halves.pop() as string;
    await withState(half, (state) =>
      state.commitNow([{ table: "meta", key, value: damage(state.get("meta", key)) }]),
    );
    t.match(await restart(half), why);
    const storage = await openDataDirectory(half, deps);
    t.equal(storage.state(ROOT_GROUP).recovered.watermark, 1, "it is rebuilt from the log");
    await storage.close();
  }
});
