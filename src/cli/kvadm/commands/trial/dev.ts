import { randomInt } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Options } from "yargs";
import { pause } from "../../../../system/io/system-timers.ts";
import { EndSignals } from "../../../../system/processes/signals.ts";
import { parseDuration } from "../../../../system/text/duration.ts";
import { Chaos, type ChaosReport } from "../../../../tools/dev/chaos.ts";
import { DEFAULT_DEV_DIR, DevCluster, type DevNode, type DevOptions } from "../../../../tools/dev/cluster.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { quoteForShell } from "../../../shared/program/error-report.ts";
import { EXIT_CODES, type ExitCode } from "../../../shared/program/exit-codes.ts";
import { formatOf, print, tableText } from "../../../shared/program/output.ts";
import type { Json, Result } from "../../../shared/program/result.ts";
import { NO_CONTEXT } from "../../../shared/session/cluster-access.ts";
import { etcdctlVariables, runDemo } from "./demo.ts";

const SEED_MAX = 2 ** 32 - 1;

const NODES_MAX = 15;

const DIR: Readonly<Record<string, Options>> = {
  dir: { alias: "d", type: "string", describe: `the cluster's directory [${DEFAULT_DEV_DIR}]` },
};

const NODES: Readonly<Record<string, Options>> = {
  nodes: { alias: "n", type: "string", describe: "the number of nodes in a new cluster [3]" },
};

const ENCRYPTED: Readonly<Record<string, Options>> = {
  encrypted: { type: "boolean", describe: "encrypt a new cluster, as in production" },
};

/** `kvadm dev`: local multi-process clusters for experiments and fault injection. */
export const devCommand: Command = {
  usage: "dev",
  describe: "run a local development cluster",
  examples: [
    ['eval "$($0 dev up)"', "start three nodes and point kvcli at them"],
    ["$0 dev kill n1", "crash one of them"],
    ["$0 dev down", "stop them all"],
  ],
  commands: [
    {
      usage: "up",
      describe: "start the cluster, creating it if needed",
      details: "Returns once there is a leader and all nodes respond.",
      options: {
        ...DIR,
        ...NODES,
        ...ENCRYPTED,
        etcd: { type: "boolean", describe: "enable the etcd API, restarting nodes if needed" },
        trace: {
          type: "boolean",
          describe: "record traces for kvlab view in DIR/traces, until that directory is removed",
        },
      },
      examples: [
        ['eval "$($0 dev up)"', "start it and point kvcli at it"],
        ['eval "$($0 dev up --etcd)"', "also configure etcdctl to use it"],
        ["$0 dev up --dir /tmp/five -n 5", "start a second cluster"],
      ],
      isSourced: true,
      run: up,
    },
    {
      usage: "ls",
      describe: "list the nodes",
      options: DIR,
      examples: [["$0 dev ls", "names, process ids and states"]],
      run: list,
    },
    nodeCommand("kill", "crash a node with SIGKILL", (cluster, id) => cluster.kill(id)),
    nodeCommand("pause", "freeze a node with SIGSTOP", async (cluster, id) => cluster.pause(id)),
    nodeCommand("resume", "resume a frozen node", async (cluster, id) => cluster.resume(id)),
    {
      usage: "restart [node]",
      describe: "restart one node, or start all stopped nodes",
      details: "Returns once the nodes respond.",
      positionals: { node: { type: "string", describe: "the node's name: n1" } },
      options: DIR,
      examples: [
        ["$0 dev restart", "restart all killed nodes"],
        ["$0 dev restart n1", "restart n1 even if it is running"],
      ],
      run: restart,
    },
    {
      usage: "down",
      describe: "stop all nodes and keep their data",
      options: DIR,
      examples: [["$0 dev down", "start them again with kvadm dev up"]],
      run: down,
    },
    {
      usage: "demo",
      describe: "run a cluster until Ctrl-C and show its status live",
      options: { ...NODES, etcd: { type: "boolean", describe: "enable the etcd API" } },
      examples: [["$0 dev demo -n 5", "run five nodes instead of three"]],
      run: demo,
    },
    {
      usage: "chaos",
      describe: "inject random faults under load",
      details:
        "Kills, pauses and restarts nodes while checking responses. Exits with code 1 if a response is incorrect.",
      options: {
        dir: {
          ...DIR["dir"],
          describe: "the cluster's directory [the running dev cluster's, or a temporary one]",
        },
        ...NODES,
        ...ENCRYPTED,
        duration: { type: "string", describe: "how long to inject faults [30s]" },
        seed: { type: "string", describe: "the seed for choosing faults [random]" },
      },
      examples: [
        ["$0 dev chaos", "inject faults for 30 seconds, then report the result"],
        ["$0 dev chaos -n 5 --encrypted --duration 10m", "longer, with five encrypted nodes"],
        ["$0 dev chaos --seed 7", "repeat the faults of an earlier run"],
      ],
      run: chaos,
    },
  ],
};

function nodeCommand(
  verb: string,
  describe: string,
  act: (cluster: DevCluster, id: string) => Promise<void>,
): Command {
  return {
    usage: `${verb} <node>`,
    describe,
    positionals: { node: { type: "string", describe: "the node's name: n1" } },
    options: DIR,
    examples: [[`$0 dev ${verb} n1`, "list node names with kvadm dev ls"]],
    run: async (run) => {
      await act(DevCluster.open(dirOf(run)), run.args.text("node"));
      return EXIT_CODES.done;
    },
  };
}

function wantedOf(run: Run): DevOptions {
  const nodes = run.args.integer("nodes", 1, NODES_MAX);
  const [isEncrypted, isTraced] = [run.args.flag("encrypted"), run.args.flag("trace")];
  return { ...dirOf(run), isEncrypted, isTraced, ...(nodes === undefined ? {} : { nodes }) };
}

function chaos(run: Run): Promise<Result> {
  const wanted = wantedOf(run);
  const isNew = wanted.nodes !== undefined || wanted.isEncrypted === true;
  const isUp = !isNew && DevCluster.exists(DEFAULT_DEV_DIR) && DevCluster.open().pids().length > 0;
  return runChaos(run, { ...(isUp && { dir: DEFAULT_DEV_DIR }), ...wanted });
}

async function up(run: Run): Promise<Result> {
  const cluster = await DevCluster.up({ ...wantedOf(run), hasEtcdApi: run.args.flag("etcd") });
  const url = quoteForShell(cluster.urls()[0] ?? "");
  const etcdUrls = cluster.etcdUrls();
  const key = cluster.keyFile === undefined ? {} : { key_file: cluster.keyFile };
  return {
    kind: "dev",
    json: {
      dir: cluster.dir,
      endpoints: cluster.endpoints(),
      urls: cluster.urls(),
      ...key,
      ...(etcdUrls.length > 0 && { etcd_urls: etcdUrls }),
    },
    text: [
      `export KVD_ENDPOINTS=${quoteForShell(cluster.endpoints().join(","))}\n`,
      `export KVD_URL=${url}\n`,
      // These replace whatever selected another cluster before.
      `export KVD_KEY_FILE=${quoteForShell(cluster.keyFile ?? "")}\n`,
      `export KVD_CONTEXT=${quoteForShell(NO_CONTEXT)}\n`,
      ...etcdctlVariables(cluster).map((variable) => `export ${quoteForShell(variable)}\n`),
      { note: `# the console: ${url}/\n` },
    ],
  };
}

async function list(run: Run): Promise<Result> {
  const nodes = DevCluster.open(dirOf(run)).list();
  return {
    kind: undefined,
    json: nodes.map(jsonNode),
    text: tableText(run, ["NODE", "PID", "STATE", "ENDPOINT", "HTTP", "DIR"], nodes.map(row)),
    value: nodes.map(({ id }) => `${id}\n`).join(""),
  };
}

async function restart(run: Run): Promise<ExitCode> {
  const cluster = DevCluster.open(dirOf(run));
  const name = run.args.optionalText("node");
  const ended = cluster.list().flatMap(({ id, state }) => (state === "stopped" ? [id] : []));
  if (name === undefined && ended.length === 0)
    run.terminal.err("kvadm: no node is stopped; specify the one to restart\n");
  await Promise.all((name === undefined ? ended : [name]).map((id) => cluster.restart(id)));
  return EXIT_CODES.done;
}

async function down(run: Run): Promise<ExitCode> {
  await DevCluster.open(dirOf(run)).down();
  return EXIT_CODES.done;
}

async function demo(run: Run): Promise<ExitCode> {
  return runDemo(run, run.args.integer("nodes", 1, NODES_MAX) ?? 3, run.args.flag("etcd"));
}

function dirOf(run: Run): { readonly dir?: string } {
  const dir = run.args.optionalPath("dir");
  return dir === undefined ? {} : { dir };
}

function jsonNode({ id, pid, endpoint, url, dir, state }: DevNode): Json {
  return { id, pid: pid ?? null, endpoint, url, dir, state };
}

function row({ id, pid, endpoint, url, dir, state }: DevNode): readonly string[] {
  return [id, pid === undefined ? "-" : `${pid}`, state, endpoint, url, dir];
}

/** `kvadm dev chaos`. Without a directory it creates a temporary cluster, which is kept only after a failure. */
async function runChaos(run: Run, wanted: DevOptions): Promise<Result> {
  const seed = run.args.integer("seed", 0, SEED_MAX) ?? randomInt(1_000_000);
  const durationMs = parseDuration(run.args.optionalText("duration") ?? "30s", "--duration");
  const isTable = formatOf(run, "table") === "table";
  const startMs = performance.now();
  const tell = (event: string): void => {
    const line = `${((performance.now() - startMs) / 1000).toFixed(1).padStart(6)}s  ${event}\n`;
    print(run, isTable ? line : { note: line });
  };
  const over = new AbortController();
  using signals = new EndSignals();
  // A write error on stdout must not leave nodes paused.
  run.terminal.whenOutputLost(() => over.abort());
  const dir = wanted.dir ?? (await mkdtemp(join(tmpdir(), "kvd-chaos-")));
  let report: ChaosReport | undefined;
  try {
    tell(`seed ${seed}; the cluster is in ${dir}`);
    if (DevCluster.exists(dir)) DevCluster.open({ dir }).resumeAll();
    const cluster = await DevCluster.up({ ...wanted, dir });
    pause(durationMs, over.signal).then(
      () => over.abort(),
      () => undefined,
    );
    report = await new Chaos(cluster, {
      seed,
      tell,
      signal: AbortSignal.any([over.signal, signals.signal]),
    }).run();
    const shape = `-n ${cluster.list().length}${cluster.keyFile === undefined ? "" : " --encrypted"}`;
    const again = `kvadm dev chaos ${shape} --duration ${durationMs / 1000}s --seed ${seed}`;
    const result = resultOf(report, { seed, dir, again });
    return { ...result, status: result.status ?? signals.status ?? EXIT_CODES.done };
  } finally {
    if (wanted.dir === undefined) {
      if (DevCluster.exists(dir)) await DevCluster.open({ dir }).down();
      if (report?.violation === undefined) await rm(dir, { recursive: true, force: true });
    }
    over.abort();
  }
}

function resultOf(
  { violation, ...counts }: ChaosReport,
  { seed, dir, again }: { readonly seed: number; readonly dir: string; readonly again: string },
): Result {
  const { faults, writes, reads } = counts;
  const verdict = violation === undefined ? "passed" : "failed";
  const finding =
    violation === undefined
      ? "no write was lost or applied twice, no read was stale, and all nodes have the same data"
      : `${violation}; the data and the logs are in ${dir}`;
  return {
    kind: "chaos",
    json: { verdict, seed, ...counts, violation: violation ?? null },
    text: `\n${faults} faults, ${writes} writes, ${reads} reads\n${verdict}: ${finding}\nto repeat these faults: ${again}\n`,
    value: `${verdict}\n`,
    ...(violation !== undefined && { status: EXIT_CODES.negative }),
  };
}
