import t from "tap";
import type { Client } from "../../../../src/client/client.ts";
import { present } from "../../../../src/core/base/assert.ts";
import { FIRST_ADMIN } from "../../../../src/lab/world/encrypted-transport.ts";
import { settledPromises } from "../../../../src/system/io/settled-promises.ts";
import { SystemCrypto } from "../../../../src/system/io/system-crypto.ts";
import { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";
import { failureOf, SlowCluster } from "../../../framework/simulation/slow-cluster.ts";

const BYTES_MAX = 400_000;
const NEVER = { slots: 100_000, bytes: Number.POSITIVE_INFINITY };
const KEEPING = { tail: NEVER, snapshotPeriod: NEVER, resultsBytesMax: BYTES_MAX };

let lastId = 0;

/** Options like those of an `Idempotency-Key`. */
function keyed(repeatableMs = 600_000) {
  const client = new Uint8Array(16);
  new DataView(client.buffer).setUint32(0, ++lastId, true);
  return { identity: { client, sequence: 1, repeatableMs }, timeoutMs: 1_000 };
}

async function startCluster(size = 3, resultsBytesMax = BYTES_MAX) {
  const run = { seed: 1, crypto: new SystemCrypto(), settle: settledPromises };
  const keeping = { ...KEEPING, resultsBytesMax };
  const cluster = new SlowCluster(run, { keeping, size });
  await cluster.play(cluster.host.sleep(10_000));
  const leader = present(
    cluster.members.find(({ isServing }) => isServing),
    "a node leads",
  );
  const follower = present(
    cluster.members.find((member) => member !== leader),
    "a node follows",
  );
  const connect = () => cluster.client(FIRST_ADMIN, cluster.members);
  const alarms = () => leader.status()?.alarms;
  /** Writes until it is refused. */
  async function fill(write: () => Promise<unknown>) {
    for (let count = 0; count < 1_000; count++) {
      const failure = await failureOf(write());
      if (failure !== undefined) return { count, failure };
      await cluster.host.sleep(5);
    }
    throw new Error("no write was refused");
  }
  const play = (story: () => Promise<void>) => cluster.play(story());
  return { cluster, leader, follower, connect, alarms, fill, play };
}

const putKeyed = (client: Client) => () => client.put("a", "1", keyed());

t.test("only the clients that fill the table of results are refused", async (t) => {
  const { leader, connect, alarms, fill, play } = await startCluster();
  await play(async () => {
    const [heavy, second, other] = [connect(), connect(), connect()];
    const { leaseId } = await heavy.grantLease({ ttlMs: 600_000 });
    const first = keyed();
    await heavy.put("first", "1", first);
    t.same(alarms(), []);
    const [one, two] = await Promise.all([fill(putKeyed(heavy)), fill(putKeyed(second))]);
    const cause = /results stored for retries .* writes from \S+ are refused/;
    for (const { failure } of [one, two]) t.match(failure, { code: "overloaded", message: cause });
    t.match(alarms(), [cause]);
    const { bytes } = present(leader.groups[0], "it has the root group").state.machine.executed;
    t.ok(bytes > 0.75 * BYTES_MAX && bytes < BYTES_MAX, `${bytes} bytes`);
    t.match(await heavy.put("first", "1", first), { repeated: true }, "a retry gets its result");
    await heavy.keepLeaseAlive(leaseId);
    await heavy.keepLeaseAlive(leaseId, keyed());
    await other.put("b", "1", keyed());
    for (let round = 0; round < 100; round++)
      await Promise.all([other.put("b", "2"), heavy.put("b", "3", { previous: true })]);
  });
});

t.test("a heavy writer that reconnects leaves room for single writes under its name", async (t) => {
  const { connect, fill, play } = await startCluster();
  await play(async () => {
    for (let connection = 0; connection < 8; connection++) await fill(putKeyed(connect()));
    await t.resolves(putKeyed(connect())());
  });
});

t.test("large results count by their size, and writes resume when they expire", async (t) => {
  const { cluster, connect, alarms, fill, play } = await startCluster();
  await play(async () => {
    const heavy = connect();
    const write = () => heavy.put("a", "x".repeat(3_900), { ...keyed(20_000), previous: true });
    const { count } = await fill(write);
    t.ok(count * 3_900 < BYTES_MAX, `${count} results`);
    await cluster.host.sleep(130_000);
    await write();
    t.same(alarms(), []);
  });
});

t.test("the callers of a follower's gateway are told apart by their addresses", async (t) => {
  const { cluster, follower, fill, play } = await startCluster();
  await play(async () => {
    const { client } = cluster.gateway(follower);
    const from = (source: string) => client.onBehalfOf({ rights: undefined, source });
    const { failure } = await fill(putKeyed(from("192.0.2.1")));
    t.match(failure.message, /writes from 192\.0\.2\.1 are refused/);
    await from("192.0.2.2").put("b", "1", keyed());
    await from("192.0.2.1").put("b", "2");
  });
});

t.test("the groups of a node share one limit", async (t) => {
  // With three leaders, a client that keeps reconnecting leaves only a fortieth free. That must hold a write at each of them.
  const bytesMax = 4 * BYTES_MAX;
  const { cluster, leader, connect, play } = await startCluster(3, bytesMax);
  await play(async () => {
    const heavy = connect();
    await heavy.shards.spread("s/", 3);
    await heavy.shards.settled({ timeoutMs: 60_000 });
    const write = (tag: number) => heavy.put(`s/{${tag}}`, "x".repeat(3_900), { ...keyed(), previous: true });
    let refused = 0;
    for (let tag = 0; tag < 600 && refused < 20; tag++) {
      if (await failureOf(write(tag % 10))) refused++;
      await cluster.host.sleep(20);
    }
    const bytes = leader.groups.reduce((sum, { state }) => sum + state.machine.executed.bytes, 0);
    t.ok(refused > 0 && bytes < bytesMax, `${bytes} bytes`);
    await connect().put("s/{1}", "other");
  });
});

t.test("a member of several groups decides for their leaders, and still serves other clients", async (t) => {
  // Each of the two leaders gives a fixed allowance to the connection through each of the five nodes.
  const bytesMax = 3 * BYTES_MAX;
  const { cluster, connect, play } = await startCluster(5, bytesMax);
  await play(async () => {
    const [heavy, other] = [connect(), connect()];
    await heavy.shards.spread("s/", 2);
    await heavy.shards.settled({ timeoutMs: 60_000 });
    const { groups } = (await heavy.shards.view()).map;
    const shared = present(
      cluster.members.find(({ id }) => groups.every(({ members }) => members.includes(id))),
      "a node is in both groups",
    );
    for (const { id, members } of groups)
      await failureOf(heavy.shards.operator(id).handOver(`n${members.find((one) => one !== shared.id)}`));
    await failureOf(heavy.operator.handOver(shared.name));
    t.same(
      shared.groups.map(({ isLeading }) => isLeading),
      [true, false, false],
    );
    const { leaseId } = await other.grantLease({ ttlMs: 600_000 });
    for (let [tag, refused] = [0, 0]; refused < 10; tag++) {
      const write = heavy.put(`s/{${tag % 10}}`, "x".repeat(3_900), { ...keyed(), previous: true });
      if (await failureOf(write)) refused++;
      await cluster.host.sleep(20);
    }
    const bytes = shared.groups.reduce((sum, { state }) => sum + state.machine.executed.bytes, 0);
    t.ok(bytes > 0.75 * bytesMax && bytes < bytesMax, `${bytes} bytes`);
    await other.keepLeaseAlive(leaseId);
    await other.put("plain", "1");
  });
});

t.test("a member that has stopped applying does not keep writes refused", async (t) => {
  const { cluster, follower, connect, alarms, fill, play } = await startCluster();
  await play(async () => {
    const heavy = connect();
    const write = () => heavy.put("a", "x".repeat(3_900), { ...keyed(20_000), previous: true });
    await fill(write);
    follower.storage.fill(0);
    await cluster.host.sleep(130_000);
    await write();
    t.same(alarms(), []);
  });
});

t.test("shard moves, which copy all results, wait for room instead of taking that of clients", async (t) => {
  const cluster = new KeyedCluster({ resultsBytesMax: 2_000_000 }, { isPlain: true });
  const { admin } = cluster;
  t.teardown(() => admin.close());
  await cluster.ended(admin.put("a", "1"));
  await cluster.ended(Promise.all(Array.from({ length: 250 }, () => admin.put("a", "1", keyed(5_000)))));
  await cluster.ended(admin.shards.spread("s/", 11));
  await cluster.runFor(8_000);
  t.equal(await cluster.codeOf(admin.put("b", "1", { timeoutMs: 1_000 })), "done");
  t.equal(await cluster.codeOf(admin.put("s/1", "1", { timeoutMs: 1_000 })), "done");
  t.ok((await cluster.ended(admin.shards.view())).map.move, "a move is waiting");
  await cluster.ended(admin.shards.change(() => [{ kind: "cancel-moves" }]));
  t.equal(await cluster.codeOf(admin.shards.settled()), "done");
});
