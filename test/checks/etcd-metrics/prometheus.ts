import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../../../src/tools/dev/ports.ts";
import { endChild, startChild } from "../../framework/processes/processes.ts";
import { until } from "../../framework/until.ts";

export interface Prometheus {
  /** The values of the series that an expression gives now. */
  query(expression: string): Promise<readonly number[]>;
  stop(): Promise<void>;
}

/** Starts a real Prometheus, which scrapes these URLs every two seconds. */
export async function startPrometheus(directory: string, urls: readonly string[]): Promise<Prometheus> {
  const file = join(directory, "prometheus.yaml");
  const targets = urls.map((url) => new URL(url).host);
  const job = { job_name: "etcd", scrape_interval: "2s", static_configs: [{ targets }] };
  writeFileSync(file, JSON.stringify({ scrape_configs: [job] }));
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
