import { fork } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../src/core/base/assert.ts";
import { QUIESCENT_HEARTBEAT_MS } from "../../src/node/runtime/members/root-quiescence.ts";
import { enterNetwork } from "../../test/framework/machines/network.ts";
import { builtCheckout } from "../../test/framework/processes/checkout.ts";
import {
  activityOf,
  childrenOf,
  memoryOf,
  threadWakeUps,
} from "../../test/framework/processes/process-usage.ts";
import { isInstalled, outputOf } from "../../test/framework/processes/processes.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import { median } from "../cluster/cell.ts";
import { ECHO_PROGRAM } from "../cluster/floor.ts";
import { choices, commandLine, positive, runCommand, whole } from "../command-line.ts";
import { Report } from "../report/report.ts";
import { startApiServer } from "../systems/api-server.ts";
import { ETCD, startEtcd } from "../systems/etcd.ts";
import { startEtcdApi } from "../systems/etcd-api.ts";
import { prepareKvd, startKvd } from "../systems/kvd.ts";

const PARTS = ["nodes", "commands", "kubernetes"] as const;
const MTU = 1500;

/** The least that any client in Node has to do. Its argument is the port of an echo. */
const BARE_CLIENT = `
require("node:crypto").generateKeyPairSync("x25519");
const socket = require("node:dgram").createSocket("udp4");
socket.on("message", (answer) => process.stdout.write(answer, () => socket.close()));
socket.send("value", Number(process.argv[1]), "127.0.0.1");`;

interface Plan {
  readonly checkout: string;
  readonly seconds: number;
  readonly settle: number;
  readonly runs: number;
}

await runCommand(async () => {
  const options = commandLine("idle", "The cost of three idle, encrypted nodes, and the time of kvcli get.")
    .option("seconds", { type: "number", default: 30, describe: "how long the idle nodes are measured" })
    .option("settle", {
      type: "number",
      default: 40,
      describe: "seconds to wait before that, in which V8 shrinks its heap",
    })
    .option("runs", { type: "number", default: 20, describe: "how often kvcli runs" })
    .option("of", { type: "string", describe: "a commit or built checkout to measure instead of this one" })
    .option("only", {
      type: "string",
      describe:
        "nodes (without clients), commands (kvcli and kvadm), or kubernetes (under an idle kube-apiserver, beside etcd)",
    })
    .example("$0 --only kubernetes --seconds 60", "a quiet site of Kubernetes, for a minute")
    .example("$0 --of HEAD~1", "the measurements of the previous commit")
    .parseSync();
  const [seconds, settle] = [positive("seconds", options.seconds), positive("settle", options.settle)];
  const runs = whole("runs", options.runs, 1000);
  const parts = new Set(choices("only", options.only ?? PARTS.join(), PARTS));
  if (parts.has("kubernetes") && !(ETCD.isInstalled() && isInstalled("kube-apiserver"))) {
    const need = `needs kube-apiserver on the PATH, and: apt-get install ${ETCD.packages}`;
    if (options.only !== undefined) throw new Error(`--only kubernetes ${need}`);
    console.error(`The idle API server is left out. It ${need}`);
    parts.delete("kubernetes");
  }
  const checkout = await builtCheckout(options.of ?? REPOSITORY);
  if (parts.has("kubernetes")) await enterNetwork(MTU);
  const report = new Report("kvd when idle", options);
  const plan = { checkout, seconds, settle, runs };
  if (parts.has("nodes")) await measureNodes(report, plan);
  if (parts.has("commands")) await measureCommands(report, plan);
  if (parts.has("kubernetes")) await measureKubernetes(report, plan);
});

async function measureNodes(report: Report, { checkout, seconds, settle }: Plan): Promise<void> {
  const cluster = await startKvd({ checkout });
  const { client } = cluster.system;
  await client.put("key", "value");
  const leader = await cluster.leader();
  client.close();
  const echo = await startEcho();
  await sleep(settle * 1000);
  report.add({
    title: "Idle nodes",
    columns: {
      role: "node",
      cpuPercent: "% of a processor",
      wakeUpsPerSecond: "wake-ups/s, all threads",
      residentMiB: "resident MiB",
    },
    rows: await Promise.all([
      ...cluster
        .pids()
        .flatMap((pid) => [
          idleRow(pid === cluster.pid(leader) ? "leader" : "follower", pid, seconds),
          ...childrenOf(pid).map((gateway) => idleRow("its gateway", gateway, seconds)),
        ]),
      idleRow("floor: a bare echo of each heartbeat", echo.pid, seconds),
    ]),
  });
  echo.stop();
  await cluster.remove();
}

/** Each store has its own API server. Both are measured at once, so other work on the machine disturbs them alike. */
async function measureKubernetes(report: Report, { checkout, seconds, settle }: Plan): Promise<void> {
  const version = await ETCD.prepare();
  const nodes = await prepareKvd({ checkout });
  const certificates = present(nodes.certificates, "the nodes are encrypted");
  const [kvd, etcd] = [await startEtcdApi(nodes), await startEtcd(certificates)];
  for (const store of [kvd, etcd]) await startApiServer(store, certificates);
  const leader = await kvd.leader();
  nodes.client.close();
  await sleep(settle * 1000);
  const servers = [...nodes.servers.keys()];
  const measure = (role: string, pids: readonly number[], members: number) =>
    memberRow(role, pids, members, seconds);
  const rows = await Promise.all([
    measure(`etcd ${version}, mean member`, etcd.pids(), servers.length),
    measure("kvd, mean node with gateway", kvd.pids(), servers.length),
    ...servers.flatMap((server) => [
      measure(server === leader ? "leader" : "follower", [kvd.pid(server)], 1),
      measure("its gateway", childrenOf(kvd.pid(server)), 1),
    ]),
  ]);
  const [reference] = rows;
  report.add({
    title: `Under an idle kube-apiserver, at an MTU of ${MTU}`,
    columns: {
      role: "process",
      mainWakeUpsPerSecond: "wake-ups/s, main thread",
      cpuPercent: "% of a processor",
      cpuRatio: "to etcd's",
      anonymousMiB: "MiB without mapped files",
      memoryRatio: "to etcd's",
    },
    rows: rows.map((row) => ({
      ...row,
      // Go spreads its work over all threads, so etcd's main thread says nothing.
      mainWakeUpsPerSecond: row === reference ? undefined : row.mainWakeUpsPerSecond,
      cpuRatio: row.cpuPercent / reference.cpuPercent,
      memoryRatio: row.anonymousMiB / reference.anonymousMiB,
    })),
  });
}

/** What these processes use together, divided by the number of members that they belong to. */
async function memberRow(role: string, pids: readonly number[], members: number, seconds: number) {
  const rows = await Promise.all(pids.map((pid) => idleRow(role, pid, seconds)));
  const mean = (measurement: "mainWakeUpsPerSecond" | "cpuPercent" | "anonymousMiB"): number =>
    rows.reduce((sum, row) => sum + row[measurement], 0) / members;
  return {
    role,
    mainWakeUpsPerSecond: mean("mainWakeUpsPerSecond"),
    cpuPercent: mean("cpuPercent"),
    anonymousMiB: mean("anonymousMiB"),
  };
}

/** Starts a Node process that does nothing but return one plain datagram per heartbeat. */
async function startEcho() {
  const echo = fork(ECHO_PROGRAM);
  const [port] = (await once(echo, "message")) as [number];
  const socket = createSocket("udp4");
  const beating = setInterval(() => socket.send("beat", port, "127.0.0.1"), QUIESCENT_HEARTBEAT_MS);
  const stop = (): void => {
    clearInterval(beating);
    socket.close();
    echo.kill();
  };
  return { pid: echo.pid as number, port, stop };
}

async function idleRow(role: string, pid: number, seconds: number) {
  const [before, mainWakeUps] = [activityOf(pid), threadWakeUps(pid)];
  await sleep(seconds * 1000);
  const after = activityOf(pid);
  return {
    role,
    cpuPercent: (after.cpuUs - before.cpuUs) / seconds / 1e4,
    wakeUpsPerSecond: (after.wakeUps - before.wakeUps) / seconds,
    mainWakeUpsPerSecond: (threadWakeUps(pid) - mainWakeUps) / seconds,
    ...memoryOf(pid),
  };
}

async function measureCommands(report: Report, { checkout, runs }: Plan): Promise<void> {
  const cluster = await startKvd({ checkout });
  const { client, endpoints, keyFile } = cluster.system;
  client.close();
  const echo = await startEcho();
  // Extra certificates would slow every start of Node, and so flatter the ratio.
  const env = { KVD_ENDPOINTS: endpoints.join(","), KVD_KEY_FILE: keyFile, NODE_EXTRA_CA_CERTS: undefined };
  const floor = {
    command: "floor: a key pair and one datagram",
    args: ["-e", BARE_CLIENT, `${echo.port}`],
    ms: [] as number[],
  };
  const commands = ["kvcli set key value", "kvcli get key", "kvadm status"].map((command) => {
    const [program = "", ...words] = command.split(" ");
    return { command, args: [join(checkout, "bin", program), ...words], ms: [] as number[] };
  });
  // Run 0 fills the caches.
  for (let run = 0; run <= runs; run++) {
    for (const { args, ms } of [floor, ...commands]) {
      const startMs = performance.now();
      await outputOf([process.execPath, ...args], { env });
      if (run > 0) ms.push(performance.now() - startMs);
    }
  }
  echo.stop();
  report.add({
    title: "Time from start to exit",
    columns: {
      command: "command",
      medianMs: "median ms",
      ratio: "to the floor",
      bestMs: "best ms",
      worstMs: "worst ms",
    },
    rows: [floor, ...commands].map(({ command, ms }) => ({
      command,
      medianMs: median(ms),
      ratio: median(ms) / median(floor.ms),
      bestMs: Math.min(...ms),
      worstMs: Math.max(...ms),
    })),
  });
  await cluster.remove();
}
