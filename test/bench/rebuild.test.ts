import { execFileSync } from "node:child_process";
import { chmodSync, cpSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import t from "tap";

t.test("a bench builds kvd only if a source has changed since the last build", async (t) => {
  const root = t.testdir({
    tools: { npm: "#!/bin/sh\necho building\n" },
    src: { core: { "kept.ts": "", "removed.ts": "" } },
    test: {},
    bench: {},
    scripts: {},
    docs: { guides: {} },
    build: { bench: { "micro.js": 'console.log("running");' }, client: { "package.json": "{}" } },
    "package.json": '{ "type": "module" }',
    "package-lock.json": "{}",
    "tsconfig.json": "{}",
  });
  const script = join(root, "scripts/run.mjs");
  const lastOutput = join(root, "build/client/package.json");
  chmodSync(join(root, "tools/npm"), 0o755);
  for (const path of ["scripts/run.mjs", "scripts/ensure-build.mjs", "scripts/test-runner/isolation.mjs"])
    cpSync(path, join(root, path));
  const env = { PATH: `${join(root, "tools")}${delimiter}${process.env["PATH"]}` };
  const bench = () => execFileSync(process.execPath, [script, "bench", "micro"], { env, encoding: "utf8" });
  /** The times of files advance in steps, so it waits for one step before the build's end and one after it. */
  const finishBuild = (): void => {
    const clock = join(root, "clock");
    const nextStep = (): Date => {
      writeFileSync(clock, "0");
      const beforeMs = statSync(clock).ctimeMs;
      while (statSync(clock).ctimeMs < beforeMs + 2) writeFileSync(clock, "0");
      return statSync(clock).ctime;
    };
    const end = nextStep();
    utimesSync(lastOutput, end, end);
    nextStep();
  };

  finishBuild();
  t.equal(bench(), "running\n");
  writeFileSync(join(root, "src/core/kept.ts"), "changed");
  t.equal(bench(), "building\nrunning\n", "after an edit");
  finishBuild();
  t.equal(bench(), "running\n");
  rmSync(join(root, "src/core/removed.ts"));
  t.equal(bench(), "building\nrunning\n", "after a removal");
  rmSync(lastOutput);
  t.equal(bench(), "building\nrunning\n", "without a build");
});
