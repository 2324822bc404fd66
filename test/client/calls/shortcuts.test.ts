import t from "tap";
import { MEASURE_MS, REQUESTS_MIN } from "../../../src/client/calls/shortcuts.ts";
import type { Client } from "../../../src/client/client.ts";
import { distantCluster } from "../../framework/simulation/distant-cluster.ts";

type World = Awaited<ReturnType<typeof distantCluster>>;

/** Makes enough requests for a measurement, and returns the member that then serves a put. */
async function settledRoute({ ended, cluster }: World, client: Client): Promise<string> {
  for (let put = 0; put <= REQUESTS_MIN; put++) await ended(client.put("key", "value"));
  await cluster.runFor(2000);
  return (await ended(client.put("key", "value"))).servedBy;
}

const probesAt = ({ cluster }: World) =>
  cluster.members.map((member) => member.status()?.counters.get("request_kind_floor") ?? 0);

t.test("a client next to a follower writes and reads there, in one round trip", async (t) => {
  const world = await distantCluster();
  const client = world.clientAt(world.follower, {});
  t.equal(await settledRoute(world, client), world.follower.name);
  t.equal(await world.roundTrips(() => client.put("key", "new")), 1);
  t.equal(await world.roundTrips(() => client.range({ prefix: "k" })), 1);
  for (let get = 0; get < 50; get++) t.equal(await world.roundTrips(() => client.get("key")), 1);
});

t.test("a client next to the leader, or on a local network, measures nothing", async (t) => {
  for (const [roundTripMs, near] of [
    [40, "leader"],
    [1, "follower"],
  ] as const) {
    const world = await distantCluster(3, roundTripMs);
    t.equal(await settledRoute(world, world.clientAt(world[near], {})), world.leader.name);
    t.same(probesAt(world), [0, 0, 0]);
  }
});

t.test("a nearby follower that is no faster is not used", async (t) => {
  const five = await distantCluster(5);
  t.equal(await settledRoute(five, five.clientAt(five.follower, {})), five.leader.name, "five voters");

  const leased = await distantCluster();
  await leased.ended(leased.client.operator.setLeaderLease(250));
  t.equal(await settledRoute(leased, leased.clientAt(leased.follower, {})), leased.leader.name, "a lease");

  const world = await distantCluster();
  world.setDistance(world.leader.name, world.other.name, 1);
  t.equal(await settledRoute(world, world.clientAt(world.follower, {})), world.leader.name, "a near quorum");
});

t.test("a client leaves a follower that has become slow, and returns when it has recovered", async (t) => {
  const world = await distantCluster();
  const { cluster, leader, follower } = world;
  const client = world.clientAt(follower, {});
  t.equal(await settledRoute(world, client), follower.name);
  for (const [ms, expected] of [
    [200, leader],
    [40, follower],
  ] as const) {
    world.setDistance(leader.name, follower.name, ms);
    await cluster.runFor(MEASURE_MS);
    t.equal(await settledRoute(world, client), expected.name);
  }
});

t.test("a follower that loses the leader or dies delays one request, and executes none twice", async (t) => {
  for (const fault of ["partition", "kill"]) {
    const world = await distantCluster();
    const { cluster, leader, follower, ended } = world;
    const client = world.clientAt(follower, {});
    t.equal(await settledRoute(world, client), follower.name);
    if (fault === "kill") follower.kill();
    else cluster.network.cut(leader.name, follower.name);
    await ended(client.modify("counter", { op: "incr" }));
    t.equal(await world.roundTrips(() => client.modify("counter", { op: "incr" })), 2, fault);
    t.equal(await ended(client.getText("counter")), "2");
  }
});

t.test("a client that may use only the leader contacts no follower", async (t) => {
  const world = await distantCluster();
  const client = world.clientAt(world.follower, { endpoints: [world.leader.address], onlyEndpoints: true });
  t.equal(await settledRoute(world, client), world.leader.name);
  t.equal(world.follower.status()?.counters.get("request_kind_floor"), undefined);
});

t.test("a follower that was slow at the first measurement is used within seconds", async (t) => {
  const world = await distantCluster();
  const { leader, follower } = world;
  const client = world.clientAt(follower, {});
  world.setDistance(leader.name, follower.name, 200);
  t.equal(await settledRoute(world, client), leader.name);
  world.setDistance(leader.name, follower.name, 40);
  await settledRoute(world, client);
  t.equal(await settledRoute(world, client), follower.name);
});
