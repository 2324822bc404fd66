import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  CannotRunError,
  type Faults,
  runCheck,
  TEXTS,
  UsageError,
  whole,
} from "../../framework/long-check.ts";
import { HostNetwork, IS_ROOT, noHostNetworkReason } from "../../framework/machines/host-network.ts";
import { Machine, noBootReason, removeControlGroups } from "../../framework/machines/machine.ts";
import { isInstalled } from "../../framework/processes/processes.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { drawnSite } from "./drawn-site.ts";
import { INSTALLED_SITES } from "./installed-sites.ts";
import { issueAll, PKI } from "./pki.ts";
import { ADDRESSES, Trip } from "./trip.ts";

const USAGE = `npm run check -- etcd-sites [--only NAME]... [--seed N] [--count N]

As root: boots two Debian systems with kvd's package and the etcd of the PATH. There it sets up etcd as real
sites do, and then as --count seeds draw it (10, from --seed on). Each site must migrate to kvd and come back
with the same data and rights. A drawn one may also be refused, but only while etcd still runs.

NAME is one of ${Object.keys(INSTALLED_SITES).join(", ")}, drawn.`;

const PROGRAMS = ["etcd", "etcdctl", "etcdutl"];

interface Settings {
  readonly only: readonly string[];
  readonly seed: number;
  readonly count: number;
}

async function bootedMachines(
  network: HostNetwork,
  base: string,
  directory: string,
): Promise<readonly Machine[]> {
  const deb = printed("node", "scripts/deb/make.mjs", "--compression", "none");
  await issueAll(join(directory, "pki"));
  for (const [name, address] of Object.entries(ADDRESSES)) network.add(name, address);
  return Promise.all(
    Object.keys(ADDRESSES).map(async (name) => {
      const machine = new Machine(network, name, { base, directory: join(directory, name) });
      const add = (from: string, to: string) =>
        cpSync(from, join(directory, name, "upper", to), { recursive: true, dereference: true });
      add(join(REPOSITORY, deb), "mnt/kvd.deb");
      add(join(directory, "pki"), PKI);
      for (const program of PROGRAMS.filter(isInstalled))
        add(printed("which", program), `usr/bin/${program}`);
      await machine.boot();
      await machine.run("sh", "-c", "useradd --system etcd && dpkg -i /mnt/kvd.deb");
      return machine;
    }),
  );
}

function printed(program: string, ...args: readonly string[]): string {
  return execFileSync(program, args, { cwd: REPOSITORY, encoding: "utf8" }).trim();
}

async function tryAll(trip: Trip, { only, seed, count }: Settings): Promise<Faults> {
  const isWanted = (name: string) => only.length === 0 || only.includes(name);
  const installed = Object.entries(INSTALLED_SITES).filter(([name]) => isWanted(name));
  const seeds = Array.from({ length: isWanted("drawn") ? count : 0 }, (_, index) => seed + index);
  const [outcomes, faults]: [string[], string[]] = [[], []];
  for (const [name, site] of [
    ...installed,
    ...seeds.map((one) => [`seed ${one}`, drawnSite(one)] as const),
  ]) {
    try {
      outcomes.push(await trip.take(site));
      console.log(`${name}: ${outcomes.at(-1)}`);
    } catch (error) {
      faults.push(name);
      console.log(
        `${name}: ${error instanceof Error ? error.message : error}\nn1 had:\n${site.install("n1")}`,
      );
    }
  }
  const migrated = outcomes.filter((outcome) => outcome.startsWith("moved")).length;
  console.log(`${migrated} of ${outcomes.length} sites have migrated`);
  return migrated < outcomes.length / 3
    ? [...faults, "too few sites have migrated to show anything"]
    : faults;
}

await runCheck(
  { usage: USAGE, options: { only: TEXTS, seed: whole(1), count: whole(10) } },
  async (settings) => {
    const unknown = settings.only.find((name) => name !== "drawn" && !(name in INSTALLED_SITES));
    if (unknown !== undefined) throw new UsageError(`no site is named "${unknown}"`);
    const lacking = ["etcd", "etcdctl", "openssl"].find((name) => !isInstalled(name));
    const reason = IS_ROOT ? noHostNetworkReason() || noBootReason() : "this check needs root";
    if (reason || lacking) throw new CannotRunError(reason || `this check needs ${lacking}`);
    const base = printed("test/framework/machines/base.sh", "trixie");
    const directory = mkdtempSync(join(dirname(base), "sites."));
    const network = await HostNetwork.open();
    const interrupted = new Promise<Faults>((resolve) => {
      for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
        process.on(signal, () => resolve([`interrupted by ${signal}`]));
    });
    try {
      const trying = bootedMachines(network, base, directory).then((machines) =>
        tryAll(new Trip(network, machines, directory), settings),
      );
      return await Promise.race([trying, interrupted]);
    } finally {
      await network.close();
      removeControlGroups();
      rmSync(directory, { recursive: true, force: true });
    }
  },
);
// After an interruption a trip is still waiting for its machines.
process.exit();
