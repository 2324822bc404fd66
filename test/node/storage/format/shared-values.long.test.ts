import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { EMPTY_BYTES } from "../../../../src/core/base/bytes.ts";
import { CLUSTER_0_4, CLUSTER_0_5 } from "../../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import type { Operation } from "../../../../src/core/kv/command.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { decodeStoredRow } from "../../../../src/node/storage/format/stored-row.ts";
import { LmdbEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.ts";
import type { SnapshotManifest } from "../../../../src/node/storage/snapshot.ts";
import { openSnapshotSource } from "../../../../src/node/storage/snapshots/snapshot-source.ts";
import type { Storage } from "../../../../src/node/storage/storage.ts";
import { del, TestState } from "../../../framework/fixtures/test-state.ts";
import { contentOf, newStorage, put, setUp } from "../../../framework/storage/disk-machine.ts";
import { snapshotBytes } from "../../../framework/storage/snapshot-bytes.ts";
import { installFrom, snapshotOf } from "../../../framework/storage/snapshot-contract.ts";
import { comparable, crypto } from "../../../framework/storage/storage-fixture.ts";

/** The keys that a restore finds in the saved file. */
async function savedKeys(storage: Storage, manifest: SnapshotManifest): Promise<unknown> {
  async function* file() {
    yield snapshotBytes(storage.snapshots(ROOT_GROUP), manifest);
  }
  const read = new TestState();
  for await (const rows of (await openSnapshotSource(crypto, file())).rows())
    read.write(
      rows.filter(({ table }) => table === "keys").map((row) => decodeStoredRow(crypto, row)),
      manifest.machine,
    );
  return keysOf(read);
}

function keysOf(state: TestState): unknown {
  return comparable([...state.range(EMPTY_BYTES, undefined)]);
}

t.test("a snapshot has a large value once, unless a member of 0.4.0 may have to install it", async (t) => {
  for (const [version, copies] of [
    [CLUSTER_0_4, 2],
    [CLUSTER_0_5, 1],
  ] as const) {
    const { storage, state, model, write } = await setUp(t, undefined, version);
    await write(...Array.from({ length: 100 }, (_, key) => put(key, 16_000)));
    const manifest = await snapshotOf(storage);
    t.equal(Math.round(manifest.bytes / 1_600_000), copies);
    t.ok(manifest.bytes <= state.snapshotBytesMax() && state.snapshotBytesMax() < 1.2 * manifest.bytes);
    deepStrictEqual(await savedKeys(storage, manifest), keysOf(model));
    await storage.close();
  }
});

t.test("the walk of the keys reads no large value a second time", async (t) => {
  const { storage, model, write } = await setUp(t, async () => undefined, CLUSTER_0_5);
  await write(...Array.from({ length: 100 }, (_, key) => put(key, 3000)), put(100, 1000));
  const reads = t.capture(LmdbEnvironment.prototype, "peek", LmdbEnvironment.prototype.peek);
  const manifest = await snapshotOf(storage);
  const changes = reads().filter(({ args }) => args[0] === "events");
  t.equal(changes.length, 1, "only the change of the small value");
  deepStrictEqual(await savedKeys(storage, manifest), keysOf(model));
  await storage.close();
});

t.test("members and files get the right keys, wherever a write falls into the walk", async (t) => {
  const { storage, model, write } = await setUp(t, undefined, CLUSTER_0_5);
  const random = new SeededRandom(11);
  const draw = (): Operation => {
    const key = random.below(120);
    if (random.isLucky(0.03))
      return { kind: "compact", revision: Math.max(0, model.meta.revision - 60 - random.below(60)) };
    if (random.isLucky(0.25)) return del(`k${key}`);
    return put(key, random.pick([9, 300, 1880, 1900, 9000, 9000, 9000]), random.below(1000));
  };
  const other = (await newStorage(t)).storage;
  const expected: { content: unknown; keys: unknown }[] = [];
  const writeSlot = async (operations: number) => {
    await write(...Array.from({ length: operations }, draw));
    expected.push({ content: contentOf(model, model.meta.compacted), keys: keysOf(model) });
  };
  await writeSlot(200);
  for (let round = 0; round < 3; round++) {
    const snapshot = snapshotOf(storage);
    while (storage.snapshots(ROOT_GROUP).isWriting) await writeSlot(random.pick([8, 8, 8, 50]));
    const manifest = await snapshot;
    const { content, keys } = present(expected[manifest.watermark - 2], "the slot was written");
    await installFrom(storage, other, manifest);
    deepStrictEqual(contentOf(other.state(ROOT_GROUP), manifest.machine.compacted), content);
    deepStrictEqual(await savedKeys(storage, manifest), keys);
  }
  await Promise.all([storage.close(), other.close()]);
});
