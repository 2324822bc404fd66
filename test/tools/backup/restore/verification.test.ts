import t from "tap";
import { Volume } from "../../../../src/lab/disk/volume.ts";
import { contentsOf } from "../../../../src/tools/backup/restore/contents.ts";
import { verifyDirectory } from "../../../../src/tools/backup/restore/verification.ts";
import { BackupWriter } from "../../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../../src/tools/backup/run/cycles.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { QUIET_JOB as job, TrialDisk } from "../../../framework/storage/trial-disk.ts";

t.test("a generation that is pruned during a verification is not reported as damaged", async (t) => {
  const { cluster, client, ended, node } = virtualCluster(1);
  const disk = new TrialDisk(new Volume());
  const writer = await BackupWriter.open("/backup", disk);
  const settings = { recipients: [], fullEveryMs: 1, keep: { ms: 15_000, days: 0, weeks: 0 } };
  const cycles = new Cycles({
    client,
    timeoutMs: 10_000,
    clock: node(1).host,
    job,
    writer,
    backupId: 1,
    settings,
  });
  const backUp = async () => {
    await cluster.runFor(10_000);
    await ended(client.put("key", "value"));
    await ended(cycles.next());
  };
  const damagedIn = async (directory: ReturnType<typeof writer.read>) =>
    (await verifyDirectory({ directory, identities: [], job }, false)).damages.map(({ file }) => file);

  for (let count = 0; count < 3; count++) await backUp();
  const listed = writer.read();
  await backUp();
  t.notOk(disk.exists(`/backup/${listed.generations[0]?.name}`), "the oldest generation is gone");
  t.same(await damagedIn(listed), []);

  const { damages, chains } = await listed.despitePruning(async (directory) => contentsOf(directory));
  t.same([damages, chains.length], [[], writer.read().generations.length], "nor by a listing");

  const lost = listed.pathOf(listed.generations.at(-1)!.first!);
  disk.remove(lost);
  t.same(await damagedIn(listed), [lost], "a lost file is still reported");
});
