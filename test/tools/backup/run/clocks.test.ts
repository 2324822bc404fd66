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

/** A simulated cluster with a full backup. `afterPoll` runs in each later cycle, once it has read the cluster's clocks. */
async function backedUp(afterPoll: (world: ReturnType<typeof virtualCluster>) => Promise<unknown>) {
  const world = virtualCluster(3);
  const { cluster, client, ended } = world;
  const writer = await BackupWriter.open("/backup", new TrialDisk(new Volume()));
  const settings = { recipients: [], fullEveryMs: DAY_MS, keep: {} };
  const clock = cluster.newHost("backup");
  clock.start(() => undefined);
  const rounds = new Rounds({ client, timeoutMs: 10_000, clock, job, writer, backupId: 1, settings });
  await ended(rounds.next());
  const principals = client.principals.bind(client);
  client.principals = (options) => afterPoll(world).then(() => principals(options));
  const next = async () => {
    await cluster.runFor(1000);
    return ended(rounds.next());
  };
  return { clock, next };
}

t.test("a cycle that is held up after its poll keeps the times of later changes", async (t) => {
  const { next } = await backedUp(async ({ client, node }) => {
    await pause(node(1).host, 2 * CLOCK_ERROR_MS);
    await client.put("late", "1");
  });
  const { changes, last } = await next();
  t.equal(changes, 1);
  t.equal(uncertaintyIn(last), undefined);
});

async function withOutages(count: number) {
  let left = count;
  const backup: Awaited<ReturnType<typeof backedUp>> = await backedUp(async ({ client, node }) => {
    if (left-- > 0) {
      for (const id of [1, 2, 3]) node(id).cutPower();
      await pause(backup.clock, 4 * CLOCK_ERROR_MS);
      for (const id of [1, 2, 3]) node(id).start();
    }
    await client.put("late", "1");
  });
  return backup;
}

t.test("an outage during a cycle is not reported as a wrong clock", async (t) => {
  const { next } = await withOutages(1);
  t.equal(uncertaintyIn((await next()).last)?.isSure, false);
  t.equal(uncertaintyIn((await next()).last), undefined);
});

t.test("a cycle saves its changes even if every attempt meets an outage", async (t) => {
  const { next } = await withOutages(Number.POSITIVE_INFINITY);
  t.equal((await next()).changes, 2);
});

t.test("a clock that jumps during a cycle is reported, without a second attempt", async (t) => {
  const { next } = await backedUp(({ client, node }) => {
    for (const id of [1, 2, 3]) node(id).host.jumpWallClock(4 * CLOCK_ERROR_MS);
    return client.put("late", "1");
  });
  const { changes, last } = await next();
  t.same([changes, uncertaintyIn(last)?.isSure], [1, true]);
});
