import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import t from "tap";
import { REPOSITORY } from "../framework/repository.ts";

const PROGRAMS = ["kvd", "kvadm", "kvcli", "kvlab"] as const;

const root = mkdtempSync(join(tmpdir(), "kvd-not-built-"));
t.teardown(() => rmSync(root, { recursive: true, force: true }));
cpSync(join(REPOSITORY, "bin"), join(root, "bin"), { recursive: true });

function run(program: string) {
  const { status, stderr } = spawnSync(process.execPath, [join(root, "bin", program)], { encoding: "utf8" });
  return { status, stderr };
}

t.test("a program that was never built says so in one line", async (t) => {
  for (const program of PROGRAMS) {
    const stderr = `${program}: kvd is not built; \`npm run build\` in ${root} builds it\n`;
    t.same(run(program), { status: 9, stderr });
  }
});

t.test("any other error of a built program is shown unchanged", async (t) => {
  const directory = join(root, "build/programs/cli");
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(root, "package.json"), '{ "type": "module" }');
  writeFileSync(join(directory, "kvd.js"), 'require("absent-package");');
  t.match(run("kvd"), {
    status: 1,
    stderr: /Cannot find module 'absent-package'/,
  });
  writeFileSync(join(directory, "kvcli.js"), "exports.main = () => { throw new Error('broken inside'); };");
  t.match(run("kvcli"), { status: 1, stderr: /broken inside/ });
});
