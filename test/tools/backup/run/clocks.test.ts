import t from "tap";
import { pause } from "../../../../src/core/calls/pause.ts";
import { Volume } from "../../../../src/lab/disk/volume.ts";
import { CLOCK_ERROR_MS } from "../../../../src/tools/backup/format/cycle-times.ts";
import { contentsOf } from "../../../../src/tools/backup/restore/contents.ts";
import { planRestore, restorePointMsOf } from "../../../../src/tools/backup/restore/restore-plan.ts";
import { BackupWriter } from "../../../../src/tools/backup/run/backup-writer.ts";
import { believedMs } from "../../../../src/tools/backup/run/clocks.ts";
import { Cycles } from "../../../../src/tools/backup/run/cycles.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { QUIET_JOB as job, TrialDisk } from "../../../framework/storage/trial-disk.ts";

const [NOW_MS, DAY_MS] = [1_900_000_000_000, 86_400_000];

t.test("the leader's clock counts, unless the other members say that it is wrong", async (t) => {
  const believed = (leaderMs: number): number => believedMs(leaderMs, [NOW_MS, leaderMs, NOW_MS]);
  t.equal(believed(NOW_MS + 900.5), NOW_MS + 900);
  t.equal(believed(NOW_MS + DAY_MS), NOW_MS);
  t.equal(believed(NOW_MS - DAY_MS), NOW_MS);
});

type World = ReturnType<typeof virtualCluster>;

/** A simulated cluster with a backup. `interrupt` runs once, right after the next cycle's nth reading of the clocks. */
async function interrupted(
  nth: number,
  interrupt: (world: World, wait: () => Promise<void>) => Promise<unknown>,
) {
  const world = virtualCluster(3);
  const { cluster, client, ended } = world;
  const writer = await BackupWriter.open("/backup", new TrialDisk(new Volume()));
  const settings = { recipients: [], fullEveryMs: nth === 1 ? DAY_MS : 1, keep: {} };
  const clock = cluster.newHost("backup");
  clock.start(() => undefined);
  // Simulated clocks start out skewed, which a new leader would reveal.
  for (const { host } of cluster.members) host.jumpWallClock(clock.wallMs() - host.wallMs());
  const cycles = new Cycles({ client, timeoutMs: 10_000, clock, job, writer, backupId: 1, settings });
  await ended(cycles.next());
  const principals = client.principals.bind(client);
  let polls = 0;
  client.principals = async (options) => {
    if (++polls === nth) await interrupt(world, () => pause(clock, 4 * CLOCK_ERROR_MS));
    return principals(options);
  };
  const next = async () => {
    await cluster.runFor(1000);
    return ended(cycles.next());
  };
  await next();
  return { next, writer };
}

for (const [nth, kind] of [
  [1, "an incremental"],
  [2, "a full"],
] as const) {
  t.test(`an outage during ${kind} backup is not reported as a wrong clock`, async (t) => {
    const { next, writer } = await interrupted(nth, async ({ client, node }, wait) => {
      await client.put("early", "1");
      for (const id of [1, 2, 3]) node(id).cutPower();
      await wait();
      for (const id of [1, 2, 3]) node(id).start();
      await client.put("late", "1");
    });
    await next();
    const { spans, uncertainties } = contentsOf(writer.read());
    t.same([spans.length, uncertainties], [1, []]);
    const atMs = (spans[0]?.fromMs ?? 0) + 2 * CLOCK_ERROR_MS;
    await planRestore(writer.read(), { atMs }, { ...job, onNote: (note) => t.fail(note) });
  });

  t.test(`a clock that jumps during ${kind} backup is reported`, async (t) => {
    const { next, writer } = await interrupted(nth, ({ client, node }) => {
      for (const id of [1, 2, 3]) node(id).host.jumpWallClock(4 * CLOCK_ERROR_MS);
      return client.put("late", "1");
    });
    await next();
    t.equal(contentsOf(writer.read()).uncertainties.length, 1);
  });
}

t.test("a write during a slow cycle is restorable when that cycle ends", async (t) => {
  let writtenMs = Number.NaN;
  const { next, writer } = await interrupted(1, async ({ client, leader }, wait) => {
    await wait();
    await client.put("late", "1");
    writtenMs = Math.floor(leader().host.wallMs());
  });
  const plan = await planRestore(writer.read(), {}, job);
  t.ok(restorePointMsOf(plan) >= writtenMs);
  t.same(contentsOf(writer.read()).uncertainties, []);
  t.equal((await next()).last.index, plan.newest.index, "an idle cycle adds no record");
});

t.test("a lease that is granted during a cycle is restorable after the next one", async (t) => {
  let grantedMs = Number.NaN;
  const { next } = await interrupted(1, async ({ client, leader }, wait) => {
    await wait();
    await client.grantLease({ ttlMs: DAY_MS });
    grantedMs = leader().host.wallMs();
  });
  t.ok((await next()).last.until_ms >= grantedMs);
});
