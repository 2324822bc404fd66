import fs, { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { SYSTEM_FILES } from "../../../src/node/storage/directory/files.ts";
import { diskGauge, diskSpace } from "../../../src/system/io/disk-space.ts";

t.test("a file system has some bytes, and not more of them free than there are", async (t) => {
  const { freeBytes, totalBytes } = diskSpace(tmpdir());
  t.ok(Number.isSafeInteger(totalBytes) && totalBytes > 2 ** 20);
  t.ok(freeBytes >= 0 && freeBytes <= totalBytes);
  t.throws(() => diskSpace("/nowhere/at/all"), { code: "ENOENT" });
});

t.test("blocks are counted in the file system's own unit, not in what it likes to transfer", async (t) => {
  const reported = { ...fs.statfsSync(tmpdir()), bsize: 2 ** 20, frsize: 512, blocks: 8, bavail: 3 };
  const { statfsSync } = fs;
  Object.assign(fs, { statfsSync: () => reported });
  syncBuiltinESMExports();
  t.teardown(() => {
    Object.assign(fs, { statfsSync });
    syncBuiltinESMExports();
  });
  t.match(diskSpace(tmpdir()), { totalBytes: 4096, freeBytes: 1536 });
  t.equal(SYSTEM_FILES.freeBytes(tmpdir()), 1536);
});

t.test("the log's file is measured, and each directory that is a link to another disk", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "kvd-disk-space-test-"));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const log = join(directory, "log");
  mkdirSync(log);
  writeFileSync(join(log, "data.mdb"), new Uint8Array(10));
  t.match(diskGauge(directory)(), { logFileBytes: 10, logDisk: undefined });
  rmSync(log, { recursive: true });
  // Every Linux has this file system, and it has no free space.
  symlinkSync("/proc", log);
  t.equal(diskGauge(directory)().logDisk?.freeBytes, 0);
  symlinkSync("/proc", join(directory, "state-1"));
  const gauge = diskGauge(directory);
  t.equal(gauge().freeBytes, 0);
  rmSync(join(directory, "state-1"));
  t.ok(gauge().freeBytes > 0, "the state has moved back");
});
