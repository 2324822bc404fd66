import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { cpus, totalmem } from "node:os";
import { join } from "node:path";
import { VERSION } from "../../src/core/base/version.ts";
import { isInstalled, outputOf } from "../../test/framework/processes/processes.ts";
import { REPOSITORY } from "../../test/framework/repository.ts";
import { choices, commandLine, PlanError, runCommand } from "../command-line.ts";

const USAGE = `$0 [--only NAME,...]

Runs each bench that docs/reference/performance.md names, with the options that stand there. That takes about
an hour and a half, and nothing else should run meanwhile.`;

/** Without these, some benches would leave out etcd's column. */
const PROGRAMS = ["etcd", "etcdctl", "go", "cc", "kube-apiserver"];

await runCommand(async () => {
  const { only, json, wide, html } = commandLine("manual", USAGE)
    .option("only", { type: "string", requiresArg: true, describe: "only the benches with these names" })
    .hide("html")
    .parseSync();
  if (html !== undefined) throw new PlanError("--html works only for a single bench");
  const page = readFileSync(join(REPOSITORY, "docs/reference/performance.md"), "utf8");
  const all = [...page.matchAll(/^`npm run bench -- (\S+) ?(.*)`$/gm)].map(([, name = "", flags = ""]) => ({
    name,
    flags,
  }));
  const known = [...new Set(all.map(({ name }) => name))];
  const names = only === undefined ? known : choices("only", only, known);
  const missing = PROGRAMS.filter((program) => !isInstalled(program));
  if (missing.length > 0) throw new PlanError(`this needs ${missing.join(", ")}: see bench/README.md`);
  const etcd = /[\d.]+/.exec(await outputOf(["etcd", "--version"]))?.[0];
  const machine = `${cpus().length} cores of ${cpus()[0]?.model}, ${Math.round(totalmem() / 2 ** 30)} GiB`;
  console.error(`kvd ${VERSION} on Node ${process.versions.node}, etcd ${etcd}; ${machine}`);
  const failed: string[] = [];
  for (const { name, flags } of all.filter((bench) => names.includes(bench.name))) {
    console.error(`\nnpm run bench -- ${name} ${flags}`);
    const words = [name, ...(flags.match(/\S+/g) ?? []), `--json=${json}`, `--wide=${wide}`];
    const bench = spawn(process.execPath, [join(REPOSITORY, "scripts/run.mjs"), "bench", ...words], {
      stdio: "inherit",
    });
    // A bench has to end its own servers, so it is asked to stop rather than killed.
    process.once("exit", () => bench.kill());
    if ((await once(bench, "exit"))[0] !== 0) failed.push(name);
  }
  if (failed.length > 0) throw new Error(`some benches failed; repeat them with --only ${failed}`);
});
