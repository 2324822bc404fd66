import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../../../src/tools/dev/ports.ts";
import { endChild, startChild } from "../../framework/processes/processes.ts";
import { until } from "../../framework/until.ts";

export interface Prometheus {
  /** The values of the series that an expression gives now. */
  query(expression: string): Promise<readonly number[]>;
  stop(): Promise<void>;
}

/** Starts a real Prometheus, which scrapes each job's URLs every two seconds. kvd's critical alerts fire after six. */
export async function startPrometheus(
  directory: string,
  jobs: Readonly<Record<string, readonly string[]>>,
): Promise<Prometheus> {
  const file = join(directory, "prometheus.yaml");
  const rules = join(directory, "alerts.yaml");
  writeFileSync(
    rules,
    readFileSync("conf/prometheus-alerts.yaml", "utf8").replace(/for: \w+(?=\n.*critical)/g, "for: 6s"),
  );
  const scrapes = Object.entries(jobs).map(([name, urls]) => ({
    job_name: name,
    static_configs: [{ targets: urls.map((url) => new URL(url).host) }],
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
  return {
    async query(query) {
      const response = await fetch(`http://${endpoint}/api/v1/query?${new URLSearchParams({ query })}`);
      if (!response.ok) throw new Error(`${query}: ${await response.text()}`);
      const { data } = (await response.json()) as { data: { result: { value: [number, string] }[] } };
      return data.result.map(({ value }) => Number(value[1]));
    },
    stop: () => endChild(child),
  };
}

/** What `promtool check metrics` finds wrong with the metrics at a URL; empty if they pass. */
export async function promtoolProblems(url: string): Promise<string> {
  const input = await (await fetch(`${url}/metrics`)).text();
  const { status, stderr } = spawnSync("promtool", ["check", "metrics"], { input, encoding: "utf8" });
  return status === 0 ? "" : `promtool exits with ${status}: ${stderr}`;
}
