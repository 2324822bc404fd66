import t from "tap";
import { STORAGE_PATHS } from "../../src/node/storage/sizes.ts";
import { KEPT_SEEDS, reachCase } from "../framework/simulation/kept-seeds.ts";
import { runSeed } from "../framework/simulation/swarm-run.ts";

/** SEEDS=a..b runs those instead. */
const ASKED = process.env["SEEDS"];
const [FIRST, LAST] = (ASKED ?? "1..6").split("..").map(Number) as [number, number];
/**
 * These need a damaged state, a snapshot on a full disk, a large old value, or a flush in the last moment of a defragmentation, so a few
 * clusters may miss them. The storage trial demands all but the full disk.
 */
const RARE_PATHS = /^state-from-|^snapshot-without-room$|^large-row-deferred$|^flush-held$/;

const seeds = Array.from({ length: 1 + LAST - FIRST }, (_, index) => FIRST + index);
const kept = ASKED === undefined ? KEPT_SEEDS.filter(({ run }) => run !== "shard-swarm") : [];
const occurred = new Set<string>();

// A search for a case takes many runs. The runner still ends a file that falls silent.
t.setTimeout(0);

for (const seed of seeds) {
  t.test(`seed ${seed}: nothing acknowledged is lost, and the cluster recovers`, async (t) => {
    const { failure, virtualMs, answered, counts } = await runSeed(seed);
    t.equal(failure, undefined, failure ?? "clean");
    t.ok(virtualMs >= 60_000 && answered >= 1000, `${virtualMs} ms, ${answered} answers`);
    for (const name of counts.keys()) occurred.add(name);
  });
}

for (const one of kept) {
  t.test(`the invariants hold when ${one.about}`, async (t) => {
    const { failure, counts } = await reachCase(one, (line) => t.comment(line));
    t.equal(failure, undefined, failure ?? "clean");
    if (one.run === "swarm") for (const name of counts.keys()) occurred.add(name);
  });
}

if (ASKED === undefined)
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
