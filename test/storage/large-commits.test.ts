import { deepStrictEqual } from "node:assert/strict";
import { spawnSync } from "node:child_process";
import t from "tap";
import { openStateThread } from "../../src/cli/daemon/state-thread.ts";
import { SeededRandom } from "../../src/lab/world/seeded-random.ts";
import { LargeCommits, SMALL_COMMIT_ROWS_MAX } from "../../src/storage/large-commits.ts";
import { checkLmdbFile } from "../../src/storage/lmdb-check.ts";
import { createEnvironment } from "../../src/storage/lmdb-environment.ts";
import { openRecord, RECORD_TYPE, unsealedRecord } from "../../src/storage/record.ts";
import { crypto } from "../contract/storage-fixture.ts";
import { scratch } from "./scratch.ts";

const byte = (value: number) => Uint8Array.of(value);
const record = (value: number, length = 1) =>
  unsealedRecord(RECORD_TYPE.key, new Uint8Array(length).fill(value));
const contentOf = (key: Uint8Array, sealed: Uint8Array | undefined) =>
  sealed && openRecord(crypto, RECORD_TYPE.key, key, sealed)?.[0];
const LARGE = SMALL_COMMIT_ROWS_MAX + 1;

t.test("small and large commits take turns, and a pinned reader sees neither", async (t) => {
  const environment = await createEnvironment(scratch(t), ["a", "b"]);
  const madeHere = t.capture(environment, "commit", environment.commit);
  const commits = new LargeCommits(environment, crypto, openStateThread);
  const all = { start: byte(0), end: byte(255) };
  for (const [round, rows] of [1, LARGE, 1, LARGE].entries()) {
    const pinned = environment.pin("a", byte(0));
    const growing = commits.begin(rows);
    growing.add([{ table: "a", key: byte(round + 1), value: record(round), isLast: true }]);
    growing.add([]);
    growing.add([
      { table: "a", key: byte(round), value: undefined },
      { table: "b", key: byte(round), value: record(7) },
    ]);
    await growing.commit();
    t.equal(environment.get("a", byte(round + 1), pinned), undefined);
    environment.unpin(pinned);
    t.same(
      [...environment.range("a", all)].map(({ key, value }) => [...key, contentOf(key, value)]),
      [[round + 1, round]],
    );
    t.equal(environment.count("b", all), round + 1);
    t.equal(madeHere().length, rows === LARGE ? 0 : 1);
  }
  await commits.close();
  await environment.close();
});

t.test("the last operation on each key counts, and a commit that fails late leaves nothing", async (t) => {
  const path = scratch(t);
  const environment = await createEnvironment(path, ["a"]);
  const commits = new LargeCommits(environment, crypto, openStateThread);
  const random = new SeededRandom(1);
  const model = new Map<string, number | undefined>();
  for (let round = 0; round < 5; round++) {
    const operations = Array.from({ length: 3 * LARGE }, () => {
      const value =
        random.below(3) === 0 ? undefined : record(random.below(256), random.below(9) === 0 ? 5000 : 200);
      return { table: "a", key: Buffer.from(`${random.below(4000)}`), value };
    });
    const growing = commits.begin(LARGE);
    growing.add(operations);
    if (round === 4) {
      growing.add([{ table: "a", key: Buffer.alloc(3000, "z"), value: record(1) }]);
      await t.rejects(growing.commit(), /key size/);
    } else {
      await growing.commit();
      for (const { key, value } of operations) model.set(`${key}`, value?.at(-1));
    }
    const latest = environment.pin("a", byte(0));
    for (const [name, content] of model)
      deepStrictEqual(contentOf(Buffer.from(name), environment.get("a", Buffer.from(name), latest)), content);
    environment.unpin(latest);
  }
  await commits.close();
  await environment.close();
  checkLmdbFile(path);
});

t.test("the states of many groups share one thread, which outlives each of them", async (t) => {
  let threads = 0;
  const count = () => threads++;
  process.on("worker", count);
  t.teardown(() => process.off("worker", count));
  const use = async (rounds: number) => {
    const environment = await createEnvironment(scratch(t), ["a"]);
    const commits = new LargeCommits(environment, crypto, openStateThread);
    for (let round = 0; round < rounds; round++) {
      const growing = commits.begin(LARGE);
      growing.add([{ table: "a", key: byte(round), value: record(0) }]);
      await growing.commit();
    }
    t.equal(environment.rows("a"), rounds);
    await commits.close();
    await environment.close();
  };
  await Promise.all([1, 2, 5].map(use));
  t.ok(threads <= 1, `${threads} threads were started`);
});

t.test("without a thread a large commit is made all the same, with a warning", async (t) => {
  const environment = await createEnvironment(scratch(t), ["a"]);
  const warning = new Promise((resolve) => process.once("warning", resolve));
  const commits = new LargeCommits(environment, crypto, (options) =>
    openStateThread({ ...options, tables: ["missing"] }),
  );
  const growing = commits.begin(LARGE);
  growing.add([{ table: "a", key: byte(1), value: record(2) }]);
  await growing.commit();
  t.equal(contentOf(byte(1), environment.get("a", byte(1))), 2);
  t.match(await warning, { message: /their thread did not start/ });
  await commits.close();
  await environment.close();
});

t.test("a process can exit in the middle of a large commit", async (t) => {
  const script = `
    import { openStateThread } from "../../src/cli/daemon/state-thread.js";
    import { LargeCommits } from "../../src/storage/large-commits.js";
    import { createEnvironment } from "../../src/storage/lmdb-environment.js";
    const commits = new LargeCommits(await createEnvironment(process.argv[1], ["a"]), undefined, openStateThread);
    await commits.begin(${LARGE}).commit();
    const growing = commits.begin(${LARGE});
    growing.add(Array.from({ length: 50_000 }, (_, at) => ({ table: "a", key: Buffer.from(String(at)), value: Buffer.alloc(10) })));
    growing.commit();
    setTimeout(() => process.exit(3), 10);`;
  const options = { cwd: import.meta.dirname, timeout: 60_000 };
  t.equal(spawnSync(process.execPath, ["--input-type=module", "-e", script, scratch(t)], options).status, 3);
});
