import type { Test } from "tap";
import { until } from "../../../../framework/until.ts";
import type { BackupFixture } from "./backup-fixture.ts";

/** `kvadm backup status` and `retire`, and the metrics. `@/main` must be the latest backup. */
export function statusCases(t: Test, fixture: BackupFixture): void {
  const { cluster, client, json } = fixture;

  t.test("the node's metrics report the time of the last backup, even after a restart", async (t) => {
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

  t.test("a late backup is reported until it is retired, even if another one is current", async (t) => {
    const kvadm = cluster.kvadmLine;
    await client.operator.noteBackup(new Date(Date.now() - 3 * 3_600_000), {}, "vault");
    await client.operator.noteBackup(new Date(), {}, "near");
    t.match(await kvadm("backup status"), {
      status: 7,
      stdout: /^near .* ok\n(.*\n)*vault .* 3h\S* +late$/m,
    });
    t.match(await kvadm("doctor"), { status: 7, stdout: /the backup vault is 3h.*retire\s+vault/s });
    t.match(await kvadm("backup retire vaul"), { stderr: /no backup is called 'vaul'/ });
    t.match(await kvadm("backup retire vault"), { status: 0 });
    t.match(await kvadm("backup status"), { status: 0 });
  });
}
