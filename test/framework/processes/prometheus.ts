import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../../../src/tools/dev/ports.ts";
import { REPOSITORY } from "../repository.ts";
import { until } from "../until.ts";
import { endChild, startChild } from "./processes.ts";

export interface Prometheus {
  /** The values of the series that an expression gives now. */
  query(expression: string): Promise<readonly number[]>;
  /** The severity of each alert that is pending or firing, by its name. */
  alerts(): Promise<ReadonlyMap<string, string>>;
  stop(): Promise<void>;
}

interface Series {
  readonly metric: { readonly alertname: string; readonly severity: string };
  readonly value: readonly [number, string];
}

/**
 * Starts a real Prometheus, which scrapes each job's URLs every two seconds, over TLS if there is a `caFile`. kvd's critical
 * alerts fire after six.
 */
export async function startPrometheus(
  directory: string,
  jobs: Readonly<Record<string, readonly string[]>>,
  caFile?: string,
): Promise<Prometheus> {
  const file = join(directory, "prometheus.yaml");
  const rules = join(directory, "alerts.yaml");
  const packaged = readFileSync(join(REPOSITORY, "conf/prometheus-alerts.yaml"), "utf8");
  writeFileSync(rules, packaged.replace(/for: \w+(?=\n.*critical)/g, "for: 6s"));
  const scrapes = Object.entries(jobs).map(([name, urls]) => ({
    job_name: name,
    static_configs: [{ targets: urls.map((url) => new URL(url).host) }],
    ...(caFile !== undefined && { scheme: "https", tls_config: { ca_file: caFile } }),
  }));
  const global = { scrape_interval: "2s", evaluation_interval: "2s" };
  writeFileSync(file, JSON.stringify({ global, rule_files: [rules], scrape_configs: scrapes }));
  const endpoint = `127.0.0.1:${(await freePorts(1, "tcp"))[0]}`;
  const flags = [
    `--config.file=${file}`,
    `--storage.tsdb.path=${join(directory, "series")}`,
    `--web.listen-address=${endpoint}`,
  ];
  const child = startChild(["prometheus", ...flags], { stdio: "ignore" });
  await until(
    "Prometheus is ready",
    async () => (await fetch(`http://${endpoint}/-/ready`).catch(() => {}))?.ok,
  );
  const seriesOf = async (query: string): Promise<readonly Series[]> => {
    const response = await fetch(`http://${endpoint}/api/v1/query?${new URLSearchParams({ query })}`);
    if (!response.ok) throw new Error(`${query}: ${await response.text()}`);
    return ((await response.json()) as { data: { result: Series[] } }).data.result;
  };
  return {
    query: async (query) => (await seriesOf(query)).map(({ value }) => Number(value[1])),
    alerts: async () =>
      new Map((await seriesOf("ALERTS")).map(({ metric }) => [metric.alertname, metric.severity])),
    stop: () => endChild(child),
  };
}

/** What `promtool check metrics` finds wrong with the metrics at a URL; empty if they pass. */
export async function promtoolProblems(url: string): Promise<string> {
  const input = await (await fetch(`${url}/metrics`)).text();
  const { status, stderr } = spawnSync("promtool", ["check", "metrics"], { input, encoding: "utf8" });
  return status === 0 ? "" : `promtool exits with ${status}: ${stderr}`;
}
