import { FLAG, runCheck, TEXTS, UsageError } from "../../framework/long-check.ts";
import { demandMachines, onSite, packagesOf } from "../../framework/machines/on-site.ts";
import { NAMES } from "../../framework/machines/site.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { tellStory } from "./story.ts";

const USAGE = `npm run check -- first-hour [--debian 12|13] [--by-hand]

As root: boots three stock Debian machines without Node, and types the README's commands there. It then
reboots them, replaces a member, restores the cluster from its backup, installs the tarball, and purges.
After each step apt must be sound, doctor must find no fault but slowness, and every node's backup must
get the latest write. Each Debian takes about fifteen minutes; by default both run.

With --by-hand it only boots the machines, says how to enter them, and waits for Ctrl-C.`;

const BASES: Readonly<Record<string, string>> = { 12: "bookworm", 13: "trixie-bare" };

await runCheck({ usage: USAGE, options: { debian: TEXTS, "by-hand": FLAG } }, async (settings) => {
  const { debian, "by-hand": stays } = settings;
  if (debian.some((release) => !(release in BASES))) throw new UsageError("--debian must be 12 or 13");
  demandMachines();
  const packages = packagesOf(REPOSITORY, "--tarball");
  for (const [release, system] of Object.entries(BASES)) {
    if (debian.length > 0 && !debian.includes(release)) continue;
    const faults = await onSite(
      { system, names: NAMES, packages, stays },
      stays ? async () => undefined : tellStory,
    );
    if (faults.length > 0 || stays) return faults;
    console.log(`passed on Debian ${release}`);
  }
  return [];
});
// After an interruption the story is still waiting for its machines.
process.exit();
