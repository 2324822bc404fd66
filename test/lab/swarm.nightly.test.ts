import t from "tap";
import { STORAGE_PATHS } from "../../src/node/storage/sizes.ts";
import { runScripted, SCRIPTED_CASES } from "../framework/simulation/scripted-plans.ts";
import { runSeed } from "../framework/simulation/swarm-run.ts";

/**
 * These need a damaged state, a snapshot on a full disk, a large old value, or a flush in the last moment of a defragmentation, so a few
 * clusters may miss them. The storage trial demands all but the full disk.
 */
const RARE_PATHS = /^state-from-|^snapshot-without-room$|^large-row-deferred$|^flush-held$/;

const SEEDS = { min: 6, max: 60 };

const occurred = new Set<string>();

t.setTimeout(0);

t.test("each scripted case is reached with another seed too", async (t) => {
  for (const scripted of SCRIPTED_CASES) {
    const { failure, missed, counts } = await runScripted(scripted, 2);
    t.equal(failure, undefined, failure ?? "clean");
    t.same(missed, [], scripted.about);
    for (const name of counts.keys()) occurred.add(name);
  }
});

t.test("random seeds take the paths of the storage, and meet the faults of disks", async (t) => {
  const faults = ["power-cut", "blackout", "torn-rows", "full-disk", "slow-disk", "damage", "flipped-bit"];
  const expected = [
    ...STORAGE_PATHS.filter((path) => !RARE_PATHS.test(path)).map((path) => `storage:${path}`),
    ...faults.map((fault) => `fault:${fault}`),
    ...["message:accept", "message:promise", "request:mutate", "reply:result"],
  ];
  const missing = () => expected.filter((name) => !occurred.has(name));
  for (let seed = 1; seed <= SEEDS.min || (seed <= SEEDS.max && missing().length > 0); seed++) {
    const { failure, counts } = await runSeed(seed);
    t.equal(failure, undefined, failure ?? `seed ${seed}`);
    for (const name of counts.keys()) occurred.add(name);
  }
  t.same(missing(), []);
});
