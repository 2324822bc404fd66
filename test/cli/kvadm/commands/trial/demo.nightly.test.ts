import type { ChildProcessByStdio } from "node:child_process";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { Readable } from "node:stream";
import type { Test } from "tap";
import t from "tap";
import { programPath } from "../../../../../src/cli/kvadm/commands/trial/demo.ts";
import { identify } from "../../../../../src/system/processes/process-identity.ts";
import { DevCluster } from "../../../../../src/tools/dev/cluster.ts";
import { REPOSITORY } from "../../../../framework/repository.ts";

const KVADM = join(REPOSITORY, "bin/kvadm");

interface Demo {
  readonly child: ChildProcessByStdio<null, Readable, Readable>;
  readonly output: string;
  /** The cluster's directory. */
  readonly dir: string;
}

/** A demo whose first table was shown. */
async function startDemo(t: Test, ...flags: string[]): Promise<Demo> {
  const child = spawn(process.execPath, [KVADM, "dev", "demo", "-n", "1", ...flags], {
    stdio: ["ignore", "pipe", "pipe"],
  });
  t.teardown(() => child.kill("SIGINT"));
  let output = "";
  let progress = "";
  child.stdout.on("data", (text: Buffer) => {
    output += text.toString();
  });
  child.stderr.on("data", (text: Buffer) => {
    progress += text.toString();
  });
  while (!output.includes("ALARMS") && child.exitCode === null)
    await new Promise((resolve) => setTimeout(resolve, 50));
  return { child, output, dir: / in (\S+) \.\.\./.exec(progress)?.[1] ?? "" };
}

t.test("the demo shows a serving cluster, and Ctrl-C leaves nothing behind", async (t) => {
  const { child, output, dir } = await startDemo(t, "--etcd");
  t.match(
    output,
    /export KVD_ENDPOINTS=(127\.0\.0\.1):\d+ KVD_URL=http:\/\/\1:\d+ ETCDCTL_ENDPOINTS=\1:\d+\n/,
  );
  t.match(output, /\nn1 .* leader/);
  t.ok(existsSync(dir));
  child.kill("SIGINT");
  const [status] = await once(child, "exit");
  t.equal(status, 0);
  t.notOk(existsSync(dir));
});

t.test("a closed terminal leaves neither nodes nor data behind", async (t) => {
  const { child, dir } = await startDemo(t);
  const pids = DevCluster.open({ dir }).pids();
  t.equal(pids.length, 1);
  // A closed terminal takes no output either.
  child.stdout.destroy();
  child.stderr.destroy();
  child.kill("SIGHUP");
  const [status] = await once(child, "exit");
  t.equal(status, 0);
  t.notOk(existsSync(dir));
  // A zombie process counts as ended.
  for (const pid of pids) t.equal(identify(pid), undefined);
});

t.test("a reader that went away ends the demo, and nothing is left behind", async (t) => {
  const child = spawn(process.execPath, [KVADM, "dev", "demo", "-n", "1"], {
    stdio: ["ignore", "pipe", "pipe"],
  });
  t.teardown(() => child.kill("SIGINT"));
  let progress = "";
  child.stderr.on("data", (text: Buffer) => {
    progress += text.toString();
  });
  child.stdout.destroy();
  const [status] = await once(child, "close");
  t.equal(status, 0);
  t.match(progress, /stopping/);
  const dir = / in (\S+) \.\.\./.exec(progress)?.[1] ?? "";
  t.not(dir, "");
  t.notOk(existsSync(dir));
});

t.test("a program is called as the shell finds it", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "kvd-path-test-"));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  const running = process.argv[1] ?? "";
  t.teardown(() => {
    process.argv[1] = running;
  });
  process.argv[1] = KVADM;
  const beside = join(KVADM, "..", "kvcli");
  t.equal(resolve(programPath("kvcli", dir)), beside, "by its file where no path leads to it");
  symlinkSync(beside, join(dir, "kvcli"));
  t.equal(programPath("kvcli", `/none:${dir}`), "kvcli");
  const other = join(dir, "other");
  mkdirSync(other);
  writeFileSync(join(other, "kvcli"), "");
  t.equal(resolve(programPath("kvcli", `${other}:${dir}`)), beside, "and where another is found first");
});
