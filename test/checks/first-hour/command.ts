import { FLAG, runCheck, TEXTS, UsageError } from "../../framework/long-check.ts";
import { demandMachines, onSite, packagesOf } from "../../framework/machines/on-site.ts";
import { NAMES } from "../../framework/machines/site.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { followDocs, runOneNode, tellStory } from "./story.ts";

const USAGE = `npm run check -- first-hour [--debian 12|13] [--docs-only] [--one-node] [--by-hand]

As root: boots three stock Debian machines without Node, and types the commands of the README and
the tutorial there, printing their output. --docs-only stops at that point. Otherwise it then
reboots them, replaces a member, restores the cluster from its backup, installs the tarball, and purges.
Finally it encrypts and restores a single node that was open.
After each step apt must be sound, doctor must find no fault but slowness, and every node's backup must
get the latest write. Each Debian takes about fifteen minutes; by default both run.

--one-node boots one machine, types the README's commands for it, and repeats them with the tarball.
That takes about a minute, and is part of .ci/run.

With --by-hand it only boots the machines, says how to enter them, and waits for Ctrl-C.`;

const BASES: Readonly<Record<string, string>> = { 12: "bookworm", 13: "trixie" };

const OPTIONS = { debian: TEXTS, "docs-only": FLAG, "one-node": FLAG, "by-hand": FLAG };

await runCheck({ usage: USAGE, options: OPTIONS }, async (settings) => {
  const { debian, "docs-only": isDocsOnly, "one-node": isOneNode, "by-hand": stays } = settings;
  if (debian.some((release) => !(release in BASES))) throw new UsageError("--debian must be 12 or 13");
  demandMachines();
  const packages = packagesOf(REPOSITORY, ...(isDocsOnly && !isOneNode ? [] : ["--tarball"]));
  const names = isOneNode ? ["n1"] : NAMES;
  const story = isOneNode ? runOneNode : isDocsOnly ? followDocs : tellStory;
  for (const [release, system] of Object.entries(BASES)) {
    if (debian.length > 0 && !debian.includes(release)) continue;
    const faults = await onSite({ system, names, packages, stays }, stays ? async () => undefined : story);
    if (faults.length > 0 || stays) return faults;
    console.log(`passed on Debian ${release}`);
  }
  return [];
});
// After an interruption the story is still waiting for its machines.
process.exit();
