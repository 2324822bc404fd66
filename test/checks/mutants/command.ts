import { availableParallelism } from "node:os";
import { FLAG, runCheck, TEXTS, UsageError, whole } from "../../framework/long-check.ts";
import { MUTANTS } from "./catalogue.ts";
import { filesChangedSince, mutantsOf } from "./changed.ts";
import { type Hunt, hunt } from "./hunt.ts";
import { CONTROL, type Detector, type Mutant } from "./mutant.ts";
import { type Case, isAsItShouldBe, lineOf, tableOf } from "./report.ts";

const USAGE = `npm run check -- mutants [--only NAME]... [--changed [--since HEAD]] [--jobs N] [--list]

Breaks kvd on purpose, one rule at a time. Every detector that a mutant names has to notice it.
--changed selects the mutants of the files that differ from a commit. Without a selection, the
unchanged code also has to pass all detectors.`;

/** All detectors of these mutants, each once, for the unchanged build. */
function control(mutants: readonly Mutant[]): Mutant {
  const named = mutants.flatMap((mutant) => mutant.detectors);
  const detectors = [...new Map(named.map((one) => [JSON.stringify(one), one])).values()];
  return {
    name: CONTROL,
    breaks: "nothing: every detector has to find this one clean",
    invariants: [],
    apply() {},
    detectors: detectors.filter((one) => !detectors.some((other) => hasMoreSeeds(other, one))),
  };
}

/** Whether `wide` runs every seed of `narrow`, and later ones too. */
function hasMoreSeeds(wide: Detector, narrow: Detector): boolean {
  return "seeds" in wide && "seeds" in narrow && wide.kind === narrow.kind && wide.seeds > narrow.seeds;
}

async function examine(mutant: Mutant): Promise<Case> {
  const hunts: Hunt[] = [];
  for (const detector of mutant.detectors) hunts.push(await hunt(mutant.name, detector));
  return { mutant, hunts };
}

async function examineAll(mutants: readonly Mutant[], jobs: number): Promise<readonly Case[]> {
  // The control takes longest, so it comes first, and everything else runs beside it.
  const builds = [...(mutants.length === MUTANTS.length ? [control(mutants)] : []), ...mutants];
  const waiting = [...builds];
  const cases: Case[] = [];
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const done = await examine(next);
      cases.push(done);
      console.log(lineOf(done));
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
  return cases.sort((left, right) => builds.indexOf(left.mutant) - builds.indexOf(right.mutant));
}

const options = { only: TEXTS, changed: FLAG, since: TEXTS, jobs: whole(availableParallelism()), list: FLAG };
await runCheck({ usage: USAGE, options }, async ({ only, changed, since: [since = "HEAD"], jobs, list }) => {
  const unknown = only.find((wanted) => MUTANTS.every(({ name }) => name !== wanted));
  if (unknown !== undefined) throw new UsageError(`no mutant is named ${unknown}: see --list`);
  const named = MUTANTS.filter(({ name }) => only.length === 0 || only.includes(name));
  const mutants = changed ? mutantsOf(named, filesChangedSince(since)) : named;
  if (list) {
    for (const { name, breaks } of mutants) console.log(`${name.padEnd(36)} ${breaks}`);
    return [];
  }
  const startMs = performance.now();
  const cases = await examineAll(mutants, jobs);
  console.log(`\n${tableOf(cases)}`);
  const bad = cases.filter((one) => !isAsItShouldBe(one));
  const seconds = ((performance.now() - startMs) / 1000).toFixed(0);
  console.log(`\n${cases.length} builds in ${seconds} s; ${bad.length} not as they should be`);
  return bad.map(({ mutant }) => mutant.name);
});
