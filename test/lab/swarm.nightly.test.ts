import t from "tap";
import { STORAGE_PATHS } from "../../src/node/storage/sizes.ts";
import { KEPT_SEEDS, reachCase } from "../framework/simulation/kept-seeds.ts";
import { runSeed } from "../framework/simulation/swarm-run.ts";

/**
 * These need a damaged state, a snapshot on a full disk, a large old value, or a flush in the last moment of a defragmentation, so a few
 * clusters may miss them. The storage trial demands all but the full disk.
 */
const RARE_PATHS = /^state-from-|^snapshot-without-room$|^large-row-deferred$|^flush-held$/;

const occurred = new Set<string>();

t.setTimeout(0);

t.test("the first seeds pass, and so does a seed for each kept case", async (t) => {
  for (const one of [1, 2, 3, 4, 5, 6, ...KEPT_SEEDS]) {
    const { failure, counts } = await (typeof one === "number"
      ? runSeed(one)
      : reachCase(one, (line) => t.comment(line)));
    t.equal(failure, undefined, failure ?? "clean");
    if (typeof one === "number" || one.run === "swarm") for (const name of counts.keys()) occurred.add(name);
  }
});

t.test("together the seeds take the paths of the storage, and meet the faults of disks", async (t) => {
  const faults = ["power-cut", "blackout", "torn-rows", "full-disk", "slow-disk", "damage", "flipped-bit"];
  const expected = [
    ...STORAGE_PATHS.filter((path) => !RARE_PATHS.test(path)).map((path) => `storage:${path}`),
    ...faults.map((fault) => `fault:${fault}`),
    ...["message:accept", "message:promise", "request:mutate", "reply:result"],
  ];
  t.same(
    expected.filter((name) => !occurred.has(name)),
    [],
    "if one is missing, add it to a case in test/framework/simulation/kept-seeds.ts, and run `npm run check -- seeds`",
  );
});
