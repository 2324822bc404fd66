import t from "tap";
import { ROOT_GROUP, slot } from "../../../../src/core/base/ids.ts";
import { Generation } from "../../../../src/core/kv/memtable/generation.ts";
import { NEVER, runToEnd } from "../../../../src/core/kv/pausable.ts";
import { openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import { userKey } from "../../../../src/node/storage/format/schema.ts";
import { SIZES } from "../../../../src/node/storage/sizes.ts";
import { PinnedState } from "../../../../src/node/storage/state/pinned-state.ts";
import { text } from "../../../framework/fixtures/test-state.ts";
import { newStorage, threadDeps } from "../../../framework/storage/disk-machine.ts";
import { initialised } from "../../../framework/storage/scratch.ts";
import {
  comparable,
  fatal,
  flush,
  flushOf,
  keyRow,
  pattern,
  record,
} from "../../../framework/storage/storage-fixture.ts";

for (const [where, length] of [
  ["the main thread", 3],
  ["the state's thread", SIZES.smallRowsMax + 1],
] as const) {
  t.test(`a flush that leaves a row too many ends the process, when ${where} writes it`, async (t) => {
    let end = (_outcome: string): void => undefined;
    const outcome = new Promise<string>((resolve) => {
      end = resolve;
    });
    const storage = await openDataDirectory(await initialised(t), {
      ...threadDeps(),
      fatal: (reason) => {
        end(reason);
        return fatal(reason);
      },
      onDetached: (work) => void work.catch(() => undefined),
    });
    const rows = Array.from({ length }, (_, key) => keyRow(text(`k${key}`), record(pattern(9))));
    storage.state(ROOT_GROUP).flush(flushOf(1, 2, rows, length - 1), () => end("readers see it"));
    t.match(await outcome, `it holds ${length} keys instead of ${length - 1}`);
    await storage.close();
  });
}

t.test("a key that comes with its shard counts as new, also if the same flush changes it", async (t) => {
  const { storage } = await newStorage(t);
  const state = storage.state(ROOT_GROUP);
  await flush(state, flushOf(1, 2, [], 0));
  const [changed, kept, old] = [text("changed"), text("kept"), record(pattern(9))];
  const flushBatch = flushOf(2, 3, [], 2);
  const generation = new Generation(slot(2));
  const change = { key: changed, revision: 25, record: { ...old, modRevision: 25 }, previousRevision: 2 };
  runToEnd(
    generation.adding(
      {
        slot: slot(2),
        meta: flushBatch.meta,
        rows: [
          ...[changed, kept].map((key) => ({ table: "keys", key, record: old, isMoved: true }) as const),
          { table: "events", revision: 25, part: 0, events: [change] },
        ],
      },
      NEVER,
    ),
  );
  const checks = t.capture(PinnedState.prototype, "verifyWrites", PinnedState.prototype.verifyWrites);
  await flush(state, { ...flushBatch, ...generation.flushBatch() });
  t.same(
    comparable(checks()[0]?.args),
    comparable(["keys", [changed, kept].map((key) => userKey(ROOT_GROUP, key))]),
  );
  await storage.close();
});
