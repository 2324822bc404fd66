import { deepStrictEqual } from "node:assert/strict";
import { join } from "node:path";
import t, { type Test } from "tap";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { STATE_TABLES, userKey } from "../../../../src/node/storage/format/schema.ts";
import { LmdbEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.ts";
import type { GroupState } from "../../../../src/node/storage/state/group-state.ts";
import { del, text } from "../../../framework/fixtures/test-state.ts";
import { contentOf, newStorage, put, setUp } from "../../../framework/storage/disk-machine.ts";
import { installFrom, snapshotOf } from "../../../framework/storage/snapshot-contract.ts";

const KEYS = 10_000;

/** A state that is large enough for the thread, and takes it several steps. */
async function filled(t: Test) {
  const made = await setUp(t);
  await made.write(...Array.from({ length: KEYS }, (_, key) => put(key, key % 50 === 0 ? 3000 : 20)));
  return made;
}

t.test("the main thread reads no row of a large snapshot", async (t) => {
  const { storage, model } = await filled(t);
  const other = (await newStorage(t)).storage;
  const ranges = t.capture(LmdbEnvironment.prototype, "range", LmdbEnvironment.prototype.range);
  const manifest = await snapshotOf(storage);
  t.equal(ranges().length, 0);
  await installFrom(storage, other, manifest);
  deepStrictEqual(contentOf(other.state(ROOT_GROUP)), contentOf(model));
  await Promise.all([storage.close(), other.close()]);
});

t.test("steps between small and large commits give the state at the snapshot's watermark", async (t) => {
  const { storage, model, write } = await filled(t);
  const random = new SeededRandom(3);
  const draw = () =>
    random.isLucky(0.2)
      ? del(`k${random.below(KEYS)}`)
      : put(random.below(KEYS), random.isLucky(0.05) ? 3000 : 20, random.below(99));
  const slots: Operation[][] = [];
  const snapshot = snapshotOf(storage);
  while (storage.snapshots(ROOT_GROUP).isWriting) {
    const compact = { kind: "compact", revision: model.meta.revision - 9000 } as const;
    const operations = [compact, ...Array.from({ length: slots.length % 4 === 1 ? 1500 : 100 }, draw)];
    slots.push(operations);
    await write(...operations);
  }
  const manifest = await snapshot;
  t.ok(manifest.watermark > 4, "several commits fell into the walk");
  const twin = await filled(t);
  for (const operations of slots.slice(0, manifest.watermark - 2)) await twin.write(...operations);
  const other = (await newStorage(t)).storage;
  await installFrom(storage, other, manifest);
  const { compacted } = manifest.machine;
  deepStrictEqual(contentOf(other.state(ROOT_GROUP), compacted), contentOf(twin.model, compacted));
  await Promise.all([storage.close(), other.close(), twin.storage.close()]);
});

t.test("a storage closes in the middle of a step", async (t) => {
  const { storage } = await filled(t);
  storage.snapshots(ROOT_GROUP).write(() => t.fail("the snapshot was given up"));
  await new Promise(setImmediate);
  await t.resolves(storage.close());
});

t.test("damage that the thread finds ends the process, and condemns the state", async (t) => {
  const { path, storage } = await filled(t);
  const environment = new LmdbEnvironment({
    path: join(path, "state-1"),
    tables: STATE_TABLES,
    mode: "write",
  });
  const key = userKey(ROOT_GROUP, text("k5555"));
  await environment.commit([{ table: "keys", key, value: environment.get("keys", key)?.fill(0, 50) }]);
  await environment.close();
  const state = storage.state(ROOT_GROUP) as GroupState;
  // A start would have found the damage, so the running state moves on to that commit.
  state.advance(state.mark);
  state.walk({ table: "keys", after: userKey(ROOT_GROUP, text("k5550")), sharesValues: false }, () =>
    t.fail("no step is returned"),
  );
  await t.rejects(state.walked, /failed verification: it will be rebuilt/);
  state.walked = Promise.resolve();
  await storage.close();
});
