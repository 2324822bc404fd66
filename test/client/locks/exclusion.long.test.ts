// Contenders compete for one lock under seeded faults. Every token keeps trying to write, also long after its lock was lost.
import t from "tap";
import { Client } from "../../../src/client/client.ts";
import type { Lock } from "../../../src/client/locks/lock.ts";
import { KvdError } from "../../../src/core/base/errors.ts";
import { decodeBatch } from "../../../src/core/wire/commands/command-codec.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";

const TTL_MS = 8000;

function refused(error: unknown): undefined {
  if (!(error instanceof KvdError)) throw error;
}

class Contest {
  readonly world: ReturnType<typeof virtualCluster>;
  readonly holders: { readonly lock: Lock; readonly client: Client }[] = [];
  readonly writes: { readonly token: number; readonly revision: number }[] = [];
  readonly violations: string[] = [];
  /** Locks that a request has ended. The holder cannot know that ahead of its successor. */
  readonly evicted = new Set<Lock>();
  #clients = 0;
  #waiting = 0;

  constructor(seed: number) {
    this.world = virtualCluster(3, seed);
    const { ledger } = this.world.cluster;
    // The ledger's model knows no leases, but the cluster needs its shard map.
    ledger.onChosen = (group, { slot, value }) => {
      const replica = ledger.replicaOf(group);
      const batch = value.kind === "batch" ? decodeBatch(value.bytes) : undefined;
      if (slot === replica.rows.watermark && typeof batch !== "string") replica.apply(batch);
    };
  }

  /** Keeps two contenders in the queue, and waits until the lock has a holder. */
  async nextHolder() {
    for (let tries = 0; tries < 60; tries++) {
      while (this.#waiting < 2) void this.#contend();
      await this.run(500);
      const holder = this.holders.at(-1);
      if (holder?.lock.isHeld && !this.evicted.has(holder.lock)) return holder;
    }
    throw new Error("nobody gets the lock");
  }

  async #contend(): Promise<void> {
    const { cluster } = this.world;
    const host = cluster.newHost(`contender${++this.#clients}`);
    host.start(() => undefined);
    const client = new Client(
      { endpoints: cluster.members.map(({ address }) => address) },
      cluster.seams(host),
    );
    this.#waiting++;
    const lock = await client.lock("job", { ttlMs: TTL_MS }).catch(refused);
    this.#waiting--;
    if (lock === undefined) return client.close();
    for (const { lock: former } of this.holders)
      if (!former.lost.aborted && !this.evicted.has(former))
        this.violations.push(`${lock.token} holds the lock before ${former.token} was told`);
    this.holders.push({ lock, client });
  }

  /** Lets time pass while the latest tokens write, both beside the lock and under the prefix that gets sharded. */
  async run(ms: number): Promise<void> {
    const { client, cluster } = this.world;
    for (const { lock } of this.holders.slice(-3).reverse()) {
      const { key, token } = lock;
      const options = { fence: { key, token } };
      for (const write of [
        client.put("state", "", options),
        client.txn({ do: [{ put: "data/a", value: "" }] }, options),
      ])
        write.then(({ revision }) => this.writes.push({ token, revision }), refused);
    }
    await cluster.runFor(ms);
  }
}

/** Each fault says whether the holder must keep its lock, may run out of time, or is evicted. */
function faultsOf(contest: Contest, random: SeededRandom) {
  const { client, cluster, ended, leader } = contest.world;
  const compact = async () => client.compact((await client.get("state")).revision);
  const overwrite = ({ key }: Lock) => ended(client.put(key, "busy"));
  const outage = async (ms: number, members = cluster.members) => {
    for (const { host } of members) host.pause();
    await contest.run(ms);
    for (const { host } of members) host.resume();
    await contest.run(2000);
  };
  const faults: Record<string, ["keeps" | "may expire" | "evicted", (lock: Lock, owner: Client) => unknown]> =
    {
      "short outage": ["keeps", () => outage(random.below(TTL_MS / 4))],
      "leader outage": ["keeps", () => outage(TTL_MS, [leader()])],
      "long outage": ["may expire", () => outage(TTL_MS + random.below(TTL_MS))],
      compaction: ["keeps", () => ended(compact())],
      sharding: ["keeps", () => ended(client.shards.spread("data/", 1))],
      "new value": ["keeps", ({ key, leaseId }) => ended(client.put(key, "new", { leaseId }))],
      close: ["may expire", (_, owner) => owner.close()],
      release: ["evicted", (lock) => ended(lock.release())],
      revoke: ["evicted", ({ leaseId }) => ended(client.revokeLease(leaseId))],
      delete: ["evicted", ({ key }) => ended(client.delete(key).then(compact))],
      overwrite: ["evicted", overwrite],
      "overwrite and undo": [
        "evicted",
        async (lock) => {
          await overwrite(lock);
          await contest.nextHolder();
          await ended(client.put(lock.key, "", { leaseId: lock.leaseId }).catch(refused));
        },
      ],
    };
  return Object.entries(faults);
}

t.setTimeout(0);

for (const seed of [1, 2, 3])
  t.test(`no two tokens of a lock write side by side, seed ${seed}`, async (t) => {
    const contest = new Contest(seed);
    const { world } = contest;
    await world.cluster.runFor(3000);
    await world.ended(world.client.operator.finishUpgrade());
    const random = new SeededRandom(seed);
    const faults = faultsOf(contest, random);
    while (faults.length > 0)
      for (const [name, [effect, inject]] of faults.splice(random.below(faults.length), 1)) {
        const { lock, client } = await contest.nextHolder();
        await contest.run(200);
        if (effect === "evicted") contest.evicted.add(lock);
        await inject(lock, client);
        await contest.run(1000 + random.below(1000));
        if (effect !== "may expire") t.equal(lock.isHeld, effect === "keeps", name);
      }
    await contest.nextHolder();
    await contest.run(500);
    const tokens = contest.writes
      .sort((one, other) => one.revision - other.revision)
      .map(({ token }) => token);
    t.same(
      tokens.filter((token, index) => token < (tokens[index - 1] ?? 0)),
      [],
      "no token writes after its successor",
    );
    t.same(contest.violations, [], "a holder is told before its lock expires");
    t.ok(new Set(tokens).size >= 7, "the lock has changed hands");
  });
