import { spawnSync } from "node:child_process";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import type { DevCluster } from "../../src/tools/dev/cluster.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

/** Just below the timer's 90 days, so that it gets as few chances as possible. */
const STEP_DAYS = 89;
const UNIT = readFileSync(join(REPOSITORY, "systemd/kvd-cert-renew.service"), "utf8");
const faketime = spawnSync("faketime", ["-m", "now", "printenv", "LD_PRELOAD"], { encoding: "utf8" });
const skip = faketime.status === 0 ? false : "faketime is not installed: apt-get install faketime";

/** Gives all child processes a shared wall clock, and returns the function that sets it. */
function fakeClock(file: string): (day: number) => void {
  const setDay = (day: number): void => {
    writeFileSync(`${file}.new`, `+${day}d\n`);
    renameSync(`${file}.new`, file);
  };
  const variables = {
    LD_PRELOAD: faketime.stdout.trim(),
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_NO_CACHE: "1",
    FAKETIME_DONT_FAKE_MONOTONIC: "1",
    FAKETIME_FORCE_MONOTONIC_FIX: "0",
    NO_FAKE_STAT: "1",
  };
  setDay(0);
  Object.assign(process.env, variables);
  t.teardown(() => {
    for (const name of Object.keys(variables)) delete process.env[name];
  });
  return setDay;
}

/** Runs the unit's command with the unit's variables. */
function runTimer(cluster: DevCluster) {
  const script = [
    ...[...UNIT.matchAll(/^Environment=(.*)/gm)].map(([, variables]) => `export ${variables}`),
    `export CA_DIR=secrets KVD_ENDPOINTS=${cluster.endpoints()} KVD_KEY_FILE=secrets/admin.key`,
    `"$0"${/^ExecStart=\/usr(.*)/m.exec(UNIT)?.[1]}`,
  ];
  return spawnSync("sh", ["-c", script.join("\n"), REPOSITORY], { cwd: cluster.dir, encoding: "utf8" });
}

/** Whether a new TLS client can write, for each node. */
function served(cluster: DevCluster): readonly boolean[] {
  const put =
    '-sf -m 60 --noproxy * --cacert secrets/ca.crt --cert secrets/admin.pem -d {"key":"YQ=="}'.split(" ");
  return cluster
    .etcdUrls()
    .map((url) => spawnSync("curl", [...put, `${url}/v3/kv/put`], { cwd: cluster.dir }).status === 0);
}

t.setTimeout(900_000);

t.test(
  "the timer's command alone keeps TLS clients served for nine years",
  { skip, timeout: 900_000 },
  async (t) => {
    const directory = tempDirectory(t);
    const setDay = fakeClock(join(directory, "clock"));
    const cluster = await startCluster(t, { isEncrypted: true, hasEtcdApi: true });
    const allServe = (day: number) =>
      until(`all nodes serve on day ${day}`, async () => served(cluster).every(Boolean));
    let renewals = 0;
    for (let day = 0; day < 9 * 365 + STEP_DAYS; day += STEP_DAYS) {
      setDay(day);
      await allServe(day);
      const { status, stdout, stderr } = runTimer(cluster);
      t.equal(status, 0, `day ${day}`, { stderr });
      if (!stdout.includes("renewed: none")) renewals++;
    }
    t.equal(renewals, 4);

    setDay(3600);
    t.same(served(cluster), [false, false, false], "without the timer, the certificates expire");
    await cluster.stop("n3");
    t.match(runTimer(cluster), { status: 1, stdout: /renewed: n1, n2\n/, stderr: /n3: / });
    cluster.start("n3");
    await cluster.waitForAnswer("n3");
    t.match(runTimer(cluster).stdout, /renewed: n3\n/);
    await allServe(3600);
  },
);
