import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32, deflateRawSync, gzipSync } from "node:zlib";
import t from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { runProgram } from "../../../../../src/cli/shared/program/program.ts";
import { KEY_BYTES_MAX } from "../../../../../src/core/base/limits.ts";
import { leaseIdsOf } from "../../../../../src/core/kv/lease-id.ts";
import { encode } from "../../../../../src/system/etcd-protocol/codec.ts";
import { META, metaChecksum } from "../../../../../src/tools/migration/bolt/bolt-layout.ts";
import { newRow } from "../../../../../src/tools/migration/bolt/bolt-writer.ts";
import { authBuckets } from "../../../../../src/tools/migration/snapshot/auth-buckets.ts";
import { revisionKey } from "../../../../../src/tools/migration/snapshot/buckets.ts";
import { snapshotOf } from "../../../../framework/etcd/bolt-files.ts";
import { FakeTerminal } from "../../../../framework/processes/fake-terminal.ts";
import { tempDirectory } from "../../../../framework/scope.ts";

const LONG = "k".repeat(KEY_BYTES_MAX + 1);

function put(revision: number, key: string, lease = 0n) {
  const numbers = { createRevision: revision, modRevision: revision, version: 1, lease };
  return newRow(revisionKey(revision), encode("KeyValue", { key: Buffer.from(key), ...numbers }));
}

const remove = (revision: number, key: string) =>
  newRow(revisionKey(revision, 0, true), encode("KeyValue", { key: Buffer.from(key) }));

/** `made` has the names that the verb left beside the file. */
async function run(verb: string, content: Buffer, ...more: string[]) {
  const dir = mkdtempSync(join(tmpdir(), "kvd-etcd-snapshot-"));
  writeFileSync(join(dir, "db"), content);
  const terminal = new FakeTerminal();
  const node = verb === "restore" ? ["--single", "--data-dir", join(dir, "node")] : [];
  const status = await runProgram(KVADM, ["snapshot", verb, join(dir, "db"), ...node, ...more], terminal);
  const made =
    readdirSync(dir)
      .filter((name) => name !== "db")
      .join() || "nothing";
  rmSync(dir, { recursive: true });
  return { status, stdout: terminal.stdout, stderr: terminal.stderr, made };
}

t.test("a damaged or cut file is refused with its cause, and nothing is made", async (t) => {
  const whole = await snapshotOf({ meta: [], key: [put(2, "a")] });
  const changed = (at: number) => Buffer.from(whole).fill(0x55, at, at + 1);
  const leaf = 3 * 4096;
  for (const [content, stderr] of [
    [whole.subarray(0, 40), /truncated after 40 bytes/],
    [whole.subarray(0, leaf), /truncated after 12288 of 24576 bytes/],
    [whole.subarray(0, -1), /it is truncated or has trailing bytes/],
    [changed(leaf + 51), /its hash does not match/],
    [changed(4096 + 32), /meta page at byte 4096 failed verification/],
    [changed(leaf).subarray(0, -32), /page at byte 12288 is malformed/],
    [await snapshotOf({ meta: [], key: [put(3, "a"), put(2, "b")] }), /out of order/],
    [await snapshotOf({ meta: [], key: [{ ...put(3, "a"), key: revisionKey(2) }] }), /invalid revisions/],
    [await snapshotOf({ logs: [] }), /a bbolt file without etcd's buckets/],
  ] as const)
    t.match(await run("restore", content), { status: 7, stderr, made: "nothing" });
});

t.test("a key beyond the limit is named, and only shortens the history once it is deleted", async (t) => {
  const file = await snapshotOf({ meta: [], key: [put(2, LONG)] });
  for (const verb of ["verify", "restore"])
    t.match(await run(verb, file), {
      status: 5,
      stderr: /'k+\.\.\.': the key has 1921 bytes/,
      made: "nothing",
    });
  const deleted = await snapshotOf({ meta: [], key: [put(2, LONG), remove(3, LONG), put(4, "a")] });
  t.match(await run("verify", deleted), {
    status: 0,
    stdout: /revision +4, history retained after 3\nkeys +1\n/,
  });
});

t.test(
  "a restore skips later revisions, and on request keeps the revision, even above the last row",
  async (t) => {
    const file = await snapshotOf({
      meta: [newRow(Buffer.from("scheduledCompactRev"), revisionKey(9))],
      key: [put(2, "a")],
    });
    t.match(await run("restore", file, "--no-after-loss"), {
      status: 0,
      stdout: /1 keys; revisions continue above 9,/,
      made: "node",
    });
    t.match(await run("restore", file), {
      status: 0,
      stdout: /above 1000009, skipping all revisions/,
    });
  },
);

t.test("a key whose lease is missing stays, with a note", async (t) => {
  const file = await snapshotOf({ meta: [], key: [put(2, "a", 7n)] });
  t.match(await run("restore", file), {
    status: 0,
    stdout: /1 keys/,
    stderr: /1 keys refer to a lease that is not in the file/,
  });
});

t.test("a state whose users have changed passes the check of its rows", async (t) => {
  const users = [{ name: "ada", passwordHash: "", roles: [] }];
  const auth = authBuckets({ isEnabled: false, revision: 2, users, roles: [] });
  t.match(await run("restore", await snapshotOf({ meta: [], key: [], ...auth })), { status: 0 });
});

t.test("data that required authentication is not restored into an unencrypted cluster", async (t) => {
  const users = [{ name: "root", passwordHash: "", roles: ["root"] }];
  const auth = authBuckets({ isEnabled: true, revision: 2, users, roles: [] });
  const file = await snapshotOf({ meta: [], key: [], ...auth });
  t.match(await run("restore", file), { status: 8, stderr: /--allow-wider-access/, made: "nothing" });
  t.match(await run("restore", file, "--allow-wider-access"), { status: 0 });
  const settings = join(tempDirectory(t), "kvd.yaml");
  writeFileSync(settings, "data_dir: /unused\nsecurity: encrypted\n");
  t.match(await run("restore", file, "--config", settings), { status: 0 });
});

t.test("no user is dropped or replaced in silence", async (t) => {
  const users = ["admin", "#1"].map((name) => ({ name, passwordHash: "", roles: [] }));
  const file = await snapshotOf({
    meta: [],
    key: [],
    ...authBuckets({ isEnabled: false, revision: 1, users, roles: [] }),
  });
  t.match(await run("restore", file), {
    status: 5,
    stderr: /'#1': a user name must/,
    made: "nothing",
  });
});

/** An archive as Go writes it: the sizes and checksums are only in the directory at its end. */
function zipOf(...contents: Buffer[]): Buffer {
  const [files, directory]: [Buffer[], Buffer[]] = [[], []];
  for (const content of contents) {
    const [local, entry, packed] = [Buffer.alloc(31, 0), Buffer.alloc(47, 0), deflateRawSync(content)];
    local.write("PK\x03\x04");
    local.writeUInt16LE(1, 26);
    entry.write("PK\x01\x02");
    const offset = Buffer.concat(files).length;
    for (const [at, value] of Object.entries({
      10: 8,
      16: crc32(content),
      20: packed.length,
      24: content.length,
      28: 1,
      42: offset,
    }))
      entry.writeUInt32LE(value, Number(at));
    files.push(local, packed);
    directory.push(entry);
  }
  const end = Buffer.alloc(22);
  end.write("PK\x05\x06");
  end.writeUInt16LE(contents.length, 10);
  end.writeUInt32LE(Buffer.concat(directory).length, 12);
  end.writeUInt32LE(Buffer.concat(files).length, 16);
  return Buffer.concat([...files, ...directory, end]);
}

t.test("gzip and zip are read, and other packings are named", async (t) => {
  const whole = await snapshotOf({ meta: [], key: [put(2, "a")] });
  const [gzip, zip] = [gzipSync(whole), zipOf(Buffer.from("settings"), whole)];
  for (const content of [gzip, zip, gzipSync(zip)])
    t.match(await run("restore", content), { status: 0, stdout: /1 keys/, stderr: /^$/, made: "node" });
  const flagsAt = zip.length - 22 - 47 + 8;
  const checksumAt = zip.length - 22 - 47 + 16;
  for (const [content, stderr] of [
    [gzip.subarray(0, -5), /damaged: it cannot be unpacked as gzip/],
    [zip.subarray(0, -5), /damaged: it cannot be unpacked as zip/],
    [Buffer.from(zip).fill(0, checksumAt, checksumAt + 4), /checksum in its zip archive/],
    [Buffer.from(zip).fill(1, flagsAt, flagsAt + 1), /zip archive is encrypted/],
    [Buffer.from("\xfd7zXZ\0".padEnd(64), "latin1"), /xz -dc/],
    [gzipSync(Buffer.from("ustar".padStart(262).padEnd(1024))), /tar archive/],
  ] as const)
    t.match(await run("restore", content), { status: 7, stderr, made: "nothing" });
});

t.test("a file without a hash, or with a CORRUPT alarm, is accepted only on request", async (t) => {
  const withAlarm = (alarm: "CORRUPT" | "NOSPACE") =>
    snapshotOf({
      meta: [],
      key: [put(2, "a")],
      alarm: [newRow(Buffer.from(encode("AlarmMember", { memberID: 10n, alarm })), Buffer.alloc(0))],
    });
  const intact = await withAlarm("NOSPACE");
  t.match(await run("restore", intact), { status: 0, stderr: /^$/ });
  for (const [content, stderr, option] of [
    [intact.subarray(0, -32), /has no hash.*--skip-hash-check/, "--skip-hash-check"],
    [await withAlarm("CORRUPT"), /CORRUPT alarm for the member a,/, "--ignore-corrupt-alarm"],
  ] as const) {
    t.match(await run("inspect", content), { status: 0 });
    for (const command of ["verify", "restore"]) {
      t.match(await run(command, content), { status: 7, stderr, made: "nothing" });
      t.match(await run(command, content, option), { status: 0, stderr: /^$/ });
    }
  }
});

t.test("a later format of bbolt is refused with another way to move", async (t) => {
  const file = await snapshotOf({ meta: [], key: [put(2, "a")] });
  file.writeUInt32LE(3, META.version);
  file.writeBigUInt64LE(metaChecksum(file), META.checksum);
  t.match(await run("restore", file), {
    status: 8,
    stderr: /bbolt's format 3.*import-etcd/,
    made: "nothing",
  });
});

t.test("two leases do not become one", async (t) => {
  const wide = 2n ** 60n;
  const lease = [BigInt(leaseIdsOf(wide).leaseId), wide].map((ID) =>
    newRow(Buffer.from(ID.toString(16).padStart(16, "0"), "hex"), encode("StoredLease", { ID, TTL: 60 })),
  );
  t.match(await run("restore", await snapshotOf({ meta: [], key: [], lease })), {
    status: 5,
    stderr: /1000000000000000.*would both be kvd's lease/,
    made: "nothing",
  });
});
