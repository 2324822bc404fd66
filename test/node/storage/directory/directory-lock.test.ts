import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { initDataDirectory, openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import { KernelLock } from "../../../../src/node/storage/directory/kernel-lock.ts";
import { codeOf, initialised, scratch } from "../../../framework/storage/scratch.ts";
import { crypto, deps, IDENTITY } from "../../../framework/storage/storage-fixture.ts";

const open = (path: string) => openDataDirectory(path, deps);

t.test("one process has it open at a time", async (t) => {
  const path = await initialised(t);
  const storage = await open(path);
  t.equal(await codeOf(t, open(path)), "in_use");
  const link = `${path}-link`;
  symlinkSync(path, link);
  t.equal(await codeOf(t, open(link)), "in_use", "by whatever name");
  await storage.close();
  const second = await open(link);
  t.equal(second.identity.startCount, 2, "what was refused does not count as a start");
  await second.close();
});

t.test("the lock file names the holder, and one that is left behind locks nothing", async (t) => {
  const path = await initialised(t);
  const lock = join(path, "lock");
  const storage = await open(path);
  const left = readFileSync(lock, "utf8");
  await t.rejects(open(path), { message: new RegExp(`in use by process ${process.pid}:`) });
  await storage.close();
  for (const text of [left, "", "garbage ../.. x"]) {
    writeFileSync(lock, text);
    await (await open(path)).close();
  }
  t.notOk(existsSync(lock), "it goes with its process");
});

t.test("the kernel's lock decides where the process id of the other is not seen", async (t) => {
  const path = await initialised(t);
  const lock = present(KernelLock.take(path), "it is free");
  t.equal(KernelLock.take(path), undefined);
  t.equal(await codeOf(t, open(path)), "in_use");
  lock.release();
  await (await open(path)).close();
  present(KernelLock.take(path), "it goes with the storage").release();
});

t.test("a directory that one process makes is not made by another", async (t) => {
  const path = scratch(t);
  mkdirSync(path);
  const lock = present(KernelLock.take(path), "it is free");
  t.equal(await codeOf(t, initDataDirectory(path, IDENTITY, crypto)), "in_use");
  lock.release();
  await initDataDirectory(path, IDENTITY, crypto);
});

t.test("a directory that is gone is said to be missing", async (t) => {
  const path = await initialised(t);
  rmSync(path, { recursive: true });
  t.throws(() => KernelLock.take(path), { code: "missing" });
});
