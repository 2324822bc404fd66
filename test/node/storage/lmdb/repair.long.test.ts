import { cpSync, existsSync, linkSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { ROOT_GROUP } from "../../../../src/core/base/ids.ts";
import { findPageDamage } from "../../../../src/node/daemon/census-thread.ts";
import { openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import { openMarks } from "../../../../src/node/storage/directory/directory-contents.ts";
import { checkLmdbFile } from "../../../../src/node/storage/lmdb/lmdb-check.ts";
import { SYSTEM_DISK } from "../../../../src/node/storage/lmdb/system-disk.ts";
import { contentOf, put, setUp } from "../../../framework/storage/disk-machine.ts";
import { rewriteFreeList, WRONG_LISTS } from "../../../framework/storage/free-list-damage.ts";
import { pageCensus } from "../../../framework/storage/page-census.ts";
import { scratch } from "../../../framework/storage/scratch.ts";
import { deps, pattern } from "../../../framework/storage/storage-fixture.ts";

const FILES = ["log", "state-1"];
const LARGE_BYTES = 1_200_000;

const original = await setUp(t, undefined, CLUSTER_LATEST);
for (const bytes of [10, 4096, 1500])
  await original.write(...Array.from({ length: 40 }, (_, key) => put(key + bytes, bytes)));
await original.write(put(0, LARGE_BYTES));
await original.storage.close();

/** A directory that knows its inode, and has a wrong list of free pages in one file. */
function damaged(t: Test, name: string, list = WRONG_LISTS["free and in use"]) {
  const path = scratch(t);
  cpSync(original.path, path, { recursive: true });
  openMarks(path);
  rewriteFreeList(join(path, name), list);
  return { path, directory: join(path, name), file: join(path, name, "data.mdb") };
}

async function start(path: string, disk = SYSTEM_DISK) {
  const [repairs, losses]: [string[], string[]] = [[], []];
  const storage = await openDataDirectory(path, {
    ...deps,
    timers: { ...deps.timers, soon: (action) => void setImmediate(action) },
    disk,
    onRepair: (reason) => repairs.push(reason),
    onStateLost: (reason) => losses.push(reason),
  });
  const content = losses.length === 0 && contentOf(storage.state(ROOT_GROUP));
  const { learned } = storage.recoverLog(ROOT_GROUP);
  await storage.close();
  return { repairs, losses, content, learned };
}

const sound = await start(original.path);

for (const name of FILES) {
  for (const [wrong, list] of Object.entries(WRONG_LISTS))
    t.test(`a start repairs ${name} without writing to the damaged file: ${wrong}`, async (t) => {
      const { path, directory, file } = damaged(t, name, list);
      const [before, found] = [readFileSync(file), await findPageDamage(directory)];
      t.match(found, /data\.mdb .*free/);
      linkSync(file, `${path}.old`);
      const { content, ...rest } = await start(path);
      t.strictSame(rest, { repairs: [found], losses: [], learned: sound.learned });
      t.ok(JSON.stringify(content) === JSON.stringify(sound.content), "all records and changes are there");
      t.ok(readFileSync(`${path}.old`).equals(before));
      t.strictSame(pageCensus(directory), { claimedTwice: 0, lost: 0 });
      t.equal(await findPageDamage(directory), undefined);
      t.notOk(openMarks(path).isCopy);
    });

  t.test(`pages of ${name} that have leaked are counted, and are no damage`, async (t) => {
    const { path, directory } = damaged(t, name, () => [0]);
    const { lost } = pageCensus(directory);
    t.ok(lost > 0);
    t.match(checkLmdbFile(directory), { kind: "sound", leaked: lost });
    t.strictSame((await start(path)).repairs, []);
  });

  t.test(`without room for a copy of ${name}, the start fails and the file stays`, async (t) => {
    const { path, directory, file } = damaged(t, name);
    const before = readFileSync(file);
    await t.rejects(start(path, { ...SYSTEM_DISK, freeBytes: () => 100 }), {
      code: "unreadable",
      message: /free up about \d+ MiB/,
    });
    t.ok(readFileSync(file).equals(before));
    t.notOk(existsSync(join(directory, "next")));
    t.equal((await start(path)).repairs.length, 1);
  });
}

t.test("a start repairs a record of free pages whose key names no commit", async (t) => {
  for (const key of [0, 1e6]) {
    const { path, directory } = damaged(t, "log", () => []);
    rewriteFreeList(directory, () => [key], -8);
    t.match((await start(path)).repairs, [/invalid key/]);
  }
});

t.test("a state in which a commit has already overwritten a value is replaced", async (t) => {
  const { path, file } = damaged(t, "state-1");
  const bytes = readFileSync(file);
  const middle = bytes.indexOf(pattern(LARGE_BYTES, 0).subarray(0, 20_000)) + 10_000;
  writeFileSync(file, bytes.fill(0, middle, middle + 4096));
  t.match((await start(path)).losses, [/some of its rows are damaged/]);
});

t.test("a directory that is a copy still knows that after the repair of its log", async (t) => {
  const copy = scratch(t);
  cpSync(damaged(t, "log").path, copy, { recursive: true });
  t.equal((await start(copy)).repairs.length, 1);
  t.ok(openMarks(copy).isCopy);
});

t.test("a census that cannot be taken counts as failed, until a later one passes", async (t) => {
  const path = scratch(t);
  cpSync(original.path, path, { recursive: true });
  let census = (): Promise<undefined> => Promise.reject(new Error("no thread"));
  const storage = await openDataDirectory(path, { ...deps, findPageDamage: () => census() });
  for (const outcome of ["failed", "passed"]) {
    storage.verifyPages?.(ROOT_GROUP);
    t.equal(storage.censusOf?.(ROOT_GROUP), "running");
    await new Promise(setImmediate);
    t.equal(storage.censusOf?.(ROOT_GROUP), outcome);
    census = async () => undefined;
  }
  await storage.close();
});

t.test("a census takes a cut file for damage, but not a file that it cannot open", async (t) => {
  const directory = t.testdir();
  const warnings = t.capture(process, "emitWarning");
  await t.rejects(findPageDamage(directory), { code: "ENOENT" });
  writeFileSync(join(directory, "data.mdb"), "cut");
  t.match(await findPageDamage(directory), /data\.mdb has 3 bytes/);
  t.match(warnings(), [{ args: [/the pages of .* were not verified: .*ENOENT/] }]);
});
