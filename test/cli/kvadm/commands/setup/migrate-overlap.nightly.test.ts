import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { KernelLock } from "../../../../../src/node/storage/directory/kernel-lock.ts";
import { GrpcClient } from "../../../../../src/system/etcd-protocol/grpc-client.ts";
import { freePorts } from "../../../../../src/tools/dev/ports.ts";
import { Machine } from "../../../../../src/tools/migration/deployment/machine.ts";
import { directoryServices } from "../../../../../src/tools/migration/deployment/services.ts";
import { EtcdCluster } from "../../../../framework/etcd/etcd-cluster.ts";
import { isInstalled } from "../../../../framework/processes/processes.ts";
import { type Ended, endOf, runProgram } from "../../../../framework/processes/programs.ts";
import { moduleAt, REPOSITORY } from "../../../../framework/repository.ts";
import { until } from "../../../../framework/until.ts";

const skip = !(isInstalled("etcd") && isInstalled("etcdctl")) && "needs etcd and etcdctl";
const WAIT_MS = 120_000;
const MEMBERS = [0, 1];
const KILLER = moduleAt(import.meta, "kill-at-step.ts").href;

const dir = mkdtempSync(join(tmpdir(), "kvd-move-"));
const plan = join(dir, "plan");
const steps = join(dir, "steps");
const etcd = await EtcdCluster.plan({ dir, members: MEMBERS.length, flags: ["--heartbeat-interval=20"] });
const home = (member: number) => join(dir, `kvd-${member}`);
const machine = (member: number) => new Machine(directoryServices(home(member)));
const stages = () => MEMBERS.map((member) => machine(member).journal()?.stage);
const [port] = await freePorts(1);
const written: string[] = [];
t.teardown(async () => {
  for (const { services } of MEMBERS.map(machine)) await services.stopBackup().then(services.stopNode);
  await etcd.down();
  rmSync(dir, { recursive: true });
});

/** With `killedSteps`, the command is killed after a step that this file does not list yet. */
function start(member: number, line: string, killedSteps?: string) {
  const [command = "", ...flags] = line.split(" ");
  const node = command === "abort" ? [] : [`--node=n${member}`];
  // The tests restart etcd after the plan was made.
  if (command === "run") flags.push("--ignore=restart,dry-run");
  // Such a rerun waits for the other machine, which may have finished.
  if (command === "back" && stages()[member] === "returned") flags.push("--timeout=1s");
  const words = ["move", command, plan, `--dir=${home(member)}`, ...node, ...flags];
  const killer = killedSteps === undefined ? [] : ["--import", KILLER];
  const child = spawn(process.execPath, [...killer, join(REPOSITORY, "bin/kvadm"), ...words], {
    env: { PATH: process.env["PATH"], KILLED_STEPS: killedSteps },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let said = "";
  child.stderr.on("data", (piece) => {
    said += piece;
  });
  const isWaiting = async () => said.includes("waiting: another") || child.exitCode !== null;
  return { child, isWaiting, ended: endOf(child) };
}

async function succeed(runs: readonly Promise<Ended | undefined>[]): Promise<void> {
  for (const ended of await Promise.all(runs)) if (ended) assert.equal(ended.status, 0, ended.stderr);
}

function makePlan(): Promise<Ended> {
  const pids = MEMBERS.map((member) => `${etcd.pid(member)}`);
  return runProgram("kvadm", ["move", "plan", ...pids, `--port=${port}`, `--out=${plan}`], {
    timeoutMs: WAIT_MS,
  });
}

const onAll = (line: string) => succeed(MEMBERS.map((member) => start(member, line).ended));

async function ask<Value>(member: number, use: (client: GrpcClient) => Promise<Value>): Promise<Value> {
  const client = new GrpcClient(etcd.urls[member] ?? "");
  return until("the store answers", () => use(client).catch(() => undefined), WAIT_MS).finally(() =>
    client.close(),
  );
}

/** Whichever store serves must accept a write, and have all earlier ones on every member. */
async function demandServing(): Promise<void> {
  const key = `k${String(written.length).padStart(3, "0")}`;
  await ask(0, (client) => client.call("KV.Put", { key: Buffer.from(key) }));
  written.push(key);
  for (const member of MEMBERS) {
    const range = { key: Buffer.from("k"), rangeEnd: Buffer.from("l") };
    const { kvs } = await ask(member, (client) => client.call("KV.Range", range));
    assert.deepEqual(
      kvs.map(({ key }) => String(key)),
      written,
    );
  }
}

/** Repeats the command while it is killed, or fails because the other machine's was. Undefined once `isOver`. */
async function repeated(member: number, line: string, killedSteps?: string, isOver = () => false) {
  while (!isOver()) {
    const ended = await start(member, line, killedSteps).ended;
    if (ended.status !== null && !ended.stderr.includes("stopped sending its file")) return ended;
  }
  return undefined;
}

/** Leaves a cluster that has not served, because the second node cannot open its log. */
async function failMigration(): Promise<void> {
  // A rollback creates another etcd cluster.
  rmSync(plan, { recursive: true });
  await succeed([makePlan()]);
  await etcd.down();
  const [pidFile, log] = [join(home(0), "kvd.pid"), join(home(1), "kvd.log")];
  for (const path of [pidFile, log]) rmSync(path, { force: true });
  mkdirSync(log, { recursive: true });
  const first = start(0, "run");
  await start(1, "run").ended;
  await until("the first node starts", async () => existsSync(pidFile), WAIT_MS);
  first.child.kill("SIGKILL");
  await first.ended;
  rmSync(log, { recursive: true });
  assert.deepEqual(stages(), ["started", "started"]);
}

/** Leaves the etcd listeners closed, because etcd's directory cannot be created. */
async function failRollback(): Promise<void> {
  const restorer = isInstalled("etcdutl") ? "etcdutl" : "etcdctl";
  const script = `#!/bin/sh\ncase "$*" in *rehearsal*|*--help) exec ${restorer} "$@" ;; esac\nexit 1`;
  writeFileSync(join(dir, "restorer"), script, { mode: 0o755 });
  await Promise.all(MEMBERS.map((member) => start(member, `back --etcdutl=${dir}/restorer`).ended));
  assert.deepEqual(stages(), ["closed", "closed"]);
}

interface Row {
  readonly title: string;
  readonly line: string;
  /** The journal's stage afterward. */
  readonly stage: "moved" | "returned" | undefined;
  /** One of the steps after which it must have been killed. */
  readonly step: string;
  readonly before?: () => Promise<void>;
  /** Whether a repeat would be a different command. */
  readonly isOnce?: true;
}

/** Each row starts where the previous one ends. */
const TABLE: readonly Row[] = [
  {
    title: "an abort of a migration",
    line: "abort",
    stage: undefined,
    step: "write data.TIME",
    before: failMigration,
  },
  { title: "a migration", line: "run", stage: "moved", step: "write proxy", before: () => etcd.down() },
  {
    title: "an abort of a rollback",
    line: "abort",
    stage: "moved",
    step: "write kvd.yaml",
    before: failRollback,
    isOnce: true,
  },
  { title: "a rollback", line: "back", stage: "returned", step: "write member.before-TIME" },
];

async function demandDone({ line, stage, isOnce }: Row): Promise<void> {
  if (!isOnce) await onAll(line);
  assert.deepEqual(stages(), [stage, stage]);
  if (stage !== "moved") await etcd.startAll();
  await demandServing();
}

t.test("of three plans at once, one is written", { skip }, async (t) => {
  await etcd.startAll();
  await demandServing();
  const runs = await Promise.all([1, 2, 3].map(makePlan));
  t.match(
    runs.filter(({ status }) => status !== 0),
    [{ stderr: /is not empty/ }, { stderr: /is not empty/ }],
  );
  t.ok(runs.some(({ status }) => status === 0));
});

t.test("three dry runs at once succeed", { skip }, async (t) => {
  await succeed([1, 2, 3].map(() => start(0, "run --dry-run").ended));
  t.strictSame(stages(), [undefined, undefined]);
});

for (const row of TABLE)
  t.test(`${row.title} runs three times at once on each machine`, { skip, timeout: 600_000 }, async (t) => {
    await row.before?.();
    // Holding the locks makes sure that the commands overlap.
    const locks = MEMBERS.map((member) => KernelLock.take(home(member)));
    const runs = MEMBERS.flatMap((member) => [1, 2, 3].map(() => start(member, row.line)));
    for (const { isWaiting } of runs) await until("it waits for the lock", isWaiting, WAIT_MS);
    for (const lock of locks) lock?.release();
    await succeed(runs.map(({ ended }) => ended));
    await t.resolves(demandDone(row));
  });

for (const row of TABLE)
  t.test(`${row.title} continues after a kill at each step`, { skip, timeout: 600_000 }, async (t) => {
    await row.before?.();
    writeFileSync(steps, "");
    let isOtherRunning = true;
    const other = repeated(1, row.line).finally(() => {
      isOtherRunning = false;
    });
    const isOver = () => row.isOnce === true && stages()[0] === row.stage;
    // The other machine may still need this one's file.
    do await succeed([repeated(0, row.line, steps, isOver)]);
    while (isOtherRunning && !isOver());
    await succeed([other]);
    t.match(readFileSync(steps, "utf8"), row.step);
    await demandDone(row);
  });

t.test("a command gives up if another keeps running on its machine", { skip }, async (t) => {
  const lock = KernelLock.take(home(0));
  t.teardown(() => lock?.release());
  t.match(await start(0, "abort --timeout=100ms").ended, { status: 3, stderr: /nothing was changed/ });
});
