import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { openStateThread } from "../../../../src/node/daemon/state-thread.ts";
import { ReplacedDrop } from "../../../../src/node/storage/state/replaced-drop.ts";
import { diskSpace } from "../../../../src/system/io/disk-space.ts";
import { del, text } from "../../../framework/fixtures/test-state.ts";
import {
  afterEachPiece,
  clearPrefix,
  newStorage,
  put,
  setUp,
} from "../../../framework/storage/disk-machine.ts";
import { PastStore } from "../../../framework/storage/past-contract.ts";
import { learn } from "../../../framework/storage/snapshot-contract.ts";
import { comparable, record } from "../../../framework/storage/storage-fixture.ts";

const KEYS = Array.from({ length: 80 }, (_, key) => key);
const NO_COPIES = {
  copyBytes: 0,
  trim: { bytes: 2 ** 40, freeingBytes: 0, mayGrow: true, changesMax: 2 ** 40 },
  trimProgress: {},
  isLow: false,
};

/** A reserve that the disk is below, but that leaves a trim room to move values. */
function reserveAbove(path: string): number {
  return 2 * diskSpace(path).freeBytes;
}

/** Every tenth value is large. All have left the history, and one slot has replaced them. */
async function withOldKeysReplaced({ storage }: Awaited<ReturnType<typeof newStorage>>): Promise<PastStore> {
  await learn(storage, 10);
  const store = new PastStore(storage.state(ROOT_GROUP));
  store.plan(...KEYS.map((key) => put(key, key % 10 === 0 ? 50_000 : 500)));
  store.planCompaction(0);
  store.apply();
  await store.flush();
  store.plan(...KEYS.map((key) => (key % 4 === 0 ? del(`k${key}`) : put(key, 500, 1))));
  store.apply();
  await store.flush();
  return store;
}

t.test("a flush of many pieces keeps the old values that its earlier pieces overwrite", async (t) => {
  let pieces = 0;
  const opened = await newStorage(
    t,
    afterEachPiece(() => pieces++, 16),
  );
  const store = await withOldKeysReplaced(opened);
  t.ok(pieces > 10, `${pieces} pieces`);
  t.doesNotThrow(() => store.check(store.compacted));
  await opened.storage.close();
});

t.test("a disk without space for the copies takes the deletes, and reads of them are refused", async (t) => {
  const opened = await newStorage(t, async (options) => {
    const thread = present(await openStateThread(options), "it starts");
    return {
      close: () => thread.close(),
      run: (kind, input, moved) => thread.run(kind, { ...input, space: NO_COPIES }, moved),
    };
  });
  const store = await withOldKeysReplaced(opened);
  t.same(store.rangeAt(store.compacted), { kind: "forgotten", since: store.compacted + 1 });
  t.equal(store.countAt(store.compacted + KEYS.length), 60);
  await opened.storage.close();
});

t.test("a low disk keeps no values for the later steps of a range delete that is compacted", async (t) => {
  const [DELETE, STEP_KEYS] = [KEYS.length + 1, 20];
  for (const [lowPhase, compacted, expected] of [
    ["compaction", DELETE, 0],
    ["first steps", DELETE, 0],
    ["puts", DELETE, KEYS.length - STEP_KEYS],
    ["none", DELETE, KEYS.length - STEP_KEYS],
    ["compaction", DELETE - 1, KEYS.length],
  ] as const) {
    const { path, storage, state, write } = await setUp(t, undefined, CLUSTER_LATEST);
    const begin = (phase: string) => state.setReserve?.(phase === lowPhase ? reserveAbove(path) : 0);
    begin("puts");
    await write(...KEYS.map((key) => put(key, 500)));
    begin("first steps");
    await write(clearPrefix("k", STEP_KEYS));
    await write();
    begin("compaction");
    await write({ kind: "compact", revision: compacted });
    await write();
    await write();
    t.same([...state.heads(text("k"), undefined)], []);
    const kept = KEYS.filter((key) => [...state.replaced(text(`k${key}`))].length > 0);
    t.equal(kept.length, expected, `low during ${lowPhase}, compacted to ${compacted}`);
    await storage.close();
  }
});

t.test("a low disk keeps the value of a key whose lease also removes a key of a range delete", async (t) => {
  const { path, storage, state, write } = await setUp(t, undefined, CLUSTER_LATEST);
  const leased = (key: string) =>
    ({ ...put(0, 500), key: text(key), lifetime: { kind: "lease", leaseId: 7 } }) as const;
  await write({ kind: "lease-grant", leaseId: 7, ttlMs: 100_000 });
  await write(...KEYS.map((key) => put(key, 500)), leased("k99"), leased("other"));
  await write(clearPrefix("k", 20), { kind: "lease-revoke", leaseId: 7 });
  state.setReserve?.(reserveAbove(path));
  await write({ kind: "compact", revision: (state.tombstone(text("other")) ?? 0) - 1 });
  t.equal(state.tombstone(text("k99")), state.tombstone(text("other")));
  t.equal([...state.replaced(text("other"))].length, 1);
  await storage.close();
});

t.test(
  "a drop takes only what the oldest revision has replaced, and a read of that is refused",
  async (t) => {
    const opened = await newStorage(t);
    const store = await withOldKeysReplaced(opened);
    const oldest = store.compacted + 1;
    const before = comparable(store.rangeAt(oldest));
    const goneAfterDrop = async (revision: number): Promise<number[]> => {
      store.disk.dropReplaced?.(revision);
      store.apply();
      await store.flush();
      return KEYS.filter((key) => [...store.disk.replaced(text(`k${key}`))].length === 0);
    };
    t.same(await goneAfterDrop(oldest + 1), []);
    t.same(await goneAfterDrop(oldest), [0]);
    t.same(store.rangeAt(store.compacted), { kind: "forgotten", since: oldest });
    t.same(comparable(store.rangeAt(oldest)), before);
    await opened.storage.close();
  },
);

t.test("a drop of many or of large records goes in steps, and misses none", async (t) => {
  for (const [perRow, valueBytes, expected] of [
    [1000, 1, [2000, 1000]],
    [25, 2 ** 20, [32, 32, 11]],
  ] as const) {
    const rows = [0, 1, 2].map((part) => {
      const keys = Array.from({ length: perRow }, (_, at) => text(`${part}/${at}`));
      const events = keys.map((key) => ({ key, revision: 5, previousRevision: 2, record: undefined }));
      return { table: "events", revision: 5, part, events } as const;
    });
    const [old, gone] = [record(new Uint8Array(valueBytes)), new Set<string>()];
    const steps: number[] = [];
    for (const drop = new ReplacedDrop(5); !drop.isDone && steps.length < 10;) {
      const removals = drop.step({
        eventRows: (_revision, part) => rows.slice(part),
        replaced: (key) => (gone.has(keyText(key)) ? [] : [old]),
      });
      for (const { key } of removals) gone.add(keyText(key));
      steps.push(removals.length);
    }
    t.same(steps, expected);
  }
});
