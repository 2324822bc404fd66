// A real node below limits of descriptors and address space.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import t, { type Test } from "tap";
import { openClient } from "../../src/client/open.ts";
import { defragmentationOf } from "../../src/core/wire/disk-metrics.ts";
import { GrpcClient } from "../../src/system/etcd-protocol/grpc-client.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { isInstalled } from "../framework/processes/processes.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { scratch } from "../framework/storage/scratch.ts";
import { until } from "../framework/until.ts";

const host = "127.0.0.1";
const skip = process.platform !== "linux" && "needs Linux";

async function newNode(t: Test) {
  const [port = 0, etcdPort = 0, httpPort = 0] = await freePorts(3);
  const [address, dir] = [{ host, port }, scratch(t)];
  await runProgram("kvd", ["init", "--single", "--listen", `${host}:${port}`, "--data-dir", dir]);
  const client = await openClient({ endpoints: [address], timeoutMs: 60_000 });
  const etcd = new GrpcClient(`http://${host}:${etcdPort}`);
  const children: ChildProcess[] = [];
  t.teardown(() => {
    client.close();
    etcd.close();
    for (const child of children) child.kill("SIGKILL");
  });
  /** Resolves once the node serves, or has ended. */
  const start = async (limit: string, ...more: readonly string[]) => {
    const ports = ["--etcd-listen", `${host}:${etcdPort}`, "--http-listen", `${host}:${httpPort}`];
    const words = [
      process.execPath,
      join(REPOSITORY, "bin/kvd"),
      "start",
      "--security",
      "plain",
      "--data-dir",
      dir,
    ];
    const child = spawn("bash", ["-c", `ulimit ${limit}; exec "$@"`, "bash", ...words, ...ports, ...more]);
    children.push(child);
    const life = { child, log: "", ended: once(child, "close"), hasEnded: false };
    child.stderr.on("data", (text) => {
      life.log += text;
    });
    child.once("close", () => {
      life.hasEnded = true;
    });
    const isServing = () =>
      [" started ", " http_started ", " etcd_started "].every((event) => life.log.includes(event));
    await until("the node serves or ends", async () => life.hasEnded || isServing());
    return life;
  };
  const alarms = async () => (await client.status(address)).alarms.join("\n");
  return { address, dir, etcdPort, httpPort, client, etcd, start, alarms };
}

t.test("a start that hits a resource limit reports it, and leaves the files alone", { skip }, async (t) => {
  const { dir, client, etcd, start } = await newNode(t);
  const first = await start("-v 6000000");
  await client.put("a", "1");
  await t.resolves(etcd.call("Auth.UserAdd", { name: "ada", password: "secret" }), "bcrypt fits too");
  first.child.kill();
  await first.ended;
  const files = readdirSync(dir);
  for (const [limit, advice] of [
    ["-v 2400000", /insufficient address space; raise ulimit -v/],
    ["-n 30", /run out of file descriptors; raise ulimit -n/],
  ] as const) {
    const { hasEnded, child, log } = await start(limit);
    t.strictSame([hasEnded, child.exitCode], [true, 9], limit);
    t.match(log, advice);
    t.notMatch(log, /state_rebuilt|replace|restore/);
    t.strictSame(readdirSync(dir), files);
  }
});

t.test(
  "a port refuses new connections when descriptors run out, and existing ones keep working",
  { skip },
  async (t) => {
    const { etcdPort, httpPort, etcd, start, alarms } = await newNode(t);
    const life = await start("-n 200");
    await etcd.call("KV.Put", { key: Buffer.from("a") });
    const sockets = Array.from({ length: 220 }, () => connect(etcdPort, host).on("error", () => {}));
    t.teardown(() => {
      for (const socket of sockets) socket.destroy();
    });
    t.match(
      await until("an alarm", async () => (await alarms()) || undefined),
      /^the etcd listener refuses .*raise ulimit -n/,
    );
    await t.resolves(etcd.call("KV.Put", { key: Buffer.from("b") }));
    t.equal((await fetch(`http://${host}:${httpPort}/metrics`)).status, 200);
    t.notMatch(life.log, /etcd_ended/);
  },
);

t.test(
  "a node that runs out of descriptors keeps serving, and takes its snapshot later",
  { skip: skip || (!isInstalled("prlimit") && "needs prlimit") },
  async (t) => {
    const { address, dir, httpPort, client, start, alarms } = await newNode(t);
    const life = await start("-n 1024", "--snapshot-slots", "100");
    const limitTo = (count: number) =>
      execFileSync("prlimit", [`--pid=${life.child.pid}`, `--nofile=${count}:`]);
    await client.put("a", "0");
    limitTo(8);
    t.equal((await fetch(`http://${host}:${httpPort}/metrics`)).status, 200);
    const alarm = await until("a snapshot is due", async () => {
      for (let count = 0; count < 50; count++) await client.put("a", `${count}`);
      return (await alarms()) || undefined;
    });
    t.match(alarm, /^a snapshot has to wait: the process has run out of file descriptors/);
    for (let count = 0; count < 8; count++) await client.put("large", Buffer.alloc(2 ** 20));
    await client.compact((await client.delete("large")).revision);
    t.match(defragmentationOf((await client.operator.shrink(address)).status), {
      isLimited: true,
      neededBytes: 0,
    });
    limitTo(1024);
    await until("the alarm ends", async () => (await alarms()) === "");
    await until("there is a snapshot", async () =>
      readdirSync(dir).some((name) => name.startsWith("snapshot-")),
    );
    t.equal(life.hasEnded, false);
  },
);

t.test("a memory limit that can kill the node is reported at startup", { skip }, async (t) => {
  const { start } = await newNode(t);
  const status = execFileSync(process.execPath, ["-p", "fs.readFileSync('/proc/self/status', 'utf8')"]);
  // What Node itself needs depends on its version.
  const kib = Number(/VmData:\s+(\d+)/.exec(`${status}`)?.[1]) + 450_000;
  const limited = await start(`-d ${kib}`);
  t.match(limited.log, new RegExp(`warning memory_limited limit_bytes=${kib * 1024} .*ulimit -d`));
  limited.child.kill();
  await limited.ended;
  t.notMatch((await start(`-d ${kib + 1_000_000}`)).log, /memory_limited/);
});
