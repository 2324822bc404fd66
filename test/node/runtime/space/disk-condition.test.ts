import t from "tap";
import { Client } from "../../../../src/client/client.ts";
import { present } from "../../../../src/core/base/assert.ts";
import { DISK_TIMEOUT_MS } from "../../../../src/core/base/limits.ts";
import type { Member } from "../../../../src/lab/world/member.ts";
import { CALM } from "../../../../src/lab/world/simulated-network.ts";
import { failureOf } from "../../../framework/simulation/slow-cluster.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

/** The free bytes at each level. The reserve is 256 MiB. */
const [FULL, CRITICAL, EXHAUSTED] = [200e6, 100e6, 1e6];
const PACE = [0.1, 1] as const;

t.setTimeout(300_000);

async function started(members: number) {
  const world = virtualCluster(members, 1, CALM, { tailSlots: 100_000 });
  const { cluster, client, ended, leader } = world;
  for (const { storage } of cluster.members) storage.timeoutMs = DISK_TIMEOUT_MS;
  await cluster.runFor(3000);
  await ended(client.put("key", "first"));
  const followers = cluster.members.filter((member) => member !== leader());
  return {
    ...world,
    follower: (index: number) => present(followers[index], "the follower exists"),
    refusal: (call: Promise<unknown>) => ended(failureOf(call)),
    async fill(leftBytes: number, ...filled: readonly Member[]): Promise<void> {
      for (const { storage } of filled) storage.fill(leftBytes);
      await cluster.runFor(3000);
    },
    clientOf({ address }: Member): Client {
      const host = cluster.newHost("c2");
      host.start(() => undefined);
      return new Client({ endpoints: [address], onlyEndpoints: true }, cluster.seams(host));
    },
  };
}

t.test("a leader whose disk fills hands over, and no put is refused meanwhile", async (t) => {
  const { cluster, client, leader, refusal } = await started(3);
  const first = leader();
  first.storage.fill(FULL);
  const refusals = new Set();
  for (let count = 0; count < 30; count++) refusals.add(await refusal(client.put("key", "next")));
  t.same([...refusals], [undefined]);
  t.not(leader().name, first.name);
  t.match(await refusal(client.operator.handOver(first.name)), {
    message: /cannot become the leader while its disk/,
  });
  const second = leader();
  first.storage.heal(PACE);
  await cluster.runFor(6000);
  t.same([leader().name, first.status()?.alarms], [second.name, []]);
});

t.test("neither an election nor a hand-over goes to a full member", async (t) => {
  for (const loss of ["crash", "hand-over"])
    for (const index of [0, 1]) {
      const { cluster, leader, follower, fill } = await started(3);
      const full = follower(index);
      await fill(FULL, full);
      const candidacies = () => full.status()?.counters.get("became_candidate");
      const before = candidacies();
      if (loss === "crash") leader().keepDown();
      else leader().groups[0]?.placement.handOver();
      await cluster.runFor(4000);
      t.same([leader().name, candidacies()], [follower(1 - index).name, before], loss);
    }
});

t.test("without a fit majority, reads and deletes go on, and the lead stays", async (t) => {
  for (const who of ["all", "followers"]) {
    const { cluster, client, leader, follower, fill, refusal } = await started(3);
    await fill(CRITICAL, follower(0), follower(1));
    const ballot = leader().status()?.ballot;
    if (who === "all") await fill(FULL, leader());
    await cluster.runFor(12_000);
    t.match(await refusal(client.put("key", "next")), { code: "no_space" }, who);
    t.equal(await refusal(client.delete("key").then(() => client.get("key"))), undefined);
    t.equal(leader().status()?.ballot, ballot);
    await fill(2 ** 40, leader(), follower(0));
    t.equal(await refusal(client.put("key", "next")), undefined);
  }
});

t.test(
  "a follower that cannot store stays up, sends its readers away, and returns with its disk",
  async (t) => {
    for (const alarm of ["disk_full", "disk_stalled"]) {
      const { cluster, client, ended, follower, fill, refusal, clientOf } = await started(3);
      const member = follower(0);
      const local = clientOf(member);
      if (alarm === "disk_full") await fill(EXHAUSTED, member);
      else member.storage.stall();
      await ended(client.put("key", "second"));
      await cluster.runFor(5000);
      const end = member.status()?.end;
      for (let count = 0; count < 12; count++)
        await ended(client.put(`large${count}`, new Uint8Array(100_000)));
      await cluster.runFor(6000);
      t.match(member.status(), { end, startCount: 1 }, alarm);
      t.ok([...member.alarms.values()].some((kind) => kind === alarm));
      t.match(await refusal(local.get("key")), { message: /disk is full or stalled/ });
      t.equal(await refusal(local.put("key", "forwarded")), undefined);
      member.storage.heal(PACE);
      await cluster.runFor(5000);
      t.ok((await ended(local.get("large11"))).record);
    }
  },
);

t.test("a lone node waits for a disk that pauses, and answers reads meanwhile", async (t) => {
  const { cluster, client, node, refusal } = await started(1);
  node(1).storage.stall();
  t.match(await refusal(client.put("key", "second")), { outcome: "unknown" });
  await cluster.runFor(20_000);
  t.match(node(1).status()?.alarms.join(), /the disk is stalled/);
  t.equal(await refusal(client.get("key")), undefined);
  node(1).storage.heal(PACE);
  t.equal(await refusal(client.put("key", "third")), undefined);
  await cluster.runFor(2000);
  t.match(node(1).status(), { startCount: 1, alarms: [] });
});

t.test("a restart beside a full follower fails no write, and takes no history from a backup", async (t) => {
  const { cluster, client, ended, leader, follower, fill } = await started(3);
  const { revision } = await ended(client.put("key", "unsaved"));
  await ended(client.operator.holdHistory({ backup: 1, needsFrom: revision }));
  await ended(client.operator.compact(revision));
  await fill(EXHAUSTED, follower(0));
  await cluster.runFor(12_000);
  follower(1).keepDown();
  await cluster.runFor(15_000);
  const put = failureOf(client.put("key", "next"));
  await cluster.runFor(1000);
  follower(1).release();
  t.equal(await ended(put), undefined);
  await fill(EXHAUSTED, follower(1));
  t.match(await ended(failureOf(client.put("key", "last"))), { code: "no_space" });
  await fill(2 ** 40, follower(0), follower(1));
  t.equal(leader().groups[0]?.state.machine.compacted, revision - 1);
});

t.test("a full member that is behind does not stand, since the missed slots would not fit", async (t) => {
  const { client, ended, follower, fill, refusal } = await started(3);
  await fill(EXHAUSTED, follower(0));
  for (let count = 0; count < 12; count++) await ended(client.put("key", new Uint8Array(100_000)));
  const { end, ballot } = present(follower(0).status(), "the follower runs");
  await refusal(client.operator.stand(follower(0).address));
  t.match(follower(0).status(), { end, ballot, startCount: 1 });
});

t.test("a change of members does not count on a member that cannot store", async (t) => {
  for (const fault of ["full", "stalled"]) {
    const { cluster, client, ended, follower, refusal } = await started(3);
    if (fault === "full") follower(0).storage.fill(EXHAUSTED);
    else follower(0).storage.stall();
    await ended(client.put("key", "second"));
    await cluster.runFor(5000);
    const remove = ({ name }: Member) =>
      refusal(
        client.operator.changeMembers({ epoch: cluster.membership.epoch, step: { kind: "remove", name } }),
      );
    t.match(await remove(follower(1)), { code: "unsafe" }, fault);
    t.equal(await refusal(client.put("key", "third")), undefined);
    t.equal(await remove(follower(0)), undefined);
  }
});
