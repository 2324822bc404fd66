import t from "tap";
import type { CallOptions } from "../../../src/client/calls/call.ts";
import { Directory } from "../../../src/client/calls/directory.ts";
import {
  GETS_MIN,
  PAUSE_MS,
  PAUSE_MS_MAX,
  QuorumReads,
  UNDER_WAY_MAX,
} from "../../../src/client/calls/quorum-reads.ts";
import { Client } from "../../../src/client/client.ts";
import type { ClientOptions } from "../../../src/client/options.ts";
import { present } from "../../../src/core/base/assert.ts";
import { slot } from "../../../src/core/base/ids.ts";
import type { ReadVote, Reply } from "../../../src/core/wire/reply-messages.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";
import { CALM } from "../../../src/lab/world/simulated-network.ts";
import { PLACE_MS, READERS_MAX } from "../../../src/node/runtime/reads/read-votes.ts";
import { virtualCluster } from "../../framework/simulation/virtual-cluster.ts";
import { bal } from "../../framework/storage/storage-fixture.ts";

// All times are virtual. Every datagram takes HOP_MS, so the time of a get tells its round trips.
const HOP_MS = 10;
const LEADER = { ballot: bal(2), epoch: 3, index: slot(7) };
const FOLLOWER = { ...LEADER, index: undefined };

/** Quorum reads after a successful trial, whose further pings the test answers. */
function tried() {
  const directory = new Directory([1, 2, 3].map((port) => ({ host: "h", port })));
  const pings: CallOptions[] = [];
  const clock = { ms: 0, nowMs: () => clock.ms };
  const shortcuts = { isInUse: false };
  const reads = new QuorumReads({ clock, directory, shortcuts, start: (ping) => pings.push(ping) });
  const answer = (vote: ReadVote | undefined) =>
    present(pings.shift(), "a ping waits").settle({ body: { kind: "pong", vote } } as Reply);
  for (let gets = 0; gets < 2 * GETS_MIN; gets++) reads.join();
  answer(LEADER);
  answer(FOLLOWER);
  return { reads, answer, clock, join: () => present(reads.join(), "the client asks a quorum") };
}

t.test("a round confirms only states that have reached the leader's index", async (t) => {
  const { reads, answer, join } = tried();
  const round = join();
  reads.ask();
  answer(LEADER);
  t.same([round.hasEnded, round.confirms(slot(7))], [false, false]);
  answer(FOLLOWER);
  t.same(
    [6, 7, 8].map((applied) => round.confirms(slot(applied))),
    [false, true, true],
  );
});

t.test("two answers that are no quorum confirm nothing", async (t) => {
  for (const [leader, follower] of [
    [LEADER, { ...FOLLOWER, ballot: bal(3) }],
    [LEADER, { ...FOLLOWER, epoch: 4 }],
    [LEADER, LEADER],
    [FOLLOWER, FOLLOWER],
    [LEADER, undefined],
    [undefined, FOLLOWER],
  ]) {
    const { reads, answer, join } = tried();
    const round = join();
    reads.ask();
    answer(leader);
    answer(follower);
    t.same([round.hasEnded, round.confirms(slot(100))], [true, false]);
  }
});

t.test("a get does not share a question that left before it began", async (t) => {
  const { reads, join } = tried();
  const first = join();
  t.equal(join(), first);
  reads.ask();
  t.not(join(), first);
});

async function readingCluster(members = 3, seed = 1) {
  const world = virtualCluster(members, seed, { ...CALM, delayMs: [HOP_MS, HOP_MS] });
  const { cluster, client, ended } = world;
  await cluster.runFor(3000);
  await ended(client.put("key", "0"));
  function newClient(name: string, options: Partial<ClientOptions> = {}) {
    const host = cluster.newHost(name);
    host.start(() => undefined);
    return new Client(
      { endpoints: cluster.members.map(({ address }) => address), ...options },
      cluster.seams(host),
    );
  }
  /** Makes gets one after the other, and returns the round trips of each. */
  async function tripsOf(gets: number, reader = client) {
    const trips = [];
    while (trips.length < gets) {
      const startMs = cluster.scheduler.nowMs;
      await reader.get("key");
      trips.push(Math.floor((cluster.scheduler.nowMs - startMs) / (2 * HOP_MS)));
    }
    return trips;
  }
  /** The round trips that a busy reader ends up with. */
  const busyTrips = async (reader = client) => (await tripsOf(4 * GETS_MIN, reader)).at(-1);
  const followers = () => cluster.members.filter((member) => member !== world.leader());
  return { ...world, newClient, tripsOf, busyTrips, followers };
}

t.test("a busy reader's linearizable get takes one round trip instead of two", async (t) => {
  const { client, ended, tripsOf, busyTrips } = await readingCluster();
  t.same(await ended(tripsOf(3)), [2, 2, 2]);
  t.equal(await ended(busyTrips()), 1);
  t.match(await ended(client.get("key")), { level: "linearizable", stalenessMs: undefined });
});

t.test("with five voters, gets are left to the leader", async (t) => {
  const { ended, busyTrips } = await readingCluster(5);
  t.equal(await ended(busyTrips()), 2);
});

t.test("a leader with a lease needs no follower's word", async (t) => {
  const { cluster, client, ended, busyTrips, tripsOf, followers } = await readingCluster();
  await ended(client.operator.setLeaderLease(250));
  await cluster.runFor(500);
  await ended(busyTrips());
  for (const { name } of followers()) cluster.network.cut("c1", name);
  t.same(new Set(await ended(tripsOf(GETS_MIN))), new Set([1]));
});

t.test("only a few readers ask a quorum at a time, and one that stops leaves its place", async (t) => {
  const { cluster, ended, newClient, busyTrips, tripsOf } = await readingCluster();
  const readers = Array.from({ length: READERS_MAX + 2 }, (_, index) => newClient(`r${index}`));
  const trips = await ended(Promise.all(readers.map((reader) => busyTrips(reader))));
  t.equal(trips.filter((count) => count === 1).length, READERS_MAX);
  await cluster.runFor(Math.max(PLACE_MS, PAUSE_MS_MAX));
  const refused = present(readers[trips.indexOf(2)], "one was refused");
  await ended(tripsOf(GETS_MIN, refused));
  t.equal(await ended(busyTrips(refused)), 1);
});

t.test("clients that may not ask a follower take no place", async (t) => {
  const { ended, leader, newClient, busyTrips } = await readingCluster();
  const options = { endpoints: [leader().address], onlyEndpoints: true };
  const bound = Array.from({ length: READERS_MAX }, (_, index) => newClient(`r${index}`, options));
  await ended(Promise.all(bound.map((reader) => busyTrips(reader))));
  t.same(await ended(Promise.all([...bound, undefined].map((reader) => busyTrips(reader)))), [2, 2, 2, 2, 1]);
});

t.test("a reader that is no longer busy leaves its gets to the leader again", async (t) => {
  const { cluster, ended, busyTrips, tripsOf } = await readingCluster();
  await ended(busyTrips());
  const trips = [];
  while (trips.length <= GETS_MIN) {
    await cluster.runFor(400);
    trips.push(...(await ended(tripsOf(1))));
  }
  t.same([trips[0], trips.at(-1)], [1, 2]);
});

t.test("a client with very many requests under way leaves its gets to the leader", async (t) => {
  const { client, ended, busyTrips, tripsOf } = await readingCluster();
  await ended(busyTrips());
  await ended(Promise.all(Array.from({ length: 2 * UNDER_WAY_MAX }, () => client.get("key"))));
  t.same(await ended(tripsOf(1)), [2]);
});

t.test("a get whose value waits for its round can be aborted", async (t) => {
  const { cluster, client, ended, busyTrips, followers } = await readingCluster();
  await ended(busyTrips());
  for (const { name } of followers()) cluster.network.slowDown(name, "c1", 2 * HOP_MS);
  const [controller, startMs] = [new AbortController(), cluster.scheduler.nowMs];
  const get = client.get("key", { signal: controller.signal }).catch((error: Error) => {
    t.match(error.message, /aborted/);
    return cluster.scheduler.nowMs - startMs;
  });
  present(cluster.members[0], "it exists").host.after(3 * HOP_MS, () => {
    cluster.scheduler.notePromises();
    controller.abort();
  });
  t.ok(Number(await ended(get)) < 4 * HOP_MS);
});

t.test("a round that no node answers ends with the time-out of a get that waits for it", async (t) => {
  const { reads, join, clock } = tried();
  const round = join();
  reads.ask();
  clock.ms = 100;
  reads.waitFor(round, 103, () => undefined);
  reads.tick(102);
  t.notOk(round.hasEnded);
  reads.tick(103);
  t.ok(round.hasEnded);
});

t.test("a late follower is asked again once it has answered", async (t) => {
  const { reads, answer, join } = tried();
  const round = join();
  reads.ask();
  answer(LEADER);
  reads.waitFor(round, 1000, () => undefined);
  reads.tick(10);
  t.same([round.hasEnded, reads.join()], [true, undefined]);
  answer(FOLLOWER);
  t.notOk(round.confirms(slot(100)), "its gets have gone to the leader");
  t.ok(reads.join());
});

t.test("a silent follower delays one get, and the other follower takes its place", async (t) => {
  const slowest = [];
  for (const index of [0, 1]) {
    const { cluster, ended, tripsOf, busyTrips, followers } = await readingCluster();
    await ended(busyTrips());
    present(followers()[index], "there are two").kill();
    const trips = await ended(tripsOf(GETS_MIN));
    t.ok(trips.filter((count) => count > 2).length <= 1);
    slowest.push(Math.max(...trips));
    await cluster.runFor(PAUSE_MS);
    await ended(tripsOf(8 * GETS_MIN));
    t.equal(await ended(busyTrips()), 1);
  }
  t.ok(Math.max(...slowest) > 2, "one of them was the follower that the client asked");
  t.ok(Math.max(...slowest) <= 5);
});

t.test("a deposed leader that still believes in itself serves no old value", async (t) => {
  const { cluster, client, ended, leader, newClient, busyTrips, followers } = await readingCluster();
  const [deposed, others] = [leader(), followers()];
  const writer = newClient("w");
  for (const { address } of others) await ended(writer.operator.status(address));
  await ended(busyTrips());
  for (const name of ["w", ...others.map(({ name }) => name)]) {
    cluster.network.cut(deposed.name, name);
    cluster.network.cut(name, deposed.name);
  }
  const overtake = async () => {
    await writer.operator.stand(present(others[0], "there are two").address);
    await writer.put("key", "1");
    return { wasServing: deposed.isServing, read: await client.get("key") };
  };
  const { wasServing, read } = await ended(overtake());
  t.ok(wasServing, "the old leader has not noticed");
  t.equal(new TextDecoder().decode(read.record?.value), "1");
});

t.test("amid cuts and forced elections, no get is older than a put that ended before it", async (t) => {
  let quick = 0;
  for (let seed = 1; seed <= 5; seed++) {
    const { cluster, client, ended, newClient } = await readingCluster(3, seed);
    const [random, writer, { scheduler, network }] = [new SeededRandom(seed), newClient("w"), cluster];
    const endMs = scheduler.nowMs + 30_000;
    let [acknowledged, old] = [0, 0];
    const read = async () => {
      while (scheduler.nowMs < endMs) {
        const [floor, startMs] = [acknowledged, scheduler.nowMs];
        const reply = await client.get("key").catch(() => undefined);
        if (reply !== undefined && reply.revision < floor) old++;
        if (scheduler.nowMs - startMs < 4 * HOP_MS) quick++;
      }
    };
    const disturb = async () => {
      const { host } = present(cluster.members[0], "it exists");
      while (scheduler.nowMs < endMs) {
        await host.sleep(1500);
        const [victim, next] = [random.pick(cluster.members), random.pick(cluster.members)];
        for (const name of ["w", ...cluster.members.map(({ name }) => name)]) {
          if (random.isLucky(0.8)) network.cut(victim.name, name);
          if (random.isLucky(0.8)) network.cut(name, victim.name);
        }
        await writer.operator.stand(next.address, { timeoutMs: 200 }).catch(() => undefined);
        const written = await writer.put("key", "v", { timeoutMs: 1000 }).catch(() => undefined);
        acknowledged = written?.revision ?? acknowledged;
        await host.sleep(300);
        network.heal();
      }
    };
    await ended(Promise.all([read(), read(), disturb()]));
    t.equal(old, 0, `seed ${seed}`);
  }
  t.ok(quick > 1000, `${quick} gets took one round trip`);
});
