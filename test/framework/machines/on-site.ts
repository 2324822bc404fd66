import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { CannotRunError, type Faults } from "../long-check.ts";
import { builtCheckout } from "../processes/checkout.ts";
import { scratchDirectory } from "../processes/processes.ts";
import { REPOSITORY } from "../repository.ts";
import { HostNetwork, IS_ROOT, noHostNetworkReason } from "./host-network.ts";
import { noBootReason, removeControlGroups } from "./machine.ts";
import { Site, type SiteOptions } from "./site.ts";

const interrupted = new Promise<Faults>((resolve) => {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
    process.on(signal, () => resolve([`interrupted by ${signal}`]));
});

/** Throws a CannotRunError unless this host can boot machines. */
export function demandMachines(): void {
  const reason = IS_ROOT ? noHostNetworkReason() || noBootReason() : "this check needs root";
  if (reason !== false) throw new CannotRunError(reason);
}

/** Makes the packages of a built checkout, and returns their paths. */
export function packagesOf(checkout: string, ...flags: readonly string[]): readonly string[] {
  const made = printed(checkout, "node", "scripts/deb/make.mjs", "--compression", "none", ...flags);
  return made.split("\n").map((path) => join(checkout, path));
}

/** Makes the package of a commit, a built checkout or `previous`. Its machines have to run INSTALL_LIBATOMIC first. */
export async function oldPackageOf(release: string): Promise<{ checkout: string; deb: string }> {
  const checkout = await builtCheckout(release);
  // 0.13.0 bundles only a Node with a license file.
  const node = join(scratchDirectory(), "bin/node");
  cpSync(process.env["KVD_NODE"] || process.execPath, node);
  writeFileSync(join(node, "../../LICENSE"), "");
  return { checkout, deb: packagesOf(checkout, "--node", node).join("") };
}

export const INSTALL_LIBATOMIC = "dpkg --install /srv/libatomic1.deb";

/** The path of a base system. The first call builds it. */
export function baseOf(system: string): string {
  return printed(REPOSITORY, "test/framework/machines/base.sh", system);
}

function printed(cwd: string, program: string, ...args: readonly string[]): string {
  return execFileSync(program, args, { cwd, encoding: "utf8" }).trim();
}

interface Visit extends Omit<SiteOptions, "base" | "directory"> {
  /** An argument of base.sh. */
  readonly system: string;
  /** Keeps the machines running after the story, until a signal. */
  readonly stays: boolean;
}

/** Boots a site, tells a story there, and removes the site. After a signal the story still waits, so the caller must exit. */
export async function onSite(
  { system, stays, ...options }: Visit,
  story: (site: Site) => Promise<void>,
): Promise<Faults> {
  const base = baseOf(system);
  const directory = mkdtempSync(join(dirname(base), "site."));
  const network = await HostNetwork.open();
  const tell = async (site: Site): Promise<Faults> => {
    try {
      await site.boot();
      await story(site);
      return [];
    } catch (error) {
      console.log(await site.journals());
      return [error instanceof Error ? error.message : String(error)];
    }
  };
  try {
    const site = new Site(network, { ...options, base, directory });
    const faults = await Promise.race([tell(site), interrupted]);
    if (stays) {
      console.log([...faults, "The packages are in /mnt.", site.entrances()].join("\n"));
      await interrupted;
    }
    return faults;
  } finally {
    await network.close();
    removeControlGroups();
    rmSync(directory, { recursive: true, force: true });
  }
}
