import { Client } from "../../../src/client/client.ts";
import { present } from "../../../src/core/base/assert.ts";
import { ShardedCluster } from "../../../src/lab/shards/cluster.ts";
import type { Member } from "../../../src/lab/world/member.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { CALM } from "../../../src/lab/world/simulated-network.ts";
import { drawPlan, FAULTS, type SwarmPlan } from "../../../src/lab/world/swarm-plan.ts";
import { WASTE } from "../../../src/node/runtime/base/node-options.ts";
import { settledPromises } from "../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../src/system/io/system-crypto.ts";

/** Whole nodes and a client in virtual time. The only faults are those of `weather` and of the test. */
export function virtualCluster(members: number, seed = 1, weather = CALM, planned: Partial<SwarmPlan> = {}) {
  const random = new SeededRandom(seed);
  const plan = {
    ...drawPlan(random, 0, FAULTS),
    members,
    learners: 0,
    joiners: 0,
    transport: "packets",
    weather,
    electionTimeoutsMs: [],
    pace: [0.1, 1],
    waste: WASTE,
    sharedVoteDelayMs: undefined,
    ...planned,
  } as const;
  const cluster = new ShardedCluster({ plan, random, crypto: new SystemCrypto(), settle: settledPromises });
  const host = cluster.newHost("c1");
  host.start(() => undefined);
  const client = new Client(
    { endpoints: cluster.members.map(({ address }) => address) },
    cluster.seams(host),
  );
  /** Lets virtual time pass until the call has ended. */
  async function ended<Answer>(call: Promise<Answer>): Promise<Answer> {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => {
      isSettled = true;
    });
    await cluster.runFor(60_000, () => isSettled);
    return call;
  }

  const node = (id: number): Member => present(cluster.members[id - 1], "the node exists");
  const leader = (): Member =>
    present(
      cluster.members.find(({ isUp, isServing }) => isUp && isServing),
      "a node leads",
    );
  return { cluster, client, ended, node, leader };
}
