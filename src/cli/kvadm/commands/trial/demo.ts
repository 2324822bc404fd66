import { realpathSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import type { Client } from "../../../../client/client.ts";
import { openClient } from "../../../../client/open.ts";
import { pause } from "../../../../system/io/system-timers.ts";
import { END_SIGNALS, onSignals } from "../../../../system/processes/signals.ts";
import { columnsOf } from "../../../../system/text/table.ts";
import { DevCluster } from "../../../../tools/dev/cluster.ts";
import { pollMembers } from "../../../../tools/monitor/poll.ts";
import { briefStatusTable, statusTable } from "../../../../tools/monitor/status-table.ts";
import type { Run } from "../../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../../shared/program/exit-codes.ts";
import { NO_CONTEXT } from "../../../shared/session/cluster-access.ts";
import { physicalLines } from "../../../shared/terminal/physical-lines.ts";

const REFRESH_MS = 1_000;
const POLL_MS = 2_000;

/** Runs a temporary cluster and shows its status live. Ctrl-C or closing the terminal removes it completely. */
export async function runDemo(run: Run, nodes: number, hasEtcdApi: boolean): Promise<ExitCode> {
  const { terminal } = run;
  let status: ExitCode = EXIT_CODES.done;
  const interrupt = new Promise<"interrupted">((resolve) => {
    onSignals(END_SIGNALS, () => resolve("interrupted"));
    // Stop the nodes even if writing to stdout fails.
    terminal.whenOutputLost((lost) => {
      status = lost;
      resolve("interrupted");
    });
  });
  const dir = await mkdtemp(join(tmpdir(), "kvd-demo-"));
  terminal.err(`starting ${nodes} nodes in ${dir} ...\n`);
  try {
    const started = await Promise.race([DevCluster.up({ dir, nodes, hasEtcdApi }), interrupt]);
    if (started === "interrupted") return status;
    terminal.out(greeting(started, (name) => programPath(name, terminal.environment["PATH"])));
    await show(run, started, interrupt);
  } finally {
    terminal.err("\nstopping ...\n");
    await clear(dir);
  }
  return status;
}

function greeting(cluster: DevCluster, pathOf: (program: string) => string): string {
  const [kvcli, kvadm] = [pathOf("kvcli"), pathOf("kvadm")];
  // A relative path works only in this directory.
  const where = kvcli.includes("/") && !kvcli.startsWith("/") ? ", in this directory," : "";
  const variables = [
    `KVD_ENDPOINTS=${cluster.endpoints().join(",")}`,
    `KVD_URL=${cluster.urls()[0]}`,
    "KVD_KEY_FILE=",
    `KVD_CONTEXT='${NO_CONTEXT}'`,
    ...etcdctlVariables(cluster),
  ];
  return `
export ${variables.join(" ")}

Paste this line into a second terminal${where} and try:
  ${kvcli} put greeting hello && ${kvcli} get greeting

The console shows the cluster in a browser: ${cluster.urls()[0]}/

Kill the leader to see another node take over, then restart it:
  ${kvadm} dev kill $(${kvadm} leader -o value) --dir ${cluster.dir}
  ${kvadm} dev restart --dir ${cluster.dir}

Ctrl-C stops the cluster and removes the data.

`;
}

/** Environment variables that point etcdctl at the cluster's etcd listeners, if any. */
export function etcdctlVariables(cluster: DevCluster): readonly string[] {
  const endpoints = cluster.etcdUrls().map((url) => new URL(url).host);
  if (endpoints.length === 0) return [];
  const files = cluster.certificateFiles;
  const tls =
    files === undefined ? [] : [`CACERT=${files.authority}`, `CERT=${files.admin}`, `KEY=${files.admin}`];
  return [`ENDPOINTS=${endpoints.join(",")}`, ...tls].map((variable) => `ETCDCTL_${variable}`);
}

async function show(run: Run, cluster: DevCluster, interrupt: Promise<unknown>): Promise<void> {
  await using client = await openClient({ endpoints: cluster.addresses() });
  let isInterrupted = false;
  const ended = interrupt.then(() => {
    isInterrupted = true;
  });
  let shown = "";
  while (!isInterrupted) {
    const table = await tableOf(client, columnsOf(run.terminal));
    // Redraw the table on a terminal; otherwise print it only once.
    if (run.terminal.isOutputTty && shown !== "") {
      const lines = physicalLines(shown, run.terminal.outputColumns());
      run.terminal.out(`\x1b[${lines}A\x1b[J`);
    }
    if (run.terminal.isOutputTty || shown === "") run.terminal.out(table);
    shown = table;
    await Promise.race([ended, pause(REFRESH_MS)]);
  }
}

async function tableOf(client: Client, columns: number): Promise<string> {
  try {
    const members = await pollMembers(client, POLL_MS);
    return Number.isFinite(columns) ? briefStatusTable(members, columns) : statusTable(members);
  } catch (error) {
    return `no node is responding: ${error instanceof Error ? error.message : String(error)}\n`;
  }
}

async function clear(dir: string): Promise<void> {
  try {
    await DevCluster.open({ dir }).down();
  } catch {
    // Interrupted before the cluster was created.
  }
  await rm(dir, { recursive: true, force: true });
}

/**
 * Returns the command that starts the sibling program `name`: its bare name if PATH resolves to it, `bin/NAME` in a
 * clone, and otherwise its full path.
 */
export function programPath(name: string, searchPath = ""): string {
  const own = join(dirname(realpathOf(process.argv[1] ?? "") ?? ""), name);
  const first = searchPath
    .split(delimiter)
    .map((directory) => realpathOf(join(directory, name)))
    .find((found) => found !== undefined);
  if (first === own) return name;
  const near = join("bin", name);
  return resolve(near) === own ? near : own;
}

function realpathOf(path: string): string | undefined {
  try {
    return realpathSync(path);
  } catch {
    return undefined;
  }
}
