import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { EXPIRY_BYTES, KEY_BYTES_MAX, SHORT_NAME_BYTES } from "../../../../src/core/base/limits.ts";
import { FIRST_ADMIN } from "../../../../src/lab/world/encrypted-transport.ts";
import type { Member } from "../../../../src/lab/world/member.ts";
import { settledPromises } from "../../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { failureOf, SlowCluster } from "../../../framework/simulation/slow-cluster.ts";

const COUNT_MAX = 40;
const NEVER = { slots: 100_000, bytes: Number.POSITIVE_INFINITY };
const TIMED = { ttlMs: 3_600_000, timeoutMs: 2_000 };
const FULL = { code: "overloaded", outcome: "not_applied", retryable: true, message: /expiring keys are at/ };

async function startCluster(size = 3) {
  const run = { seed: 1, crypto: new SystemCrypto(), settle: settledPromises };
  const keeping = { tail: NEVER, snapshotPeriod: NEVER, expiriesBytesMax: COUNT_MAX * EXPIRY_BYTES };
  const cluster = new SlowCluster(run, { keeping, size });
  await cluster.play(cluster.host.sleep(10_000));
  const leader = () =>
    present(
      cluster.members.find(({ isServing }) => isServing),
      "a node leads",
    );
  const client = cluster.client(FIRST_ADMIN, cluster.members);
  const play = (story: () => Promise<void>) => cluster.play(story());
  return { cluster, keeping, leader, client, play };
}

const heldBy = ({ groups }: Member) =>
  groups.reduce((sum, { state }) => sum + state.machine.expiries.size, 0);
const timedKeys = (count: number) =>
  Array.from({ length: count }, (_, at) => [`t/${at}`, "", { ttlMs: TIMED.ttlMs }] as const);

t.test("a full table refuses exactly the writes that would add to it", async (t) => {
  const { cluster, leader, client, play } = await startCluster();
  await play(async () => {
    const first = {
      ...TIMED,
      identity: { client: new Uint8Array(16).fill(1), sequence: 1, repeatableMs: 600_000 },
    };
    const { leaseId } = await client.grantLease(first);
    await client.put("leased", "", { leaseId });
    await client.put("permanent", "");
    await client.putAll(timedKeys(COUNT_MAX - 2));
    t.same(leader().status()?.alarms, []);

    const { timeoutMs, ttlMs } = TIMED;
    const gateway = cluster.gateway(leader()).client;
    const refused = {
      grant: () => client.grantLease(TIMED),
      "grant through the gateway": () => gateway.grantLease(TIMED),
      ttl: () => client.put("new", "", TIMED),
      lease: () => client.put("new", "", { leaseId, timeoutMs }),
      "first TTL": () => client.touch("permanent", ttlMs, { timeoutMs }),
      batch: () => client.putAll(timedKeys(COUNT_MAX - 1), { timeoutMs }),
      transaction: () => client.txn({ do: [{ put: "new", value: "", ttlMs }] }, { timeoutMs }),
    };
    for (const [name, write] of Object.entries(refused)) t.match(await failureOf(write()), FULL, name);
    t.match(leader().status()?.alarms, [/expiring keys are at their limit/]);

    const served = {
      renewal: () => client.keepLeaseAlive(leaseId),
      touch: () => client.touch("t/0", ttlMs),
      overwrite: () => client.put("t/1", "new", TIMED),
      "from a TTL to a lease": () => client.put("t/2", "", { leaseId }),
      batch: () => client.putAll(timedKeys(5)),
      transaction: () => client.txn({ do: [{ put: "leased", value: "", leaseId }] }),
      "permanent key": () => client.put("new", ""),
      retry: () => client.grantLease(first),
    };
    for (const [name, write] of Object.entries(served)) t.equal(await failureOf(write()), undefined, name);
    t.equal(heldBy(leader()), COUNT_MAX);

    await client.revokeLease(leaseId);
    for (let at = 0; at < 5; at++) await client.delete(`t/${at}`);
    await client.grantLease(TIMED);
    await cluster.host.sleep(2_000);
    t.same(leader().status()?.alarms, []);
  });
});

t.test("a long name counts by its length", async (t) => {
  const { client, play } = await startCluster();
  await play(async () => {
    const fitting = Math.floor(
      (COUNT_MAX * EXPIRY_BYTES) / (EXPIRY_BYTES + KEY_BYTES_MAX - SHORT_NAME_BYTES),
    );
    const put = (at: number) => client.put(`${at}`.padEnd(KEY_BYTES_MAX, "x"), "", TIMED);
    for (let at = 0; at < fitting; at++) await put(at);
    t.match(await failureOf(put(fitting)), FULL);
    t.equal(await failureOf(client.put("short", "", TIMED)), undefined);
  });
});

t.test("a burst of pending writes fills the table and does not overshoot it", async (t) => {
  const { leader, client, play } = await startCluster();
  await play(async () => {
    await Promise.all(Array.from({ length: 5 * COUNT_MAX }, () => failureOf(client.grantLease(TIMED))));
    t.equal(heldBy(leader()), COUNT_MAX);
  });
});

t.test("a store above the limit opens, and shrinks", async (t) => {
  const { cluster, keeping, leader, client, play } = await startCluster();
  await play(async () => {
    await client.putAll(timedKeys(COUNT_MAX));
    keeping.expiriesBytesMax /= 2;
    for (const member of cluster.members) member.kill();
    for (const member of cluster.members) member.start();
    await cluster.host.sleep(10_000);
    t.equal(heldBy(leader()), COUNT_MAX);
    t.match(await failureOf(client.grantLease(TIMED)), FULL);
    await client.put("t/0", "new", TIMED);
    for (let at = 0; at <= COUNT_MAX / 2; at++) await client.delete(`t/${at}`);
    t.equal(await failureOf(client.grantLease(TIMED)), undefined);
  });
});

t.test("the groups of a node share one limit, even if it leads none of them", async (t) => {
  const { cluster, client, play } = await startCluster(5);
  await play(async () => {
    await client.shards.spread("s/", 2);
    await client.shards.settled({ timeoutMs: 60_000 });
    const { groups } = (await client.shards.view()).map;
    const shared = present(
      cluster.members.find(({ id }) => groups.every(({ members }) => members.includes(id))),
      "a node is in both groups",
    );
    for (const { id, members } of groups)
      await failureOf(client.shards.operator(id).handOver(`n${members.find((one) => one !== shared.id)}`));
    t.same(shared.groups.map(({ isLeading }) => isLeading).slice(1), [false, false]);
    // The groups are idle between the writes.
    for (let round = 0; round < 12; round++) {
      const keys = [0, 1, 2, 3, 4].map((at) => [`s/{${round}}${at}`, "", { ttlMs: TIMED.ttlMs }] as const);
      await failureOf(client.putAll(keys, { timeoutMs: TIMED.timeoutMs }));
      await cluster.host.sleep(4_000);
    }
    // One of the two leaders may admit a write before it hears of the other's last one.
    const held = heldBy(shared);
    t.ok(held >= COUNT_MAX && held <= COUNT_MAX + 5, `${held} keys`);
  });
});
