import { drawShardPlan } from "../../../src/lab/shards/plan.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { drawPlan, FULL_RUN, type SwarmPlan } from "../../../src/lab/world/swarm-plan.ts";
import { RUNS } from "./swarm-run.ts";

/** A seed that the tests run for a case that the first seeds may lack. A bug that it once found needs its own test too. */
export interface KeptSeed {
  readonly seed: number;
  readonly run: keyof typeof RUNS;
  readonly about: string;
  /** The run must count each of these. */
  readonly reaches: readonly string[];
  /** What the case needs of the seed's world, besides the faults in `reaches`. */
  readonly needs?: (plan: SwarmPlan) => boolean;
}

/** The tests run the lower ones anyway. */
const FIRST_SEED = 7;
const LAST_SEED = 100_000;
const RUNS_MAX = 200;

/** Several cases may keep the same seed. */
const RESULTS = new Map<string, ReturnType<(typeof RUNS)[keyof typeof RUNS]>>();

/** Larger clusters take several times as long. */
const MEMBERS_MAX = 3;

export const KEPT_SEEDS: readonly KeptSeed[] = [
  {
    seed: 66,
    run: "swarm",
    about: "bits flip in the log, and the power fails during a write",
    reaches: ["fault:flipped-bit", "fault:torn-rows"],
  },
  {
    seed: 384,
    run: "swarm",
    about: "large values meet a damaged entry and a blackout",
    reaches: ["fault:damage", "fault:blackout", "situation:large-value"],
    needs: ({ workload }) => workload.largeChance > 0,
  },
  {
    seed: 339,
    run: "swarm",
    about: "members change over real packets",
    reaches: ["fault:change-members", "situation:packets-joined"],
    needs: ({ transport, joiners }) => transport === "packets" && joiners > 0,
  },
  {
    seed: 76,
    run: "swarm",
    about: "an encrypted link reaches its greatest age while watches move to new ports",
    reaches: ["situation:link-aged-while-roaming"],
    needs: ({ transport }) => transport === "encrypted",
  },
  {
    seed: 54,
    run: "swarm",
    about: "an upgrade is finished under load",
    reaches: ["situation:upgrade-finished"],
    needs: ({ upgradeAtMs }) => upgradeAtMs > 0,
  },
  {
    seed: 72,
    run: "swarm",
    about: "a member of the bare majority is still recovering from a crash",
    reaches: ["situation:bare-majority-starting"],
  },
  {
    seed: 53,
    run: "storage-trial",
    about: "a damaged key sends the write of another key astray",
    reaches: ["situation:stray-write"],
  },
  {
    seed: 29,
    run: "shard-swarm",
    about: "shards move and a node stays away for long",
    reaches: ["move:adopted", "fault:absence"],
  },
  {
    seed: 27,
    run: "shard-swarm",
    about: "shards move and a state is damaged",
    reaches: ["move:adopted", "fault:damage-state"],
  },
];

/** Whether the seed's world allows the case. This takes no run, so a search can skip most seeds. */
function isPossible({ seed, run, reaches, needs }: KeptSeed): boolean {
  if (run === "storage-trial") return true;
  const draw = run === "swarm" ? drawPlan : drawShardPlan;
  const plan = draw(new SeededRandom(seed).fork(), FULL_RUN.faultsForMs);
  const faults = new Set(plan.faults.map((fault) => `fault:${fault}`));
  const hasFaults = reaches.every((name) => !name.startsWith("fault:") || faults.has(name));
  return plan.members <= MEMBERS_MAX && hasFaults && (needs?.(plan) ?? true);
}

/** The seeds that are worth a run, the kept one first. */
function* candidatesFor(kept: KeptSeed): Generator<number> {
  if (isPossible(kept)) yield kept.seed;
  for (let seed = FIRST_SEED; seed <= LAST_SEED; seed++)
    if (seed !== kept.seed && isPossible({ ...kept, seed })) yield seed;
}

/**
 * Returns the first run that reaches the case or fails. Even the length of an error message can change the course of a run,
 * so if the kept seed misses its case, other seeds are tried. Throws if none reaches it.
 */
export async function reachCase(kept: KeptSeed, log: (line: string) => void) {
  let runs = 0;
  for (const seed of candidatesFor(kept)) {
    const result = await RESULTS.getOrInsertComputed(`${kept.run} ${seed}`, () => RUNS[kept.run](seed));
    const missed = kept.reaches.filter((name) => !result.counts.has(name));
    if (result.failure !== undefined || missed.length === 0) return { ...result, seed };
    log(`seed ${seed} does not reach ${missed.join(" or ")}`);
    if (++runs === RUNS_MAX) break;
  }
  throw new Error(`none of ${runs} runs has counted ${kept.reaches.join(" and ")}`);
}
