import { spawnSync } from "node:child_process";
import { CannotRunError, FLAG, runCheck, TEXT, UsageError } from "../../framework/long-check.ts";
import { demandMachines, oldPackageOf, onSite, packagesOf } from "../../framework/machines/on-site.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { Operator } from "./operator.ts";
import { growAndRetire, mountDisks, upgrade, useDisks } from "./story.ts";

const USAGE = `npm run check -- second-day [--from RELEASE] [--only disks|growth|upgrade] [--by-hand] [--stay]

As root: runs the role in conf/ansible over ssh, against stock Debian 12 machines with mounted disks.
Runs are cut off and repeated, a repeated run must change nothing, and no call of a writing client may fail.
Each step is first previewed with --check, which must change nothing and predict the real run.

  disks    the package alone: disks that are mounted before it, after it, or not at all
  growth   bootstraps a cluster, adds a fourth machine, retires the first, and changes the settings
  upgrade  bootstraps a cluster with RELEASE, tries a broken package, upgrades, and installs a rebuilt package

RELEASE is a commit or a built checkout; by default the previous release. With --stay the machines of the
first part run on until Ctrl-C. With --by-hand it only boots four machines, and says how to run the role.`;

const options = { from: TEXT, only: TEXT, "by-hand": FLAG, stay: FLAG };
await runCheck({ usage: USAGE, options }, async ({ from = "previous", only, "by-hand": isByHand, stay }) => {
  const parts = Object.entries<(operator: Operator) => Promise<void>>({
    disks: ({ site }) => useDisks(site),
    growth: growAndRetire,
    upgrade: async (operator) => upgrade(operator, await oldPackageOf(from)),
  }).filter(([name]) => name === (only ?? name));
  if (parts.length === 0) throw new UsageError("--only must be disks, growth or upgrade");
  demandMachines();
  if (spawnSync("which", ["ansible-playbook", "ssh", "mkfs.ext4"]).status !== 0)
    throw new CannotRunError("a program is missing: apt-get install ansible-core openssh-client e2fsprogs");
  const release = { checkout: REPOSITORY, deb: packagesOf(REPOSITORY).join("") };
  const machines = { system: "bookworm-ssh", names: ["n1", "n2", "n3", "n4"], disks: ["data", "backup"] };
  const stays = stay || isByHand;
  for (const [name, part] of parts) {
    const faults = await onSite({ ...machines, packages: [release.deb], stays }, async (site) => {
      const operator = await Operator.arrive(site, release);
      if (stays) console.log(operator.entrance());
      await (isByHand ? mountDisks(site, site.names) : part(operator));
    });
    if (faults.length > 0 || stays) return faults;
    console.log(`passed: ${name}`);
  }
  return [];
});
process.exit();
