import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { Volume } from "../../../../src/lab/disk/volume.ts";
import { WholeFile } from "../../../../src/system/files/whole-file.ts";
import { ReplayedState } from "../../../../src/tools/backup/restore/replayed-state.ts";
import { planRestore } from "../../../../src/tools/backup/restore/restore-plan.ts";
import { BackupWriter } from "../../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../../src/tools/backup/run/cycles.ts";
import { tempDirectory } from "../../../framework/scope.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { QUIET_JOB as job, TrialDisk } from "../../../framework/storage/trial-disk.ts";

t.test("a restore writes no snapshot if the disk has damaged its temporary state", async (t) => {
  const { client, ended, node } = virtualCluster(3);
  await ended(client.put("key", "intact value"));
  const writer = await BackupWriter.open("/backup", new TrialDisk(new Volume()));
  const settings = { recipients: [], fullEveryMs: 3_600_000, keep: {} };
  const clock = node(1).host;
  await ended(new Cycles({ client, timeoutMs: 10_000, clock, job, writer, backupId: 1, settings }).next());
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
