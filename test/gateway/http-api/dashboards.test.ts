import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { createHistogram } from "node:perf_hooks";
import t from "tap";
import { parse } from "yaml";
import { exposition } from "../../../src/gateway/http-api/monitoring/exposition.ts";
import { processMetrics } from "../../../src/gateway/process/process-metrics.ts";
import { processReporter } from "../../../src/node/daemon/process-report.ts";
import { simulatedGateway } from "./simulated-gateway.ts";

const ALERTS = "conf/prometheus-alerts.yaml";
const DASHBOARD = "conf/grafana-dashboard.json";

interface Alerts {
  readonly groups: readonly {
    readonly rules: readonly { readonly alert?: string; readonly expr: string }[];
  }[];
}

interface Dashboard {
  readonly panels: readonly {
    readonly id: number;
    readonly gridPos: { readonly x: number; readonly y: number };
    readonly targets: readonly { readonly expr: string }[];
  }[];
}

const alerts = parse(readFileSync(ALERTS, "utf8")) as Alerts;
const dashboard = JSON.parse(readFileSync(DASHBOARD, "utf8")) as Dashboard;
const rules = alerts.groups.flatMap((group) => group.rules);

const namesIn = (expression: string): readonly string[] =>
  expression.match(/\b(?:kvd|process|nodejs)_[a-z_0-9]+/g) ?? [];

t.test("alerts and panels use only metrics that exist", async (t) => {
  const { ask } = simulatedGateway(t);
  const report = processReporter(createHistogram());
  await ask("GET /livez");
  const told = `${(await ask("GET /metrics")).text}${await exposition(await processMetrics(await report()))}`;
  const names = new Set(
    [...told.matchAll(/^# TYPE (\w+) (\w+)/gm)].flatMap(([, name = "", type]) => {
      return type === "histogram" ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name];
    }),
  );
  const expressions = [...rules, ...dashboard.panels.flatMap(({ targets }) => targets)].map(
    ({ expr }) => expr,
  );
  t.ok(expressions.length > 25);
  for (const expression of expressions) {
    // Prometheus makes `up` itself, and the recording rules make `kvd:*`.
    if (!/^up\{|kvd:/.test(expression)) t.not(namesIn(expression).length, 0, expression);
    for (const name of namesIn(expression)) t.ok(names.has(name), `${name} in ${expression}`);
  }
});

t.test("no rate is taken over less than four scrapes at the default interval of a minute", async (t) => {
  const expressions = [...rules, ...dashboard.panels.flatMap(({ targets }) => targets)].map(
    ({ expr }) => expr,
  );
  const ranges = expressions.flatMap((expression) => [...expression.matchAll(/\[(\d+)m\]/g)]);
  t.ok(ranges.length > 10);
  for (const [, minutes] of ranges) t.ok(Number(minutes) >= 4, `${minutes}m`);
});

t.test("no panel merges clusters, or matches a series of one with a series of another", async (t) => {
  for (const { expr } of dashboard.panels.flatMap(({ targets }) => targets))
    t.notMatch(expr, /\b(?:by|on|scalar|sum|min|max|avg|count) ?\(/);
});

const noPromtool =
  spawnSync("promtool", ["--version"]).status === 0 ? false : "promtool is needed (Debian: prometheus)";

t.test("the alerts fire when they should, and only then", { skip: noPromtool }, async (t) => {
  const { status, stdout, stderr } = spawnSync(
    "promtool",
    ["test", "rules", "test/gateway/http-api/alerts.yaml"],
    {
      encoding: "utf8",
    },
  );
  t.equal(status, 0, `${stdout}${stderr}`);
});

t.test("every alert is in the runbook, and every panel has its place", async (t) => {
  const runbook = readFileSync("docs/guides/respond-to-alerts.md", "utf8");
  const names = rules.flatMap(({ alert }) => alert ?? []);
  t.equal(new Set(names).size, names.length);
  for (const alert of names) t.ok(runbook.includes(`\`${alert}\``), alert);
  const places = dashboard.panels.map(({ gridPos: { x, y } }) => `${x},${y}`);
  t.equal(new Set(places).size, places.length);
});

t.test("the manual's job for Prometheus uses HTTPS, which a node needs beyond loopback", async (t) => {
  const [example = ""] = /^scrape_configs:[^`]*/m.exec(readFileSync("docs/guides/monitor.md", "utf8")) ?? [];
  t.match(parse(example), { scrape_configs: [{ scheme: "https", tls_config: { ca_file: String } }] });
});
