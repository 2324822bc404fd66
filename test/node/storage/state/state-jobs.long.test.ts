import { deepStrictEqual } from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import type { Timers } from "../../../../src/core/base/seams.ts";
import { NO_CHANGES } from "../../../../src/core/kv/memtable/packed-rows.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { openStateThread } from "../../../../src/node/daemon/state-thread.ts";
import { openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import { eventKey, STATE_TABLES } from "../../../../src/node/storage/format/schema.ts";
import { streamOf } from "../../../../src/node/storage/format/snapshot-chunks.ts";
import { checkLmdbFile } from "../../../../src/node/storage/lmdb/lmdb-check.ts";
import { LmdbEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.ts";
import { SIZES } from "../../../../src/node/storage/sizes.ts";
import { PAUSE_MS } from "../../../../src/node/storage/state/disk-pace.ts";
import type { GroupState } from "../../../../src/node/storage/state/group-state.ts";
import { del, text } from "../../../framework/fixtures/test-state.ts";
import {
  afterEachPiece,
  contentOf,
  newStorage,
  put,
  setUp,
  threadDeps,
} from "../../../framework/storage/disk-machine.ts";
import { initialised, scratch } from "../../../framework/storage/scratch.ts";
import { installFrom, snapshotOf } from "../../../framework/storage/snapshot-contract.ts";
import {
  crypto,
  deps,
  flushOf,
  keyRow,
  pattern,
  record,
} from "../../../framework/storage/storage-fixture.ts";

const AMPLE_SPACE = {
  copyBytes: 2 ** 40,
  trim: { bytes: 2 ** 40, freeingBytes: 0, mayGrow: true, changesMax: 2 ** 40 },
  trimProgress: {},
  isLow: false,
};

const large = (seed = 0) => Array.from({ length: SIZES.smallRowsMax + 1 }, (_, key) => put(key, 100, seed));

t.test(
  "the thread trims and commits the large flushes, and a reader sees no flush before its end",
  async (t) => {
    const { path, storage, state, model, write } = await setUp(t);
    const { prototype } = LmdbEnvironment;
    const commits = t.capture(prototype, "commit", prototype.commit);
    const ranges = t.capture(prototype, "range", prototype.range);
    const random = new SeededRandom(1);
    const draw = () =>
      random.isLucky(0.3)
        ? del(`k${random.below(4000)}`)
        : put(random.below(4000), random.isLucky(0.05) ? 5000 : 200, random.below(99));
    for (const [round, length] of [10, 5000, 10, 5000, 10].entries()) {
      // A small flush that trims many changes would go to the thread too.
      const revision = length > 10 ? model.meta.revision >> 1 : model.meta.compacted + 5;
      const compact = { kind: "compact", revision } as const;
      const before = state.get(text("k-1"));
      ranges();
      const written = write(compact, ...Array.from({ length }, draw), put(-1, 9, round));
      for (; (state as GroupState).isFlushing; await new Promise(setImmediate))
        deepStrictEqual(state.get(text("k-1")), before);
      await written;
      t.equal(commits().length, length === 10 ? 1 : 0);
      if (length > 10)
        t.same(
          ranges().filter(({ args }) => args[0] === "events"),
          [],
          "this thread reads no changes",
        );
      deepStrictEqual(contentOf(state, model.meta.compacted), contentOf(model, model.meta.compacted));
    }
    await storage.close();
    const onStateLost = (reason: string) => void t.fail(reason);
    await (await openDataDirectory(path, { ...deps, onStateLost })).close();
  },
);

t.test(
  "the disk pauses between the pieces of a flush, unless the next flush or a snapshot waits",
  async (t) => {
    const [path, parts, pauses] = [await initialised(t), [] as number[], [] as number[]];
    const sizes: number[] = [];
    const base = threadDeps(
      afterEachPiece(({ pages }) => {
        parts.push(state.flushedPart);
        sizes.push(pages);
      }),
    );
    const after: Timers["after"] = (delayMs, action) => {
      if (delayMs === PAUSE_MS) pauses.push(delayMs);
      return base.timers.after(delayMs, action);
    };
    const storage = await openDataDirectory(path, { ...base, timers: { ...base.timers, after } });
    const state = storage.state(ROOT_GROUP) as GroupState;
    const rows = Array.from({ length: 3000 }, (_, key) => keyRow(text(`k${key}`), record(pattern(1800))));
    const write = async (at: number, isBehind: boolean) => {
      await new Promise<void>((done) =>
        state.flush(flushOf(at, at + 1, rows, rows.length), done, () => isBehind),
      );
      return {
        seen: parts.splice(0),
        firstPages: sizes.splice(0)[0] as number,
        pauses: pauses.splice(0).length,
      };
    };
    const calm = await write(1, false);
    t.ok(calm.seen.length > 10);
    t.equal(calm.pauses, calm.seen.length - 1);
    t.ok(
      calm.seen.every((part, at) => part < 1 && part > (calm.seen[at - 1] ?? -1)),
      "the progress rises",
    );
    t.equal(state.flushedPart, 0);
    const hurried = await write(2, true);
    t.ok(hurried.seen.length > 1 && hurried.firstPages > 3 * calm.firstPages);
    t.equal(hurried.pauses, 0);
    // A real snapshot could end before the flush begins.
    const writer = { whenRedone: (action: () => void) => action(), onFlushedStream: () => undefined };
    Object.assign(state, { writer });
    t.equal((await write(3, false)).pauses, 0);
    await storage.close();
  },
);

t.test("a commit that fails late leaves nothing, and damage is told from other failures", async (t) => {
  const { path, storage, state, write } = await setUp(t);
  await write(put(1, 9));
  const { mark } = state as GroupState;
  await storage.close();
  const environment = new LmdbEnvironment({
    path: join(path, "state-1"),
    tables: STATE_TABLES,
    mode: "write",
  });
  await environment.commit([{ table: "events", key: eventKey(ROOT_GROUP, 1, 0), value: new Uint8Array(50) }]);
  const thread = present(await openStateThread(environment.options), "it starts");
  const rows = [
    streamOf(
      [9, 3000].map((length) => ({ table: "keys", key: new Uint8Array(length), value: new Uint8Array(50) })),
    ),
  ];
  const flush = async (compacted: number) => {
    const batch = { mark: { ...mark, machine: { ...mark.machine, compacted } }, rows, changes: NO_CHANGES };
    await thread.run("flush", { before: mark, batch, passed: undefined, space: AMPLE_SPACE });
    await thread.run("piece", { pagesMax: 100 });
  };
  await t.rejects(flush(0), { name: "Error", message: /key size/ });
  await t.rejects(flush(1), { name: "StateDamage", message: /failed verification/ });
  t.equal(environment.rows("keys"), 1);
  await thread.close();
  await environment.close();
  checkLmdbFile(environment.options.path);
});

t.test("the main thread hashes no chunk of a large snapshot, and writes none of its rows", async (t) => {
  const { storage, model, write } = await setUp(t);
  await write(...large());
  const other = (await newStorage(t)).storage;
  const hashes = t.capture(crypto, "sha256", crypto.sha256);
  const commits = t.capture(LmdbEnvironment.prototype, "commit", LmdbEnvironment.prototype.commit);
  await installFrom(storage, other, await snapshotOf(storage));
  t.same(hashes().filter(({ args: [bytes] }) => bytes.length > 1000).length, 0);
  t.notOk(commits().some(({ args: [rows] }) => [...rows].some(({ table }) => table === "keys")));
  deepStrictEqual(contentOf(other.state(ROOT_GROUP)), contentOf(model));
  await Promise.all([storage.close(), other.close()]);
});

t.test("the states of many groups share one thread, which outlives each of them", async (t) => {
  let threads = 0;
  const count = () => threads++;
  process.on("worker", count);
  t.teardown(() => process.off("worker", count));
  const use = async (rounds: number) => {
    const { storage, state, write } = await setUp(t);
    for (let round = 0; round < rounds; round++) await write(...large(round));
    t.equal(state.get(text("k7"))?.version, rounds);
    await storage.close();
  };
  await Promise.all([1, 2, 5].map(use));
  t.ok(threads <= 1, `${threads} threads were started`);
});

t.test("without a thread the same work is done, with a warning", async (t) => {
  const warning = new Promise((resolve) => process.once("warning", resolve));
  const fail: typeof openStateThread = (options) => openStateThread({ ...options, tables: ["missing"] });
  const { storage, model, write } = await setUp(t, fail);
  await write(...large());
  const other = (await newStorage(t, fail)).storage;
  await installFrom(storage, other, await snapshotOf(storage));
  deepStrictEqual(contentOf(other.state(ROOT_GROUP)), contentOf(model));
  t.match(await warning, { message: /their thread failed to start/ });
  await Promise.all([storage.close(), other.close()]);
});

t.test("a process can exit in the middle of a large commit", async (t) => {
  const script = `
    import { openStateThread } from "../../../../src/node/daemon/state-thread.js";
    import { NO_CHANGES } from "../../../../src/core/kv/memtable/packed-rows.js";
    import { emptyState } from "../../../../src/node/storage/state/initial-state.js";
    import { createEnvironment } from "../../../../src/node/storage/lmdb/lmdb-environment.js";
    import { streamOf } from "../../../../src/node/storage/format/snapshot-chunks.js";
    import { IDENTITY } from "../../../framework/storage/storage-fixture.js";
    const thread = await openStateThread((await createEnvironment(process.argv[1], ["meta", "keys"])).options);
    const { mark } = emptyState(IDENTITY.genesis);
    const rows = [streamOf(Array.from({ length: 50_000 }, (_, at) => ({ table: "keys", key: Buffer.from(String(at)), value: Buffer.alloc(10) })))];
    await thread.run("flush", { before: mark, batch: { mark, rows, changes: NO_CHANGES }, space: ${JSON.stringify(AMPLE_SPACE)} });
    thread.run("piece", { pagesMax: Infinity });
    setTimeout(() => process.exit(3), 20);`;
  const options = { cwd: import.meta.dirname, timeout: 60_000 };
  t.equal(spawnSync(process.execPath, ["--input-type=module", "-e", script, scratch(t)], options).status, 3);
});
