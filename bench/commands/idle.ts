import { fork } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { QUIESCENT_HEARTBEAT_MS } from "../../src/node/runtime/groups/home-quiescence.ts";
import { median } from "../cluster/cell.ts";
import { ECHO_PROGRAM } from "../cluster/floor.ts";
import { activityOf, childrenOf, memoryOf } from "../cluster/process-usage.ts";
import { commandLine, positive, runCommand, whole } from "../command-line.ts";
import { Report } from "../report/report.ts";
import { builtCheckout, REPOSITORY } from "../systems/checkout.ts";
import { type Kvd, startKvd } from "../systems/kvd.ts";
import { outputOf } from "../systems/processes.ts";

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
    .example("$0 --of HEAD~1", "the figures of the previous commit")
    .parseSync();
  const [seconds, settle] = [positive("seconds", options.seconds), positive("settle", options.settle)];
  const runs = whole("runs", options.runs, 1000);
  const checkout = await builtCheckout(options.of ?? REPOSITORY);
  const report = new Report("kvd when idle", options);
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
          ...childrenOf(pid).map((front) => idleRow("its front", front, seconds)),
        ]),
      idleRow("floor: a bare echo of each heartbeat", echo.pid, seconds),
    ]),
  });
  echo.stop();
  report.add({
    title: "Time from start to exit",
    columns: { command: "command", medianMs: "median ms", bestMs: "best ms", worstMs: "worst ms" },
    rows: await commandRows(cluster.system, checkout, runs),
  });
});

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
  return { pid: echo.pid as number, stop };
}

async function idleRow(role: string, pid: number, seconds: number) {
  const before = activityOf(pid);
  await sleep(seconds * 1000);
  const after = activityOf(pid);
  return {
    role,
    cpuPercent: (after.cpuUs - before.cpuUs) / seconds / 1e4,
    wakeUpsPerSecond: (after.wakeUps - before.wakeUps) / seconds,
    ...memoryOf(pid),
  };
}

async function commandRows({ endpoints, keyFile }: Kvd, checkout: string, runs: number) {
  const access = [
    "--endpoints",
    endpoints.join(","),
    ...(keyFile === undefined ? [] : ["--key-file", keyFile]),
  ];
  const commands = [
    {
      command: "kvcli get",
      args: [join(checkout, "bin/kvcli"), "get", "key", ...access],
      ms: [] as number[],
    },
    { command: "node -e 0", args: ["-e", "0"], ms: [] as number[] },
  ];
  // Run 0 fills the caches.
  for (let run = 0; run <= runs; run++) {
    for (const { args, ms } of commands) {
      const startMs = performance.now();
      await outputOf([process.execPath, ...args]);
      if (run > 0) ms.push(performance.now() - startMs);
    }
  }
  return commands.map(({ command, ms }) => ({
    command,
    medianMs: median(ms),
    bestMs: Math.min(...ms),
    worstMs: Math.max(...ms),
  }));
}
