import t from "tap";
import { JOURNAL_FAULTS } from "../../src/lab/world/disk-damage.ts";
import { STORAGE_PATHS } from "../../src/node/storage/sizes.ts";
import { runStorageTrial } from "../framework/simulation/swarm-run.ts";

/** `SEEDS=from..to`, both included. */
const { SEEDS = "1..50" } = process.env;
const [FROM, TO = FROM] = SEEDS.split("..").map(Number) as [number, number?];

t.setTimeout(120_000 + 1000 * (TO - FROM));

t.test(`a storage keeps its promises through crashes and damage (seeds ${SEEDS})`, async (t) => {
  const missing = new Set([...STORAGE_PATHS.map((path) => `storage:${path}`), ...JOURNAL_FAULTS]);
  for (let seed = FROM; seed <= TO; seed++) {
    const { counts, failure } = await runStorageTrial(seed);
    t.equal(failure, undefined, `seed ${seed}`);
    for (const name of counts.keys()) missing.delete(name);
  }
  if (process.env["SEEDS"] !== undefined) return;
  t.same([...missing], ["storage:snapshot-without-room"], "it takes every path that needs no full disk");
});

t.test("a seed repeats its trial", async (t) => {
  t.same(await runStorageTrial(5), await runStorageTrial(5));
});
