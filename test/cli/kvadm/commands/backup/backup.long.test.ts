import { execFileSync, spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import t from "tap";
import { KVADM } from "../../../../../src/cli/kvadm.ts";
import { openClient } from "../../../../../src/client/open.ts";
import { present } from "../../../../../src/core/base/assert.ts";
import { toHex } from "../../../../../src/core/base/bytes.ts";
import { inLineage } from "../../../../../src/core/base/lineage.ts";
import { FORMAT_VERSION } from "../../../../../src/node/storage/format/schema.ts";
import { decodeStoredRow } from "../../../../../src/node/storage/format/stored-row.ts";
import { openSnapshotSource } from "../../../../../src/node/storage/snapshots/snapshot-source.ts";
import { newToken, verifierOf } from "../../../../../src/system/io/principal-token.ts";
import { SystemClock } from "../../../../../src/system/io/system-clock.ts";
import { SystemCrypto } from "../../../../../src/system/io/system-crypto.ts";
import { SYSTEM_BACKUP_DISK } from "../../../../../src/tools/backup/disk.ts";
import { BackupDirectory, recordName } from "../../../../../src/tools/backup/format/backup-directory.ts";
import {
  BACKUP_FORMAT,
  type BackupRecord,
  encodeRecord,
} from "../../../../../src/tools/backup/format/backup-record.ts";
import { blocksIn, encodeBlock } from "../../../../../src/tools/backup/format/change-file.ts";
import { copyChanges } from "../../../../../src/tools/backup/run/change-feed.ts";
import { CycleTimes } from "../../../../../src/tools/backup/run/clocks.ts";
import { startCluster } from "../../../../framework/clusters/test-cluster.ts";
import { runAt } from "../../../../framework/processes/run-at.ts";
import { REPOSITORY } from "../../../../framework/repository.ts";
import { tempDirectory } from "../../../../framework/scope.ts";
import { until } from "../../../../framework/until.ts";

const HOUR_MS = 3_600_000;
const root = tempDirectory(t);
const cluster = await startCluster(t, { dir: join(root, "nodes"), nodes: 1, hasHttp: true });
const client = await cluster.client({ timeoutMs: 60_000 });
await until("changes have a time", async () => {
  await client.put("start", "");
  for await (const { time } of client.history("start")) return time;
  return undefined;
});

/** `@` stands for the test's directory. */
const wordsOf = (line: string): string[] => line.split(" ").map((word) => word.replace("@", root));
const backup = (line: string) => cluster.kvadm("backup", ...wordsOf(line));
const restoreKeys = (line: string) => cluster.kvcli("restore", ...wordsOf(line));
const json = async (line: string) => JSON.parse((await backup(`${line} -o json`)).stdout);
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const filesIn = (name: string): string[] =>
  (fs.readdirSync(join(root, name), { recursive: true }) as string[])
    .filter((file) => file.includes("/"))
    .sort();

function copy(from: string, to: string): void {
  fs.rmSync(join(root, to), { recursive: true, force: true });
  fs.cpSync(join(root, from), join(root, to), { recursive: true });
}

/** Replaces a record of a backup's first generation by another valid one. */
function forge(
  name: string,
  index: number,
  change: (record: BackupRecord, file: string) => BackupRecord,
): void {
  const directory = new BackupDirectory(join(root, name));
  const record = directory.record(directory.generations[0]?.name ?? "", index);
  const forged = change(record, directory.pathOf(record));
  fs.writeFileSync(join(directory.path, record.folder, recordName(index)), encodeRecord(forged));
}

/** A time after all changes so far, and before the next. */
async function mark(): Promise<string> {
  await sleep(2);
  const time = new Date().toISOString();
  await sleep(2);
  return time;
}

/** What a cluster would have that is made from `kvadm backup restore` with these arguments. */
async function restored(line: string) {
  const result = await json(`restore ${line} --out @/out.snap --force`);
  const crypto = new SystemCrypto();
  const source = await openSnapshotSource(crypto, fs.createReadStream(join(root, "out.snap")));
  const { machine } = source.manifest;
  const keys: Record<string, string> = {};
  const hoursLeft: Record<string, number> = {};
  const principals: string[] = [];
  let audit = "";
  const hours = (expiresMs: number): number => Math.round((expiresMs - machine.timeMs) / HOUR_MS);
  for await (const page of source.rows()) {
    for (const row of page.map((stored) => decodeStoredRow(crypto, stored))) {
      if (row.table === "keys" && row.record) keys[text(row.key)] = text(row.record.value);
      if (row.table === "expiries" && row.expiry?.kind === "ttl")
        hoursLeft[text(row.key)] = hours(row.expiry.expiresMs);
      if (row.table === "leases" && row.lease) hoursLeft[`lease ${row.id}`] = hours(row.lease.expiresMs);
      if (row.table === "principals" && row.id !== "#revision") principals.push(row.id);
      if (row.table === "audit" && row.body) audit += text(row.body);
    }
  }
  return { result, machine, keys, hoursLeft, principals, audit };
}

async function liveKeys(): Promise<Record<string, string>> {
  const keys: Record<string, string> = {};
  for await (const { key, record } of client.scan()) keys[text(key)] = text(record.value);
  return keys;
}

t.test("doctor tells that there is no backup", async (t) => {
  t.match((await cluster.kvadm("doctor")).stdout, /^advice .*never backed up this cluster/m);
});

t.test("every point in time is restored, also across full copies, and files never change", async (t) => {
  const pointsInTime: [string, Record<string, string>][] = [];
  const written = new Map<string, Buffer>();
  t.match(await json("run --to @/main"), { full_copy: { keys: 1, reason: "it is the first" } });
  for (let cycle = 0; cycle < 3; cycle++) {
    await client.putAll([
      [`a/${cycle}`, "one"],
      ["a/same", `${cycle}`],
      ["large", `${cycle}`.repeat(300_000)],
    ]);
    pointsInTime.push([await mark(), await liveKeys()]);
    await client.deleteRange({ prefix: "a/" });
    pointsInTime.push([await mark(), await liveKeys()]);
    const result = await json(`run --to @/main --full-every ${cycle === 1 ? "1ms" : "1d"}`);
    t.same([result.changes, result.full_copy !== null], [5, cycle === 1]);
    for (const file of filesIn("main"))
      if (!written.has(file)) written.set(file, fs.readFileSync(join(root, "main", file)));
  }
  for (const [file, bytes] of written) t.ok(bytes.equals(fs.readFileSync(join(root, "main", file))), file);
  const { revision } = await client.get("start");
  for (const [time, keys] of pointsInTime) {
    const state = await restored(`@/main --at ${time}`);
    t.strictSame(state.keys, keys, time);
    t.equal(state.machine.revision, revision, "no revision that a client has seen is used again");
  }
  t.match(await json("ls @/main"), { folders: [{ changes: 10 }, { changes: 5 }], spans: { length: 1 } });
  t.match(await json("verify @/main"), {
    files: 7,
    comparisons: 8,
    restored_keys: 2,
    damaged: { length: 0 },
  });
  for (const time of ["1d", new Date(Date.now() + HOUR_MS).toISOString()])
    t.match(await backup(`restore @/main --at ${time} --out @/none.snap`), {
      status: 5,
      stderr: /backup lacks .* nearest/,
    });
});

t.test("the changes are counted by kind and author, within a prefix and a time", async (t) => {
  const { authors } = await json("changes @/main --prefix a/");
  const author = { kind: "anonymous" };
  t.match(authors, {
    length: 2,
    0: { change: "put", count: 6, author },
    1: { change: "delete", count: 6, author },
  });
  const { last } = authors[1];
  t.match(await backup(`changes @/main --since ${last} --until ${last}`), {
    stdout: new RegExp(`^KEYS.*\\n2 +delete +.anonymous. +${last} +${last}\\n\\nthe backup covers`),
  });
});

t.test("the node's metrics tell how far the last backup reaches, also after a restart", async (t) => {
  await cluster.restart("n1");
  await client.get("start");
  await until("HTTP answers", () => fetch(`${cluster.urls()[0]}/metrics`).catch(() => undefined));
  t.notMatch((await cluster.kvadm("doctor")).stdout, /never backed up/);
  const { spans } = await json("ls @/main");
  const metrics = await (await fetch(`${cluster.urls()[0]}/metrics`)).text();
  t.equal(Number(/^kvd_backup_time_seconds (.*)/m.exec(metrics)?.[1]), Date.parse(spans[0].until) / 1000);
  t.equal(
    Number(/^kvd_backup_until_seconds.*\/main"\} (.*)/m.exec(metrics)?.[1]),
    Date.parse(spans[0].until) / 1000,
  );
});

t.test("a late backup is named beside a current one, until it is retired", async (t) => {
  const kvadm = cluster.kvadmLine;
  await client.operator.noteBackup(new Date(Date.now() - 3 * 3_600_000), {}, "vault");
  await client.operator.noteBackup(new Date(), {}, "near");
  t.match(await kvadm("backup status"), { status: 7, stdout: /^near .* ok\n(.*\n)*vault .* 3h\S* +late$/m });
  t.match(await kvadm("doctor"), { status: 7, stdout: /the backup vault is 3h.*retire\s+vault/s });
  t.match(await kvadm("backup retire vaul"), { stderr: /no backup is called 'vaul'/ });
  t.match(await kvadm("backup retire vault"), { status: 0 });
  t.match(await kvadm("backup status"), { status: 0 });
});

t.test("verify names each damaged or missing file, and a restore refuses it or says so", async (t) => {
  const files = filesIn("main");
  const whole = (await restored("@/main")).keys;
  for (const file of files) {
    for (const harm of ["damaged", "missing"]) {
      copy("main", "harmed");
      const path = join(root, "harmed", file);
      const bytes = fs.statSync(path).size === 0 ? Buffer.alloc(1) : fs.readFileSync(path);
      bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 1;
      if (harm === "missing") fs.rmSync(path);
      else fs.writeFileSync(path, bytes);
      const verified = await backup("verify @/harmed --hashes-only -o json");
      t.same(
        [verified.status, JSON.parse(verified.stdout).damaged],
        [7, [{ file: path, flaw: `is ${harm}` }]],
      );
      if (!file.startsWith("000002") || file.endsWith(".snap")) continue;
      t.match(await backup("restore @/harmed --out @/none.snap"), {
        status: 7,
        stderr: `${file}' is ${harm}`,
      });
    }
  }
  t.notOk(fs.existsSync(join(root, "none.snap")));
  copy("main", "harmed");
  fs.rmSync(
    join(
      root,
      "harmed",
      present(
        files.findLast((file) => file.endsWith(".snap")),
        "a full backup",
      ),
    ),
  );
  t.match(await backup("restore @/harmed --out @/out.snap --force"), {
    stderr: /snap' is missing, so an earlier/,
  });
  t.strictSame((await restored("@/harmed")).keys, whole);
  t.match(await backup("run --to @/harmed"), { status: 0, stderr: /has a gap, because .*snap' is missing/ });
  copy("main", "harmed");
  fs.rmSync(join(root, "harmed", files.at(-2) ?? ""));
  const [, reached] = /cover changes up to (\S+)/.exec((await backup("verify @/harmed")).stdout) ?? [];
  t.match(
    (await restored(`@/harmed --at ${reached}`)).result,
    { keys: 2 },
    "the point in time that verify offers",
  );
  copy("main", "harmed");
  fs.rmSync(join(root, "harmed", files[0]?.split("/")[0] ?? ""), { recursive: true });
  for (const verb of ["verify", "ls"])
    t.match(
      await backup(`${verb} @/harmed`),
      { status: 0, stdout: /old generation 000001-\w+ was removed/ },
      verb,
    );
  t.match(await backup("changes @/harmed"), { status: 0, stdout: /^2 +delete/m });
  copy("main", "harmed");
  await backup("run --to @/harmed --full-every 1ms");
  fs.rmSync(join(root, "harmed", files.at(-1)?.split("/")[0] ?? ""), { recursive: true });
  t.match(await backup("verify @/harmed"), { status: 7, stdout: /000002-\w+' is missing/ });
});

t.test("a run does not build on a file that is cut or changed", async (t) => {
  const harms = [(bytes: Buffer) => bytes.subarray(0, -2), (bytes: Buffer) => bytes.reverse()];
  for (const end of ["0.snap", "1.json", "2.changes"]) {
    for (const harm of harms) {
      copy("main", "harmed");
      const path = join(root, "harmed", filesIn("main").findLast((file) => file.endsWith(end)) ?? "");
      fs.writeFileSync(path, harm(fs.readFileSync(path)));
      if (harm === harms[0])
        t.match(await backup("ls @/harmed"), { status: 7, stdout: `${end}' is damaged` });
      t.match(await backup("run --to @/harmed"), {
        status: 0,
        stdout: /a full backup/,
        stderr: `${end}' is damaged`,
      });
    }
  }
  t.strictSame((await restored("@/harmed")).keys, await liveKeys());
});

t.test("the directory remembers what it keeps, and a run names what it removes", async (t) => {
  copy("main", "kept");
  t.match(await json("run --to @/kept --keep 1ms --keep-daily 0 --keep-weekly 1"), {
    removed: { length: 0 },
  });
  t.match(await backup("run --to @/kept --full-every 1ms"), {
    stdout: /kept only the full backup of 000001-/,
  });
  t.match(await backup("run --to @/kept --full-every 1ms --keep-weekly 0"), { stdout: /removed 000001-/ });
});

t.test("a backup that outgrows its size loses its oldest generations, and never the newest", async (t) => {
  const generations = () => fs.readdirSync(join(root, "small")).map((name) => Number.parseInt(name, 10));
  for (const _ of [1, 2]) await backup("run --to @/small --full-every 1ms --keep-size 100%");
  t.strictSame(generations(), [1, 2]);
  t.match(await backup("run --to @/small --keep-size 1"), {
    stderr: /removed 000001-.*\n.*the newest generation alone/,
  });
  t.strictSame(generations(), [2]);
  t.match(await backup("verify @/small"), { status: 0 });
  t.match(await backup("run --to @/small --keep-size 120%"), { status: 2, stderr: /must be a size/ });
});

t.test("a URL is refused with advice", async (t) => {
  const refusal = { status: 2, stderr: /'s3:\/\/b' is a URL.*rclone/ };
  for (const line of ["run --to s3://b", "ls s3://b", "ls s3://id:se/cret@b?signature=1"])
    t.match(await runAt(cluster, KVADM, ["backup", ...line.split(" ")]), refusal);
});

t.test("verify notices changes that are wrong although their hashes are right", async (t) => {
  const forged = async (key: string) => {
    copy("main", "forged");
    const put = {
      value: Buffer.from("wrong"),
      createRevision: 1,
      version: 1,
      leaseId: 0,
      timeLeftMs: undefined,
    };
    const block = encodeBlock({
      side: [],
      changes: [{ key: Buffer.from(key), revision: 1, timeMs: 1, author: undefined, put }],
    });
    forge("forged", 3, (record, file) => {
      fs.appendFileSync(file, block);
      return { ...record, sha256: createHash("sha256").update(fs.readFileSync(file)).digest("hex") };
    });
    return backup("verify @/forged");
  };
  t.match(await forged("start"), {
    status: 7,
    stdout: /snap' differs from the state restored from 000001-\w+/,
  });
  t.match(await forged("other"), { status: 7, stdout: /restores to 3 keys, but the cluster had 2/ });
});

t.test("sound files that do not continue each other are not restored", async (t) => {
  copy("main", "forged");
  forge("forged", 2, (record) => ({ ...record, from: record.to }));
  const flaw = /2\.changes' does not continue the file before it/;
  for (const line of ["ls @/forged", "verify @/forged --hashes-only"])
    t.match(await backup(line), { status: 7, stdout: flaw }, line);
  const [generation] = fs.readdirSync(join(root, "forged"));
  t.match(await backup(`restore @/forged --folder ${generation} --out @/none.snap`), {
    status: 7,
    stderr: flaw,
  });
  t.notOk(fs.existsSync(join(root, "none.snap")));
});

t.test("an earlier full copy does not replace a lost one across a gap", async (t) => {
  copy("main", "forged");
  forge("forged", 3, (record) => ({ ...record, to: 1 }));
  fs.rmSync(join(root, "forged", filesIn("forged").findLast((file) => file.endsWith(".snap")) ?? ""));
  t.match(await backup("restore @/forged --out @/none.snap"), { status: 7, stderr: /snap' is missing/ });
  t.notOk(fs.existsSync(join(root, "none.snap")));
});

t.test("a malformed file is damage, although its hash is right", async (t) => {
  for (const index of [0, 2]) {
    copy("main", "forged");
    forge("forged", index, (record, file) => {
      const cut = fs.readFileSync(file).subarray(0, -1);
      fs.writeFileSync(file, cut);
      return { ...record, bytes: cut.length, sha256: createHash("sha256").update(cut).digest("hex") };
    });
    const [generation] = fs.readdirSync(join(root, "forged"));
    t.match(await backup(`restore @/forged --folder ${generation} --out @/none.snap`), {
      status: 7,
      stderr: new RegExp(`${index}\\.\\w+' is malformed`),
    });
    t.notOk(fs.existsSync(join(root, "none.snap")));
  }
});

t.test("the backup of a later version is neither read nor continued", async (t) => {
  await backup("run --to @/later");
  forge("later", 1, (record) => ({ ...record, format: BACKUP_FORMAT + 1 }));
  const files = filesIn("later");
  for (const line of [
    "run --to @/later",
    "verify @/later --hashes-only",
    "restore @/later --out @/none.snap",
  ])
    t.match(await backup(line), { status: 8, stderr: /has format .* use the version that wrote it/ }, line);
  t.strictSame(filesIn("later"), files);
});

t.test("a full copy of a later format is refused, and is not called damaged", async (t) => {
  const formatOffset = 12;
  await backup("run --to @/later-copy");
  forge("later-copy", 0, (record, file) => {
    const bytes = fs.readFileSync(file);
    bytes.writeUInt32BE(FORMAT_VERSION + 1, formatOffset);
    fs.writeFileSync(file, bytes);
    return { ...record, sha256: createHash("sha256").update(bytes).digest("hex") };
  });
  const stderr = /\.snap': the snapshot has format .* the version that wrote it/;
  for (const line of ["verify @/later-copy", "restore @/later-copy --out @/none.snap"])
    t.match(await backup(line), { status: 8, stderr }, line);
  t.notOk(fs.existsSync(join(root, "none.snap")));
});

t.test("the wrong half of a key pair is refused, and a private key is not printed", async (t) => {
  const identity = await generateX25519Identity();
  const refused = await backup(`run --to @/unmade --encrypt-to ${identity}`);
  t.match(refused, { status: 2, stderr: /expects age public keys/ });
  t.notMatch(refused.stderr, identity);
  t.notOk(fs.existsSync(join(root, "unmade")));
  for (const key of [await identityToRecipient(identity), identity.slice(0, -1)]) {
    fs.writeFileSync(join(root, "no-key"), key, { mode: 0o600 });
    t.match(await backup("verify @/main --identity @/no-key"), {
      status: 2,
      stderr: /has no valid private key/,
    });
  }
});

/** Runs `act`, and calls `before` ahead of each of its calls that changes a file. */
async function withFileCalls<Result>(
  before: (name: string) => void,
  act: () => Promise<Result>,
): Promise<Result> {
  const original = { ...SYSTEM_BACKUP_DISK };
  for (const name of [
    "makeDirectory",
    "overwrite",
    "append",
    "rename",
    "syncInBackground",
    "removeInBackground",
  ] as const) {
    const watched = (...args: unknown[]) => {
      before(name);
      return Reflect.apply(original[name], undefined, args);
    };
    Object.assign(SYSTEM_BACKUP_DISK, { [name]: watched });
  }
  try {
    return await act();
  } finally {
    Object.assign(SYSTEM_BACKUP_DISK, original);
  }
}

t.test("a run that is killed at any point leaves a whole backup, and the next one goes on", async (t) => {
  const thinning = "--full-every 1ms --keep 1ms --keep-daily 1 --keep-weekly 0";
  copy("main", "killed");
  await backup("run --to @/killed --full-every 1ms");
  const images: string[] = [];
  let lastFiles = "";
  const keepImage = (): void => {
    const files = filesIn("killed")
      .map((file) => `${file} ${fs.statSync(join(root, "killed", file)).size > 0}`)
      .join();
    if (files !== lastFiles) copy("killed", `image-${images.push(`image-${images.length}`) - 1}`);
    lastFiles = files;
  };
  t.match(await withFileCalls(keepImage, () => backup(`run --to @/killed ${thinning}`)), { status: 0 });
  t.ok(images.length >= 20, `${images.length} states of the directory`);
  t.match(
    await json("ls @/killed"),
    { folders: { length: 3 }, spans: { length: 2 } },
    "one generation is gone, one is thinned",
  );
  for (const image of images) {
    t.match(await backup(`verify @/${image} --hashes-only`), { status: 0 }, image);
    t.match(await backup(`run --to @/${image}`), { status: 0, stderr: /^$/ }, image);
    t.same(
      filesIn(image).filter((file) => file.includes(".part")),
      [],
    );
    t.match(await backup(`verify @/${image} --hashes-only`), { status: 0 }, image);
  }
});

t.test("a run whose disk fills at any point fails, and leaves a whole backup", async (t) => {
  for (let allowed = 0; ; allowed++) {
    copy("main", "full");
    let calls = 0;
    const fill = (name: string): void => {
      if ((name === "append" || name === "overwrite") && calls++ >= allowed)
        throw Object.assign(new Error("no space"), { code: "ENOSPC" });
    };
    const ended = await withFileCalls(fill, () => backup("run --to @/full --full-every 1ms"));
    t.match(await backup("verify @/full --hashes-only"), { status: 0 });
    t.same(
      filesIn("full").filter((file) => file.includes(".part")),
      [],
    );
    if (calls <= allowed)
      return void t.ok(allowed > 5 && ended.status === 0, `the run needs ${allowed} writes`);
    t.match(ended, { status: 9, stderr: /cannot write .*ENOSPC/ });
  }
});

t.test("a run that follows outlasts the node's restart, and keeps a second run out", async (t) => {
  copy("main", "followed");
  const words = wordsOf(`backup run --to @/followed --follow --every 50ms -E ${cluster.endpoints().join()}`);
  const follower = spawn(process.execPath, [join(REPOSITORY, "bin", "kvadm"), ...words], { stdio: "pipe" });
  t.teardown(() => void follower.kill("SIGKILL"));
  await Promise.race([once(follower.stdout, "data"), once(follower, "exit")]);
  t.match(await backup("run --to @/followed"), { status: 8, stderr: /another backup is running/ });
  await cluster.restart("n1");
  await client.put("followed", "");
  await until("the put is saved", async () => (await json("ls @/followed")).folders[1].changes === 6);
  follower.kill("SIGKILL");
  await once(follower, "exit");
  t.match(await backup("run --to @/followed"), { status: 0, stdout: /^\S+ 0 changes saved/ });
  t.strictSame((await restored("@/followed")).keys, await liveKeys());
});

t.test("the directory of another cluster is refused", async (t) => {
  copy("followed", "foreign");
  const directory = new BackupDirectory(join(root, "foreign"));
  const record = present(directory.newestRecord(t.error), "it has records");
  fs.writeFileSync(
    directory.pathOf(record).replace(".changes", ".json"),
    encodeRecord({ ...record, cluster_id: "00" }),
  );
  const files = filesIn("foreign");
  t.match(await backup("run --to @/foreign"), { status: 8, stderr: /another cluster/ });
  t.same(filesIn("foreign"), files);
  for (const { name, count } of directory.generations)
    for (const index of [0, count - 1]) {
      const foreign = { ...directory.record(name, index), cluster_id: "00" };
      fs.writeFileSync(join(directory.path, name, recordName(index)), encodeRecord(foreign));
    }
  t.match(await backup("run --to @/foreign --keep-size 1"), { status: 8 });
  t.same(filesIn("foreign"), files, "a size limit removes nothing of it");
});

t.test("every command reports a foreign generation, and a run neither stops nor removes it", async (t) => {
  copy("main", "mixed");
  const directory = new BackupDirectory(join(root, "mixed"));
  const [oldest = "", own = ""] = directory.generations.map(({ name }) => name);
  const [generation, full] = ["000009-20260101T000000Z", directory.record(oldest, 0)];
  const record = { ...full, folder: generation, cluster_id: "ab".repeat(32) };
  fs.cpSync(directory.pathOf(full), directory.pathOf(record));
  fs.writeFileSync(join(directory.path, generation, recordName(0)), encodeRecord(record));
  const both = new RegExp(`${generation}: cluster abab.*${own}: cluster ${full.cluster_id.slice(0, 8)}`, "s");
  for (const line of ["ls @/mixed", "verify @/mixed"])
    t.match(await backup(line), { status: 7, stdout: both }, line);
  t.match(await backup("restore @/mixed --out @/none.snap"), { status: 5, stderr: both });
  t.match(await backup("changes @/mixed"), { status: 0, stderr: /unrelated or diverged histories/ });
  t.match(await restoreKeys("start --from @/mixed --yes"), { status: 5, stderr: both });
  t.strictSame((await restored(`@/mixed --folder ${generation}`)).keys, { start: "" });
  const run = await json("run --to @/mixed --full-every 1ms --keep 1ms --keep-daily 0 --keep-weekly 0");
  t.match(run, { folder: /^000010-/, removed: [oldest] });
  t.match(await json("ls @/mixed"), {
    histories: [{ folders: [generation] }, { folders: [own, run.folder] }],
  });
  const encrypted = { ...record, recipients: ["age1other"] };
  fs.renameSync(directory.pathOf(record), directory.pathOf(encrypted));
  fs.writeFileSync(join(directory.path, generation, recordName(0)), encodeRecord(encrypted));
  t.match(await backup("verify @/mixed"), { status: 7, stdout: /cluster abab/ }, "it needs no foreign key");
});

t.test("two jobs of one cluster restore the latest write, and count it once", async (t) => {
  copy("main", "jobs");
  await backup("run --to @/second-job");
  await client.put("jobs/both", "");
  await backup("run --to @/jobs");
  await client.put("jobs/second", "");
  await backup("run --to @/second-job");
  fs.cpSync(join(root, "second-job"), join(root, "jobs"), { recursive: true });
  const keys = await liveKeys();
  const count = Object.keys(keys).length;
  t.strictSame((await restored("@/jobs")).keys, keys);
  t.match(await json("verify @/jobs"), {
    restored_keys: count,
    histories: [{ state: "superseded" }, { state: "newest" }],
  });
  t.match(await json("changes @/jobs --prefix jobs/"), { authors: [{ count: 2 }] });
  t.match(
    (await backup("ls @/second-job")).stdout,
    new RegExp(`Z +${count} +2 `),
    "ls shows the latest key count",
  );
});

t.test("if one job's copy is damaged, the refusal offers the other job's", async (t) => {
  copy("jobs", "harmed");
  const [other, newest] = new BackupDirectory(join(root, "harmed")).series;
  const generation = present(newest, "two jobs").newest.name;
  fs.writeFileSync(join(root, "harmed", generation, "00000001.changes"), "damaged");
  const refusal = async (options = "") =>
    JSON.parse((await backup(`restore @/harmed --out @/none.snap -o json${options}`)).stderr).error;
  const { folder: intact, until_ms } = present(other?.last, "it has records");
  t.match(await refusal(), { folder: intact, at: new Date(until_ms).toISOString() });
  t.match(await refusal(` --folder ${generation}`), { folder: generation }, "a selected generation is kept");
});

t.test(
  "after an interrupted copy, the refusal has a command that restores the last complete point",
  async (t) => {
    const files = filesIn("second-job");
    for (const lost of [files.slice(-1), files.slice(-2, -1)]) {
      copy("second-job", "harmed");
      for (const file of lost) fs.rmSync(join(root, "harmed", file));
      const { status, stderr } = await backup("restore @/harmed --out @/out.snap --force");
      const words = /with: kvadm (.*)/.exec(stderr)?.[1]?.split(" ") ?? [];
      const { until } = (await json("ls @/harmed")).spans.at(-1);
      t.equal(status, 7);
      t.match(await runAt(cluster, KVADM, words), { status: 0, stdout: `as of ${until}` });
    }
  },
);

t.test(
  "a restore has the lifetimes, settings, principals and the audit trail of its point in time",
  async (t) => {
    const create = (id: string) =>
      client.createPrincipal(id, { role: "read-only", verifier: verifierOf(newToken(id)) });
    for (const id of ["kept", "revoked", "rotated"]) await create(id);
    await client.put("copied", "", { ttlMs: 2 * HOUR_MS });
    await client.put("made-permanent", "", { ttlMs: HOUR_MS });
    await client.put("touched", "", { ttlMs: HOUR_MS });
    const ended = await client.grantLease({ ttlMs: HOUR_MS });
    await backup("run --to @/rich");
    await create("new");
    await client.revokeLease(ended.leaseId);
    await client.touch("touched", 9 * HOUR_MS);
    const unused = await client.grantLease({ ttlMs: 4 * HOUR_MS });
    const { leaseId } = await client.grantLease({ ttlMs: 5 * HOUR_MS });
    await client.put("leased", "", { leaseId });
    await client.put("changed", "", { ttlMs: 3 * HOUR_MS });
    await client.put("made-permanent", "");
    await client.operator.setLeaderLease(200);
    const time = await mark();
    await client.deleteRange({ start: "c", end: "m" });
    await client.revokePrincipal("revoked");
    t.match(await json("run --to @/rich"), { full_copy: null });
    await client.rotatePrincipal("rotated", { verifier: verifierOf(newToken("rotated")) });
    t.match(await json("run --to @/rich"), { full_copy: null });
    const state = await restored(`@/rich --at ${time}`);
    t.strictSame(state.hoursLeft, {
      [`lease ${leaseId}`]: 5,
      [`lease ${unused.leaseId}`]: 4,
      changed: 3,
      copied: 2,
      touched: 9,
    });
    t.strictSame(
      [state.principals, state.machine.leaderLeaseMs],
      [["kept", "new", "revoked", "rotated"], 200],
    );
    t.same([/created new/.test(state.audit), /revoked revoked/.test(state.audit)], [true, false]);
    t.match(state.result, { revived_principals: ["revoked", "rotated"] });
    const without = await restored(`@/rich --at ${time} --without-revoked`);
    t.strictSame(without.principals, ["kept", "new"]);
    t.match(without.result, { revoked_principals: ["revoked", "rotated"], lacking_principals: 1 });
    t.strictSame((await restored("@/rich")).principals, ["kept", "new", "rotated"]);
    await client.operator.setLeaderLease(0);
  },
);

t.test("kvcli restores a prefix or a key from a backup, with its lifetime", async (t) => {
  const { leaseId } = await client.grantLease({ ttlMs: HOUR_MS });
  await client.putAll(["p/copied", "p/wrong", "q"].map((key) => [key, "old"]));
  await backup("run --to @/part");
  await client.put("p/expiring", "old", { ttlMs: 2 * HOUR_MS });
  await client.put("p/leased", "old", { leaseId });
  const [time, before] = [await mark(), await liveKeys()];
  await client.deleteRange({ prefix: "p/" });
  await client.putAll(["p/new", "p/wrong", "q"].map((key) => [key, "new"]));
  await backup("run --to @/part");
  await client.compact(Number.MAX_SAFE_INTEGER, { force: true });
  const line = `--prefix p/ --from @/part --at ${time} --yes`;
  copy("part", "harmed");
  fs.appendFileSync(join(root, "harmed", filesIn("harmed").at(-2) ?? ""), "x");
  t.match(await restoreKeys(line.replace("part", "harmed")), {
    status: 7,
    stdout: /^$/,
    stderr: /is damaged/,
  });

  copy("part", "foreign");
  forge("foreign", 0, (record) => ({ ...record, cluster_id: "00" }));
  t.match(await restoreKeys(`p/leased --from @/foreign --at ${time} --yes`), {
    stdout: /^leave p.leased {2}.its lease has ended/,
    stderr: /from another cluster/,
  });

  t.match(await restoreKeys(line), {
    status: 0,
    stdout: /^restored: 4 put, 1 deleted, 0 left$/m,
    stderr: `the backup has 4 of these keys at ${time}`,
  });
  t.strictSame(await liveKeys(), { ...before, q: "new" });
  t.equal((await client.get("p/leased")).record?.leaseId, leaseId);
  t.equal(Math.round(((await client.get("p/expiring")).timeLeftMs ?? 0) / HOUR_MS), 2);
  t.match(await restoreKeys("p/wrong --from @/part --yes"), { stdout: /^restored: 1 put, 0 deleted/m });
  t.equal((await liveKeys())["p/wrong"], "new", "without --at, the last point in time");
  t.match(await restoreKeys("q --from @/part --rev 1"), { status: 2, stderr: /are mutually exclusive/ });
  t.match(await restoreKeys("q --from @/nodes"), { status: 7, stderr: /has no backup/ });
});

t.test("a key from another history gets its lease only if that id cannot have repeated", async (t) => {
  const counted = await client.grantLease({ ttlMs: HOUR_MS });
  const random = await client.grantLease({ ttlMs: HOUR_MS, leaseId: 2_115_367_527_017_508 });
  await client.put("l/counted", "", { leaseId: counted.leaseId });
  await client.put("l/random", "", { leaseId: random.leaseId });
  await backup("run --to @/leased");
  const histories: Record<string, (record: BackupRecord) => BackupRecord> = {
    foreign: (record) => ({ ...record, cluster_id: "00" }),
    longer: (record) => (record.index === 0 ? record : { ...record, to: 1e9 }),
    anew: ({ side, ...record }) => ({ ...record, side: { from: `${side?.from}0`, to: `${side?.to}0` } }),
  };
  for (const [name, change] of Object.entries(histories)) {
    copy("leased", "other-history");
    for (const index of [0, 1]) forge("other-history", index, change);
    await client.deleteRange({ prefix: "l/" });
    const { stdout } = await restoreKeys("--prefix l/ --from @/other-history --yes");
    t.match(stdout, /^leave l.counted .*\nput l.random /, name);
  }
  copy("leased", "other-history");
  const ancestor = toHex(inLineage(new Uint8Array(32), client.clusterId));
  for (const index of [0, 1])
    forge("other-history", index, (record) => ({ ...record, cluster_id: ancestor }));
  const { stdout } = await restoreKeys("--prefix l/ --from @/other-history --yes");
  t.match(stdout, /^put l.counted /, "a restored cluster has the leases of the lost one");
});

t.test("a restore tells of the TTLs that its undo would keep", async (t) => {
  await client.put("mortal", "old", { ttlMs: HOUR_MS });
  await backup("run --to @/mortal");
  await client.put("mortal", "new");
  t.match(await restoreKeys("mortal --from @/mortal --yes"), {
    stderr: /1 of the replaced keys inherited a TTL/,
  });
});

t.test("once clocks that were ahead are set back, a new full copy has the right times", async (t) => {
  await backup("run --to @/ahead");
  forge("ahead", 1, (record) => ({ ...record, until_ms: record.until_ms + HOUR_MS }));
  t.match(await json("run --to @/ahead"), { full_copy: { reason: /set back/ } });
  await client.put("after-correction", "");
  const time = await mark();
  t.match(await json("run --to @/ahead"), { full_copy: null });
  t.strictSame((await restored(`@/ahead --at ${time}`)).keys, await liveKeys());
});

t.test("a time that the clock has shown twice is restored only with its generation", async (t) => {
  await backup("run --to @/twice");
  await client.put("twice", "1");
  await backup("run --to @/twice");
  const first = await liveKeys();
  // By this record, the clock ran two minutes further, and was then set back.
  const on = (ms: number): number => ms + 120_000;
  forge("twice", 2, (one) => ({
    ...one,
    until_ms: on(one.until_ms),
    cluster_time_ms: on(one.cluster_time_ms),
  }));
  await backup("run --to @/twice");
  await client.put("twice", "2");
  const time = await mark();
  await backup("run --to @/twice");
  const [old, fresh] = (await json("ls @/twice")).folders.map(
    ({ folder: generation }: { folder: string }) => generation,
  );
  t.match(await backup(`restore @/twice --at ${time} --out @/none.snap`), {
    status: 5,
    stderr: new RegExp(`is ambiguous.* in ${old}, then in ${fresh}.* --folder`),
  });
  t.strictSame((await restored(`@/twice --at ${time} --folder ${old}`)).keys, first);
  t.strictSame((await restored(`@/twice --folder ${old}`)).keys, first);
  t.strictSame((await restored(`@/twice --at ${time} --folder ${fresh}`)).keys, await liveKeys());
  t.match(await backup("restore @/twice --folder 7 --out @/none.snap"), {
    status: 2,
    stderr: /no generation '7'/,
  });
});

t.test("an age is refused if this machine's clock is not the cluster's", async (t) => {
  await backup("run --to @/age");
  const { now } = Date;
  t.capture(SystemClock.prototype, "wallMs", () => Date.now());
  t.teardown(() => void Object.assign(Date, { now }));
  const refusal = { status: 2, stderr: /--at 1ms is \S+ by this machine's clock, but \S+ by/ };
  for (const byMs of [HOUR_MS, -HOUR_MS]) {
    Date.now = () => now() + byMs;
    t.match(await restoreKeys("twice --at 1ms --dry-run"), refusal);
  }
  t.match(await backup("restore @/age --at 1ms --out @/none.snap"), refusal);
  t.match(await restoreKeys(`twice --at ${new Date(now()).toISOString()} --dry-run`), { status: 0 });
});

t.test("a change whose time lies in the future gets that of its cycle", async (t) => {
  const { revision } = await client.put("future", "");
  const begunMs = Date.now() - HOUR_MS;
  const last = present(new BackupDirectory(join(root, "main")).newestRecord(t.error), "it has records");
  const cycle = { until_ms: begunMs, cluster_time_ms: begunMs };
  const job = {
    signal: new AbortController().signal,
    onProgress: () => undefined,
    onNote: (note: string) => t.fail(note),
  };
  const blocks: Uint8Array[] = [];
  const write = async (block: Uint8Array) => void blocks.push(block);
  await copyChanges(revision, revision + 1, {
    client,
    job,
    write,
    corrected: new CycleTimes({ ...last, ...cycle }, cycle, 0, () => 0).corrected,
  });
  t.match((await blocksIn(Readable.from(blocks)).next()).value, { changes: [{ revision, timeMs: begunMs }] });
});

t.test("a gap in the history is told, starts a full copy, and is not restored", async (t) => {
  await backup("run --to @/gap");
  await client.put("lost", "");
  const time = await mark();
  await client.compact((await client.put("lost", "found")).revision, { force: true });
  t.match(await backup("run --to @/gap"), {
    status: 0,
    stderr: /has a gap, because .* history/,
    stdout: /a full backup/,
  });
  t.match(await json("ls @/gap"), { spans: { length: 2 } });
  t.match(await backup(`restore @/gap --at ${time} --out @/none.snap`), {
    status: 5,
    stderr: /nearest .*, and /,
  });
  t.strictSame((await restored("@/gap")).keys, await liveKeys());
});

t.test(
  "an encrypted backup is written with the public key, and read only with the private one",
  async (t) => {
    const identity = await generateX25519Identity();
    fs.writeFileSync(join(root, "key"), `# a comment\n${identity}\n`);
    fs.writeFileSync(join(root, "other-key"), await generateX25519Identity());
    const run = `run --to @/secret --encrypt-to ${await identityToRecipient(identity)}`;
    for (const key of ["secret/copied", "secret/changed"]) {
      await client.put(key, "x".repeat(100_000));
      t.match(await backup(run), { status: 0, stderr: /^$/ });
    }
    for (const file of filesIn("secret"))
      t.notOk(fs.readFileSync(join(root, "secret", file)).includes("secret/"), file);
    t.strictSame((await restored("@/secret --identity @/key")).keys, await liveKeys());
    await client.delete("secret/changed");
    t.match(await restoreKeys("--prefix secret/ --from @/secret --identity @/key --yes"), {
      stdout: /^restored: 1 put/m,
    });
    t.match(await backup("verify @/secret --identity @/key"), {
      status: 0,
      stdout: /latest state was restored/,
    });
    t.match(await backup("verify @/secret --hashes-only"), { status: 0, stdout: /was not restored/ });
    t.match(await backup("verify @/secret"), { status: 2, stderr: /--identity/ });
    t.match(await backup("verify @/secret --identity @/other-key"), {
      status: 2,
      stderr: /no key in --identity can decrypt/,
    });
    t.match(await backup("run --to @/secret"), { status: 2, stderr: /is encrypted: pass --encrypt-to/ });
    const mistaken = await backup(`run --to @/secret --encrypt-to ${identity}`);
    t.same([mistaken.status, mistaken.stderr.includes(identity)], [2, false]);
    const file = present(
      filesIn("secret").find((name) => name.endsWith(".snap.age")),
      "a full backup",
    );
    t.match(await runAt(cluster, KVADM, wordsOf(`snapshot verify @/secret/${file}`)), {
      status: 7,
      stderr: /is encrypted with age: pipe it/,
    });
    const skip = spawnSync("age", ["--version"]).status === 0 ? false : "age is needed (Debian: age)";
    await t.test("the program age opens the files", { skip }, async (t) => {
      execFileSync("age", wordsOf(`-d -i @/key -o @/opened.snap @/secret/${file}`));
      t.match(await runAt(cluster, KVADM, wordsOf("snapshot verify @/opened.snap")), { status: 0 });
    });
  },
);

t.test("the time of a full copy has what was written while the copy was made", async (t) => {
  const { append } = SYSTEM_BACKUP_DISK;
  t.teardown(() => void Object.assign(SYSTEM_BACKUP_DISK, { append }));
  SYSTEM_BACKUP_DISK.append = async (path, bytes) => {
    if (path.includes(".snap")) await client.put("meanwhile", "written");
    return append(path, bytes);
  };
  // A smaller backup would fit in the write buffer, and reach the disk only after it is complete.
  await client.put("ballast", new Uint8Array(2 ** 20));
  await backup("run --to @/busy");
  await client.delete("ballast");
  const [{ from }] = (await json("ls @/busy")).spans;
  t.equal((await restored(`@/busy --at ${from}`)).keys["meanwhile"], "written");
  for (const file of filesIn("busy").slice(2)) fs.rmSync(join(root, "busy", file));
  t.match(await json("ls @/busy"), { spans: [{ from, exact: false }] });
  t.match(await backup(`restore @/busy --at ${from} --out @/out.snap --force`), {
    status: 0,
    stderr: /may be missing/,
  });
});

t.test("a cluster that was made anew under the same id gets a full copy", async (t) => {
  await backup("run --to @/anew");
  const { revision } = await client.get("start");
  const { dir } = present(cluster.list()[0], "n1");
  await cluster.kill("n1");
  fs.rmSync(dir, { recursive: true });
  const init = wordsOf(`init --cluster @/nodes/cluster.yaml --node n1 --data-dir ${dir}`);
  execFileSync(process.execPath, [join(REPOSITORY, "bin", "kvd"), ...init]);
  cluster.start("n1");
  const fresh = await openClient({ endpoints: cluster.addresses(), timeoutMs: 60_000 });
  t.teardown(() => fresh.close());
  await fresh.put("only", "this");
  await fresh.advanceRevision(revision);
  t.match(await backup("run --to @/anew"), { status: 0, stderr: /gap, because .* recreated/ });
  t.strictSame((await restored("@/anew")).keys, { only: "this" });
  t.match(await backup("restore @/anew --out @/out.snap --force"), { stderr: /follows a gap.*recreated/ });
  t.match(await json("verify @/anew"), { spans: { length: 2 }, damaged: { length: 0 } });
});

t.test(
  "root continues its own backup in another user's directory, and gives no file to that user",
  { skip: process.getuid?.() !== 0 && "needs root" },
  async (t) => {
    t.match(await backup("run --to @/owned"), { status: 0, stderr: /^$/ });
    fs.chownSync(join(root, "owned"), 1234, 1234);
    t.match(await backup("run --to @/owned --full-every 1ms"), { status: 0, stderr: /^$/ });
    const names = fs.readdirSync(join(root, "owned"), { recursive: true, encoding: "utf8" });
    t.same(new Set(names.map((name) => fs.statSync(join(root, "owned", name)).uid)), new Set([0]));
  },
);
