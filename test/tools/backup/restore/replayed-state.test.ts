import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { Volume } from "../../../../src/lab/disk/volume.ts";
import { WholeFile } from "../../../../src/system/files/whole-file.ts";
import { ReplayedState } from "../../../../src/tools/backup/restore/replayed-state.ts";
import { planRestore } from "../../../../src/tools/backup/restore/restore-plan.ts";
import { BackupWriter } from "../../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../../src/tools/backup/run/cycles.ts";
import { tempDirectory } from "../../../framework/scope.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { QUIET_JOB as job, TrialDisk } from "../../../framework/storage/trial-disk.ts";
import { restoredFrom } from "../trial-model.ts";

const HOUR_MS = 3_600_000;

async function backedUp() {
  const world = virtualCluster(1);
  const { client, cluster, ended } = world;
  const writer = await BackupWriter.open("/backup", new TrialDisk(new Volume()));
  const settings = { recipients: [], fullEveryMs: HOUR_MS, keep: {} };
  const context = {
    client,
    timeoutMs: 10_000,
    clock: cluster.newHost("backup"),
    job,
    writer,
    backupId: 1,
    settings,
  };
  return { ...world, writer, backUp: () => ended(new Cycles(context).next()) };
}

t.test(
  "an outage between two backups shortens no TTL, and changes none that is next to a backup",
  async (t) => {
    const { cluster, client, ended, node, writer, backUp } = await backedUp();
    const put = (key: string) => ended(client.put(key, "", { ttlMs: HOUR_MS }));
    const outage = async () => {
      node(1).cutPower();
      await cluster.runFor(30_000);
      node(1).start();
    };
    await backUp();
    await put("before");
    await outage();
    await put("between");
    await cluster.runFor(10_000);
    await outage();
    await put("after");
    await backUp();
    const directory = writer.read();
    const replaying = { directory, identities: [], job, scratch: tempDirectory(t) };
    const state = await ReplayedState.of(await planRestore(directory, {}, job), replaying);
    const items = [...state.keys()];
    await state.close();
    t.equal(items.length, 3);
    for (const { key, timeLeftMs = 0 } of items) {
      const gainMs = timeLeftMs - ((await ended(client.get(key))).timeLeftMs ?? 0);
      t.ok(
        gainMs >= 0 && gainMs < (keyText(key) === "between" ? 15_000 : 1_000),
        `${keyText(key)}: ${gainMs}`,
      );
    }
  },
);

t.test("a restore has the lease setting of its point in time", async (t) => {
  const { cluster, client, ended, node, writer, backUp } = await backedUp();
  await backUp();
  const settings = [0, 200, 0, 300];
  const timesMs = [];
  for (const leaseMs of settings) {
    if (timesMs.length > 0) await ended(client.operator.setLeaderLease(leaseMs));
    await cluster.runFor(100);
    timesMs.push(Math.floor(node(1).host.wallMs()));
    await cluster.runFor(100);
  }
  await backUp();
  const found = [];
  for (const atMs of timesMs) {
    const { open } = await restoredFrom(writer.read(), { atMs });
    found.push((await open()).manifest.machine.leaderLeaseMs);
  }
  t.same(found, settings);
});

t.test("a restore writes no snapshot if the disk has damaged its temporary state", async (t) => {
  const { client, ended, writer, backUp } = await backedUp();
  await ended(client.put("key", "intact value"));
  await backUp();
  const [directory, scratch, output] = [writer.read(), tempDirectory(t), tempDirectory(t)];
  const plan = await planRestore(directory, {}, job);
  const state = await ReplayedState.of(plan, { directory, identities: [], job, scratch });

  const file = join(scratch, ...readdirSync(scratch), "rows/data.mdb");
  const damaged = readFileSync(file, "latin1").replaceAll("intact value", "broken value");
  writeFileSync(file, damaged, { encoding: "latin1", flag: "r+" });

  const snapshot = await state.snapshot(plan);
  const written = snapshot.writeTo(await WholeFile.create(join(output, "kvd.snap"), false));
  await t.rejects(written, /failed verification/);
  t.same(readdirSync(output), []);
  await state.close();
});
