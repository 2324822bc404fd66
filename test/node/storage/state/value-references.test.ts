import { deepStrictEqual } from "node:assert/strict";
import { join } from "node:path";
import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { encodeKeyRecord } from "../../../../src/core/kv/row-bodies.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import { makeRecord, RECORD_TYPE } from "../../../../src/node/storage/format/record.ts";
import { eventKey, STATE_TABLES, userKey } from "../../../../src/node/storage/format/schema.ts";
import { decodeStoredRow } from "../../../../src/node/storage/format/stored-row.ts";
import { LmdbEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.ts";
import { stateBase } from "../../../../src/node/storage/offline/offline-base.ts";
import { del, TestState, text, txn } from "../../../framework/fixtures/test-state.ts";
import {
  afterEachPiece,
  contentOf,
  newStorage,
  put,
  setUp,
} from "../../../framework/storage/disk-machine.ts";
import { installFrom, snapshotOf } from "../../../framework/storage/snapshot-contract.ts";
import { crypto, deps, flush, flushOf, pattern } from "../../../framework/storage/storage-fixture.ts";

t.test("a large value takes its space once: when written, installed, and compacted", async (t) => {
  const { storage, state, model, write } = await setUp(t);
  const copies = (bytes: number) => Math.round(bytes / (100 * 16_000));
  await write(...Array.from({ length: 100 }, (_, key) => put(key, 16_000)));
  t.equal(copies(state.bytes()), 1);
  const manifest = await snapshotOf(storage);
  t.ok(manifest.bytes <= state.snapshotBytesMax());
  const other = (await newStorage(t)).storage;
  await installFrom(storage, other, manifest);
  t.equal(copies(other.state(ROOT_GROUP).bytes()), 1);
  await write({ kind: "compact", revision: 100 });
  t.same([...state.eventRows(0)], []);
  t.equal(copies(state.bytes()), 1);
  deepStrictEqual(contentOf(state), contentOf(model, 100));
  await Promise.all([storage.close(), other.close()]);
});

t.test("a small value takes its space once too, and a snapshot has space for it twice", async (t) => {
  const { storage, state, model, write } = await setUp(t);
  await write(...Array.from({ length: 1000 }, (_, key) => put(key, 800)));
  t.ok(state.bytes() < 2 * 800_000, `${state.bytes()} bytes`);
  const manifest = await snapshotOf(storage);
  t.ok(manifest.bytes > 2 * 800_000 && manifest.bytes <= state.snapshotBytesMax());
  await write({ kind: "compact", revision: 1000 });
  t.same([...state.eventRows(0)], []);
  deepStrictEqual(contentOf(state), contentOf(model, 1000));
  await storage.close();
});

t.test("a state that is built from a snapshot is no larger than its source", async (t) => {
  const { storage, state, model, write } = await setUp(t);
  const step = (key: number) =>
    ({ kind: "put", key: text(`k${key}`), value: pattern(800, key), previous: false }) as const;
  const putAll = (keys: number[]) => txn({ steps: keys.map(step) });
  const from = (first: number, step: number) => Array.from({ length: 20 }, (_, at) => first + at * step);
  await write(...from(1000, 20).map((first) => putAll(from(first, 1))));
  await write(...from(2000, 1).map((first) => putAll(from(first, 20).reverse())));
  await write(...Array.from({ length: 400 }, (_, key) => put((key * 7) % 400, 800)));
  const other = (await newStorage(t)).storage;
  await installFrom(storage, other, await snapshotOf(storage));
  const built = other.state(ROOT_GROUP);
  t.ok(built.bytes() <= state.bytes(), `${built.bytes()} beside ${state.bytes()} bytes`);
  deepStrictEqual(contentOf(built), contentOf(model));
  await Promise.all([storage.close(), other.close()]);
});

t.test(
  "without free disk space, a trim removes dead values, and waits before one that it must move",
  async (t) => {
    const { storage, state, model, write } = await setUp(t);
    const trimAll = async (): Promise<void> => {
      while (await new Promise((end) => state.trim?.(() => end(true)) || end(false)));
    };
    await write(...Array.from({ length: 200 }, (_, key) => put(key, 4096)));
    await write(...Array.from({ length: 50 }, (_, key) => del(`k${key}`)));
    state.setReserve?.(Number.MAX_SAFE_INTEGER);
    await write({ kind: "compact", revision: 250 });
    await trimAll();
    t.equal([...state.eventRows(0)][0]?.revision, 51);
    t.equal(state.space?.isTrimWaiting, true);
    state.setReserve?.(0);
    await trimAll();
    t.same([...state.eventRows(0)], []);
    t.equal(state.space?.isTrimWaiting, false);
    deepStrictEqual(contentOf(state), contentOf(model, 250));
    await storage.close();
  },
);

t.test(
  "without free disk space, a trim reaches the deleted values behind those that it cannot move",
  async (t) => {
    const { storage, state, model, write } = await setUp(t);
    const trimAll = async (): Promise<void> => {
      while (await new Promise((end) => state.trim?.(() => end(true)) || end(false)));
    };
    const keys = Array.from({ length: 4500 }, (_, key) => key);
    // More rows than one commit may skip.
    for (let at = 0; at < keys.length; at += 500)
      await write(...keys.slice(at, at + 500).map((key) => put(key, 800)));
    for (let at = 3000; at < keys.length; at += 500)
      await write(...keys.slice(at, at + 500).map((key) => del(`k${key}`)));
    state.setReserve?.(Number.MAX_SAFE_INTEGER);
    await write({ kind: "compact", revision: 6000 });
    await trimAll();
    t.equal([...state.eventRows(0)].at(-1)?.revision, 3000);
    t.equal(
      [...state.eventRows(0)].length,
      1500,
      "current values stay in the history, where they take less space",
    );
    t.equal(state.space?.isTrimWaiting, true);
    deepStrictEqual(contentOf(state, 6000), contentOf(model, 6000));

    await write(...keys.slice(2900, 3000).map((key) => del(`k${key}`)));
    await write({ kind: "compact", revision: 6100 });
    await trimAll();
    t.equal([...state.eventRows(0)].at(-1)?.revision, 2900, "the next compaction searches again");
    state.setReserve?.(0);
    await trimAll();
    t.same([...state.eventRows(0)], []);
    deepStrictEqual(contentOf(state), contentOf(model, 6100));
    await storage.close();
  },
);

t.test("without a further flush, trims remove what a compaction has left", async (t) => {
  const { storage, state, model, write } = await setUp(t);
  await write(...Array.from({ length: 4000 }, (_, key) => put(key, 1000)));
  await write(...Array.from({ length: 2000 }, (_, key) => del(`k${2000 + key}`)));
  await write({ kind: "compact", revision: 6000 });
  const before = state.bytes();
  const trim = () => new Promise((end) => state.trim?.(() => end(true)) || end(false));
  while (await trim());
  t.same([...state.eventRows(0)], []);
  t.ok(state.bytes() < before - 1_500_000, `${state.bytes()} after ${before} bytes`);
  deepStrictEqual(contentOf(state), contentOf(model, 6000));
  await storage.close();
});

t.test("a small flush that moves many values into their keys is written in pieces", async (t) => {
  let pieces = 0;
  const { storage, state, model, write } = await setUp(
    t,
    afterEachPiece(() => pieces++, 4),
  );
  await write(...Array.from({ length: 1000 }, (_, key) => put(key, 100)));
  pieces = 0;
  await write({ kind: "compact", revision: 10 });
  t.equal(pieces, 0);
  await write({ kind: "compact", revision: 1000 });
  t.ok(pieces > 1);
  deepStrictEqual(contentOf(state), contentOf(model, 1000));
  await storage.close();
});

t.test("the references of formats 15 to 17 are followed, and a compaction dissolves them", async (t) => {
  const { path, storage, model, write } = await setUp(t);
  await write(put(1, 5000));
  await storage.close();
  const environment = new LmdbEnvironment({
    path: join(path, "state-1"),
    tables: STATE_TABLES,
    mode: "write",
  });
  const key = userKey(ROOT_GROUP, text("k1"));
  const body = encodeKeyRecord({
    ...present(model.get(text("k1")), "written"),
    value: eventKey(ROOT_GROUP, 1, 0),
  });
  const value = makeRecord(crypto, RECORD_TYPE.largeKeyReference, key, body);
  await environment.commit([{ table: "keys", key, value }]);
  await environment.close();
  const again = await openDataDirectory(path, deps);
  const state = again.state(ROOT_GROUP);
  deepStrictEqual(contentOf(state), contentOf(model));
  await flush(state, { ...flushOf(2, 3, [], 0), meta: { ...model.meta, compacted: 1 } });
  t.same([...state.eventRows(0)], []);
  deepStrictEqual(contentOf(state), contentOf(model, 1));
  await again.close();
});

t.test(
  "keys and changes are right through overwrites, deletes, compactions and a snapshot among them",
  async (t) => {
    const { storage, state, model, write } = await setUp(t);
    const random = new SeededRandom(7);
    const draw = (): Operation => {
      const [kind, key] = [random.below(20), random.below(40)];
      if (kind === 0)
        return { kind: "compact", revision: Math.max(0, model.meta.revision + 20 - random.below(80)) };
      return kind < 4
        ? del(`k${key}`)
        : put(key, [9, 63, 64, 300, 1840, 2048, 30_000][kind % 7] ?? 0, random.below(1000));
    };
    const expected = new Map<number, unknown>();
    const rounds = async (count: number) => {
      for (let round = 0; round < count; round++) {
        await write(...Array.from({ length: 20 }, draw));
        const content = contentOf(model, model.meta.compacted);
        deepStrictEqual(contentOf(state, model.meta.compacted), content);
        expected.set(expected.size + 2, content);
      }
    };
    await rounds(15);
    const [manifest] = await Promise.all([snapshotOf(storage), rounds(15)]);
    const other = (await newStorage(t)).storage;
    await installFrom(storage, other, manifest);
    deepStrictEqual(
      contentOf(other.state(ROOT_GROUP), manifest.machine.compacted),
      expected.get(manifest.watermark),
    );
    await Promise.all([storage.close(), other.close()]);
  },
);

t.test("a large value that one flush compacts and overwrites gives its space back", async (t) => {
  const { path, storage, state, model, write } = await setUp(t);
  await write(put(1, 30_000), put(2, 30_000));
  await write(put(1, 9), put(2, 5000), { kind: "compact", revision: 4 });
  t.ok(state.bytes() < 40_000, `${state.bytes()} bytes`);
  await storage.close();
  const again = await openDataDirectory(path, deps);
  deepStrictEqual(contentOf(again.state(ROOT_GROUP)), contentOf(model, 4));
  await again.close();
});

t.test("a stopped node's rows are whole records, and a damaged value is noticed", async (t) => {
  const { path, storage, model, write } = await setUp(t);
  await write(put(1, 5000));
  const mark = await snapshotOf(storage);
  await storage.close();
  const readOffline = async () => {
    const read = new TestState();
    for await (const rows of stateBase(join(path, "state-1"), mark, crypto).rows())
      read.write(
        rows.map((row) => decodeStoredRow(crypto, row)),
        mark.machine,
      );
    return contentOf(read);
  };
  deepStrictEqual(await readOffline(), contentOf(model));
  const environment = new LmdbEnvironment({
    path: join(path, "state-1"),
    tables: STATE_TABLES,
    mode: "write",
  });
  const key = eventKey(ROOT_GROUP, 1, 0);
  await environment.commit([{ table: "events", key, value: environment.get("events", key)?.fill(0, 4000) }]);
  await environment.close();
  await t.rejects(readOffline, /missing or damaged/);
  const again = await openDataDirectory(path, deps);
  t.throws(() => again.state(ROOT_GROUP).get(text("k1")), /missing or damaged/);
  await again.close();
});

t.test("the sizes of a range's values are known in the history and after a compaction", async (t) => {
  const { storage, state, write } = await setUp(t);
  await write(put(1, 10), put(2, 300_000), put(3, 50_000), put(4, 10));
  const kilobytes = () =>
    [...(state.valueSizes?.(text("k1"), text("k4")) ?? [])].map(([, bytes]) => Math.round(bytes / 1000));
  t.same(kilobytes(), [0, 300, 50]);
  await write({ kind: "compact", revision: 4 });
  t.same(kilobytes(), [0, 300, 50]);
  await storage.close();
});
