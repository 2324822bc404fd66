import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { GrpcClient } from "../../../src/system/etcd-protocol/grpc-client.ts";
import { DevCluster } from "../../../src/tools/dev/cluster.ts";
import { CannotRunError, inScratchDirectory, runCheck } from "../../framework/long-check.ts";
import { isInstalled } from "../../framework/processes/processes.ts";
import { type Prometheus, promtoolProblems, startPrometheus } from "../../framework/processes/prometheus.ts";
import { failingDiskLibrary } from "../../framework/storage/failing-disk.ts";
import { until } from "../../framework/until.ts";

const USAGE = `npm run check -- etcd-metrics

A real Prometheus scrapes three nodes. Every series that etcd's mixin reads must have data. The
conditions of its alerts must be quiet on the healthy cluster, hold during their fault, and be quiet again
after it. Of kvd's own critical alerts, exactly the right ones must fire in each outage.
It takes about four minutes, and needs prometheus, promtool and cc.`;

const QUOTA_BYTES = 16 * 2 ** 20;
const PAUSE_MS = 200;

const rate = (series: string): string => `rate(${series}[12s])`;
const slowest = (histogram: string): string =>
  `histogram_quantile(0.99, ${rate(`${histogram}_seconds_bucket`)})`;
const calls = (codes: string): string =>
  `sum by (instance, grpc_method) (${rate(`grpc_server_handled_total{grpc_code=~"${codes}"}`)})`;

/** The conditions of etcd's alerts, over seconds instead of minutes. One election or failed write is enough here. */
const ALERTS = {
  "member down": 'up{job="etcd"} == 0',
  "member unreachable": `${rate("etcd_network_peer_sent_failures_total")} > 0.01`,
  "no leader": "etcd_server_has_leader == 0",
  "leader changes": `${rate("etcd_server_leader_changes_seen_total")} > 0`,
  "failed calls": `${calls("Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded")} / ${calls(".+")} > 0.01`,
  "failed proposals": `${rate("etcd_server_proposals_failed_total")} > 0`,
  "slow calls": `${slowest("grpc_server_handling")} > 0.15`,
  "slow members": `${slowest("etcd_network_peer_round_trip_time")} > 0.15`,
  "slow syncs": `${slowest("etcd_disk_wal_fsync_duration")} > 0.5`,
  "slow commits": `${slowest("etcd_disk_backend_commit_duration")} > 0.25`,
  "nearly full": "etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.95",
  fragmented: "etcd_mvcc_db_total_size_in_use_in_bytes / etcd_mvcc_db_total_size_in_bytes < 0.5",
};
type Alert = keyof typeof ALERTS;

/** Each must be above zero at every member of a cluster under load. */
const PANELS = [
  "etcd_server_has_leader",
  "etcd_server_leader_changes_seen_total",
  "etcd_mvcc_db_total_size_in_use_in_bytes",
  `etcd_server_quota_backend_bytes - etcd_mvcc_db_total_size_in_bytes < ${QUOTA_BYTES}`,
  'process_resident_memory_bytes{job="etcd"}',
  calls("OK"),
  ...[
    'grpc_server_started_total{grpc_type="unary"}',
    "etcd_server_proposals_committed_total",
    "etcd_server_proposals_applied_total",
    "etcd_network_client_grpc_received_bytes_total",
    "etcd_network_client_grpc_sent_bytes_total",
    "etcd_network_peer_received_bytes_total",
    "etcd_network_peer_sent_bytes_total",
  ].map(rate),
  ...[
    "grpc_server_handling",
    "etcd_network_peer_round_trip_time",
    "etcd_disk_wal_fsync_duration",
    "etcd_disk_backend_commit_duration",
  ].map(slowest),
];

interface Site {
  readonly cluster: DevCluster;
  readonly connections: readonly GrpcClient[];
  readonly prometheus: Prometheus;
  /** While this file exists, its text is the fault of all disks. */
  readonly diskFault: string;
  /** The size of the values that are put while the check waits. */
  valueBytes: number;
}

await runCheck({ usage: USAGE, options: {} }, () => {
  const missing = ["prometheus", "promtool", "cc"].find((program) => !isInstalled(program));
  if (missing !== undefined) throw new CannotRunError(`skipped: ${missing} is not installed`);
  return inScratchDirectory({ name: "etcd-metrics" }, async (directory) => {
    const [dir, diskFault] = [join(directory, "nodes"), join(directory, "disk-fault")];
    Object.assign(process.env, {
      LD_PRELOAD: failingDiskLibrary(directory),
      DISK_FAULT: diskFault,
      DISK_FAULT_DIR: dir,
    });
    const cluster = await DevCluster.up({
      dir,
      hasEtcdApi: true,
      startArguments: ["--disk-quota", `${QUOTA_BYTES / 2 ** 20}MiB`],
    });
    for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
    process.on("exit", () => {
      for (const pid of cluster.pids()) process.kill(pid, "SIGKILL");
    });
    const connections = cluster.etcdUrls().map((url) => new GrpcClient(url));
    const prometheus = await startPrometheus(directory, { etcd: cluster.etcdUrls(), kvd: cluster.urls() });
    try {
      await makeFaults({ cluster, connections, prometheus, diskFault, valueBytes: 10 });
      const problems = await Promise.all([...cluster.etcdUrls(), ...cluster.urls()].map(promtoolProblems));
      return problems.filter((problem) => problem !== "");
    } finally {
      for (const connection of connections) connection.close();
      await Promise.all([prometheus.stop(), cluster.down()]);
    }
  });
});

async function makeFaults(site: Site): Promise<void> {
  const { cluster, prometheus, diskFault } = site;
  for (const panel of PANELS)
    await underLoad(
      site,
      `all members have ${panel}`,
      async () => (await prometheus.query(`count by (instance) (${panel} > 0)`)).length === 3,
    );
  await untilQuiet(site, "healthy");
  await untilCritical(site, "healthy", []);

  writeFileSync(diskFault, "sync 700");
  await untilFiring(site, "syncs take 700 ms", ["slow syncs", "slow commits", "slow calls"]);
  rmSync(diskFault);
  await untilQuiet(site, "the disks are fast again");

  await cluster.kill("n3");
  await untilFiring(site, "n3 is dead", ["member down", "member unreachable"]);
  await untilCritical(site, "n3 is dead", []);
  await cluster.kill("n2");
  await untilFiring(site, "n2 is dead too", ["no leader", "failed calls", "failed proposals"]);
  await untilCritical(site, "n2 is dead too", ["KvdQuorumLost", "KvdNobodyServes"]);
  for (const name of ["n2", "n3"]) cluster.start(name);
  await untilFiring(site, "both are back", ["leader changes"]);
  await untilQuiet(site, "both are back");
  await untilCritical(site, "both are back", []);

  await cluster.stop("n3");
  const ownFault = `${diskFault}-n3`;
  process.env["DISK_FAULT"] = ownFault;
  cluster.start("n3");
  await underLoad(
    site,
    "n3 has rejoined",
    async () => (await prometheus.query("kvd_starts_total == 3 and kvd_health_healthy == 1")).length > 0,
  );
  writeFileSync(ownFault, "sync 25000");
  await untilCritical(site, "the disk of n3 hangs", ["KvdMemberServesNoReads"]);
  rmSync(ownFault);
  await untilCritical(site, "n3 has caught up", []);

  site.valueBytes = QUOTA_BYTES / 128;
  await untilFiring(site, "the store fills", ["nearly full", "failed calls"]);
  await untilCritical(site, "the store is full", ["KvdWritesRefused"]);
}

/** Waits until these critical alerts of kvd fire, and no other is even pending. */
function untilCritical(site: Site, situation: string, names: readonly string[]): Promise<void> {
  const selectors = ['severity="critical"', `alertstate="firing",alertname=~"${names.join("|")}"`];
  return underLoad(site, `${situation}: the critical alerts are [${names.join(", ")}]`, async () => {
    const found = await Promise.all(selectors.map((labels) => site.prometheus.query(`ALERTS{${labels}}`)));
    return found.every(({ length }) => length === names.length);
  });
}

async function untilFiring(site: Site, situation: string, alerts: readonly Alert[]): Promise<void> {
  for (const alert of alerts)
    await underLoad(
      site,
      `${situation}: "${alert}" fires`,
      async () => (await site.prometheus.query(ALERTS[alert])).length > 0,
    );
}

async function untilQuiet(site: Site, situation: string): Promise<void> {
  const any = Object.values(ALERTS)
    .map((condition) => `count(${condition})`)
    .join(" or ");
  await underLoad(
    site,
    `${situation}: all alerts are quiet`,
    async () => (await site.prometheus.query(any)).length === 0,
  );
}

/** Puts a key at each etcd listener before each look. Throws if the claim does not come true. */
async function underLoad(
  { connections, valueBytes }: Site,
  claim: string,
  holds: () => Promise<boolean>,
): Promise<void> {
  await until(claim, async () => {
    const put = (connection: GrpcClient) =>
      connection.call(
        "KV.Put",
        { key: Buffer.from(crypto.randomUUID()), value: new Uint8Array(valueBytes) },
        { timeoutMs: 3_000 },
      );
    await Promise.allSettled([...connections.map(put), sleep(PAUSE_MS)]);
    return holds();
  });
  console.log(`ok  ${claim}`);
}
