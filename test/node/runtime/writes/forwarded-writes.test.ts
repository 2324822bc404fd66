import t from "tap";
import type { Client } from "../../../../src/client/client.ts";
import { present } from "../../../../src/core/base/assert.ts";
import { OPERATION_KINDS } from "../../../../src/core/kv/command.ts";
import { textBytes } from "../../../../src/core/kv/key-text.ts";
import { linearizableGet, NodeClient } from "../../../../src/lab/node-client.ts";
import type { Member } from "../../../../src/lab/world/member.ts";
import { Relay } from "../../../../src/node/runtime/requests/relay.ts";
import { mustApplyAtLeaderFirst } from "../../../../src/node/runtime/writes/forwarded-writes.ts";
import { distantCluster } from "../../../framework/simulation/distant-cluster.ts";

type World = Awaited<ReturnType<typeof distantCluster>>;

const answeredBy = (member: Member) => member.status()?.counters.get("writes_answered_by_follower") ?? 0;
const chosenAt = (member: Member) => member.status()?.chosen ?? 0;
const textAt = (client: Client, options = {}) => client.getText("key", options);
const INCREMENT = { op: "incr" } as const;

async function connected({ clientAt, ended }: World, member: Member): Promise<Client> {
  const client = clientAt(member);
  await ended(client.put("key", "old"));
  return client;
}

/** A client that does not repeat a request while the member is silent about it. */
function pinnedTo({ cluster }: World, { address }: Member): NodeClient {
  const host = cluster.newHost("pinned");
  host.start(() => undefined);
  return new NodeClient(address, cluster.seams(host));
}

/** Has the follower acknowledge a write, which the leader learns only half a second later. */
async function writeAhead(world: World, writer: Client): Promise<void> {
  const { cluster, leader, follower, other } = world;
  other.storage.pace = [500, 500];
  cluster.scheduler.after(3, () => cluster.network.slowDown(follower.name, leader.name, 500));
  await writer.put("key", "new");
  if (chosenAt(follower) <= chosenAt(leader)) throw new Error("the follower is not ahead");
}

/** From now on, the member gets everything from the sender except Accepts. */
function loseAccepts(member: Member, sender: Member): void {
  const group = present(member.groups[0], "the member is up");
  const receive = group.receive.bind(group);
  group.receive = (from, received) => {
    if (from !== sender.id || received.message.kind !== "accept") receive(from, received);
  };
}

/** Fills ten slots with writes that nobody repeats. */
async function proposeInVain({ cluster }: World, writer: Client): Promise<void> {
  for (let put = 0; put < 10; put++) {
    writer.put("key", "lost").catch(String);
    await cluster.runFor(5);
  }
  writer.close();
  await cluster.runFor(50);
}

t.test("every kind of write takes one round trip at a follower", async (t) => {
  const world = await distantCluster();
  const client = await connected(world, world.follower);
  const { leaseId } = await world.ended(client.grantLease({ ttlMs: 60_000 }));
  const before = answeredBy(world.follower);
  const writes: Record<string, () => Promise<unknown>> = {
    put: () => client.put("key", "value"),
    "failed condition": () => client.put("key", "value", { ifAbsent: true }).catch(String),
    increment: () => client.modify("counter", INCREMENT),
    "failed transaction": () => client.txn({ if: [{ key: "key", exists: false }], do: [{ delete: "key" }] }),
    "lease renewal": () => client.keepLeaseAlive(leaseId),
    "lease revocation": () => client.revokeLease(leaseId),
    "lease grant": () => client.grantLease({ ttlMs: 60_000 }),
    delete: () => client.delete("key"),
  };
  for (const [name, write] of Object.entries(writes)) t.equal(await world.roundTrips(write), 1, name);
  t.equal(answeredBy(world.follower) - before, Object.keys(writes).length);
});

t.test("conflicting writes at all members each get their own result", async (t) => {
  const world = await distantCluster();
  const clients = world.cluster.members.map((member) => world.clientAt(member));
  const increments = clients.flatMap((client) =>
    Array.from({ length: 10 }, () => client.modify("counter", INCREMENT)),
  );
  const results = await world.ended(Promise.all(increments));
  t.equal(new Set(results.map(({ revision }) => revision)).size, 30);
  t.equal(await world.ended(world.client.getText("counter")), "30");
  t.same([answeredBy(world.follower), answeredBy(world.other)], [10, 10]);
});

t.test("a write in a shard group takes one round trip at each of its members", async (t) => {
  const world = await distantCluster();
  const { cluster, ended } = world;
  await ended(world.client.shards.spread("p/", 1));
  await ended(world.client.shards.settled({ timeoutMs: 50_000 }));
  for (const member of cluster.members) {
    const client = world.clientAt(member);
    await ended(client.put("p/key", "old"));
    t.equal(await world.roundTrips(() => client.put("p/key", "new")), 1, member.name);
    t.equal(member.groups[1]?.state.machine.keyCount, 1);
  }
});

t.test("a read takes one round trip at every member while the others write", async (t) => {
  const world = await distantCluster();
  const clients: Client[] = [];
  for (const member of world.cluster.members) clients.push(await connected(world, member));
  for (const reader of clients) {
    let isReading = true;
    const write = async (client: Client) => {
      while (isReading) await client.put("key", "value");
    };
    const writers = clients.flatMap((client) => (client === reader ? [] : [write(client), write(client)]));
    for (let read = 0; read < 5; read++) t.equal(await world.roundTrips(() => reader.get("key")), 1);
    isReading = false;
    await world.ended(Promise.all(writers));
  }
});

for (const at of ["leader", "other"] as const)
  for (const options of [{}, { consistency: "stale", maxStalenessMs: 1 }])
    t.test(
      `a read at the ${at} sees what only a follower has learned: ${JSON.stringify(options)}`,
      async (t) => {
        const world = await distantCluster();
        const [reader, writer] = [await connected(world, world[at]), await connected(world, world.follower)];
        t.equal(await world.ended(writeAhead(world, writer).then(() => textAt(reader, options))), "new");
      },
    );

t.test("the leader's read vote covers what only a follower has learned", async (t) => {
  const world = await distantCluster();
  const { leader, follower } = world;
  const writer = await connected(world, follower);
  const reader = pinnedTo(world, leader);
  const ask = () => reader.ask({ request: (id) => ({ kind: "ping", id, wantsVote: true }), timeoutMs: 1000 });
  const { body } = await world.ended(writeAhead(world, writer).then(ask));
  t.match(body, { vote: { index: chosenAt(follower) } });
});

t.test("under the leader lease reads stay local, and writes take the leader's reply", async (t) => {
  const world = await distantCluster();
  const [reader, writer] = [await connected(world, world.leader), await connected(world, world.follower)];
  await world.ended(reader.operator.setLeaderLease(250));
  await world.cluster.runFor(500);
  const before = answeredBy(world.follower);
  const duringWrite = new Promise((resolve) =>
    world.cluster.scheduler.after(30, () => resolve(undefined)),
  ).then(async () => {
    const startMs = world.cluster.scheduler.nowMs;
    await reader.get("key");
    return world.cluster.scheduler.nowMs - startMs;
  });
  t.equal(await world.roundTrips(() => writer.put("key", "new")), 2);
  t.ok((await duringWrite) < 5);
  t.equal(answeredBy(world.follower), before);
});

t.test("the rest of a leader lease that was turned off serves no stale read", async (t) => {
  const world = await distantCluster(3, 8);
  const [reader, writer] = [await connected(world, world.leader), await connected(world, world.follower)];
  await world.ended(reader.operator.setLeaderLease(250));
  await world.cluster.runFor(500);
  const read = async () => {
    await reader.operator.setLeaderLease(0);
    await writeAhead(world, writer);
    t.ok(world.leader.groups[0]?.consensus.view.leaseUntilMs, "the lease still holds");
    return textAt(reader);
  };
  t.equal(await world.ended(read()), "new");
});

t.test("five voters wait for the leader's reply", async (t) => {
  const world = await distantCluster(5);
  const client = await connected(world, world.follower);
  t.equal(await world.roundTrips(() => client.put("key", "new")), 2);
  t.equal(answeredBy(world.follower), 0);
});

t.test("a follower with a slow disk passes on the leader's reply", async (t) => {
  const world = await distantCluster();
  const client = await connected(world, world.follower);
  const before = answeredBy(world.follower);
  world.follower.storage.pace = [300, 300];
  t.equal(await world.roundTrips(() => client.put("key", "new")), 2);
  await world.cluster.runFor(1000);
  t.equal(answeredBy(world.follower), before);
});

t.test("with one follower down, a write that the other cannot store holds up no read", async (t) => {
  const world = await distantCluster();
  const { cluster, leader, follower, other } = world;
  const [reader, writer] = [await connected(world, leader), await connected(world, follower)];
  other.kill();
  await cluster.runFor(1000);
  follower.storage.pace = [3000, 3000];
  const write = writer.put("key", "new", { timeoutMs: 30_000 });
  await cluster.runFor(100);
  t.equal(await world.roundTrips(() => reader.get("key")), 1);
  await world.ended(write);
});

t.test("a follower that may run on an old copy of its disk does not count itself", async (t) => {
  const world = await distantCluster();
  const client = await connected(world, world.follower);
  const { vouching } = present(world.follower.groups[0], "the follower is up").context;
  Object.defineProperty(vouching, "mayVote", { value: false });
  t.equal(await world.roundTrips(() => client.put("key", "new")), 2);
});

t.test("no follower sees an administrative write before the leader has applied it", async (t) => {
  const world = await distantCluster();
  const { cluster, follower } = world;
  const client = await connected(world, follower);
  const before = answeredBy(follower);
  const put = new Promise((resolve) => cluster.scheduler.after(10, () => resolve(client.put("key", "new"))));
  t.equal(await world.roundTrips(() => client.operator.setLeaderLease(0)), 2);
  await world.ended(put);
  t.equal(answeredBy(follower), before, "nor through the vote for a later slot");
  t.equal(await world.roundTrips(() => client.put("key", "newer")), 1);
});

t.test("a read asks again if the leader dies with the slots below its index", async (t) => {
  const world = await distantCluster();
  const { cluster, leader, follower, other } = world;
  const writer = await connected(world, follower);
  for (const member of [follower, other]) loseAccepts(member, leader);
  await proposeInVain(world, writer);
  const read = pinnedTo(world, other).ask({ request: linearizableGet(textBytes("key")), timeoutMs: 1500 });
  await cluster.runFor(100);
  leader.kill();
  t.match(await world.ended(read), { body: { record: { value: textBytes("old") } } });
});

t.test("a former leader does not count its own old entries with its successor's vote", async (t) => {
  const world = await distantCluster();
  const { cluster, leader: former, follower, other, ended } = world;
  const stranded = await connected(world, former);
  for (const member of [follower, other]) loseAccepts(member, former);
  await proposeInVain(world, stranded);
  former.lostMessage = "promise";
  await ended(world.client.operator.stand(other.address));
  const writer = await connected(world, follower);
  await cluster.runFor(500);
  t.ok(present(former.groups[0], "it is up").consensus.view.end > chosenAt(former), "it has old entries");
  loseAccepts(former, other);
  await ended(writer.put("key", "new"));
  t.equal(await ended(textAt(world.clientAt(former))), "new");
});

t.test("only changes to keys and leases may be visible before the leader has applied them", async (t) => {
  const isolated = { role: "none", prefix: textBytes(""), grants: [] };
  const machine = { principals: { resolved: (id: string) => (id === "isolated" ? isolated : undefined) } };
  const isLeaderFirst = (operation: object) => mustApplyAtLeaderFirst(operation as never, machine as never);
  for (const kind of OPERATION_KINDS)
    t.equal(isLeaderFirst({ kind }), !/^(?:put|modify|touch|txn|delete|clear|lease)/.test(kind), kind);
  t.notOk(isLeaderFirst({ kind: "lease-grant", owner: "other" }));
  t.ok(isLeaderFirst({ kind: "lease-grant", owner: "isolated" }), "this user may use no other leases");
});

/** Restarts the follower while its first forwarded write is open, and returns the outcome of a conflicting first write. */
async function writeAcrossRestart(world: World) {
  const { cluster, leader, follower, clientAt, ended } = world;
  await connected(world, leader);
  const former = clientAt(follower);
  leader.lostMessage = "accept";
  former.put("document", "text").catch(String);
  await cluster.runFor(200);
  former.close();
  follower.kill();
  follower.start();
  await cluster.runFor(500);
  const create = clientAt(follower)
    .put("key", "mine", { ifAbsent: true })
    .catch(({ failure }) => failure.code);
  await cluster.runFor(200);
  leader.lostMessage = undefined;
  return ended(create);
}

t.test("a restarted follower ignores its former process's ids, which a 0.10.0 leader repeats", async (t) => {
  const world = await distantCluster();
  const { proposals, peers } = present(world.leader.groups[0], "the leader is up").context;
  const find = proposals.find.bind(proposals);
  proposals.find = (at, value) => {
    const [found, link] = [find(at, value), peers.linkTo(world.follower.id)];
    const origins = found?.origins.map((origin) => origin && { ...origin, link: link ?? origin.link }) ?? [];
    return found && { ...found, origins };
  };
  t.equal(await writeAcrossRestart(world), "condition_failed");
});

t.test("a leader names no id of a former process, which a 0.10.0 follower would trust", async (t) => {
  const world = await distantCluster();
  const calls = t.capture(Relay.prototype, "onProposed", Relay.prototype.onProposed);
  t.equal(await writeAcrossRestart(world), "condition_failed");
  t.same(new Set(calls().map(({ args }) => args[1])), new Set([chosenAt(world.follower) - 1]));
});
