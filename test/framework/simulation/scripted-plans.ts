// Rare cases that a few random seeds may lack. Each has a complete plan, so a change to the code or to the random draws cannot
// make it miss its case. The tests check that by the counters in `reaches`.

import type { ShardPlan } from "../../../src/lab/shards/plan.ts";
import { simulateShards } from "../../../src/lab/shards/simulation.ts";
import { type SimulationResult, simulate } from "../../../src/lab/simulation.ts";
import { COMMONNESS } from "../../../src/lab/workload/drawn-change.ts";
import { CALM } from "../../../src/lab/world/simulated-network.ts";
import type { Script } from "../../../src/lab/world/swarm-plan.ts";
import { WASTE } from "../../../src/node/runtime/base/node-options.ts";
import { SIZES } from "../../../src/node/storage/sizes.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

export interface ScriptedCase {
  readonly about: string;
  readonly hasShards?: true;
  readonly script: Script;
  /** How its world differs from `BASE`. */
  readonly world?: Partial<ShardPlan>;
  /** The run must count each of these, besides the script's incidents. */
  readonly reaches: readonly string[];
}

const BASE: ShardPlan = {
  members: 3,
  learners: 0,
  joiners: 0,
  isOneHost: false,
  transport: "packets",
  workload: {
    clients: 2,
    workersPerClient: 2,
    ratePerSecond: 25,
    readShare: 0.5,
    hotKeys: 1,
    hotShare: 0.5,
    watchers: 1,
    mixedChance: 0.3,
    mix: COMMONNESS,
    hasLargeDeletes: false,
    largeChance: 0,
    burstChance: 0.1,
    impatientChance: 0.05,
  },
  weather: CALM,
  pace: [0.1, 2],
  sizes: {
    ...SIZES,
    ringSectors: 256,
    commitSectorsMax: 32,
    piecePagesMin: 1,
    piecePagesMax: 2,
    chunkBytes: 8192,
  },
  faults: [],
  weights: {},
  faultEveryMs: 1000,
  faultMsMax: 1000,
  spellMs: 5000,
  calmMs: 1000,
  faultsForMs: 15_000,
  clockRates: [1, 1, 1, 1, 1],
  electionTimeoutsMs: [],
  tailSlots: 50,
  snapshotSlots: 100,
  waste: WASTE,
  windowSlots: 16,
  sharedVoteDelayMs: 100,
  hasLeases: false,
  hasSilences: false,
  hasGateways: false,
  upgradeAtMs: 0,
  groupsMax: 3,
  orderEveryMs: 400,
  strikeChance: 0,
  hasBallast: false,
  busyMs: 6000,
  quietMs: 0,
  hasRootOutage: false,
  hasBackup: false,
  rareEvents: [],
};

export const SCRIPTED_CASES: readonly ScriptedCase[] = [
  {
    about: "the power fails during a write, and bits flip in the log",
    script: {
      incidents: [
        { atMs: 3000, fault: "torn-rows" },
        { atMs: 6000, fault: "flipped-bit" },
      ],
    },
    reaches: [],
  },
  {
    about: "large values meet a damaged entry and a blackout",
    script: {
      incidents: [
        { atMs: 5000, fault: "damage" },
        { atMs: 9000, fault: "blackout" },
      ],
    },
    world: { workload: { ...BASE.workload, largeChance: 0.15 } },
    reaches: ["situation:large-value"],
  },
  {
    about: "a node joins while the network joins packets",
    script: { incidents: [{ atMs: 3000, fault: "change-members", until: "change:joined" }] },
    world: { joiners: 2 },
    reaches: ["situation:packets-joined"],
  },
  {
    about: "an encrypted link reaches its greatest age while watches move to new ports",
    script: { incidents: [{ atMs: 3000, fault: "new-port" }], roamsUntilLinkAges: true },
    world: { transport: "encrypted", faultsForMs: 5000 },
    reaches: ["situation:link-aged-while-roaming"],
  },
  {
    about: "an upgrade is finished under load",
    script: { incidents: [] },
    world: { transport: "encrypted", upgradeAtMs: 3000 },
    reaches: ["situation:upgrade-finished"],
  },
  {
    about: "a member of the bare majority is still recovering from a crash",
    script: { incidents: [], crashesSurvivor: true },
    world: { faultsForMs: 5000 },
    reaches: ["situation:bare-majority-starting"],
  },
  {
    about: "shards move and a node stays away for long",
    hasShards: true,
    script: { incidents: [{ atMs: 4000, fault: "absence" }] },
    reaches: ["move:adopted"],
  },
  {
    about: "shards move and a state is damaged",
    hasShards: true,
    script: {
      incidents: [
        { atMs: 6000, fault: "damage-state" },
        { atMs: 7000, fault: "kill-all" },
      ],
    },
    reaches: ["move:adopted"],
  },
];

/** `missed` has the counters of the case that the run has not reached. */
export async function runScripted(
  { hasShards, script, world, reaches }: ScriptedCase,
  seed: number,
): Promise<SimulationResult & { readonly missed: readonly string[] }> {
  const plan = { ...BASE, ...world, script, faults: script.incidents.map(({ fault }) => fault) };
  const options = {
    seed,
    plan,
    faultsForMs: plan.faultsForMs,
    crypto: new SystemCrypto(),
    settle: settledPromises,
  };
  const result = await (hasShards ? simulateShards(options) : simulate(options));
  const expected = [...script.incidents.map(({ fault, until }) => until ?? `fault:${fault}`), ...reaches];
  return { ...result, missed: expected.filter((name) => !result.counts.has(name)) };
}
