import { Client } from "../../src/client/client.ts";
import { DISK_TIMEOUT_MS } from "../../src/core/base/limits.ts";
import { failureOfTrial } from "../../src/lab/bootstrap-trial.ts";
import { ServiceOracle } from "../../src/lab/oracles/service.ts";
import { demand } from "../../src/lab/oracles/violation.ts";
import { ShardedCluster } from "../../src/lab/shards/cluster.ts";
import { awaitMoves } from "../../src/lab/shards/recovery.ts";
import type { Member } from "../../src/lab/world/member.ts";
import type { MemberDisk } from "../../src/lab/world/member-disk.ts";
import type { SeededRun } from "../../src/lab/world/scheduler.ts";
import { SeededRandom } from "../../src/lab/world/seeded-random.ts";
import { CALM } from "../../src/lab/world/simulated-network.ts";
import { drawPlan, FAULTS } from "../../src/lab/world/swarm-plan.ts";
import { failureOf } from "../framework/simulation/slow-cluster.ts";

/** The reserve is 256 MiB. */
export const DISK_FAULTS = {
  "a nearly full disk": (disk) => disk.fill(200e6),
  "a disk with little of its reserve": (disk) => disk.fill(100e6),
  "an exhausted disk": (disk) => disk.fill(10e6),
  "a stalled disk": (disk) => disk.stall(),
  "a stalled log": (disk) => disk.stall("log"),
  "a stalled state": (disk) => disk.stall("state"),
} satisfies Record<string, (disk: MemberDisk) => void>;

const OUTAGE_MS_MAX = 5_000;
/** In virtual ms. A stalled state shows only at its next flush, and the shard groups balance their leaders every ten seconds. */
const PHASES = { bootstrap: 3_000, fault: 16_000, election: 6_000, healing: 30_000, call: 250 };
const CALL = { timeoutMs: 2_000 };
const PACE = [0.1, 1] as const;

/**
 * Fills and stalls the disks of a minority, always with the leader among them. Writes and reads must continue, no process may
 * end, and only eligible members may lead. Each member must recover automatically once its disk does. Seeds cycle through
 * three members, three with shards, and five.
 */
export class FitnessTrial {
  readonly #random: SeededRandom;
  readonly #cluster: ShardedCluster;
  readonly #client: Client;
  /** A key of each group, with the oracle for that group. */
  readonly #probes: ReadonlyMap<string, ServiceOracle>;

  constructor({ seed, ...run }: SeededRun) {
    const random = new SeededRandom(seed);
    const shape = { members: seed % 3 === 0 ? 5 : 3, learners: 0, joiners: 0, electionTimeoutsMs: [] };
    const plan = { ...drawPlan(random, 0, FAULTS), ...shape, weather: CALM, pace: PACE };
    const cluster = new ShardedCluster({ ...run, plan, random });
    for (const { storage } of cluster.members) storage.timeoutMs = DISK_TIMEOUT_MS;
    const host = cluster.newHost("c1");
    host.start(() => undefined);
    const keys = seed % 3 === 2 ? ["key", "shard/key"] : ["key"];
    this.#random = random;
    this.#cluster = cluster;
    this.#client = new Client(
      { endpoints: cluster.members.map(({ address }) => address) },
      cluster.seams(host),
    );
    this.#probes = new Map(
      keys.map((key) => [key, new ServiceOracle(() => cluster.scheduler.nowMs, OUTAGE_MS_MAX)]),
    );
  }

  /** Rejects with the violated invariant and the tail of the trace. */
  async run(): Promise<void> {
    await this.#story().catch((thrown: unknown) => {
      throw failureOfTrial(thrown, "fitness", this.#cluster.trace);
    });
  }

  async #story(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.runFor(PHASES.bootstrap);
    if (this.#probes.size > 1) {
      this.#client.shards.spread("shard/", 1).catch(cluster.scheduler.fail);
      await cluster.runFor(PHASES.bootstrap);
      await awaitMoves(cluster);
    }
    for (const [name, cause] of Object.entries(DISK_FAULTS)) {
      const leaders = cluster.members.filter(({ isServing }) => isServing);
      const followers = cluster.members.filter(({ isServing }) => !isServing);
      const others = followers.length > 2 ? [this.#random.pick(followers)] : [];
      for (const { storage } of leaders) cause(storage);
      for (const { storage } of others) this.#random.pick(Object.values(DISK_FAULTS))(storage);
      const unfit = [...leaders, ...others];
      await this.#expectService(name, PHASES.fault, unfit);
      const successor = cluster.members.find(({ isServing }) => isServing);
      successor?.kill();
      successor?.start();
      await this.#expectService(`a restart of the leader beside ${name}`, PHASES.election, unfit);
      await this.#heal(unfit);
    }
  }

  async #expectService(fault: string, forMs: number, unfit: readonly Member[]): Promise<void> {
    const { trace, scheduler } = this.#cluster;
    trace.add("lab", "fault", fault);
    for (const oracle of this.#probes.values()) oracle.onFault(fault);
    for (let leftMs = forMs; leftMs > 0; leftMs -= PHASES.call) {
      for (const [key, oracle] of this.#probes) {
        oracle.check();
        this.#probe(key, oracle).catch(scheduler.fail);
      }
      await this.#cluster.runFor(PHASES.call);
    }
    for (const { name, isUp, groups } of unfit) {
      demand(isUp, "I47 an unfit member stays up", () => `${name} exited after ${fault}`);
      demand(
        !groups.some(({ isLeading }) => isLeading),
        "I47 an unfit member does not lead",
        () => `${name} leads after ${fault}`,
      );
    }
  }

  async #probe(key: string, oracle: ServiceOracle): Promise<void> {
    const beganMs = this.#cluster.scheduler.nowMs;
    const failure = await failureOf(
      this.#client.put(key, "value", CALL).then(() => this.#client.get(key, CALL)),
    );
    if (failure === undefined) oracle.onWritten(beganMs);
  }

  async #heal(unfit: readonly Member[]): Promise<void> {
    const chosen = Math.max(...this.#cluster.members.map((member) => member.status()?.chosen ?? 0));
    const isBack = (member: Member): boolean => {
      const status = member.status();
      return status !== undefined && status.applied >= chosen && status.alarms.length === 0;
    };
    for (const { storage } of unfit) storage.heal(PACE);
    await this.#cluster.runFor(PHASES.healing, () => unfit.every(isBack));
    for (const member of unfit)
      demand(
        isBack(member),
        "I47 a member returns with its disk",
        () => `${member.name}: ${member.status()?.alarms}`,
      );
  }
}
