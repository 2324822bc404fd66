import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { HostNetwork, IS_ROOT, noHostNetworkReason } from "../../bench/systems/host-network.ts";
import { CannotRunError, type Faults, runCheck } from "../long-check.ts";
import { REPOSITORY } from "../tidy/source-files.ts";
import { NO_CAPTURE } from "./capture.ts";
import { Story } from "./story.ts";

const USAGE = `npm run check -- hosts

As root: boots Debian systems with a systemd each, on a bridge of their own, installs the package there
and does what operators of three machines do. What crosses the bridge is captured, and must hold no key,
value or secret. Ten minutes on two busy cores.`;

/** Control groups remain after their processes have exited. */
function removeGroups(directory: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true }))
    if (entry.isDirectory()) removeGroups(join(directory, entry.name));
  rmdirSync(directory);
}

function noBootReason(): string | false {
  const isMissing = spawnSync("systemd-nspawn", ["--version"]).error !== undefined;
  return isMissing && "systemd-nspawn is missing: apt-get install systemd-container";
}

async function main(): Promise<Faults> {
  const reason = IS_ROOT ? noHostNetworkReason() || NO_CAPTURE || noBootReason() : "this check needs root";
  if (reason !== false) throw new CannotRunError(reason);
  const startedMs = performance.now();
  const printed = (program: string, ...args: readonly string[]): string =>
    execFileSync(program, args, { cwd: REPOSITORY, encoding: "utf8" }).trim();
  const base = printed("test/systemd/base.sh", "trixie");
  const deb = join(REPOSITORY, printed("node", "scripts/deb/make.mjs", "--compression", "none"));
  const directory = mkdtempSync(join(dirname(base), "hosts."));
  const network = await HostNetwork.open();
  const interrupted = new Promise<Faults>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
      process.on(signal, () => resolve([`interrupted by ${signal}`]));
  });
  try {
    return await Promise.race([
      new Story(network, { directory, base, deb }).tell().then(() => []),
      interrupted,
    ]);
  } catch (error) {
    return [error instanceof Error ? error.message : String(error)];
  } finally {
    await network.close();
    for (const tree of ["/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified", "/sys/fs/cgroup"]) {
      const groups = existsSync(tree) ? readdirSync(tree) : [];
      for (const group of groups.filter((name) => name.startsWith(`kvd-hosts-${process.pid}-`)))
        removeGroups(join(tree, group));
    }
    rmSync(directory, { recursive: true, force: true });
    console.log(`over after ${Math.round((performance.now() - startedMs) / 1000)} s`);
  }
}

await runCheck({ usage: USAGE, options: {} }, main);
// After an interruption the story is still waiting for its machines.
process.exit();
