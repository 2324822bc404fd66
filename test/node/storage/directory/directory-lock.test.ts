import { existsSync, mkdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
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

t.test("a lock file of a process that runs is respected, one of a process that is gone is not", async (t) => {
  const path = await initialised(t);
  const bootId = readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  const stat = readFileSync(`/proc/${process.ppid}/stat`, "utf8");
  const startTime = stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
  const lock = join(path, "lock");
  writeFileSync(lock, `${bootId} ${process.ppid} ${startTime}\n`);
  t.equal(await codeOf(t, open(path)), "in_use");
  const gone = [
    `${bootId} ${process.ppid} 1`,
    `${bootId} 4194303 ${startTime}`,
    `other ${process.ppid} ${startTime}`,
    "",
  ];
  for (const text of [...gone, "garbage ../.. x"]) {
    writeFileSync(lock, text);
    await (await open(path)).close();
  }
  t.notOk(existsSync(lock), "it goes with its process");
});

t.test("the kernel's lock decides where no socket and no process id of the other is seen", async (t) => {
  const path = await initialised(t);
  const lock = present(KernelLock.take(path), "it is free");
  t.equal(KernelLock.take(path), undefined);
  t.equal(await codeOf(t, open(path)), "in_use");
  lock.release();
  await (await open(path)).close();
  present(KernelLock.take(path), "it goes with the storage").release();
});

t.test("kvd 0.1.0, which knows no lock of the kernel, is respected", async (t) => {
  const path = await initialised(t);
  const { dev, ino } = statSync(path);
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(`\0kvd-data-${dev}-${ino}`, resolve));
  t.equal(await codeOf(t, open(path)), "in_use");
  await new Promise((resolve) => server.close(resolve));
  await (await open(path)).close();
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
