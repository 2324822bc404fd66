import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, symlinkSync, truncateSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import { REPOSITORY } from "../../framework/repository.ts";
import { scratch } from "../../framework/storage/scratch.ts";
import { PATCHED, PATCHED_ENGINE } from "./stress.ts";

const ENGINE = "build/programs/engine";

/** An installation with the loader, and with the mended engine in this directory. */
function installation(t: Test, directory: string) {
  const root = scratch(t);
  mkdirSync(join(root, "build/programs"), { recursive: true });
  cpSync("build/src/system/io/lmdb-engine.js", join(root, "build/loader.mjs"));
  cpSync(PATCHED_ENGINE, join(root, directory), { recursive: true });
  symlinkSync(join(REPOSITORY, "node_modules"), join(root, "node_modules"));
  return root;
}

const TELL = 'import("./build/loader.mjs").then(({ whyUnpatched }) => console.log(whyUnpatched))';
const run = (cwd: string, code: string) =>
  execFileSync(process.execPath, ["-e", code], { cwd, encoding: "utf8" });

t.test("a thread stays on its node's engine when a build has added the mended one", PATCHED, async (t) => {
  const root = installation(t, "later");
  const build = `fs.renameSync("later", "${ENGINE}")`;
  const output = run(
    root,
    `${TELL}.then(() => { ${build}; new worker_threads.Worker('${TELL}', { eval: true }); })`,
  );
  t.match(output, /^(?:.*no patched engine.*\n){2}$/);
  t.equal(run(root, TELL), "undefined\n");
});

t.test("a damaged binary is not loaded", PATCHED, async (t) => {
  const root = installation(t, ENGINE);
  truncateSync(join(root, ENGINE, `prebuilds/${process.platform}-${process.arch}/node.napi.node`), 100_000);
  t.match(run(root, TELL), /is damaged/);
});
