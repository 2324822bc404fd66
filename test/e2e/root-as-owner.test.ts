import { execFileSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  lchownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import t from "tap";
import { withDeniedFile } from "../../src/cli/shared/settings/denied-file.ts";
import { SYSTEM_FILES } from "../../src/node/storage/directory/files.ts";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { startCluster } from "../framework/clusters/test-cluster.ts";
import { withDirectory } from "../framework/clusters/with-cluster.ts";
import { endChild, startChild } from "../framework/processes/processes.ts";
import { runProgram } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";
import { tempDirectory } from "../framework/scope.ts";
import { until } from "../framework/until.ts";

const USER = 54_321;
const AS_ROOT = { timeout: 300_000, skip: process.getuid?.() !== 0 && "needs root" };

function run(program: "kvd" | "kvadm", line: string) {
  return runProgram(program, line.split(" "), { timeoutMs: 120_000, environment: { KVD_TIMEOUT: "60s" } });
}

function makeUsers(directory: string): void {
  mkdirSync(directory, 0o700);
  chownSync(directory, USER, USER);
}

function plant(target: string, path: string): void {
  rmSync(path, { force: true });
  symlinkSync(target, path);
  lchownSync(path, USER, USER);
}

t.test(
  "what root's verbs write belongs to the node's user, and no link leads them elsewhere",
  AS_ROOT,
  async (t) => {
    const top = tempDirectory(t);
    chmodSync(top, 0o755);
    const cluster = await startCluster(t, { nodes: 1 });
    const where = `-E ${cluster.endpoints()[0]}`;
    const roots = join(top, "roots");
    await run("kvadm", `snapshot save ${top}/snap ${where}`);
    mkdirSync(join(roots, "empty"), { recursive: true, mode: 0o700 });
    writeFileSync(join(roots, "file"), "root's");
    // The user cannot reach the second one.
    for (const home of [join(top, "home"), join(roots, "home")]) {
      for (const directory of [home, join(home, "backup")]) makeUsers(directory);
      mkdirSync(join(home, "mounted"));
      const ended = [
        await run("kvd", `init --single --data-dir ${home}/main`),
        await run("kvd", `move n1=127.0.0.1:1 --data-dir ${home}/main`),
        await run("kvadm", `snapshot restore ${top}/snap --single --data-dir ${home}/mounted`),
        await run("kvadm", `backup run --to ${home}/backup ${where}`),
      ];
      rmSync(`${home}/main/log/lock.mdb`);
      for (const one of [...ended, await run("kvadm", `inspect ${home}/main`)]) t.match(one, { status: 0 });
      t.equal(execFileSync("find", [home, "!", "-uid", `${USER}`], { encoding: "utf8" }), "");

      plant(join(roots, "empty"), `${home}/link`);
      plant(join(roots, "file"), `${home}/main/log/lock.mdb`);
      t.match(await run("kvd", `init --single --data-dir ${home}/link`), { status: 9 });
      t.match(await run("kvadm", `inspect ${home}/main`), { status: 9 });
      t.same([readdirSync(join(roots, "empty")), readFileSync(join(roots, "file"), "utf8")], [[], "root's"]);
    }
  },
);

t.test("a refusal names the file, and a command that mends it", AS_ROOT, (t) =>
  withDirectory(async (top) => {
    chmodSync(top, 0o755);
    makeUsers(join(top, "main"));
    const refusalOf = (path: string): string => {
      process.setegid?.(USER);
      process.seteuid?.(USER);
      try {
        return SYSTEM_FILES.exists(path) ? readFileSync(path, "utf8") : "lost";
      } catch (error) {
        return String(withDeniedFile(error, join(top, "main")));
      } finally {
        process.seteuid?.(0);
        process.setegid?.(0);
      }
    };
    for (const path of [join(top, "main/keys"), join(top, "kvd.yaml")]) {
      writeFileSync(path, "", { mode: 0o600 });
      const [what, command = "false"] = refusalOf(path).split("as root, run: ");
      t.match(what, path);
      execFileSync("sh", ["-c", command]);
      t.equal(refusalOf(path), "");
    }
    mkdirSync(join(top, "main/state-1"), 0o700);
    t.match(refusalOf(join(top, "main/state-1/data.mdb")), /state-1'; as root, run: chown/);
  }),
);

t.test("a node that root starts as its owner still reports its descriptors", AS_ROOT, (t) =>
  withDirectory(async (top) => {
    chmodSync(top, 0o755);
    makeUsers(join(top, "main"));
    const [[udp], [tcp]] = [await freePorts(1, "udp"), await freePorts(1, "tcp")];
    await run("kvd", `init --single --listen 127.0.0.1:${udp} --data-dir ${top}/main`);
    const args = `start --data-dir ${top}/main --security plain --http-listen 127.0.0.1:${tcp}`.split(" ");
    const node = startChild([process.execPath, join(REPOSITORY, "bin/kvd"), ...args], { stdio: "ignore" });
    try {
      const response = await until("it listens", () =>
        fetch(`http://127.0.0.1:${tcp}/metrics`).catch(() => undefined),
      );
      t.match(await response.text(), /^process_open_fds \d+/m);
    } finally {
      await endChild(node);
    }
  }),
);
