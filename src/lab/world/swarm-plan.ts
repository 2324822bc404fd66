import { ELECTION_TIMEOUT_MS, ELECTION_TIMEOUT_MS_MIN } from "../../core/base/limits.ts";
import { type NodeOptions, WASTE, type WasteBounds } from "../../node/runtime/base/node-options.ts";
import { SIZES, type Sizes } from "../../node/storage/sizes.ts";
import { CHANGE_KINDS, COMMONNESS } from "../workload/drawn-change.ts";
import type { Workload } from "../workload/workload.ts";
import type { DiskPace } from "./member-disk.ts";
import type { SeededRandom } from "./seeded-random.ts";
import type { NetworkConditions } from "./simulated-network.ts";

/** Faults that last for the whole run. */
export const CONDITIONS = [
  "loss", // datagrams are lost
  "duplicate", // datagrams arrive twice
  "garble", // a bit of a datagram flips
  "straggle", // datagrams arrive out of order
  "drift", // monotonic clocks run fast or slow
] as const;

/** Network faults. */
export const NETWORK_FAULTS = [
  "partition", // two sides, nothing passes
  "one-way", // two sides, one of them is not heard
  "isolate-leader", // the leader is cut off, by itself or with some of the clients
  "strand-leader", // the leader is cut off, but late answers keep reaching it, and clients read there
  "reject-leader", // a firewall refuses the members' packets to the leader, as if its process were dead
  "bridge", // two sides, and one member that reaches both
  "cut-clients", // each client cannot reach one of the members
  "slow-path", // one direction of one path takes up to two seconds longer
  "clog", // one direction of one path holds everything back, then delivers all of it at once
  "flap", // one path goes down and up repeatedly
] as const;
export type NetworkFault = (typeof NETWORK_FAULTS)[number];

/** Disk faults. */
export const DISK_FAULTS = [
  "slow-disk", // commits take up to a third of a second
  "stuck-disk", // commits take seconds, but not long enough to time out
  "hanging-disk", // commits take longer than any process waits for its disk
  "failing-write", // a commit fails
  "full-disk", // other processes use all or most of the free space for a while
  "damage", // a bit flips in an entry of the log
  "damage-state", // a bit flips in a key or a value of a state or a snapshot
  "flipped-bit", // a bit flips anywhere in the log or its journal
  "misdirected-write", // a write to the journal lands at the wrong offset
  "torn-rows", // the power fails while entries are being written
  "power-cut", // a machine loses what it has not synced, perhaps again while it recovers
  "blackout", // the power fails at all machines at once
  "last-holder", // a member of a bare quorum loses what only that quorum holds; the rest of it is cut off
  "old-copy", // a disk is replaced with an older copy
  "wiped-disk", // a member's disk is replaced with an empty one
] as const;
export type DiskFault = (typeof DISK_FAULTS)[number];

/** Faults that keep requests open under one leader. */
const MESSAGE_FAULTS = [
  "lost-messages", // one type of message between members is lost, while heartbeats pass
  "restart-in-flight", // a follower is restarted while its requests are open, and then makes similar ones
] as const;

/** Every fault that can be injected. */
export const FAULTS = [
  ...CONDITIONS,
  ...NETWORK_FAULTS,
  ...DISK_FAULTS,
  ...MESSAGE_FAULTS,
  "kill", // a member's process is killed
  "kill-leader", // the leader's process is killed
  "kill-majority", // the processes of a bare majority are killed at once
  "kill-all", // the processes of all members are killed at once
  "absence", // a member is killed, and stays away until the others have dropped the log that it lacks
  "restart-storm", // a member is killed repeatedly, soon after each start
  "crash-point", // a process is killed at a named point of its own code
  "stop", // a process is asked to shut down
  "pause", // a process is paused while its clocks keep running
  "pause-leader", // the leader's process is paused
  "suspend", // a machine is suspended, its monotonic clock with it
  "leap", // a machine is suspended, and its monotonic clock jumps even further
  "silent-acceptor", // everything that a member's acceptor sends is lost, and nothing else
  "pause-client", // a client process is paused
  "kill-client", // a client process is killed, and another started
  "new-port", // a NAT gives the sockets of a client other ports
  "wall-jump", // a wall clock jumps, by a minute up to years
  "hand-over", // an operator asks the leader to transfer leadership
  "change-members", // a node joins, a learner is promoted, or a member is removed
] as const;
export type Fault = (typeof FAULTS)[number];
/** Intermittent faults. */
export type Incident = Exclude<Fault, (typeof CONDITIONS)[number]>;

/** The minimum number of incident types per seed, because not every type can occur in every run. */
const INCIDENTS_MIN = 5;
/** Encryption slows a run down, so most seeds disable it. */
const ENCRYPTED_CHANCE = 0.25;
/** The fraction of seeds that may draw `garble`. Above the transport, it looks like any other loss. */
const GARBLE_CHANCE = 0.25;
/** Faults that require at least two members. */
const NEED_TWO: ReadonlySet<Fault> = new Set<Fault>([
  "isolate-leader",
  "strand-leader",
  "reject-leader",
  "bridge",
  "silent-acceptor",
  "hand-over",
  "change-members",
]);
/** Faults that need two other members, because a smaller cluster cannot restore the lost data. */
const NEED_THREE: ReadonlySet<Fault> = new Set<Fault>([
  "damage",
  "damage-state",
  "flipped-bit",
  "misdirected-write",
  "last-holder",
  "old-copy",
  "wiped-disk",
]);
/** Faults that may end a member permanently. No other fault can hit that member afterwards, so most seeds have none. */
export const FINAL: ReadonlySet<Fault> = new Set<Fault>([
  "old-copy",
  "wiped-disk",
  "flipped-bit",
  "misdirected-write",
]);
const FINAL_CHANCE = 0.3;
/** The fraction of seeds with membership changes. */
const CHANGE_CHANCE = 0.25;
const JOINERS_MAX = 3;
/** The fraction of seeds in which clients occasionally go idle. */
const SILENCES_CHANCE = 0.3;
/** The fraction of the other seeds that have gateways. Their watches and leases would keep a cluster from quiescing. */
const GATEWAYS_CHANCE = 0.5;
/** The fraction of encrypted seeds whose cluster version is raised late. That upgrade binds requests to principals. */
const LATE_UPGRADE_CHANCE = 0.7;
/** The time of that upgrade, as a fraction of the fault period. */
const UPGRADE_PARTS = [0.15, 0.25, 0.4];

/** The size of a run, and the minimum coverage for it to be meaningful. */
export interface RunSize {
  /** How long faults last, in virtual time. */
  readonly faultsForMs: number;
  /** The minimum length of the whole run, in virtual time. */
  readonly virtualMsMin: number;
  /** The clients continue after the faults until this many requests have been answered. */
  readonly answersMin: number;
  /** The minimum number of fault types that must actually occur. */
  readonly faultKindsMin: number;
}

/** The size of a seed's full run. */
export const FULL_RUN: RunSize = {
  // Recovery, the expiry of all TTLs, and convergence take about twelve more seconds.
  faultsForMs: 48_000,
  virtualMsMin: 60_000,
  answersMin: 1000,
  faultKindsMin: 3,
};

/** The configuration of one seed. Times are in virtual ms. */
export interface SwarmPlan {
  readonly members: number;
  /** The number of members, counted from the end, that start as learners. */
  readonly learners: number;
  /** Nodes that are not members at first, and may join. */
  readonly joiners: number;
  readonly isOneHost: boolean;
  /** Whether packets are encrypted. */
  readonly transport: "packets" | "encrypted";
  readonly workload: Workload;
  readonly weather: NetworkConditions;
  readonly pace: DiskPace;
  readonly sizes: Sizes;
  readonly faults: readonly Fault[];
  /** The relative weight of each incident. */
  readonly weights: Readonly<Partial<Record<Incident, number>>>;
  /** The mean time between incidents. */
  readonly faultEveryMs: number;
  /** The maximum duration of a single fault. */
  readonly faultMsMax: number;
  /** Incidents occur for `spellMs`, then pause for `calmMs`, repeatedly. */
  readonly spellMs: number;
  readonly calmMs: number;
  readonly faultsForMs: number;
  /** The rates of the members' monotonic clocks, followed by those of the nodes that may join. */
  readonly clockRates: readonly number[];
  /** The `election_timeout` setting of the same nodes. */
  readonly electionTimeoutsMs: readonly number[];
  /** The number of log slots that a member retains for lagging peers. */
  readonly tailSlots: number;
  /** The number of slots between a member's snapshots. */
  readonly snapshotSlots: number;
  /** The thresholds at which a member defragments its files. */
  readonly waste: WasteBounds;
  /** Each member's `disk.reserve`, if it is not the default. */
  readonly reserveBytes?: number | undefined;
  /** Slots above its watermark that a member keeps in memory, and that a candidate recovers at once. */
  readonly windowSlots: number;
  /** See `NodeOptions`. */
  readonly sharedVoteDelayMs: number | undefined;
  /** Whether an operator toggles the leader lease. */
  readonly hasLeases: boolean;
  /** Whether clients occasionally go idle until the cluster quiesces. */
  readonly hasSilences: boolean;
  /** Whether each member has a gateway, and clients also use the HTTP and etcd APIs. */
  readonly hasGateways: boolean;
  /** Until this time the members act as the oldest release; then all restart as the current one. Usually 0. */
  readonly upgradeAtMs: number;
  /** Only in a plan that a test has written. */
  readonly script?: Script;
}

/** Takes the place of chance, so that a run reaches its case whatever its seed and timing. */
export interface Script {
  /** The only incidents. Each is repeated until the trace has counted `until`, or by default the fault. */
  readonly incidents: readonly { readonly atMs: number; readonly fault: Incident; readonly until?: string }[];
  /** Whether a member of the bare majority crashes too, once the faults have ended. */
  readonly crashesSurvivor?: true;
  /** Whether watchers keep moving to new ports until a node has closed a link because of its age. */
  readonly roamsUntilLinkAges?: true;
}

export type Keeping = Pick<
  NodeOptions,
  "tail" | "snapshotPeriod" | "windowSlots" | "waste" | "sharedVoteDelayMs"
> &
  Partial<Pick<NodeOptions, "space">>;

/** The node options that a seed varies. */
export function keepingOf({
  tailSlots,
  snapshotSlots,
  windowSlots,
  waste,
  sharedVoteDelayMs,
  reserveBytes,
}: SwarmPlan): Keeping {
  const bytes = Number.POSITIVE_INFINITY;
  return {
    tail: { slots: tailSlots, bytes },
    snapshotPeriod: { slots: snapshotSlots, bytes },
    windowSlots,
    waste,
    sharedVoteDelayMs,
    space: { reserveBytes, quotaBytes: undefined },
  };
}

/** Faults that stop a monotonic clock or make it jump, so that leases cannot rely on it. */
const CLOCKS_WRONG: readonly Fault[] = ["suspend", "leap"];
const LEASE_DRIFT_MAX = 0.005;
/** All members of a seed draw their settings from one of these lists. Shorter settings cause more elections. */
const ELECTION_TIMEOUTS_MS = [
  [ELECTION_TIMEOUT_MS_MIN],
  [ELECTION_TIMEOUT_MS],
  [ELECTION_TIMEOUT_MS_MIN, ELECTION_TIMEOUT_MS, 1.5 * ELECTION_TIMEOUT_MS],
];

/** Generates a world with a random subset of faults, each at a random rate. */
export function drawPlan(
  random: SeededRandom,
  faultsForMs: number,
  without: readonly Fault[] = [],
): SwarmPlan {
  const members = random.pick([3, 3, 3, 3, 3, 3, 3, 5, 5, 5, 1, 2, 4, 6, 7]);
  const transport = random.isLucky(ENCRYPTED_CHANCE) ? "encrypted" : "packets";
  // All random draws happen before any fault is omitted, so that the rest of the plan is unchanged.
  const drawn = drawFaults(random, members, transport);
  // Followers count votes only in small clusters, so those always get the faults that test it.
  const added = members === 2 || members === 3 ? MESSAGE_FAULTS : [];
  const faults = [...drawn, ...added].filter((fault) => !without.includes(fault));
  const drawCount = (limit: number): number => (drawn.includes("change-members") ? random.below(limit) : 0);
  const unlessFixed = (count: number): number => (faults.includes("change-members") ? count : 0);
  const learners = unlessFixed(drawCount(Math.min(4, members - 1)));
  // The last drift is far beyond what leases allow. Everything except leases must withstand it.
  const driftMax = random.pick([0.0001, 0.005, 0.05, 0.4]);
  const areClocksTrue = !CLOCKS_WRONG.some((fault) => faults.includes(fault));
  const drawRates = (count: number): readonly number[] => {
    const rates = Array.from({ length: count }, () => 1 + (2 * random.fraction() - 1) * driftMax);
    return rates.map((rate) => (faults.includes("drift") ? rate : 1));
  };
  const rates = drawRates(members);
  const plan: Omit<
    SwarmPlan,
    "joiners" | "clockRates" | "electionTimeoutsMs" | "upgradeAtMs" | "waste" | "hasGateways"
  > = {
    members,
    learners,
    isOneHost: random.isLucky(0.5),
    transport,
    workload: drawWorkload(random, transport),
    weather: drawWeather(random, faults),
    pace: random.pick<DiskPace>([
      [0.02, 0.2],
      [0.1, 2],
      [1, 20],
      [5, 60],
    ]),
    sizes: drawSizes(random),
    faults,
    weights: Object.fromEntries([
      ...drawn.filter(isIncident).map((fault) => [fault, random.pick([1, 1, 2, 5])]),
      ...added.map((fault) => [fault, 1]),
    ]),
    faultEveryMs: random.pick([500, 1000, 2000, 4000]),
    faultMsMax: random.pick([300, 1000, 3000]),
    spellMs: random.pick([2000, 5000, 10_000]),
    calmMs: random.pick([1000, 2000, 4000]),
    faultsForMs,
    tailSlots: random.pick([5, 50, 50, 10_000]),
    snapshotSlots: random.pick([100, 400, 100_000]),
    windowSlots: random.pick([1, 4, 16, 256]),
    // Only a degraded disk stops the sharing of votes, because safety must not depend on when it pays.
    sharedVoteDelayMs: 100,
    hasLeases: areClocksTrue && (!faults.includes("drift") || driftMax <= LEASE_DRIFT_MAX),
    hasSilences: random.isLucky(SILENCES_CHANCE),
  };
  const clockRates = [...rates, ...drawRates(drawCount(JOINERS_MAX + 1))];
  const joiners = unlessFixed(clockRates.length - members);
  const timeoutsMs = random.pick(ELECTION_TIMEOUTS_MS);
  const electionTimeoutsMs = clockRates.map(() => random.pick(timeoutsMs));
  const isLate = transport === "encrypted" && members > 1 && random.isLucky(LATE_UPGRADE_CHANCE);
  const upgradeAtMs = isLate ? faultsForMs * random.pick(UPGRADE_PARTS) : 0;
  const eager = plan.isOneHost ? { bytesMin: 0, afterMs: 0 } : { bytesMin: 100_000, afterMs: 2000 };
  const waste = plan.calmMs === 2000 ? eager : WASTE;
  const hasGateways = !plan.hasSilences && random.isLucky(GATEWAYS_CHANCE);
  return { ...plan, joiners, clockRates, electionTimeoutsMs, upgradeAtMs, waste, hasGateways };
}

export function isIncident(fault: Fault): fault is Incident {
  return !(CONDITIONS as readonly Fault[]).includes(fault);
}

function drawFaults(
  random: SeededRandom,
  members: number,
  transport: SwarmPlan["transport"],
): readonly Fault[] {
  const mayGarble = random.isLucky(GARBLE_CHANCE);
  const possible = FAULTS.filter(
    (fault) =>
      !(MESSAGE_FAULTS as readonly Fault[]).includes(fault) &&
      (fault !== "garble" || mayGarble) &&
      (members > 1 || !NEED_TWO.has(fault)) &&
      (members > 2 || (!NEED_THREE.has(fault) && fault !== "absence")),
  );
  const share = random.pick([0.15, 0.3, 0.5, 0.8]);
  const chanceOf = (fault: Fault): number => {
    if (fault === "change-members") return CHANGE_CHANCE;
    return FINAL.has(fault) ? share * FINAL_CHANCE : share;
  };
  const drawn = new Set(possible.filter((fault) => random.isLucky(chanceOf(fault))));
  // After members are removed, a remaining one may hold the only copy of a value.
  const changesMembers = drawn.has("change-members");
  if (changesMembers) for (const fault of NEED_THREE) drawn.delete(fault);
  const canBeAdded = (fault: Fault): boolean =>
    fault !== "change-members" && !FINAL.has(fault) && !(changesMembers && NEED_THREE.has(fault));
  const rest = possible.filter((fault) => isIncident(fault) && canBeAdded(fault) && !drawn.has(fault));
  for (let count = [...drawn].filter(isIncident).length; count < INCIDENTS_MIN; count++) {
    const [fault] = rest.splice(random.below(rest.length), 1);
    if (fault !== undefined) drawn.add(fault);
  }
  // Few worlds enable leases or address roaming, so those that do always get the fault that tests the feature.
  if (members > 2 && !CLOCKS_WRONG.some((fault) => drawn.has(fault)))
    drawn.add("strand-leader").add("reject-leader");
  if (transport === "encrypted") drawn.add("new-port");
  return FAULTS.filter((fault) => drawn.has(fault));
}

/** Small enough that a one-minute run fills the journal, splits flushes, and produces multi-chunk snapshots. */
export function drawSizes(random: SeededRandom): Sizes {
  const ringSectors = random.pick([16, 32, 256, 1024]);
  const piecePagesMin = random.pick([1, 1, 4, 64]);
  return {
    ringSectors,
    commitSectorsMax: Math.min(ringSectors, random.pick([8, 32, 256])),
    piecePagesMin,
    piecePagesMax: 2 * piecePagesMin,
    smallRowsMax: random.pick([16, SIZES.smallRowsMax]),
    stepRows: random.pick([2, 16, SIZES.stepRows]),
    trimRowsMin: random.pick([2, SIZES.trimRowsMin]),
    chunkBytes: random.pick([8192, 32_768, SIZES.chunkBytes]),
    buildChunks: 2,
  };
}

function drawWorkload(random: SeededRandom, transport: SwarmPlan["transport"]): Workload {
  const hotKeys = random.pick([0, 0, 1, 3]);
  const drawn = {
    clients: random.between(1, 3),
    workersPerClient: random.pick([1, 2, 4, 6]),
    ratePerSecond: random.pick([20, 25, 30]),
    readShare: random.pick([0.3, 0.5, 0.5, 0.7]),
    hotKeys,
    watchers: random.pick([transport === "encrypted" ? 1 : 0, 1, 1, 3]),
    mixedChance: random.pick([0.1, 0.3, 0.6]),
    mix: drawMix(random),
    hotShare: hotKeys === 0 ? 0 : random.pick([0.2, 0.5, 0.9]),
    largeChance: random.pick([0, 0, 0, 0.002]),
    burstChance: random.pick([0, 0.1, 0.5]),
    impatientChance: random.pick([0, 0.05, 0.2]),
  };
  return { ...drawn, hasLargeDeletes: drawn.mix["clear-range"] > COMMONNESS["clear-range"] };
}

/** Some seeds heavily favor certain operations. */
function drawMix(random: SeededRandom): Workload["mix"] {
  const drawn = CHANGE_KINDS.map((kind) => [kind, COMMONNESS[kind] * random.pick([0.3, 1, 1, 3])] as const);
  return Object.fromEntries(drawn) as Workload["mix"];
}

function drawWeather(random: SeededRandom, faults: readonly Fault[]): NetworkConditions {
  const max = random.pick([0.3, 0.3, 1, 5, 20]);
  const chance = (fault: Fault, ...chances: readonly number[]): number => {
    const drawn = random.pick(chances);
    return faults.includes(fault) ? drawn : 0;
  };
  return {
    lossChance: chance("loss", 0.005, 0.02, 0.1),
    duplicateChance: chance("duplicate", 0.02, 0.2),
    garbleChance: chance("garble", 0.001, 0.02),
    delayMs: [0.05, max],
    straggleChance: chance("straggle", 0.01, 0.05, 0.2),
    straggleMsMax: random.pick([50, 500, 3000]),
  };
}
