import { createHistogram } from "node:perf_hooks";
import t from "tap";
import type { Notice } from "../../../../src/core/paxos/effects.ts";
import type { NodeStatus } from "../../../../src/core/wire/status-messages.ts";
import { exposition } from "../../../../src/gateway/http-api/monitoring/exposition.ts";
import { metricsRoute } from "../../../../src/gateway/http-api/monitoring/metrics-route.ts";
import { nodeMetrics } from "../../../../src/gateway/http-api/monitoring/node-metrics.ts";
import { processMetrics } from "../../../../src/gateway/process/process-metrics.ts";
import { processReporter } from "../../../../src/node/daemon/process-report.ts";
import type { PlacementNotice } from "../../../../src/node/runtime/replica/notices.ts";
import { simulatedGateway } from "../simulated-gateway.ts";

t.test("node and HTTP metrics are served without a token", async (t) => {
  const refuseAll = async () => ({ kind: "refused", status: 401, message: "no" }) as const;
  const { ask } = simulatedGateway(t, refuseAll);
  t.equal(
    metricsRoute({ version: "", node: "", address: { host: "127.0.0.1", port: 1 } }).access,
    "optional",
  );
  t.match(await ask("GET /kv/get?key=a"), { status: 401 });
  const { status, text, headers } = await ask("GET /metrics");
  t.equal(status, 200);
  t.match(headers, { "content-type": /^text\/plain; version=0\.0\.4/ });
  t.match(text, /^kvd_info\{node="n2",version="[^"]*",cluster="[0-9a-f]{64}"\} 1$/m);
  t.match(text, /^kvd_has_leader 1$/m);
  t.match(text, /^kvd_http_requests_total\{method="GET",path="\/kv\/get",status="401"\} 1$/m);
  t.match(text, /^kvd_http_request_duration_seconds_count\{method="GET",path="\/kv\/get"\} 1$/m);
  for (const line of text.split("\n"))
    t.match(line, /^(?:$|# (?:HELP|TYPE) \w+ |[a-z_]+(?:\{.*\})? [-+.\de]+$)/);
});

const metrics = ["firstKept", "chosen", "end", "damaged", "logBytes", "applied", "stateDurable"];
const more = ["stateBytes", "keys", "revision"];
const STATUS = {
  ...Object.fromEntries([...metrics, ...more].map((name) => [name, 1])),
  name: "n1",
  version: "1.0.0",
  clusterId: new Uint8Array(32),
  ballot: "12.1",
  alarms: ["x"],
  timeMs: 2_500,
  startCount: 3,
  peers: [
    { name: "n2", up: true, rttMs: 250, loss: 0.5 },
    { name: "n3", up: false, rttMs: 7, loss: 1 },
  ],
  counters: new Map([
    ["dropped_malformed", 4],
    ["request_kind_get", 5],
    ["became_leader", 6],
    ["overloaded_seconds_web", 3],
    ["log_commits", 7],
    ["log_commit_ms", 250],
  ]),
} as unknown as NodeStatus;

t.test("a metric that only rises is a counter, and ends in _total; times are seconds", async (t) => {
  const text = await nodeMetrics(STATUS);
  for (const line of [
    "# TYPE kvd_starts_total counter",
    "# TYPE kvd_alarms gauge",
    "kvd_starts_total 3",
    "kvd_ballot_round 12",
    "kvd_cluster_time_seconds 2.5",
    'kvd_peer_rtt_seconds{peer="n2"} 0.25',
    'kvd_peer_up{peer="n3"} 0',
    'kvd_dropped_packets_total{reason="malformed"} 4',
    'kvd_requests_total{kind="get"} 5',
    'kvd_overloaded_seconds_total{sender="web"} 3',
    'kvd_events_total{event="became_leader"} 6',
    "kvd_log_commits_total 7",
    "kvd_log_commit_seconds_total 0.25",
    "kvd_log_slow_commits_total 0",
  ])
    t.ok(text.split("\n").includes(line), line);
  t.notMatch(text, /kvd_peer_rtt_seconds\{peer="n3"\}/, "unknown metrics are omitted");
});

t.test("events are counted from zero on", async (t) => {
  const events: Readonly<Record<Exclude<(Notice | PlacementNotice)["kind"], "probe">, number>> = {
    alarm: 0,
    "became-candidate": 0,
    "became-leader": 0,
    "change-dropped": 0,
    disagreement: 0,
    following: 0,
    "lead-moved": 0,
    "membership-changed": 0,
    "membership-settled": 0,
    "membership-void": 0,
    serving: 0,
    "slow-disk": 0,
    "stepped-down": 0,
    "steps-aside": 0,
  };
  const text = await nodeMetrics({ ...STATUS, counters: new Map() });
  for (const event of Object.keys(events))
    t.ok(text.includes(`kvd_events_total{event="${event.replaceAll("-", "_")}"} 0\n`), event);
});

t.test("the process reports its memory, descriptors and event loop", async (t) => {
  const report = processReporter(createHistogram());
  const text = await exposition(await processMetrics(await report()));
  for (const name of ["process_resident_memory_bytes", "process_open_fds", "nodejs_eventloop_lag_seconds"])
    t.match(text, new RegExp(`^${name} `, "m"));
});
