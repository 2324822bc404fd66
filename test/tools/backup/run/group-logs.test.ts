import { setTimeout as sleep } from "node:timers/promises";
import t from "tap";
import { revisionIn } from "../../../../src/client/past/revisions.ts";
import { present } from "../../../../src/core/base/assert.ts";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { Volume } from "../../../../src/lab/disk/volume.ts";
import { withScratch } from "../../../../src/system/files/scratch.ts";
import { BackupDirectory } from "../../../../src/tools/backup/format/backup-directory.ts";
import { ReplayedState } from "../../../../src/tools/backup/restore/replayed-state.ts";
import { planRestore } from "../../../../src/tools/backup/restore/restore-plan.ts";
import { BackupWriter } from "../../../../src/tools/backup/run/backup-writer.ts";
import { Cycles } from "../../../../src/tools/backup/run/cycles.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";
import { QUIET_JOB as job, TrialDisk } from "../../../framework/storage/trial-disk.ts";

const HOUR_MS = 3_600_000;

t.test(
  "a backup has the TTLs that touches gave under a sharded prefix, while groups come and go",
  async (t) => {
    const { cluster, client, ended, node } = virtualCluster(3);
    for (const { host } of cluster.members) host.jumpWallClock(node(1).host.wallMs() - host.wallMs());
    const disk = new TrialDisk(new Volume());
    const writer = await BackupWriter.open("/backup", disk);
    const settings = { recipients: [], fullEveryMs: HOUR_MS, keep: {} };
    const cycles = new Cycles({
      client,
      timeoutMs: 10_000,
      clock: node(1).host,
      job,
      writer,
      backupId: 1,
      settings,
    });
    const keys = ["s/a", "s/b", "s/c", "s/d"];
    const touch = (hours: number) =>
      ended(Promise.all(keys.map((key) => client.touch(key, hours * HOUR_MS))));
    const spread = (prefix: string, groups: number) =>
      ended(client.shards.spread(prefix, groups).then(() => client.shards.settled()));
    const check = async (hours: number, atMs?: number): Promise<void> => {
      const directory = new BackupDirectory("/backup", disk);
      const plan = await planRestore(directory, { atMs }, job);
      await withScratch(undefined, async (scratch) => {
        const state = await ReplayedState.of(plan, { directory, identities: [], job, scratch });
        const found = [...state.keys()].map(({ key, timeLeftMs = 0 }) => [
          keyText(key),
          Math.round(timeLeftMs / HOUR_MS),
        ]);
        await state.close();
        t.same(
          found,
          keys.map((key) => [key, hours]),
        );
      });
    };
    const backUp = async (hours: number) => {
      // Groups are joined on the real disk, so virtual time must not run away meanwhile.
      let isOver = false;
      const cycle = cycles.next().finally(() => {
        isOver = true;
      });
      while (!isOver) await cluster.runFor(20).then(() => sleep(1));
      await check(hours);
      return cycle;
    };

    await ended(Promise.all(keys.map((key) => client.put(key, "v"))));
    await backUp(0);
    await spread("s/", 2);
    await ended(Promise.all(keys.map((key) => client.put(key, "new"))));
    await touch(1);
    await cluster.runFor(100);
    const touchedMs = node(1).host.wallMs();
    await cluster.runFor(100);
    for (const { id } of (await ended(client.shards.view())).map.groups)
      await ended(client.shards.operator(id).compact(revisionIn(await ended(client.revisions()), id)));
    t.has((await backUp(1)).full, { after_gap: false }, "a new group keeps its history for the backup");
    await check(1, touchedMs);
    await touch(2);
    const { full, last } = await backUp(2);
    t.equal(full, undefined, "a touch alone is saved as a change");
    await cluster.runFor(10);
    await touch(3);
    await backUp(3);
    await check(2, last.until_ms);

    // These touches follow a generation's last file, and precede the next full backup, which makes the second poll.
    const watermark = client.operator.watermark.bind(client.operator);
    let polls = 0;
    client.operator.watermark = async (options) => {
      if (++polls === 2) await Promise.all(keys.map((key) => client.touch(key, 6 * HOUR_MS)));
      return watermark(options);
    };
    cycles.endGeneration(last.folder);
    await check(6, present((await backUp(6)).full, "it was due").until_ms - 1);

    await touch(4);
    await spread("s/", 0);
    await cluster.runFor(45_000);
    t.not((await backUp(4)).full?.after_gap, true, "an empty group stays until the backup has its changes");
    await cluster.runFor(5_000);
    t.same((await ended(client.shards.view())).map.groups, []);
    await touch(5);
    await backUp(5);
  },
);

t.test("a cycle that asks many groups prints no warning of Node", async (t) => {
  const warnings = t.capture(process, "emitWarning");
  const { client, ended, node } = virtualCluster(3);
  const writer = await BackupWriter.open("/backup", new TrialDisk(new Volume()));
  const settings = { recipients: [], fullEveryMs: HOUR_MS, keep: {} };
  const clock = node(1).host;
  const cycles = new Cycles({ client, timeoutMs: 10_000, clock, job, writer, backupId: 1, settings });
  await ended(cycles.next());
  await ended(client.shards.spread("s/", 11));
  t.ok(await ended(cycles.finish({ ...job, signal: new AbortController().signal })));
  t.same(warnings.args(), []);
});
