import t from "tap";
import { pause } from "../../../../src/core/calls/pause.ts";
import { Volume } from "../../../../src/lab/disk/volume.ts";
import { CLOCK_ERROR_MS, uncertaintyIn } from "../../../../src/tools/backup/format/round-times.ts";
import { BackupWriter } from "../../../../src/tools/backup/run/backup-writer.ts";
import { believedMs } from "../../../../src/tools/backup/run/clocks.ts";
import { Rounds } from "../../../../src/tools/backup/run/rounds.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { QUIET_JOB as job, TrialDisk } from "../../../framework/storage/trial-disk.ts";

const [NOW_MS, DAY_MS] = [1_900_000_000_000, 86_400_000];

t.test("the leader's clock counts, unless the other members say that it is wrong", async (t) => {
  const believed = (leaderMs: number): number => believedMs(leaderMs, [NOW_MS, leaderMs, NOW_MS]);
  t.equal(believed(NOW_MS + 900.5), NOW_MS + 900);
  t.equal(believed(NOW_MS + DAY_MS), NOW_MS);
  t.equal(believed(NOW_MS - DAY_MS), NOW_MS);
});

t.test("a round that is held up after its poll keeps the times of later changes", async (t) => {
  const { cluster, client, ended, node } = virtualCluster(3);
  const writer = await BackupWriter.open("/backup", new TrialDisk(new Volume()));
  const settings = { recipients: [], fullEveryMs: DAY_MS, keep: {} };
  const clock = node(1).host;
  const rounds = new Rounds({ client, timeoutMs: 10_000, clock, job, writer, backupId: 1, settings });
  await ended(rounds.next());
  const principals = client.principals.bind(client);
  client.principals = async (options) => {
    await pause(clock, 2 * CLOCK_ERROR_MS);
    await client.put("late", "1");
    return principals(options);
  };
  await cluster.runFor(1000);
  const { changes, last } = await ended(rounds.next());
  t.equal(changes, 1);
  t.equal(uncertaintyIn(last), undefined);
});
