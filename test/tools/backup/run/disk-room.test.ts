import { randomBytes } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { diskIdOf } from "../../../../src/system/io/disk-space.ts";
import { SystemClock } from "../../../../src/system/io/system-clock.ts";
import { SYSTEM_BACKUP_DISK } from "../../../../src/tools/backup/disk.ts";
import type { BackupSettings } from "../../../../src/tools/backup/run/backup-context.ts";
import { BackupWriter } from "../../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../../src/tools/backup/run/cycles.ts";
import { DiskRoom, type RoomGauge } from "../../../../src/tools/backup/run/disk-room.ts";
import { startCluster } from "../../../framework/clusters/test-cluster.ts";
import { tempDirectory } from "../../../framework/scope.ts";
import { QUIET_JOB } from "../../../framework/storage/trial-disk.ts";
import { until } from "../../../framework/until.ts";

const RESERVE = 2 ** 20;
const AMPLE = 2 ** 30;
const NO_COPY = { fullEveryMs: 3_600_000 };
const root = tempDirectory(t);
const cluster = await startCluster(t, { nodes: 1, startArguments: ["--disk-reserve", "1MiB"] });
const client = await cluster.client({ timeoutMs: 60_000 });
const status = () => client.status(present(cluster.addresses()[0], "there is a node"));
const { kvadm } = cluster;
await client.put("large", randomBytes(500_000));
await until("the value is in the state", async () => (await status()).stateBytes > 500_000);

const identity = await generateX25519Identity();
const recipients = [await identityToRecipient(identity)];
const [model, identityFile] = [join(root, "model"), join(root, "identity")];
writeFileSync(identityFile, identity, { mode: 0o600 });
mkdirSync(model);

/** An encrypted backup with three generations beside a real node. Only its view of the free space is made up. */
async function backedUp() {
  const path = mkdtempSync(join(root, "backup-"));
  cpSync(model, path, { recursive: true });
  const writer = await BackupWriter.open(path, SYSTEM_BACKUP_DISK);
  t.teardown(() => writer.close());
  const usedBytes = () =>
    (readdirSync(path, { recursive: true }) as string[]).reduce(
      (sum, name) => sum + statSync(join(path, name)).size,
      0,
    );
  const disk = { totalBytes: AMPLE, freeInodes: 10_000 };
  const notes: string[] = [];
  const job = { ...QUIET_JOB, onNote: (note: string) => void notes.push(note) };
  const base = { client, timeoutMs: 60_000, clock: new SystemClock(), job, writer, backupId: 1 };
  const space = () => ({ ...disk, freeBytes: disk.totalBytes - usedBytes() });
  const room = (gauge: Partial<RoomGauge> = {}) =>
    new DiskRoom(base, { diskId: diskIdOf(path), space, limit: undefined, ...gauge });
  const run = (given: Partial<BackupSettings> = {}, gauge: Partial<RoomGauge> = {}) =>
    new Cycles({
      ...base,
      room: room(gauge),
      settings: { recipients, fullEveryMs: 0, keep: {}, ...given },
    }).next();
  while (readdirSync(path).length < 3) await run();
  cpSync(path, model, { recursive: true });
  const leave = (freeBytes: number) => Object.assign(disk, { totalBytes: usedBytes() + freeBytes });
  const generations = () => readdirSync(path).map((name) => Number.parseInt(name, 10));
  const { stateBytes, logBytes } = await status();
  const levels = { needed: 1.25 * RESERVE + stateBytes, wanted: 1.75 * RESERVE + 2 * stateBytes + logBytes };
  return { path, writer, disk, notes, room, run, leave, generations, ...levels };
}

t.test("a new copy costs only the oldest generation, and backup and doctor say what is left", async (t) => {
  const { run, leave, generations, wanted, notes } = await backedUp();
  leave(wanted + 250_000);
  await run();
  t.strictSame(generations(), [2, 3, 4]);
  t.match(notes, [/removed 000001-.* needs the space; the backup reaches back to 2/]);
  t.match((await kvadm("doctor")).stdout, /own backup takes 1.*reaches\s+back\s+to\s+2/s);
});

t.test("between cycles it gives way without asking a node, and keeps the last whole copy", async (t) => {
  const { path, room, leave, generations } = await backedUp();
  writeFileSync(join(path, readdirSync(path)[2] ?? "", "00000000.snap.age"), "damage", { flag: "r+" });
  leave(0);
  await room().watch();
  t.strictSame(generations(), [2, 3]);
});

t.test("a failed cycle keeps the limit, and a copy without its first changes is not whole", async (t) => {
  const { writer, run, generations } = await backedUp();
  const addChanges = writer.addChanges.bind(writer);
  writer.addChanges = (file, fill) =>
    file.index === 1 ? Promise.reject(new Error("lost")) : addChanges(file, fill);
  await t.rejects(run({}, { limit: { name: "the limit", bytes: () => 1 } }), /lost/);
  t.strictSame(generations(), [3, 4]);
});

t.test("a last generation whose changes take wanted room makes way for a new copy", async (t) => {
  const { disk, room, run, generations } = await backedUp();
  disk.freeInodes = 300;
  const { last } = await run(NO_COPY);
  t.strictSame(generations(), [3]);
  const short = room();
  await short.watch();
  t.notOk(short.gainsByCopy(last));
  t.ok(short.gainsByCopy({ ...last, index: 100 }));
});

t.test("on another disk it gives up nothing", async (t) => {
  const { run, leave, generations } = await backedUp();
  leave(0);
  await run({}, { diskId: diskIdOf("/proc") });
  t.strictSame(generations(), [1, 2, 3, 4]);
});

t.test(
  "it stops its copies, then pauses with an alarm and holds no history, and goes on when there is room",
  async (t) => {
    const { path, disk, run, leave, generations, needed, notes } = await backedUp();
    disk.freeInodes = 120;
    await t.rejects(run(), /only 120 inodes/);
    disk.freeInodes = 10_000;
    leave(needed + 250_000);
    await client.put("small", "1");
    t.has(await run(), { changes: 1 });
    t.match(notes.at(-1), /has paused its full backups/);
    const { revision } = await client.put("larger", randomBytes(400_000));
    await t.rejects(run(), { reason: "local", message: /has paused, .*reaches back to 2/ });
    t.strictSame(generations(), [3]);
    t.match(await kvadm("backup", "verify", path, "--identity", identityFile), { status: 0 });
    await until("the alarm is raised", async () =>
      /backup .* has paused, /.test((await status()).alarms.join()),
    );
    t.equal(await client.operator.compact(revision), revision);
    leave(AMPLE);
    t.has(await run(), { full: { after_gap: true } });
    await until("the alarm has ended", async () => (await status()).alarms.length === 0);
  },
);
