import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import t, { type Test } from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { ROOT_GROUP, slot } from "../../../src/core/base/ids.ts";
import { FieldReader, FieldWriter } from "../../../src/core/base/layout.ts";
import { withLearner } from "../../../src/core/paxos/membership/membership-step.ts";
import { initDataDirectory, openDataDirectory } from "../../../src/node/storage/data-directory.ts";
import {
  liftQuarantine,
  markQuarantined,
  markRetired,
} from "../../../src/node/storage/directory/directory-contents.ts";
import { makeRecord, openRecord, RECORD_TYPE } from "../../../src/node/storage/format/record.ts";
import {
  FORMAT_KEY,
  FORMAT_VERSION,
  FORMAT_VERSION_WRITTEN_MIN,
  LOG_TABLES,
} from "../../../src/node/storage/format/schema.ts";
import { commitNew } from "../../../src/node/storage/lmdb/failed-commits.ts";
import { LmdbEnvironment, STORAGE_OPTIONS } from "../../../src/node/storage/lmdb/lmdb-environment.ts";
import { SYSTEM_DISK } from "../../../src/node/storage/lmdb/system-disk.ts";
import { readIdentity, readLogOffline } from "../../../src/node/storage/offline/offline-log.ts";
import { joining } from "../../framework/fixtures/paxos.ts";
import { codeOf, initialised, scratch } from "../../framework/storage/scratch.ts";
import {
  bytesOf,
  comparable,
  crypto,
  deps,
  entryAt,
  entryWrite,
  flush,
  flushOf,
  IDENTITY,
  keyRow,
  learned,
  pattern,
  promise,
  record,
  truncate,
  write,
} from "../../framework/storage/storage-fixture.ts";

const open = (path: string) => openDataDirectory(path, deps);

/** A directory with 40 slots, 20 of them in the state. */
async function filled(t: Test, identity = IDENTITY): Promise<string> {
  const path = await initialised(t, identity);
  const storage = await open(path);
  const writes = Array.from({ length: 40 }, (_, index) => entryWrite(index + 1, pattern(5000, index)));
  await write(storage, promise(1), ...writes, learned(31));
  const rows = Array.from({ length: 20 }, (_, index) =>
    keyRow(bytesOf(`key ${index}`), record(pattern(300, index))),
  );
  await flush(storage.state(ROOT_GROUP), flushOf(1, 21, rows, 20));
  await storage.close();
  return path;
}

t.test("init makes a private directory that can be opened", async (t) => {
  const path = join(scratch(t), "deep", "er");
  await initDataDirectory(path, IDENTITY, crypto);
  t.equal(statSync(path).mode & 0o777, 0o700);
  t.same(readdirSync(path).sort(), ["log", "state-1"]);
  const storage = await open(path);
  await storage.close();
});

t.test("a joining node stores the members that added it, apart from the genesis", async (t) => {
  const path = scratch(t);
  const joined = withLearner(IDENTITY.genesis, joining(9), "joining");
  await initDataDirectory(path, { ...IDENTITY, joined }, crypto);
  const storage = await open(path);
  t.match(storage.identity, { genesis: IDENTITY.genesis, joined });
  t.same(storage.recoverLog(ROOT_GROUP).membership, { since: slot(1), membership: IDENTITY.genesis });
  await storage.close();
});

t.test("init takes an empty directory and one that an init left half-made, nothing else", async (t) => {
  const path = scratch(t);
  mkdirSync(path);
  await initDataDirectory(path, IDENTITY, crypto);
  t.equal(await codeOf(t, initDataDirectory(path, IDENTITY, crypto)), "not_empty", "twice");
  renameSync(join(path, "log"), join(path, "log.new"));
  t.equal(await codeOf(t, open(path)), "empty", "half-made");
  await initDataDirectory(path, IDENTITY, crypto);
  await (await open(path)).close();

  const foreign = scratch(t);
  mkdirSync(foreign);
  writeFileSync(join(foreign, "notes.txt"), "mine");
  t.equal(await codeOf(t, initDataDirectory(foreign, IDENTITY, crypto)), "not_empty");
  t.equal(readFileSync(join(foreign, "notes.txt"), "utf8"), "mine", "and nothing is touched");
  t.equal(await codeOf(t, initDataDirectory(join(foreign, "notes.txt"), IDENTITY, crypto)), "not_kvd");
});

t.test("init makes missing parents, and gives up where no directory can be made", async (t) => {
  const path = join(scratch(t), "a", "b");
  await initDataDirectory(path, IDENTITY, crypto);
  await (await open(path)).close();
  t.equal(await codeOf(t, initDataDirectory("/proc/x/y", IDENTITY, crypto)), "unreadable");
});

t.test("a directory that lost its log is not taken for an unfinished init", async (t) => {
  const path = scratch(t);
  await initDataDirectory(path, IDENTITY, crypto);
  rmSync(join(path, "log"), { recursive: true });
  t.equal(await codeOf(t, open(path)), "amnesia");
  await t.rejects(open(path), /kvadm snapshot restore/, "the advice also fits a cluster of one");
  t.equal(await codeOf(t, initDataDirectory(path, IDENTITY, crypto)), "not_empty");
});

t.test("a retired directory is never opened again, and says why", async (t) => {
  const path = scratch(t);
  await initDataDirectory(path, IDENTITY, crypto);
  markRetired(path, "an old copy");
  await t.rejects(open(path), { code: "amnesia", message: /an old copy/ });
  await t.rejects(open(path), { code: "amnesia", message: /delete the pod/ });
});

t.test("a quarantined state is neither read nor made again, start after start", async (t) => {
  const path = await filled(t);
  markQuarantined(path, "it differs");
  for (let start = 0; start < 2; start++) {
    const storage = await open(path);
    const state = storage.state(ROOT_GROUP);
    t.match(state, { isLost: true, quarantine: "it differs" });
    t.same([...state.range(new Uint8Array(0), undefined)], []);
    t.equal(storage.snapshots(ROOT_GROUP).latest, undefined);
    await storage.close();
  }
  liftQuarantine(path, SYSTEM_DISK);
  const storage = await open(path);
  t.match(storage.state(ROOT_GROUP), { isLost: false, quarantine: undefined });
  await storage.close();
});

t.test("missing, empty and foreign directories are distinguished, and left untouched", async (t) => {
  const path = scratch(t);
  t.equal(await codeOf(t, open(path)), "missing");
  t.notOk(existsSync(path));
  mkdirSync(path);
  t.equal(await codeOf(t, open(path)), "empty");
  t.same(readdirSync(path), []);
  writeFileSync(join(path, "notes.txt"), "mine");
  t.equal(await codeOf(t, open(path)), "not_kvd");
  t.equal(await codeOf(t, open(join(path, "notes.txt"))), "not_kvd");
  writeFileSync(join(path, "log"), "a file");
  t.equal(await codeOf(t, open(path)), "not_kvd");
});

t.test("a log whose file is missing, empty, cut off, random or without metas is never opened", async (t) => {
  const whole = await filled(t);
  const size = statSync(join(whole, "log", "data.mdb")).size;
  // The pages after it may be free.
  const lastEntryAt = readFileSync(join(whole, "log", "data.mdb")).lastIndexOf(
    pattern(5000, 39).subarray(-20),
  );
  const cases: Record<string, (file: string) => void> = {
    missing: (file) => rmSync(file),
    empty: (file) => truncateSync(file, 0),
    "one byte": (file) => truncateSync(file, 1),
    "one page": (file) => truncateSync(file, 4096),
    "two pages": (file) => truncateSync(file, 8192),
    "half of it": (file) => truncateSync(file, Math.floor(size / 8192) * 4096),
    "cut before its last entry": (file) => truncateSync(file, Math.floor(lastEntryAt / 4096) * 4096),
    random: (file) => writeFileSync(file, pattern(size)),
    "page 0 zeroed": (file) => overwrite(file, 0),
    "page 1 zeroed": (file) => overwrite(file, 1),
  };
  for (const [name, damage] of Object.entries(cases)) {
    const path = join(dirname(whole), name.replaceAll(" ", "-"));
    cpSync(whole, path, { recursive: true });
    const file = join(path, "log", "data.mdb");
    damage(file);
    const before = existsSync(file) ? readFileSync(file) : undefined;
    t.equal(await codeOf(t, open(path)), "amnesia", name);
    await t.rejects(
      open(path),
      { message: /^(?!.*kvd init)/ },
      "a new directory under its name would be no help",
    );
    const after = existsSync(file) ? readFileSync(file) : undefined;
    t.ok(before === undefined ? after === undefined : after?.equals(before), "and it is left as it was");
  }
});

function overwrite(file: string, page: number): void {
  const bytes = readFileSync(file);
  bytes.fill(0, page * 4096, page * 4096 + 4096);
  writeFileSync(file, bytes);
}

t.test("a damaged state is rebuilt while the log reaches back to slot 1", async (t) => {
  const whole = await filled(t);
  const cases: Record<string, readonly [damage: (state: string) => void, why: RegExp]> = {
    "directory missing": [(state) => rmSync(state, { recursive: true }), /state-1\/data\.mdb is missing$/],
    "file missing": [(state) => rmSync(join(state, "data.mdb")), /state-1\/data\.mdb is missing$/],
    empty: [(state) => truncateSync(join(state, "data.mdb"), 0), /has 0 bytes/],
    "cut off": [(state) => truncateSync(join(state, "data.mdb"), 3 * 4096), /damaged/],
    random: [(state) => writeFileSync(join(state, "data.mdb"), pattern(40_000)), /has no meta on page 0/],
    condemned: [
      (state) => writeFileSync(join(state, "condemned"), "a record failed verification"),
      /previously marked as damaged: a record failed/,
    ],
  };
  for (const [name, [damage, why]] of Object.entries(cases)) {
    const path = join(dirname(whole), name.replaceAll(" ", "-"));
    cpSync(whole, path, { recursive: true });
    damage(join(path, "state-1"));
    const reasons: string[] = [];
    const onStateLost = (reason: string): void => void reasons.push(reason);
    const storage = await openDataDirectory(path, { ...deps, onStateLost });
    t.match(reasons, [why], `${name}: said once, with why`);
    const state = storage.state(ROOT_GROUP);
    t.equal(state.recovered.watermark, 1, name);
    t.equal(state.get(bytesOf("key 1")), undefined);
    t.equal(storage.recoverLog(ROOT_GROUP).learned, 31, "the log is untouched");
    await flush(state, flushOf(1, 2, [keyRow(bytesOf("a"), record(bytesOf("b")))], 1));
    await storage.close();
    t.same(readdirSync(path).sort(), ["log", "state-2"]);
    const again = await openDataDirectory(path, { ...deps, onStateLost });
    t.equal(again.state(ROOT_GROUP).recovered.watermark, 2, "and stays");
    t.equal(reasons.length, 1, "and a start with a good state says nothing");
    await again.close();
  }
});

t.test("a damaged state with a truncated log must be fetched, so a single node refuses it", async (t) => {
  const path = await filled(t);
  const storage = await open(path);
  await write(storage, truncate(21));
  await storage.close();
  rmSync(join(path, "state-1", "data.mdb"));
  const told: string[][] = [];
  const onStateLost = (...words: string[]): void => void told.push(words);
  const lost = await openDataDirectory(path, { ...deps, onStateLost });
  t.equal(lost.state(ROOT_GROUP).isLost, true);
  t.match(told, [[/state-1\/data\.mdb is missing$/, "fetched"]]);
  await lost.close();

  const alone = { ...IDENTITY.genesis, members: IDENTITY.genesis.members.filter(({ id }) => id === 2) };
  const single = await filled(t, { ...IDENTITY, genesis: alone });
  const only = await open(single);
  await write(only, truncate(21));
  await only.close();
  rmSync(join(single, "state-1", "data.mdb"));
  t.equal(await codeOf(t, open(single)), "damaged");
});

t.test("a state that is not of this log is not taken", async (t) => {
  const path = await filled(t);
  const other = scratch(t);
  await initDataDirectory(other, { ...IDENTITY, incarnation: new Uint8Array(16) }, crypto);
  copyFileSync(join(other, "state-1", "data.mdb"), join(path, "state-1", "data.mdb"));
  const rebuilt = await open(path);
  t.equal(rebuilt.state(ROOT_GROUP).recovered.watermark, 1, "of another node");
  await rebuilt.close();

  const ahead = await filled(t);
  const old = join(dirname(ahead), "old");
  cpSync(ahead, old, { recursive: true });
  const storage = await open(ahead);
  await write(storage, learned(40));
  await flush(storage.state(ROOT_GROUP), flushOf(21, 40, [], 20));
  await storage.close();
  copyFileSync(join(ahead, "state-1", "data.mdb"), join(old, "state-1", "data.mdb"));
  const behind = await open(old);
  t.equal(behind.state(ROOT_GROUP).recovered.watermark, 1, "ahead of the log");
  await behind.close();
});

t.test("a rebuilt state that is damaged at once is rebuilt again, but not for ever", async (t) => {
  const remediesAfter = async (damages: number): Promise<readonly string[]> => {
    const path = await filled(t);
    const remedies: string[] = [];
    const damage = (): void => {
      if (remedies.length < damages) truncateSync(join(path, `state-${remedies.length + 1}`, "data.mdb"), 0);
    };
    const onStateLost = (_reason: string, remedy: string): void => {
      if (remedies.push(remedy) <= 2) damage();
    };
    damage();
    await (await openDataDirectory(path, { ...deps, onStateLost })).close();
    return remedies;
  };
  t.same(await remediesAfter(2), ["rebuilt", "rebuilt"]);
  t.same(await remediesAfter(3), ["rebuilt", "rebuilt", "fetched"]);
});

t.test("state directories that the pointer does not name are removed", async (t) => {
  const path = await filled(t);
  cpSync(join(path, "state-1"), join(path, "state-2"), { recursive: true });
  mkdirSync(join(path, "state-7"));
  const storage = await open(path);
  t.equal(storage.state(ROOT_GROUP).recovered.watermark, 21);
  t.same(
    readdirSync(path).filter((name) => name.startsWith("state")),
    ["state-1"],
  );
  await storage.close();
});

t.test("lmdb's own lock file may be missing or garbage", async (t) => {
  const path = await filled(t);
  rmSync(join(path, "log", "lock.mdb"), { force: true });
  await (await open(path)).close();
  writeFileSync(join(path, "log", "lock.mdb"), pattern(9000));
  const storage = await open(path);
  t.equal(storage.recoverLog(ROOT_GROUP).learned, 31);
  await storage.close();
});

t.test("a newer format and other storage options are refused", async (t) => {
  const formats = [
    [2, "unheard of", /has data format 2,/],
    [FORMAT_VERSION + 1, STORAGE_OPTIONS, /has data format/],
    [FORMAT_VERSION, `${STORAGE_OPTIONS};`, /different storage options/],
  ] as const;
  for (const [version, options, message] of formats) {
    const body = new FieldWriter().u32(version).text(options).finish();
    const path = await filled(t);
    const log = new LmdbEnvironment({ path: join(path, "log"), tables: LOG_TABLES, mode: "write" });
    await log.commit([
      { table: "meta", key: FORMAT_KEY, value: makeRecord(crypto, RECORD_TYPE.format, FORMAT_KEY, body) },
    ]);
    await log.close();
    t.equal(await codeOf(t, open(path)), "newer_format");
    await t.rejects(open(path), { message });
  }
});

t.test("a directory of format 12 opens, and has the present format from then on", async (t) => {
  const path = await filled(t);
  const setFormat = async (version: number) => {
    const log = new LmdbEnvironment({ path: join(path, "log"), tables: LOG_TABLES, mode: "write" });
    const record = present(log.get("meta", FORMAT_KEY), "the format is always there");
    const before = present(openRecord(crypto, RECORD_TYPE.format, FORMAT_KEY, record), "and sound");
    const body = new FieldWriter().u32(version).text(STORAGE_OPTIONS).finish();
    const value = makeRecord(crypto, RECORD_TYPE.format, FORMAT_KEY, body);
    await log.commit([{ table: "meta", key: FORMAT_KEY, value }]);
    await log.close();
    return new FieldReader(before).u32();
  };
  await setFormat(12);
  const storage = await open(path);
  t.equal(storage.recoverLog(ROOT_GROUP).learned, 31);
  await storage.close();
  t.equal(await setFormat(12), FORMAT_VERSION_WRITTEN_MIN);
});

t.test("a lost identity, promise or start count is amnesia", async (t) => {
  const rows = [
    ["meta", "identity"],
    ["meta", "start-count"],
    ["meta", "state"],
    ["groups", "\0\0\0\0"],
  ] as const;
  for (const [table, name] of rows) {
    for (const damage of ["lost", "flipped"]) {
      const path = await filled(t);
      const log = new LmdbEnvironment({ path: join(path, "log"), tables: LOG_TABLES, mode: "write" });
      const key = bytesOf(name);
      const value = Uint8Array.from(log.get(table, key) ?? []);
      value[value.length - 1] = (value[value.length - 1] ?? 0) ^ 1;
      await log.commit([{ table, key, value: damage === "lost" ? undefined : value }]);
      await log.close();
      t.equal(await codeOf(t, open(path)), "amnesia", `${JSON.stringify(name)} ${damage}`);
    }
  }
});

t.test("a stopped node's log is read without counting as a start", async (t) => {
  const path = await filled(t);
  const log = await readLogOffline(path, crypto);
  t.equal(log.identity.startCount, 1);
  t.match(log.recovered, { learned: 31, end: 41 });
  const entries = [...log.entries()];
  t.equal(entries.length, 40);
  t.same(comparable(entries[16]), comparable(entryAt(17, pattern(5000, 16))));
  t.same(comparable(log.reader.read(slot(40))), comparable(entries[39]));
  t.equal(log.reader.read(slot(41)), undefined);
  await log[Symbol.asyncDispose]();
  t.same(comparable((await readIdentity(path, crypto)).identity), comparable({ ...IDENTITY, startCount: 1 }));
  t.equal(await codeOf(t, readIdentity(scratch(t), crypto)), "missing");
  const storage = await open(path);
  t.equal(storage.identity.startCount, 2);
  t.equal(storage.logReader(ROOT_GROUP).read(slot(41)), undefined);
  await storage.close();
});

t.test(
  "a directory that is being made on a full disk says so in one line, and leaves no promise behind",
  async (t) => {
    const full = Object.assign(new Error("see commitError"), {
      commitError: Promise.reject(new Error("No space left on device")),
    });
    const environment = { commit: () => Promise.reject(full) };
    t.equal(await codeOf(t, commitNew(environment, "/data", [])), "unreadable");
    await t.rejects(commitNew(environment, "/data", []), {
      message: /^\/data cannot be written, because its disk is full: free some space/,
    });
    await t.rejects(commitNew({ commit: () => Promise.reject(new Error("broken")) }, "/data", []), {
      message: /cannot be written \(broken\)/,
    });
  },
);

t.test("a state that has applied other slots than the log holds is rebuilt", async (t) => {
  const path = await filled(t);
  const storage = await open(path);
  await flush(storage.state(ROOT_GROUP), { ...flushOf(21, 31, [], 20), digest: 5 });
  await storage.close();
  const told: string[][] = [];
  const again = await openDataDirectory(path, {
    ...deps,
    onStateLost: (...words: string[]) => void told.push(words),
  });
  t.match(told, [["its digest 5 at 31 does not match the log's 961", "rebuilt"]]);
  t.equal(again.state(ROOT_GROUP).recovered.watermark, 1);
  t.match(again.recoverLog(ROOT_GROUP), { learned: 31, digest: 961 }, "the log is untouched");
  await again.close();
});
