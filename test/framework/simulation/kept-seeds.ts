import { drawShardPlan } from "../../../src/lab/shards/plan.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { drawPlan, FULL_RUN, type SwarmPlan } from "../../../src/lab/world/swarm-plan.ts";
import type { RUNS } from "./swarm-run.ts";

/** A seed that the tests run for a case that the first seeds may lack. A bug that it once found needs its own test too. */
export interface KeptSeed {
  readonly seed: number;
  readonly run: keyof typeof RUNS;
  readonly about: string;
  /** The run must count each of these. */
  readonly reaches: readonly string[];
  /** What the case needs of the seed's world, besides the faults in `reaches`. */
  readonly needs?: (plan: SwarmPlan) => boolean;
  /** Overrides `MEMBERS_MAX`. */
  readonly membersMax?: number;
}

export const ADVICE = "the seed reaches its case; if not, `npm run check -- seeds` replaces it";

/** Larger clusters take several times as long. */
const MEMBERS_MAX = 3;

export const KEPT_SEEDS: readonly KeptSeed[] = [
  {
    seed: 17,
    run: "swarm",
    about: "bits flip in the log, and the power fails during a write",
    reaches: ["fault:flipped-bit", "fault:torn-rows"],
  },
  {
    seed: 591,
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
    seed: 159,
    run: "swarm",
    about: "an encrypted link reaches its greatest age while watches move to new ports",
    reaches: ["situation:link-aged-while-roaming"],
    needs: ({ transport }) => transport === "encrypted",
  },
  {
    seed: 54,
    run: "swarm",
    about: "a request is repeated across the rise of the cluster version that binds it to its principal",
    reaches: ["situation:repeat-across-upgrade", "situation:upgrade-finished"],
    needs: ({ upgradeAtMs }) => upgradeAtMs > 0,
  },
  {
    seed: 193,
    run: "swarm",
    about: "a member of the bare majority is still recovering from a crash",
    reaches: ["situation:bare-majority-starting", "storage:rollback"],
    membersMax: 6,
  },
  {
    seed: 53,
    run: "storage-trial",
    about: "a damaged key sends the write of another key astray",
    reaches: ["situation:stray-write"],
  },
  {
    seed: 7,
    run: "shard-swarm",
    about: "shards move and a node stays away for long",
    reaches: ["move:adopted", "fault:absence"],
  },
  {
    seed: 22,
    run: "shard-swarm",
    about: "shards move and a state is damaged",
    reaches: ["move:adopted", "fault:damage-state"],
  },
];

/** Whether the seed's world allows the case. This takes no run, so a search can skip most seeds. */
export function isPossible({ seed, run, reaches, needs, membersMax = MEMBERS_MAX }: KeptSeed): boolean {
  if (run === "storage-trial") return true;
  const draw = run === "swarm" ? drawPlan : drawShardPlan;
  const plan = draw(new SeededRandom(seed).fork(), FULL_RUN.faultsForMs);
  const faults = new Set(plan.faults.map((fault) => `fault:${fault}`));
  const hasFaults = reaches.every((name) => !name.startsWith("fault:") || faults.has(name));
  return plan.members <= membersMax && hasFaults && (needs?.(plan) ?? true);
}

/** The parts of its case that a seed lacks, given the counts of its run. */
export function missedBy(kept: KeptSeed, counts: ReadonlyMap<string, number>): readonly string[] {
  return [...(isPossible(kept) ? [] : ["its world"]), ...kept.reaches.filter((name) => !counts.has(name))];
}
