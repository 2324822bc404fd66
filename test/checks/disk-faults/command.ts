import { join } from "node:path";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { PLAIN_USAGE } from "../../framework/clusters/packaged-cluster.ts";
import { type Faults, FLAG, inScratchDirectory, runCheck, TEXT, whole } from "../../framework/long-check.ts";
import { Bench } from "./bench.ts";
import { DAMAGE_FAULTS } from "./damage-faults.ts";
import { FAILING_FAULTS } from "./failing-faults.ts";
import { Deviation, type Fault } from "./fault.ts";
import { FULL_FAULTS } from "./full-faults.ts";
import { LOST_FAULTS } from "./lost-faults.ts";

const FAULTS: readonly Fault[] = [...LOST_FAULTS, ...DAMAGE_FAULTS, ...FAILING_FAULTS, ...FULL_FAULTS];

const USAGE = `npm run check -- disk-faults [--seed S] [--only WORDS] [--keep] [--list]

Three real daemons run under writes. The check causes one fault of storage after another at one of them,
starts that node, and compares what it does with what kvd promises. --only selects the faults whose names
contain the words. The seed decides keys, members and places; timing is real.

${PLAIN_USAGE}`;

async function runAll(
  faults: readonly Fault[],
  seed: number,
  directory: string,
  isPlain: boolean,
): Promise<Faults> {
  const random = new SeededRandom(seed);
  const deviations: string[] = [];
  let bench = await Bench.open(join(directory, "0"), random, isPlain);
  console.log(`seed ${seed}, ${faults.length} faults, three nodes in ${directory}`);
  try {
    for (const { name, promised, run } of faults) {
      const startMs = performance.now();
      let seen: string;
      let isRight = true;
      try {
        seen = await run(bench);
      } catch (error) {
        isRight = false;
        seen = error instanceof Deviation ? error.message : String((error as Error).stack ?? error);
      }
      const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
      console.log(
        `${isRight ? "ok   " : "WRONG"} ${name}\n      promised: ${promised}\n      seen:     ${seen} (${seconds} s)\n      calls:    ${bench.calls.take()}`,
      );
      if (isRight) continue;
      deviations.push(`${name} (seed ${seed})`);
      await bench.close();
      bench = await Bench.open(join(directory, String(deviations.length)), random, isPlain);
    }
    deviations.push(...(await bench.finish()));
  } finally {
    await bench.close();
  }
  if (deviations.length === 0) console.log("all as promised");
  return deviations;
}

const options = { plain: FLAG, seed: whole(process.pid, 0), only: TEXT, keep: FLAG, list: FLAG };
await runCheck({ usage: USAGE, options }, ({ seed, only = "", keep, list, plain }) => {
  const faults = FAULTS.filter(({ name }) => name.includes(only));
  if (!list)
    return inScratchDirectory({ name: "disk-faults", keep }, (directory) =>
      runAll(faults, seed, directory, plain),
    );
  for (const { name, promised } of faults) console.log(`${name}: ${promised}`);
  return [];
});
