import { copyFileSync, cpSync, mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { ROOT_GROUP, slot } from "../../../../src/core/base/ids.ts";
import { openDataDirectory } from "../../../../src/node/storage/data-directory.ts";
import { SYSTEM_DISK } from "../../../../src/node/storage/lmdb/system-disk.ts";
import { readIdentity, readLogOffline } from "../../../../src/node/storage/offline/offline-log.ts";
import { codeOf, initialised, scratch } from "../../../framework/storage/scratch.ts";
import {
  bal,
  comparable,
  crypto,
  deps,
  entryAt,
  entryWrite,
  learned,
  pattern,
  promise,
  write,
} from "../../../framework/storage/storage-fixture.ts";

const journalOf = (path: string): string => join(path, "log", "journal");
const open = (path: string) => openDataDirectory(path, deps);

function copyOf(t: Test, path: string): string {
  const copy = scratch(t);
  for (const name of ["log", "state-1"]) cpSync(join(path, name), join(copy, name), { recursive: true });
  return copy;
}

/** The recovered log after a start, which also stops cleanly. */
async function started(path: string) {
  const storage = await open(path);
  await storage.close();
  return storage.recoverLog(ROOT_GROUP);
}

const stopped = await initialised(t);
const running = await open(stopped);
await write(running, promise(1), entryWrite(1, pattern(300, 1)));
await write(running, promise(2), entryWrite(2, pattern(300, 2)), learned(2));
/** Only its journal has these two commits. */
const crashed = copyOf(t, stopped);
await running.close();
const WHOLE = { promised: bal(2), learned: 2, end: 3, damaged: { length: 0 } };

t.test("a start and an offline reader find the commits that only the journal has", async (t) => {
  const path = copyOf(t, crashed);
  const log = await readLogOffline(path, crypto);
  t.match(log.recovered, WHOLE);
  t.same(
    comparable([...log.entries()]),
    comparable([entryAt(1, pattern(300, 1)), entryAt(2, pattern(300, 2))]),
  );
  t.same(comparable(log.reader.read(slot(1))), comparable(entryAt(1, pattern(300, 1))));
  await log[Symbol.asyncDispose]();
  t.match(await started(path), WHOLE);
  t.match(await started(path), WHOLE);
});

t.test("a flipped bit in an entry costs its slot, as it does in LMDB", async (t) => {
  for (const at of [1, 2]) {
    const path = copyOf(t, crashed);
    const bytes = readFileSync(journalOf(path));
    const offset = bytes.indexOf(pattern(20, at));
    bytes[offset] = (bytes[offset] ?? 0) ^ 1;
    writeFileSync(journalOf(path), bytes);
    t.match(await started(path), { ...WHOLE, damaged: [at] });
    t.same([...(await started(path)).damaged], [at], "the next start knows it too");
  }
});

t.test("a lost journal is amnesia after a crash, and does not matter after a clean stop", async (t) => {
  const later = copyOf(t, stopped);
  await started(later);
  const losses: Record<string, (file: string) => void> = {
    missing: (file) => rmSync(file),
    empty: (file) => truncateSync(file, 0),
    "cut before its last commit": (file) => truncateSync(file, 4096),
    "of another start": (file) => copyFileSync(journalOf(later), file),
  };
  for (const [what, lose] of Object.entries(losses)) {
    const [path, clean] = [copyOf(t, crashed), copyOf(t, stopped)];
    lose(journalOf(path));
    t.equal(await codeOf(t, readLogOffline(path, crypto)), "amnesia", what);
    t.equal(await codeOf(t, open(path)), "amnesia", what);
    lose(journalOf(clean));
    t.match(await started(clean), WHOLE, what);
  }
});

t.test("a start that ends while it blanks the journal loses nothing, and does not count", async (t) => {
  const path = copyOf(t, crashed);
  let sums = 0;
  const dying = Object.assign(Object.create(crypto), {
    crc32: (bytes: Uint8Array, seed?: number) => {
      // Only the blank commits take this many checksums.
      if (++sums > 500) throw new Error("power cut");
      return crypto.crc32(bytes, seed);
    },
  });
  await t.rejects(openDataDirectory(path, { ...deps, crypto: dying }), /journal cannot be written/);
  t.notOk(readFileSync(journalOf(path)).includes(Buffer.from(pattern(20, 1))), "the commits are overwritten");
  t.equal((await readIdentity(path, crypto)).identity.startCount, 1);
  t.match(await started(path), WHOLE);
});

t.test("a journal that cannot be made is refused in one line", async (t) => {
  const path = await initialised(t);
  mkdirSync(journalOf(path));
  t.equal(await codeOf(t, open(path)), "unreadable");
});

t.test("the file keeps a commit that passes its end", async (t) => {
  const path = await initialised(t);
  const storage = await open(path);
  // Each takes 25 of the ring's 1,024 blocks, so the last one passes the end.
  const last = 41;
  for (let at = 1; at <= last; at++) await write(storage, promise(1), entryWrite(at, pattern(97_000, at)));
  const tail = Buffer.from(pattern(97_000, last).subarray(-8));
  t.ok(readFileSync(journalOf(path)).subarray(0, 4096).includes(tail));
  const log = await readLogOffline(path, crypto);
  t.match(log.recovered, { end: last + 1, damaged: { length: 0 } });
  await log[Symbol.asyncDispose]();
  await storage.close();
});

t.test("a journal that cannot be read is not taken for a lost one", async (t) => {
  const path = copyOf(t, crashed);
  const read = (file: string) => {
    if (file.endsWith("journal")) throw Object.assign(new Error("busy"), { code: "EBUSY", syscall: "read" });
    return SYSTEM_DISK.read(file);
  };
  await t.rejects(openDataDirectory(path, { ...deps, disk: { ...SYSTEM_DISK, read } }), {
    code: "unreadable",
    message: /journal cannot be read \(EBUSY\)/,
  });
  t.match(await started(path), WHOLE);
});
