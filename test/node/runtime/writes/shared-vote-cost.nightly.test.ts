import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { SeededRandom } from "../../../../src/lab/world/seeded-random.ts";
import { distantCluster } from "../../../framework/simulation/distant-cluster.ts";

t.setTimeout(0);

interface Load {
  readonly roundTripMs: number;
  readonly valueBytes: readonly number[];
  readonly bytesPerMs?: number;
  readonly commitMs?: readonly [number, number];
  /** Fixes the write rate on a link that the writer could fill. Otherwise faster writes would add load. */
  readonly everyMs?: number;
  readonly pauseMs?: number;
}

/** The median and the 90th percentile of the read latency at each member, while the follower forwards writes. */
async function readLatenciesMs(load: Load, sharesVotes: boolean): Promise<number[]> {
  const world = await distantCluster(3, load.roundTripMs);
  const { cluster, leader, follower, other } = world;
  const { scheduler, members, network } = cluster;
  if (!sharesVotes) present(leader.groups[0], "the leader is up").writes.voteSharing.allows = () => false;
  if (load.bytesPerMs) for (const { host } of members) network.makeThin(host, load.bytesPerMs);
  if (load.commitMs) for (const { storage } of [follower, other]) storage.pace = load.commitMs;
  const readers = members.map((member) => world.clientAt(member));
  for (const reader of readers) await world.ended(reader.put("key", "value"));
  const random = new SeededRandom(1);
  const sleep = (ms: number) => new Promise((resolve) => scheduler.after(ms, () => resolve(undefined)));
  const endMs =
    scheduler.nowMs + (load.pauseMs ?? 0) + 150 + 100 * load.roundTripMs + 40 * (load.everyMs ?? 0);
  const writes = load.valueBytes.map(async (bytes) => {
    const writer = world.clientAt(follower);
    await sleep(load.pauseMs ?? 0);
    while (scheduler.nowMs < endMs)
      await Promise.all([
        writer.put("other", new Uint8Array(bytes), { timeoutMs: 30_000 }),
        sleep(load.everyMs ?? 0),
      ]);
  });
  const reads = readers.map(async (reader) => {
    const tookMs: number[] = [];
    await sleep(load.pauseMs ?? 0);
    for (let startMs = scheduler.nowMs; startMs < endMs; startMs = scheduler.nowMs) {
      await reader.get("key");
      tookMs.push(scheduler.nowMs - startMs);
      // Otherwise the reads fall into step with the writes.
      await sleep(random.fraction() * load.roundTripMs);
    }
    tookMs.sort((one, other) => one - other);
    return [0.5, 0.9].map((part) => tookMs[Math.floor(part * tookMs.length)] ?? Number.NaN);
  });
  return (await world.ended(Promise.all([Promise.all(reads), ...writes])))[0].flat();
}

const LOADS: Readonly<Record<string, Load>> = {
  "large values": { roundTripMs: 40, valueBytes: [500_000] },
  "small values behind large ones": { roundTripMs: 40, valueBytes: [500_000, 10] },
  "many medium values": { roundTripMs: 40, valueBytes: Array(6).fill(8000) },
  "large values at 20 Mbit/s": { roundTripMs: 40, valueBytes: [1_000_000, 10], bytesPerMs: 2500 },
  "medium values at 1 Mbit/s": { roundTripMs: 40, valueBytes: [25_000], bytesPerMs: 125, everyMs: 800 },
  "small values at 1 Mbit/s": { roundTripMs: 40, valueBytes: [4000], bytesPerMs: 125, everyMs: 200 },
  "slow disks nearby": { roundTripMs: 0, valueBytes: [10], commitMs: [25, 50] },
  "slow disks after a pause": { roundTripMs: 0, valueBytes: [10], commitMs: [25, 50], pauseMs: 5000 },
  "slow disks far away": { roundTripMs: 40, valueBytes: [10], commitMs: [25, 50] },
};

for (const [name, load] of Object.entries(LOADS))
  t.test(`shared votes do not hold up reads: ${name}`, async (t) => {
    const [shared, unshared] = [await readLatenciesMs(load, true), await readLatenciesMs(load, false)];
    for (const [at, ms] of unshared.entries())
      t.ok((shared[at] ?? 0) <= 1.25 * ms + 1, `${shared[at]} and ${ms} virtual ms`);
  });

t.test("votes are shared again after a large value, and when the disks have recovered", async (t) => {
  const world = await distantCluster();
  const client = world.clientAt(world.follower);
  const put = () => client.put("key", "new");
  await world.ended(client.put("large", new Uint8Array(500_000)));
  await world.cluster.runFor(1000);
  t.equal(await world.roundTrips(put), 1);
  world.other.storage.pace = [30, 30];
  await world.ended(put());
  await world.cluster.runFor(200);
  t.equal(await world.roundTrips(put), 2);
  world.other.storage.pace = [5, 5];
  await world.cluster.runFor(2500);
  await world.ended(put());
  await world.cluster.runFor(200);
  t.equal(await world.roundTrips(put), 1);
});
