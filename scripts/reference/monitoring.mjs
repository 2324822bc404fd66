import { readFileSync } from "node:fs";
import { createHistogram } from "node:perf_hooks";
import { parse } from "yaml";
import { Durations } from "../../build/src/core/base/time-buckets.js";
import { CallCounts } from "../../build/src/gateway/etcd/metrics/call-counts.js";
import { memberMetrics, RoundTrips } from "../../build/src/gateway/etcd/metrics/member-metrics.js";
import { exposition } from "../../build/src/gateway/http-api/monitoring/exposition.js";
import { HttpMetrics } from "../../build/src/gateway/http-api/monitoring/http-metrics.js";
import { nodeMetrics } from "../../build/src/gateway/http-api/monitoring/node-metrics.js";
import { etcdProcessMetrics, processMetrics } from "../../build/src/gateway/process/process-metrics.js";
import { processReporter } from "../../build/src/node/daemon/process-report.js";
import { METHODS } from "../../build/src/system/etcd-protocol/messages.generated.js";
import { code, fenced, prose, table } from "./markdown.mjs";

const ones = (names) => new Map(names.split(/\s+/).map((name) => [name, 1]));

/** A scrape lists every metric, but shows labels only on samples. This status has a sample for each labeled metric. */
const STATUS = {
  id: 1,
  name: "n1",
  version: "0",
  clusterId: new Uint8Array(1),
  alarms: [],
  health: {
    members: ["n1"],
    groups: [{ id: 0, voters: ["n1"] }],
    reports: [
      {
        name: "n1",
        reaches: [],
        disk: "stalled",
        alarms: [],
        replicas: [{ group: 0, leader: "n1", isBehind: true, chosen: 1 }],
        listeners: [{ api: "etcd", state: "down" }],
      },
    ],
  },
  clusterAlarms: [{ member: "x", kind: "x", severity: "x" }],
  peers: [{ id: 2, name: "x", up: true, rttMs: 1, loss: 0 }],
  groups: [
    { id: 1, resting: false, chosen: 1, applied: 1, keys: 1, stateBytes: 1, requests: 1, copiedKeys: 1 },
  ],
  counters: ones(`dropped_x request_failed_x request_kind_x overloaded_seconds_x principal_reads_x
    principal_writes_x principal_bytes_x peer_sent_bytes_x peer_received_bytes_x peer_sent_failures_x`),
  measures: {
    timings: new Map([["x", []]]),
    figures: ones(`certificate_expiry_ms issuer_checksum backup_until_ms:x etcd_calls_x etcd_failures_x
      process_cpu_ms`),
  },
};

export async function metricsPage() {
  const http = new HttpMetrics();
  http.answered({ method: "GET", path: "/", status: 200, elapsedMs: 1 });
  const calls = new CallCounts();
  for (const method of METHODS) calls.of(method).started++;
  const report = {
    ...(await processReporter(createHistogram())()),
    active: { handles: ["x"], requests: ["x"], resources: ["x"] },
    collections: new Map([["x", new Durations()]]),
  };
  const member = { status: STATUS, members: STATUS.peers, version: "0", roundTrips: new RoundTrips() };
  return [
    "# Metrics",
    "This page lists the Prometheus metrics that each node serves at `/metrics`.",
    "To collect them, see the [monitoring guide](../guides/monitor.md). In names and labels, `front` and `door` refer to the gateway process, and `authority` to the CA.",
    "## Node metrics",
    "These are served at `http.listen`. The `kvd_group_*` metrics require a sharded cluster, and the `kvd_etcd_*` metrics an etcd listener.",
    metricTable(`${await nodeMetrics(STATUS)}\n${await http.text()}`),
    "## Process metrics",
    "These are also served at `http.listen`.",
    metricTable(await exposition(await processMetrics(report))),
    "## etcd-compatible metrics",
    "These are served at `etcd.listen` and `etcd.metrics_listen`.",
    metricTable(
      await exposition([...memberMetrics(member), ...calls.metrics, ...(await etcdProcessMetrics())]),
    ),
  ];
}

function metricTable(scrape) {
  const metrics = scrape.matchAll(/^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)(?:\n\w+\{(.*)\})?/gm);
  const rows = [...metrics].map(([, name, help, type, sample = ""]) => {
    const labels = (sample.match(/\w+(?==")/g) ?? []).filter((label) => label !== "le");
    return [code(name), type, labels.map(code).join(", "), prose(help)];
  });
  return table(["Metric", "Type", "Labels", "Description"], rows.sort());
}

export function alertsPage() {
  const { groups } = parse(readFileSync("conf/prometheus-alerts.yaml", "utf8"));
  const rules = groups.flatMap((group) => group.rules);
  return [
    "# Alerts",
    "This page lists the Prometheus alerting rules in `conf/prometheus-alerts.yaml`.",
    "Alerts keep the [labels of their targets](../guides/monitor.md#several-clusters). When one fires, see [Respond to alerts](../guides/respond-to-alerts.md).",
    rules
      .filter(({ alert }) => alert)
      .map((rule) => [
        `## ${rule.alert}`,
        `${rule.annotations.summary.replace(/\{\{ (?:if .*?\{\{ else|end) \}\}/g, "").replace(/\{\{ \$(?:labels\.)?(\w+).*?\}\}/g, "`<$1>`")}.`,
        `Severity: ${rule.labels.severity}. Fires ${rule.for ? `after ${rule.for}` : "immediately"}.`,
        fenced("promql", rule.expr),
      ]),
    "## Recording rules",
    "The alerts use these series to find the targets that run kvd, and the cluster of each.",
    rules.filter(({ record }) => record).map(({ record, expr }) => fenced("promql", `# ${record}\n${expr}`)),
  ];
}
