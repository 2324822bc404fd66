import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import t from "tap";
import { present } from "../../src/core/base/assert.ts";
import { signalPid } from "../../src/system/processes/held-processes.ts";
import { identify, stateOf } from "../../src/system/processes/process-identity.ts";
import type { SharedCluster } from "../framework/clusters/shared-cluster.ts";
import { withSharedCluster } from "../framework/clusters/shared-cluster.ts";
import { childrenOf } from "../framework/processes/process-usage.ts";
import { endOf } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { ChildLines } from "./child-lines.ts";
import { noPseudoTerminalReason, PseudoTerminal } from "./pseudo-terminal.ts";

const PATIENT = { timeoutMs: 60_000 };
const PROGRAM = "sh -c 'echo up $$; while :; do sleep 0.1; done'";

/** Scripts that start a program, which says `up PID`. */
const SCRIPTS = {
  "in the foreground": `${PROGRAM}; true`,
  "deaf to SIGTERM": `trap '' TERM; ${PROGRAM}; true`,
  "as a job of its own": `set -m; ${PROGRAM} & wait`,
  "as a daemon": `setsid ${PROGRAM} & sleep 1000`,
} as const;

const ENDS = [
  ["SIGTERM", "in the foreground"],
  ["SIGTERM", "as a daemon"],
  ["SIGKILL", "in the foreground"],
  ["SIGKILL", "deaf to SIGTERM"],
  ["SIGSTOP", "as a job of its own"],
  ["SIGSTOP", "as a daemon"],
] as const;

const environmentOf = (cluster: SharedCluster) => ({
  KVD_ENDPOINTS: cluster.endpoints().join(","),
  KVD_TIMEOUT: "60s",
});

async function programOf(holder: ChildLines) {
  const line = await holder.until("up ");
  return identify(Number(line.split(" ")[1]));
}

t.test(
  "no program of a held command runs when the next one holds the lock",
  { timeout: 300_000 },
  async (t) => {
    await withSharedCluster(async (cluster, client) => {
      // Each holder has its own lock, so that the waits for their TTLs overlap.
      const ends = ENDS.map(async ([signal, how], index) => {
        const name = `job${index}`;
        const words = how === "in the foreground" ? ["elect", name, "me"] : ["lock", name];
        const args = [...words, "--ttl", "4s", "--", "bash", "-c", SCRIPTS[how]];
        const holder = new ChildLines("bin/kvcli", args, environmentOf(cluster));
        const program = await programOf(holder);
        t.equal(stateOf(program), "running");
        holder.process.kill(signal);
        const next = await client.lock(name, PATIENT);
        t.equal(stateOf(program), "stopped", `the holder got ${signal}, its program ran ${how}`);
        holder.process.kill("SIGCONT");
        await holder.ended;
        await next.release();
      });
      await Promise.all(ends);
    }, 1);
  },
);

t.test(
  "processes that a command leaves behind are ended, or kept on request",
  { timeout: 300_000 },
  async (t) => {
    await withSharedCluster(async (cluster) => {
      const script = `${PROGRAM} & sleep 0.5`;
      const ended = new ChildLines(
        "bin/kvcli",
        ["lock", "job", "--", "sh", "-c", script],
        environmentOf(cluster),
      );
      const program = await programOf(ended);
      t.equal(await ended.ended, 0);
      t.equal(stateOf(program), "stopped");

      const words = ["lock", "job", "--leave-running", "--", "sh", "-c", script];
      const leaving = new ChildLines("bin/kvcli", words, environmentOf(cluster));
      const left = await programOf(leaving);
      await new Promise((resolve) => leaving.process.once("exit", resolve));
      t.equal(stateOf(left), "running");
      process.kill(left?.pid ?? 0, "SIGKILL");
    }, 1);
  },
);

t.test(
  "Ctrl-C ends the jobs of a shell with job control, too",
  { timeout: 120_000, skip: noPseudoTerminalReason() ?? false },
  async (t) => {
    await withSharedCluster(async (cluster, client) => {
      const words = ["bin/kvcli", "lock", "job", "--", "bash", "-c", SCRIPTS["as a job of its own"]];
      const terminal = new PseudoTerminal(words, environmentOf(cluster));
      const shown = await terminal.until(/up \d+/);
      const program = identify(Number(/up (\d+)/.exec(shown)?.[1]));
      terminal.type("\x03");
      const next = await client.lock("job", PATIENT);
      t.equal(stateOf(program), "stopped");
      t.equal(await terminal.ended(), 130);
      await next.release();
    }, 1);
  },
);

t.test("a lock with a TTL beyond Node's timer limit is held and freed", { timeout: 120_000 }, async (t) => {
  await withSharedCluster(async (cluster, client) => {
    const environment = environmentOf(cluster);
    const words = ["lock", "backup", "--ttl", "720h", "--", "sh", "-c", "sleep 1; echo done"];
    const holder = new ChildLines("bin/kvcli", words, environment);
    await holder.until("done");
    t.equal(await holder.ended, 0);
    t.match(await client.lockHolder("backup", PATIENT), { holder: undefined });
  }, 1);
});

/** Shuts down slowly, and exits at once on a second signal. */
const GRACEFUL = `process.once("SIGTERM", () => setTimeout(() => { console.log("finished"); process.exit(); }, process.argv[1]));
  setInterval(() => {}, 1000); console.log("up")`;

function withDescendants(pid: number): readonly number[] {
  return [pid, ...childrenOf(pid).flatMap(withDescendants)];
}

t.test("a command gets one SIGTERM, whichever processes it was sent to", { timeout: 120_000 }, async (t) => {
  await withSharedCluster(async (cluster) => {
    const job = [process.execPath, "-e", GRACEFUL];
    const isKvcli = (pid: number) => /kvcli|held-guard/.test(readFileSync(`/proc/${pid}/cmdline`, "utf8"));
    const cases: Record<string, readonly [command: string[], targets: (pid: number) => readonly number[]]> = {
      service: [[...job, "1000"], withDescendants],
      daemon: [["setsid", ...job, "1000"], withDescendants],
      group: [[...job, "1000"], (pid) => [-pid]],
      guard: [[...job, "1000"], (pid) => withDescendants(pid).filter(isKvcli)],
      wrapper: [["sh", "-c", '"$@"; true', "sh", ...job, "3000"], (pid) => [pid]],
    };
    const stops = Object.entries(cases).map(async ([name, [command, targets]]) => {
      const words = ["bin/kvcli", "lock", name, "--", ...command];
      const env = { ...process.env, ...environmentOf(cluster) };
      const holder = spawn(process.execPath, words, {
        cwd: REPOSITORY,
        env,
        detached: true,
        stdio: ["ignore", "pipe", "pipe"],
      });
      const ended = endOf(holder);
      await once(holder.stdout, "data");
      for (const pid of targets(present(holder.pid, "it runs"))) signalPid(pid, "SIGTERM");
      t.equal((await ended).stdout, "up\nfinished\n", name);
    });
    await Promise.all(stops);
  }, 1);
});
