import * as fs from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import { inLineage } from "../../../../../src/core/base/lineage.ts";
import type { BackupRecord } from "../../../../../src/tools/backup/format/backup-record.ts";
import { type BackupFixture, HOUR_MS, mark } from "./backup-fixture.ts";

/** `kvcli restore --from`. Compacts the history. */
export function kvcliRestoreCases(t: Test, fixture: BackupFixture): void {
  const { root, client, backup, restoreKeys, filesIn, copy, forge, liveKeys } = fixture;

  t.test("kvcli restores a prefix or a key from a backup, with its TTL or lease", async (t) => {
    const { leaseId } = await client.grantLease({ ttlMs: HOUR_MS });
    await client.putAll(["p/copied", "p/wrong", "q"].map((key) => [key, "old"]));
    await backup("run --to @/part");
    await client.put("p/expiring", "old", { ttlMs: 2 * HOUR_MS });
    await client.put("p/leased", "old", { leaseId });
    const [time, before] = [await mark(), await liveKeys()];
    await client.deleteRange({ prefix: "p/" });
    await client.putAll(["p/new", "p/wrong", "q"].map((key) => [key, "new"]));
    await backup("run --to @/part");
    await client.compact((await client.floor()).revision, { force: true });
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

  t.test(
    "a key from another history keeps its lease only if the lease ID cannot have been reused",
    async (t) => {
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
      const ancestor = inLineage(new Uint8Array(32), client.clusterId).toHex();
      for (const index of [0, 1])
        forge("other-history", index, (record) => ({ ...record, cluster_id: ancestor }));
      const { stdout } = await restoreKeys("--prefix l/ --from @/other-history --yes");
      t.match(stdout, /^put l.counted /, "a restored cluster has the leases of the lost one");
    },
  );

  t.test("undoing a restore removes the TTL that the backup gave a key", async (t) => {
    await client.put("mortal", "old", { ttlMs: HOUR_MS });
    await backup("run --to @/mortal");
    const { revision } = await client.put("mortal", "new");
    await restoreKeys("mortal --from @/mortal --yes");
    t.ok((await client.get("mortal")).timeLeftMs);
    await restoreKeys(`mortal --rev ${revision} --yes`);
    t.strictSame(
      [await client.getText("mortal"), (await client.get("mortal")).timeLeftMs],
      ["new", undefined],
    );
  });
}
