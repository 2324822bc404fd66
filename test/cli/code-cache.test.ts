import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t, { type Test } from "tap";
import { REPOSITORY } from "../framework/repository.ts";

/** Preloaded to print whether V8 accepted cached bytecode. */
const SPY = `
const vm = require("node:vm");
vm.Script = class extends vm.Script {
  runInThisContext() {
    process.stdout.write(this.cachedDataRejected === false ? "cached " : "compiled ");
    return super.runInThisContext();
  }
};`;

/** The programs load this file from outside their bundles. */
const PROTOBUF = "node_modules/protobufjs/dist/minimal/protobuf.js";

/** An installation whose kvcli prints one word, at first "one". */
function install(t: Test) {
  const root = fs.mkdtempSync(join(tmpdir(), "kvd-code-cache-"));
  t.teardown(() => fs.rmSync(root, { recursive: true }));
  fs.cpSync(join(REPOSITORY, "bin"), join(root, "bin"), { recursive: true });
  fs.mkdirSync(join(root, "build/programs/cli"), { recursive: true });
  fs.writeFileSync(join(root, "spy.cjs"), SPY);
  fs.cpSync(join(REPOSITORY, PROTOBUF), join(root, PROTOBUF));
  const build = (word: string) =>
    fs.writeFileSync(
      join(root, "build/programs/cli/kvcli.js"),
      `exports.main = () => process.stdout.write("${word}");`,
    );
  const run = (program = "kvcli", ...args: string[]) =>
    execFileSync(process.execPath, ["-r", "./spy.cjs", `bin/${program}`, ...args], {
      cwd: root,
      env: {},
      encoding: "utf8",
    });
  build("one");
  return { build, run, cache: join(root, "build/code-cache") };
}

t.test("bytecode is reused until the source changes, even to one of the same length", async (t) => {
  const { build, run } = install(t);
  t.same([run(), run()], ["compiled one", "cached one"]);
  build("two");
  t.same([run(), run()], ["compiled two", "cached two"]);
});

t.test("an installer can fill the cache, and a damaged entry is replaced", async (t) => {
  const { run, cache } = install(t);
  run("fill-code-cache.js");
  t.equal(run(), "cached one");
  const entry = join(cache, ...fs.readdirSync(cache).filter((name) => name.startsWith("kvcli")));
  for (const damaged of ["", fs.readFileSync(entry, "latin1").replace("one", "bad")]) {
    fs.writeFileSync(entry, damaged, "latin1");
    t.same([run(), run()], ["compiled one", "cached one"]);
  }
});

t.test("a common verb gets its own entry from its first run, but not from its help", async (t) => {
  const { run } = install(t);
  run("kvcli", "get", "--help");
  t.same([run(), run("kvcli", "get"), run("kvcli", "get")], ["cached one", "compiled one", "cached one"]);
});

t.test("a program runs where no cache can be written", async (t) => {
  const { run, cache } = install(t);
  fs.writeFileSync(cache, "");
  t.same([run(), run()], ["compiled one", "compiled one"]);
});

t.test(
  "root writes nothing into another user's installation",
  { skip: process.geteuid?.() !== 0 && "needs root" },
  async (t) => {
    const { run, cache } = install(t);
    fs.chownSync(join(cache, ".."), 7400, 7400);
    t.equal(run(), "compiled one");
    t.notOk(fs.existsSync(cache));
  },
);
