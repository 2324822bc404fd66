import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { HostNetwork, IS_ROOT, noHostNetworkReason } from "../../bench/systems/host-network.ts";
import { noBootReason, removeControlGroups } from "../hosts/machine.ts";
import { CannotRunError, type Faults, FLAG, runCheck, TEXTS, UsageError } from "../long-check.ts";
import { REPOSITORY } from "../tidy/source-files.ts";
import { Site } from "./site.ts";
import { tellStory } from "./story.ts";

const USAGE = `npm run check -- first-hour [--debian 12|13] [--by-hand]

As root: boots three stock Debian machines without Node, and types the README's commands there. It then
reboots them, replaces a member, restores the cluster from its backup, installs the tarball, and purges.
After each step apt must be sound, doctor must find no fault but slowness, and every node's backup must
get the latest write. Each Debian takes about fifteen minutes; by default both run.

With --by-hand it only boots the machines, says how to enter them, and waits for Ctrl-C.`;

const BASES: Readonly<Record<string, string>> = { 12: "bookworm", 13: "trixie-bare" };

const interrupted = new Promise<Faults>((resolve) => {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
    process.on(signal, () => resolve([`interrupted by ${signal}`]));
});

function printed(program: string, ...args: readonly string[]): string {
  return execFileSync(program, args, { cwd: REPOSITORY, encoding: "utf8" }).trim();
}

async function onSite(base: string, packages: readonly string[], isByHand: boolean): Promise<Faults> {
  const directory = mkdtempSync(join(dirname(base), "first-hour."));
  const network = await HostNetwork.open();
  const site = new Site(network, { base, directory, packages });
  const use = async (): Promise<Faults> => {
    await site.boot();
    if (!isByHand) return tellStory(site).then(() => []);
    console.log(`The packages are in /mnt.\n${site.entrances()}`);
    return interrupted;
  };
  try {
    const faults = await Promise.race([use(), interrupted]);
    return isByHand ? [] : faults;
  } catch (error) {
    console.log(await site.journals());
    return [error instanceof Error ? error.message : String(error)];
  } finally {
    await network.close();
    removeControlGroups();
    rmSync(directory, { recursive: true, force: true });
  }
}

await runCheck({ usage: USAGE, options: { debian: TEXTS, "by-hand": FLAG } }, async (settings) => {
  const { debian } = settings;
  if (debian.some((release) => !(release in BASES))) throw new UsageError("--debian must be 12 or 13");
  const reason = IS_ROOT ? noHostNetworkReason() || noBootReason() : "this check needs root";
  if (reason !== false) throw new CannotRunError(reason);
  const made = printed("node", "scripts/deb/make.mjs", "--compression", "none", "--tarball");
  const packages = made.split("\n").map((path) => join(REPOSITORY, path));
  for (const [release, base] of Object.entries(BASES)) {
    if (debian.length > 0 && !debian.includes(release)) continue;
    const faults = await onSite(printed("test/systemd/base.sh", base), packages, settings["by-hand"]);
    if (faults.length > 0 || settings["by-hand"]) return faults;
    console.log(`passed on Debian ${release}`);
  }
  return [];
});
// After an interruption the story is still waiting for its machines.
process.exit();
