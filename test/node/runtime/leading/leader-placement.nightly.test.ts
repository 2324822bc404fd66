import t from "tap";
import { present } from "../../../../src/core/base/assert.ts";
import { awaitMoves } from "../../../../src/lab/shards/recovery.ts";
import { CALM } from "../../../../src/lab/world/simulated-network.ts";
import { jsonMove, moveText } from "../../../../src/tools/monitor/last-move.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

// All times are virtual.

t.setTimeout(300_000);

/** Less free space than the reserve. */
const FULL_BYTES = 200e6;
const UPLINK_BYTES_PER_MS = 55;
const [SMALL, LARGE] = [new Uint8Array(100), new Uint8Array(16_000)];

async function started() {
  const world = virtualCluster(3, 1, CALM, { tailSlots: 100_000 });
  const { cluster, client, ended, leader, node } = world;
  await ended(client.put("key", "0"));
  const [first, other] = [leader(), node((leader().id % 3) + 1)];
  /** Starts four puts a second, and returns the sequence of leaders. */
  async function write(seconds: number, value = LARGE, isOver = () => false): Promise<string[]> {
    const leaders: string[] = [];
    for (let put = 0; put < 4 * seconds && !isOver(); put++) {
      client.put("p/{0}", value).catch(() => undefined);
      await cluster.runFor(250);
      const name = cluster.members.find(({ isUp, isServing }) => isUp && isServing)?.name;
      if (name !== undefined && name !== leaders.at(-1)) leaders.push(name);
    }
    return leaders;
  }
  /** Lets `other` take over as the preferred member. Its uplink is too small for the large puts. */
  async function transfer(value = LARGE, movesForSpeed = true): Promise<void> {
    cluster.network.makeThin(other.host, UPLINK_BYTES_PER_MS);
    await ended(client.operator.setLeaderPolicy({ preferred: [other.name], movesForSpeed }));
    await write(20, value, () => other.isServing);
  }
  /** At this distance, the survey's probes do not reveal the small uplink. */
  function setDistance(ms: number, from = cluster.members): void {
    for (const one of from)
      for (const { name } of cluster.members) {
        cluster.network.slowDown(one.name, name, ms);
        cluster.network.slowDown(name, one.name, ms);
      }
  }
  return { ...world, first, other, write, transfer, setDistance };
}

t.test("a harmful transfer is reverted, and is not repeated until the operator asks", async (t) => {
  const { client, ended, first, other, write, transfer, setDistance } = await started();
  setDistance(40);
  await transfer();
  t.same(await write(15), [other.name, first.name]);
  const move = present((await ended(client.operator.status(first.address))).leading?.lastMove, "a transfer");
  t.match(moveText(move), /the previous transfer had raised request latency from \d+\.\d ms to \d{3,}/);
  t.match(jsonMove(move), { reason: "speed", reverted: true });
  t.same(await write(40, SMALL), [first.name]);
  await transfer(SMALL);
  t.ok(other.isServing);
});

t.test("a shard group reverts a harmful transfer too, even with a long backlog", async (t) => {
  const { cluster, client, ended, first, other, write, setDistance } = await started();
  await ended(client.operator.setLeaderPolicy({ preferred: [first.name] }));
  await ended(client.shards.spread("p/", 1));
  await awaitMoves(cluster);
  setDistance(40);
  await write(10);
  cluster.network.makeThin(other.host, UPLINK_BYTES_PER_MS);
  await ended(client.operator.setLeaderPolicy({ preferred: [other.name] }));
  await write(30);
  t.match(first.groups[1]?.placement.lastMove, { to: first.id, isRevert: true });
});

const UNREVERTED: Record<string, (world: Awaited<ReturnType<typeof started>>) => Promise<unknown>> = {
  "the load has risen": ({ transfer }) => transfer(SMALL),
  "speed-moves is off": ({ transfer }) => transfer(LARGE, false),
  async "the former leader is dead"({ transfer, write, first }) {
    await transfer();
    await write(2);
    first.kill();
  },
  async "the former leader is full"({ transfer, first }) {
    await transfer();
    first.storage.fill(FULL_BYTES);
  },
  async "the operator has made it"({ cluster, client, ended, write, other }) {
    cluster.network.makeThin(other.host, UPLINK_BYTES_PER_MS);
    await write(4);
    await ended(client.operator.handOver(other.name));
  },
  async "the operator has confirmed it"({ transfer, client, ended, write, other }) {
    await transfer();
    await write(1);
    await ended(client.operator.handOver(other.name));
  },
  async "the former leader announces no baseline, as in 0.8.0"({ transfer, other }) {
    const { placement } = present(other.groups[0], "the root group");
    const onMoved = placement.onMoved.bind(placement);
    placement.onMoved = (move) => onMoved({ ...move, baseline: [] });
    await transfer();
  },
};

for (const [when, prepare] of Object.entries(UNREVERTED))
  t.test(`a transfer is not reverted if ${when}`, async (t) => {
    const world = await started();
    const { placement } = present(world.other.groups[0], "the root group");
    const transfers = t.capture(placement, "handOver", placement.handOver);
    world.setDistance(40);
    await prepare(world);
    t.equal((await world.write(12))[0], world.other.name);
    t.same(
      transfers().flatMap(({ args: [, , harm] }) => harm ?? []),
      [],
    );
  });

t.test("a group that is meant for a distant member stays idle until that member is near", async (t) => {
  const { cluster, client, ended, other, write, setDistance } = await started();
  setDistance(40, [other]);
  await write(5, SMALL);
  await ended(client.shards.spread("p/", 3));
  await awaitMoves(cluster);
  await cluster.runFor(20_000);
  const groups = other.groups.slice(1);
  let hasWoken = false;
  await cluster.runFor(
    30_000,
    () => (hasWoken ||= groups.some(({ consensus }) => !consensus.clock.isPaused)),
  );
  t.notOk(hasWoken);
  t.equal(groups.filter(({ isLeading }) => isLeading).length, 0);
  cluster.network.heal();
  await cluster.runFor(30_000);
  t.equal(groups.filter(({ isLeading }) => isLeading).length, 1);
});

t.test("leader balancing gives no group back to a member that keeps freezing", async (t) => {
  const { cluster, client, ended, other } = await started();
  await ended(client.shards.spread("p/", 3));
  await awaitMoves(cluster);
  async function write(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      for (let tag = 0; tag < 8; tag++) client.put(`p/{${tag}}`, SMALL).catch(() => undefined);
      await cluster.runFor(1_000);
    }
  }
  const leads = [];
  for (let freeze = 0; freeze < 3; freeze++) {
    await write(12);
    leads.push(other.groups.slice(1).some(({ isLeading }) => isLeading));
    other.host.pause();
    await write(4);
    other.host.resume();
  }
  t.same(leads, [true, true, false]);
});
