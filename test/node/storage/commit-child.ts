import { writeSync } from "node:fs";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import type { Fatal } from "../../../src/core/base/seams.ts";
import { openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import type { Disk } from "../../../src/node/storage/disk.ts";
import { SYSTEM_DISK } from "../../../src/node/storage/lmdb/system-disk.ts";
import { SIZES } from "../../../src/node/storage/sizes.ts";
import { afterEachPiece, threadDeps } from "../../framework/storage/disk-machine.ts";
import {
  bytesOf,
  entryWrite,
  flush,
  flushOf,
  group,
  keyRow,
  learned,
  pattern,
  promise,
  record,
  write,
} from "../../framework/storage/storage-fixture.ts";

/**
 * A process of its own that commits one slot after another and prints each number once it is durable:
 * `commit-child.js DIRECTORY COUNT [nosync] [large|flushes [pieces]]`. With `large` its commits are too large for the
 * journal. With `flushes` it writes large flushes of the state instead, each in one commit or in `pieces`. It is there
 * to be killed and traced.
 */
const [directory = "", count = "1", ...modes] = process.argv.slice(2);
const fatal: Fatal = (reason) => {
  writeSync(2, `${reason}\n`);
  process.exit(1);
};
const UNSYNCED_DISK: Disk = {
  ...SYSTEM_DISK,
  openEnvironment: (options) => SYSTEM_DISK.openEnvironment({ ...options, unsafeNoSync: true }),
  syncInBackground: async () => undefined,
};
const disk = modes.includes("nosync") ? UNSYNCED_DISK : SYSTEM_DISK;
const thread = afterEachPiece(() => undefined, modes.includes("pieces") ? 8 : Number.POSITIVE_INFINITY);
const storage = await openDataDirectory(directory, { ...threadDeps(thread), fatal, disk });
const entryBytes = modes.includes("large") ? 140_000 : 3000;
const { end } = storage.recoverLog(ROOT_GROUP);

function next(at: number, last: number): void {
  if (at > last) {
    // Its files are left as a crash would leave them.
    process.exit(0);
  }
  const writes = [promise(1), entryWrite(at, pattern(entryBytes, at)), learned(at + 1)];
  storage.writeLog([group(...writes)], () => {
    process.stdout.write(`${at}\n`);
    next(at + 1, last);
  });
}

/** Each flush gives all keys a new value. The log has to hold its slot first. */
async function flushBatches(last: number): Promise<void> {
  for (let at = 1; at <= last + 1; at++)
    await write(storage, promise(1), entryWrite(at, pattern(1, at)), learned(at + 1));
  process.stdout.write("ready\n");
  for (let at = 1; at <= last; at++) {
    const rows = Array.from({ length: SIZES.smallRowsMax + 1 }, (_, index) =>
      keyRow(bytesOf(`${index}`), record(pattern(20, at), at)),
    );
    await flush(storage.state(ROOT_GROUP), flushOf(at, at + 1, rows, rows.length));
    process.stdout.write(`${at}\n`);
  }
  await storage.close();
}

if (modes.includes("flushes")) await flushBatches(Number(count));
else {
  process.stdout.write("ready\n");
  next(end, end + Number(count) - 1);
}
