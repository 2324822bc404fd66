// Evaluates the alert rules for many clusters in one Prometheus, under each way to label their targets. The nodes are
// scraped once a minute, 20 seconds apart.

import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import t from "tap";

type Labels = Readonly<Record<string, string>>;
/** Values by series. A function takes the time in seconds. */
type Scrape = Readonly<Record<string, number | ((seconds: number) => number) | undefined>>;
/** How a node differs from a healthy one. `dropped` means that service discovery no longer lists it. */
type Change = Scrape | "down" | "dropped";

interface Layout {
  readonly labels: (cluster: string, node: string) => Labels;
  readonly isClone?: boolean;
}

const LAYOUTS: Readonly<Record<string, Layout>> = {
  job: { labels: (cluster) => ({ job: cluster }) },
  "a label, with equal instance names": { labels: (env, instance) => ({ env, instance }) },
  "a label, with equal cluster IDs": { labels: (env) => ({ env }), isClone: true },
  "a label, with a zone for each node": { labels: (env, zone) => ({ env, zone }) },
  "labels that kvd_info also has": { labels: (cluster, node) => ({ cluster, node: `${cluster}-${node}` }) },
};

const NODES = ["n1", "n2", "n3"];
const OLDER_NODES: Readonly<Record<string, readonly string[]>> = {
  "0.9.0": NODES,
  mixed: ["n1"],
  "0.10.0": [],
};
const STEP_SECONDS = 20;
const FAILURE_STEP = 9;
const LAST_STEP = 48;

const slot = (seconds: number): number => 100_000 + 400 * seconds;

function healthy(node: string, isOlder: boolean): Scrape {
  const leads = Number(node === "n1");
  const added = {
    kvd_health_diverged: 0,
    'kvd_health_serves_api{api="etcd"}': 1,
    kvd_replication_lag_slots: 0,
    'kvd_group_replication_lag_slots{group="1"}': 0,
  };
  return {
    up: 1,
    kvd_is_leader: leads,
    kvd_is_serving: leads,
    kvd_has_leader: 1,
    kvd_health_healthy: 1,
    kvd_health_serves_reads: 1,
    kvd_health_serves_writes: 1,
    kvd_health_tolerated_failures: 1,
    kvd_ballot_round: 1,
    kvd_log_chosen_slot: slot,
    kvd_applied_slot: slot,
    'kvd_group_is_leader{group="1"}': leads,
    'kvd_group_chosen_slot{group="1"}': slot,
    'kvd_group_applied_slot{group="1"}': slot,
    'kvd_certificate_checksum{of="issuer"}': 7,
    kvd_backup_time_seconds: (seconds) => seconds,
    'kvd_backup_until_seconds{backup="local"}': (seconds) => seconds,
    ...(isOlder ? {} : added),
  };
}

const ISOLATED = {
  kvd_has_leader: 0,
  kvd_health_serves_reads: 0,
  kvd_health_serves_writes: 0,
  'kvd_health_serves_api{api="etcd"}': undefined,
  'kvd_health_outage{cause="no_quorum",group="0"}': 1,
  'kvd_health_read_failure{cause="cut_off",role="voter"}': 1,
};
const FRAGILE = { kvd_health_healthy: 0, kvd_health_tolerated_failures: 0 };
const NO_ETCD = { 'kvd_health_listener_failure{api="etcd",cause="down"}': 1 };
const all = (change: Change): readonly Change[] => NODES.map(() => change);
const alarm = (kind: string): Scrape => ({
  [`kvd_cluster_alarms{member="n3",kind="${kind}",severity="critical"}`]: 1,
});

/** The changes to n1, n2 and n3, the alerts that they raise, and the release if the case needs one. */
const CASES: Readonly<Record<string, readonly [readonly Change[], string, ("0.9.0" | "0.10.0")?]>> = {
  "nothing fails": [[], ""],
  "all nodes are down": [all("down"), "NobodyServes NodeDown"],
  "all targets are dropped": [all("dropped"), "NobodyServes"],
  "a follower is removed": [[{}, {}, "dropped"], ""],
  "a follower is down": [[FRAGILE, FRAGILE, "down"], "NodeDown NoFaultTolerance"],
  "the leader's gateway is down": [["down"], "NodeDown", "0.10.0"],
  "a follower is isolated": [[{}, {}, ISOLATED], "MemberServesNoReads"],
  "the quorum is lost": [["down", "down", ISOLATED], "NobodyServes QuorumLost NodeDown GroupHasNoLeader"],
  "the quota is used up": [all({ 'kvd_health_outage{cause="quota_full",group="0"}': 1 }), "WritesRefused"],
  "one listener is down": [[NO_ETCD], "ListenerFailed", "0.10.0"],
  "all listeners are down": [
    all({ ...NO_ETCD, 'kvd_health_serves_api{api="etcd"}': 0 }),
    "ApiUnavailable ListenerFailed",
    "0.10.0",
  ],
  "files are lost": [all(alarm("files_lost")), "FilesLost", "0.10.0"],
  "the verdict is divergence": [[{ kvd_health_diverged: 1 }], "Diverged", "0.10.0"],
  "a member reports divergence": [all(alarm("disagreement")), "Diverged"],
  "no node leads a shard group": [[{ 'kvd_group_is_leader{group="1"}': 0 }], "GroupHasNoLeader", "0.9.0"],
  "the verdict is a leaderless shard group": [
    all({ kvd_health_serves_reads: 0, 'kvd_health_outage{cause="no_leader",group="1"}': 1 }),
    "GroupHasNoLeader",
    "0.10.0",
  ],
  "a node exports lag": [
    [{}, { kvd_replication_lag_slots: 20_000, 'kvd_group_replication_lag_slots{group="1"}': 20_000 }],
    "Behind GroupBehind",
    "0.10.0",
  ],
  "a node applies nothing": [
    [{}, { kvd_applied_slot: 5, 'kvd_group_applied_slot{group="1"}': 5 }],
    "Behind GroupBehind",
    "0.9.0",
  ],
  "ballots keep rising": [all({ kvd_ballot_round: slot }), "ManyElections"],
  "a certificate has another issuer": [
    [{ 'kvd_certificate_checksum{of="issuer"}': 8 }],
    "CertificatesDiffer",
  ],
  "a certificate has 29 days left": [
    [{ 'kvd_certificate_expiry_seconds{of="node"}': 29 * 86_400 }],
    "CertificateExpires",
  ],
  "a backup has stopped": [all({ 'kvd_backup_until_seconds{backup="local"}': -3600 }), "BackupLate"],
};

function seriesOf(layout: Layout, cluster: string, older: readonly string[], changes: readonly Change[]) {
  return NODES.flatMap((node, turn) => {
    const target = { job: "kvd", instance: `${cluster}-${node}`, ...layout.labels(cluster, node) };
    const name = (label: string): string => (label in target ? `exported_${label}` : label);
    const info = `kvd_info{${name("node")}="${node}",${name("cluster")}="${layout.isClone ? "1d" : cluster}"}`;
    const before: Scrape = { ...healthy(node, older.includes(node)), [info]: 1 };
    const change = changes[turn] ?? {};
    const after: Scrape =
      typeof change === "string" ? { up: change === "down" ? 0 : undefined } : { ...before, ...change };
    const labels = Object.entries(target).map(([label, value]) => `${label}="${value}"`);
    return Object.keys({ ...before, ...after }).map((series) => {
      const values = Array.from({ length: LAST_STEP + 1 }, (_, step) => {
        if (step % NODES.length !== turn) return "_";
        const value = (step < FAILURE_STEP ? before : after)[series] ?? "stale";
        return typeof value === "function" ? value(step * STEP_SECONDS) : value;
      });
      const [metric, ...own] = series.split(/[{}]/).filter(Boolean);
      return { series: `${metric}{${[...own, ...labels]}}`, values: values.join(" ") };
    });
  });
}

/** Each case is a cluster on each release. Dropped clones are left out, because they look like relabeled targets. */
function testOf(layout: Layout) {
  const [label] = Object.keys(layout.labels("", ""));
  const clusters = Object.entries(CASES)
    .filter(([, [changes]]) => !(layout.isClone && changes[0] === "dropped"))
    .flatMap(([name, [changes, alerts, only]]) =>
      (only ? [only] : Object.keys(OLDER_NODES)).map((release) => ({
        name: `${name} on ${release}`,
        older: OLDER_NODES[release] ?? [],
        changes,
        alerts: alerts.match(/\w+/g) ?? [],
      })),
    );
  return {
    interval: `${STEP_SECONDS}s`,
    input_series: clusters.flatMap(({ name, older, changes }) => seriesOf(layout, name, older, changes)),
    promql_expr_test: clusters.map(({ name, alerts }) => ({
      // Includes the past, so that a false alert cannot hide by ending.
      expr: `group by (alertname) (last_over_time(ALERTS{alertstate="firing",${label}="${name}"}[1h]))`,
      eval_time: `${LAST_STEP * STEP_SECONDS}s`,
      exp_samples: alerts.map((alert) => ({ labels: `{alertname="Kvd${alert}"}`, value: 1 })),
    })),
  };
}

const skip = spawnSync("promtool", ["--version"]).status !== 0 && "promtool is needed (Debian: prometheus)";

for (const [name, layout] of Object.entries(LAYOUTS))
  t.test(`clusters that differ in ${name}`, { skip }, async (t) => {
    const rules = { rule_files: [resolve("conf/prometheus-alerts.yaml")], tests: [testOf(layout)] };
    const directory = t.testdir({ "tests.json": JSON.stringify(rules) });
    const { status, stdout, stderr } = spawnSync("promtool", ["test", "rules", `${directory}/tests.json`]);
    t.equal(status, 0, `${stdout}${stderr}`);
  });
