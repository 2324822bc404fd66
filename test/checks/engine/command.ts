import { join } from "node:path";
import {
  type Faults,
  inScratchDirectory,
  OPTIONAL_WHOLE,
  runCheck,
  UsageError,
  whole,
} from "../../framework/long-check.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import type { LoadName } from "./loads.ts";
import { refill } from "./refill.ts";
import { DEFECTS, reproduce, stress } from "./stress.ts";

const USAGE = `npm run check -- engine [PART...] [--seed S] [--count N] [--mb 300]

Checks the storage engine. Without a PART, it runs all of these:

  dense    500 seeds of small commits on small pages
  rough    200 such seeds with aborted and nested transactions, the writer's thread, a full disk and reopening
  purge    30 seeds that delete 200 MB under one reader
  patch    builds the engine without each part of the patch, which a test must notice
  refill   10 rounds in which three real nodes store MB megabytes and delete them, with snapshots and kills

Every seed and round ends with a census of the pages. --count changes their number, and --seed the first seed.`;

const SEEDS_PER_LINE = 25;

async function seeds(load: LoadName, first: number, count: number): Promise<Faults> {
  const faults = [];
  for (let done = 0; done < count; done += SEEDS_PER_LINE) {
    const end = Math.min(count, done + SEEDS_PER_LINE);
    faults.push(...(await stress(load, first + done, first + end - 1)));
    console.log(`${load}: ${end} of ${count} seeds have run, and ${faults.length} failed`);
  }
  return faults;
}

async function withoutEachPart(directory: string): Promise<Faults> {
  const { compile, patchedSources, patchParts } = await import(
    join(REPOSITORY, "scripts/engine/compile.mjs")
  );
  const faults = [];
  // The data race is too rare to reproduce.
  for (const name of [...patchParts().keys()].filter((part) => part !== "acquire-load")) {
    await compile(patchedSources([...patchParts()].filter(([other]) => other !== name)), directory);
    const failure = DEFECTS.includes(name) ? await reproduce(name, directory) : undefined;
    if (failure === undefined) faults.push(`no test needs the part ${name}`);
    else console.log(`without ${name}: ${failure}`);
  }
  return faults;
}

const options = { seed: whole(1, 0), count: OPTIONAL_WHOLE, mb: whole(300) };
await runCheck({ usage: USAGE, options, positionalsMax: 5 }, async ({ seed, count, mb }, names) => {
  const parts = new Map([
    ["dense", () => seeds("dense", seed, count ?? 500)],
    ["rough", () => seeds("rough", seed, count ?? 200)],
    ["purge", () => seeds("purge", seed, count ?? 30)],
    ["patch", () => inScratchDirectory({ name: "engine" }, withoutEachPart)],
    ["refill", () => refill(seed, count ?? 10, mb)],
  ]);
  for (const name of names) if (!parts.has(name)) throw new UsageError(`no part is named ${name}`);
  const faults = [];
  for (const [name, part] of parts)
    if (names.length === 0 || names.includes(name)) faults.push(...(await part()));
  return faults;
});
