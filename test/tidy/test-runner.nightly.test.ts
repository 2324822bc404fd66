import { spawn, spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import t, { type Test } from "tap";
import { noHostNetworkReason } from "../framework/machines/host-network.ts";
import { endOf } from "../framework/processes/programs.ts";
import { REPOSITORY } from "../framework/repository.ts";

/** The directory of a copy of the runner, with test files of these names and bodies. */
function runnerWith(t: Test, files: Readonly<Record<string, string>>): string {
  const cwd = mkdtempSync(join(tmpdir(), "kvd-runner-"));
  t.teardown(() => rmSync(cwd, { recursive: true }));
  for (const part of ["scripts", "package.json"])
    cpSync(join(REPOSITORY, part), join(cwd, part), { recursive: true });
  symlinkSync(join(REPOSITORY, "node_modules"), join(cwd, "node_modules"));
  for (const directory of ["lab", "e2e", "tidy"])
    mkdirSync(join(cwd, "build/test", directory), { recursive: true });
  for (const [name, body] of Object.entries(files))
    writeFileSync(join(cwd, `build/test/${name}.test.js`), `import t from "tap";\n${body}`);
  return cwd;
}

function start(t: Test, files: Readonly<Record<string, string>>, ...words: string[]) {
  return startIn(runnerWith(t, files), ...words);
}

function startIn(cwd: string, ...words: string[]) {
  const child = spawn(process.execPath, ["scripts/test.mjs", ...words], {
    cwd,
    stdio: ["ignore", "pipe", "pipe"],
  });
  return { cwd, child, ended: endOf(child) };
}

t.test("a word narrows what a flag selects", async (t) => {
  const { stdout } = await start(t, { wanted: "t.pass();", other: "t.fail();" }, "--all", "wanted").ended;
  t.match(stdout, /^1 passed, 0 failed/m);
});

t.test("--merge runs every long file that is not named nightly, also a new one", async (t) => {
  const files = {
    "e2e/debugger.nightly": "t.fail();",
    "e2e/new": "t.pass();",
    "lab/swarm.long": "t.pass();",
  };
  t.match((await start(t, files, "--merge").ended).stdout, /^2 passed, 0 failed/m);
});

t.test("--tidy and --skip-tidy divide the files between them", async (t) => {
  const files = { "tidy/rule": "t.fail();", "tidy/runner.long": "t.pass();", other: "t.pass();" };
  t.match((await start(t, files, "--tidy").ended).stdout, /^0 passed, 1 failed/m);
  t.match((await start(t, files, "--merge", "--skip-tidy").ended).stdout, /^2 passed, 0 failed/m);
});

t.test("each file runs in exactly one shard", async (t) => {
  const { cwd, ended } = start(t, { a: "t.pass();", b: "t.pass();", c: "t.pass();" }, "--shard", "3/2");
  t.match(await ended, { status: 2, stderr: /such as 1\/3/ });
  const filesOf = async (shard: string) =>
    (await startIn(cwd, "--shard", shard).ended).stdout.match(/\w(?=\.test)/g)?.sort();
  t.same([await filesOf("1/2"), await filesOf("2/2")], [["a", "c"], ["b"]]);
});

t.test("a file that was slow leaves the quick run but not CI, unless it is the main path", async (t) => {
  const { cwd, ended } = start(t, { slow: "t.fail();", "e2e/main-path": "t.pass();" });
  t.match((await ended).stdout, /^1 passed, 1 failed/m);
  writeFileSync(join(cwd, "scripts/test-runner/seconds.json"), '{ "slow.test.js": 9 }');
  t.match((await startIn(cwd).ended).stdout, /^1 passed, 0 failed/m);
  t.match((await startIn(cwd, "--merge").ended).stdout, /^1 passed, 1 failed/m);
});

t.test("--bail does not wait for other files, and --failed reruns a file until it passes", async (t) => {
  const { cwd, ended } = start(t, { broken: "t.fail();", endless: "for (;;);" }, "--bail");
  t.match(await ended, { status: 1, stdout: /1 of 2 files left.*^0 passed, 1 failed/ms });
  writeFileSync(join(cwd, "build/test/broken.test.js"), 'import t from "tap"; t.pass();');
  t.match(await startIn(cwd, "--failed").ended, { status: 0, stdout: /^1 passed, 0 failed/m });
  t.match(await startIn(cwd, "--failed").ended, { status: 0, stdout: /no failed test files/ });
  t.match(await startIn(cwd, "--fialed").ended, { status: 2, stderr: /--fialed.*--failed/s });
});

t.test("a plain run leaves out the long files, and names its twenty slowest", async (t) => {
  const quick = Object.fromEntries(Array.from({ length: 21 }, (_, index) => [`lab/${index}`, "t.pass();"]));
  const { stdout } = await start(t, {
    ...quick,
    "e2e/a": "t.fail();",
    "b.long": "t.fail();",
    "c.nightly": "t.fail();",
  }).ended;
  t.match(stdout, /^21 passed, 0 failed/m);
  t.equal(stdout.match(/^slowest: /gm)?.length, 20);
});

t.test("an array in a pattern matches only an array of its length", async (t) => {
  const failing = {
    empty: "t.match([1], []);",
    field: "t.match({ lost: [1] }, { lost: [] });",
    short: "t.match([[1, 2]], [[1]]);",
    object: "t.match({ lost: 1 }, []);",
    has: "t.has([1], []);",
    strict: "t.hasStrict([1, 2], [1]);",
    throws: "t.throws(() => { throw new AggregateError([1]); }, { errors: [] });",
    rejects: "await t.rejects(Promise.reject(Object.assign(new Error(), { keys: [1] })), { keys: [] });",
  };
  const passes =
    't.match({ none: [], some: [{ a: 1, b: 2 }, "text"] }, { none: [], some: [{ a: 1 }, /x/] });';
  const { stdout } = await start(t, { ...failing, passes }).ended;
  const failed = [...stdout.matchAll(/^failed: (\w+)/gm)].map(([, name]) => name);
  t.strictSame(failed.sort(), Object.keys(failing).sort());
});

const skip = noHostNetworkReason();
t.test("a test sees neither its user's settings nor the machine's node", { skip }, async (t) => {
  const cwd = runnerWith(t, {
    alone: `import { createSocket } from "node:dgram";
      import { once } from "node:events";
      import { readdirSync } from "node:fs";
      t.notMatch(Object.values(process.env).join(), "of-the-user");
      t.same(readdirSync("/var/lib/kvd"), []);
      await once(createSocket("udp4").bind(7400, "127.0.0.1"), "listening");`,
  });
  const variables = ["KVD_KEY_FILE", "ETCDCTL_USER", "XDG_CONFIG_HOME", "HOME"];
  const machine = `mount -t tmpfs tmpfs /var/lib; mkdir -p /var/lib/kvd/main
    exec env ${variables.map((name) => `${name}=/of-the-user`).join(" ")} "$0" node.cjs`;
  const node = 'require("node:dgram").createSocket("udp4").bind(7400, () => import("./scripts/test.mjs"))';
  writeFileSync(join(cwd, "node.cjs"), node);
  const words = ["--map-root-user", "--mount", "--net", "sh", "-ec", machine, process.execPath];
  t.match(spawnSync("unshare", words, { cwd, encoding: "utf8" }), { stdout: /^1 passed, 0 failed/m });
});

t.test("a skipped test fails the run only with --no-skips", async (t) => {
  const files = { skips: 't.pass(); t.test("one", { skip: "no tool" }, async () => {});' };
  t.match(await start(t, files).ended, { status: 0 });
  t.match(await start(t, files, "--no-skips").ended, { status: 1, stdout: /^failed: skips/m });
});

t.test("every way to fail is reported, and so are skipped tests", async (t) => {
  const later = "await new Promise((resolve) => setTimeout(resolve, 20));";
  const { status, stdout } = await start(t, {
    exits: "process.exit(0);",
    late: `t.test("one", async () => { ${later} }); t.test("two", async (t) => { ${later} t.equal(1, 2); });`,
    passes: 't.test("one", async (t) => t.pass()); t.test("two", { skip: "no tool" }, async () => {});',
    teardown: 't.teardown(async () => { throw new Error("in teardown"); }); t.pass();',
    throws: 'throw new Error("at import");',
  }).ended;
  t.equal(status, 1);
  t.match(stdout, /^5 test files, less than a minute$/m);
  t.match(stdout, /^1 passed, 4 failed/m);
  for (const text of ["at import", "should be equal", "skipped: passes.test.js: two # SKIP no tool"])
    t.match(stdout, text);
});

t.test(
  "one Ctrl-C ends an endless test and its daemon",
  { skip: !existsSync("/proc") && "there is no /proc" },
  async (t) => {
    const { cwd, child, ended } = start(t, {
      endless: `import { spawn } from "node:child_process";
      import { symlinkSync } from "node:fs";
      symlinkSync("/proc/" + process.pid, "test");
      symlinkSync("/proc/" + spawn("sleep", ["1000"], { detached: true, stdio: "ignore" }).pid, "daemon");
      for (;;);`,
    });
    const isAlive = (name: string): boolean => {
      try {
        return readFileSync(join(cwd, name, "cmdline")).length > 0;
      } catch {
        return false;
      }
    };
    while (!isAlive("daemon")) await sleep(20);
    child.kill("SIGINT");
    t.equal((await ended).status, 130);
    const alive = () => ["test", "daemon"].filter(isAlive);
    for (let tries = 0; tries < 500 && alive().length > 0; tries++) await sleep(20);
    t.same(alive(), []);
  },
);
