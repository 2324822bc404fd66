// The storage on a disk that refuses some environments, as a process at one of its limits would.
import { readdirSync } from "node:fs";
import t from "tap";
import { type GroupId, ROOT_GROUP } from "../../../src/core/base/ids.ts";
import type { Timers } from "../../../src/core/base/seams.ts";
import { openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import type { Disk } from "../../../src/node/storage/disk.ts";
import { retryingDisk } from "../../../src/node/storage/lmdb/retrying-disk.ts";
import { SYSTEM_DISK } from "../../../src/node/storage/lmdb/system-disk.ts";
import { initialised } from "../../framework/storage/scratch.ts";
import { deps } from "../../framework/storage/storage-fixture.ts";

const NO_MEMORY = Object.assign(new Error("Cannot allocate memory"), { code: 12 });
const NO_RIGHT = Object.assign(new Error("Permission denied"), { code: 13 });

function refusing(refusal: (path: string) => Error | undefined): Disk {
  const check = (path: string): void => {
    const error = refusal(path);
    if (error !== undefined) throw error;
  };
  return {
    ...SYSTEM_DISK,
    openEnvironment(options) {
      check(options.path);
      return SYSTEM_DISK.openEnvironment(options);
    },
    async createEnvironment(path, tables) {
      check(path);
      return SYSTEM_DISK.createEnvironment(path, tables);
    },
  };
}

t.test("a start that the machine refuses neither blames nor repairs any part of the directory", async (t) => {
  const path = await initialised(t);
  const storage = await openDataDirectory(path, deps);
  await new Promise((resolve) => storage.snapshots(ROOT_GROUP).write(resolve));
  await storage.close();
  const files = readdirSync(path);
  for (const part of ["log", "state-1", "snapshot-1"])
    for (const [error, message] of [
      [NO_MEMORY, /cannot allocate more memory or address space/],
      [NO_RIGHT, /check its owner/],
    ] as const) {
      const disk = refusing((opened) => (opened.endsWith(part) ? error : undefined));
      await t.rejects(openDataDirectory(path, { ...deps, disk }), { code: "unreadable", message }, part);
      t.strictSame(readdirSync(path), files);
    }
});

t.test("a new group and a snapshot give way to a limit, and succeed once it is lifted", async (t) => {
  let limit: Error | undefined;
  const storage = await openDataDirectory(await initialised(t), { ...deps, disk: refusing(() => limit) });
  t.teardown(() => storage.close());
  const add = () =>
    new Promise((resolve) => storage.addGroup(5 as GroupId, storage.identity.genesis, resolve));
  const write = () =>
    new Promise((resolve) =>
      storage.snapshots(ROOT_GROUP).write(() => resolve("written"), { fits: () => true, onDropped: resolve }),
    );
  limit = NO_MEMORY;
  t.match(await add(), /cannot allocate more memory/);
  t.match(await write(), /cannot allocate more memory/);
  t.strictSame(storage.groups, []);
  limit = undefined;
  t.equal(await add(), undefined);
  t.equal(await write(), "written");
  t.strictSame(storage.groups, [5]);
});

t.test("work in the background waits out a limit, but no other error", async (t) => {
  const errors = [NO_RIGHT, NO_MEMORY, NO_MEMORY];
  const failing = { ...SYSTEM_DISK, removeInBackground: () => Promise.reject(errors.pop()) };
  const timers: Timers = {
    ...deps.timers,
    after(_ms, action) {
      action();
      return { cancel() {} };
    },
  };
  await t.rejects(retryingDisk(failing, timers).removeInBackground("any"), { code: 13 });
});
