import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { HOME_GROUP } from "../../../../src/core/base/ids.ts";
import { openStateThread } from "../../../../src/node/daemon/state-thread.ts";
import { del } from "../../../framework/fixtures/test-state.ts";
import { afterEachPiece, newStorage, put } from "../../../framework/storage/disk-machine.ts";
import { PastStore } from "../../../framework/storage/past-contract.ts";
import { learn } from "../../../framework/storage/snapshot-contract.ts";

const KEYS = Array.from({ length: 80 }, (_, key) => key);

/** Every tenth value is large. All have left the history, and one slot has replaced them. */
async function withOldKeysReplaced({ storage }: Awaited<ReturnType<typeof newStorage>>): Promise<PastStore> {
  await learn(storage, 10);
  const store = new PastStore(storage.state(HOME_GROUP));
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
      run: (kind, input, moved) => thread.run(kind, { ...input, spaceBytes: 0 }, moved),
    };
  });
  const store = await withOldKeysReplaced(opened);
  t.same(store.rangeAt(store.compacted), { kind: "forgotten", since: store.compacted + 1 });
  t.equal(store.countAt(store.compacted + KEYS.length), 60);
  await opened.storage.close();
});
