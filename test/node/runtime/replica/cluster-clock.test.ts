import t from "tap";
import { Client } from "../../../../src/client/client.ts";
import { ballot, nodeId } from "../../../../src/core/base/ids.ts";
import { ClusterClock } from "../../../../src/node/runtime/replica/cluster-clock.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

t.test("a write succeeds although its client first met a node that had long been away", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  await ended(client.put("a", "1"));
  await cluster.runFor(6_000);
  const away = cluster.members.find((member) => member !== leader())!;
  away.kill();
  await cluster.runFor(60_000);
  await ended(client.put("a", "2"));
  const others = cluster.members.filter((member) => member !== away);
  for (const member of others) member.kill();
  away.start();
  const host = cluster.newHost("c2");
  host.start(() => undefined);
  const newcomer = new Client({ endpoints: [away.address] }, cluster.seams(host));
  const put = newcomer.put("a", "3", { timeoutMs: 10_000 });
  await cluster.runFor(2_000);
  others[0]!.start();
  t.match(await ended(put), { version: 3 });
});

// Seed 108 of the simulator found this.
t.test(
  "a leader that moves to a higher ballot continues from the time of a batch that it recovers",
  async (t) => {
    const [first, rival, second] = [ballot(1, nodeId(1)), ballot(2, nodeId(2)), ballot(3, nodeId(1))];
    for (const [recovered, stampBallot, expectedMs] of [
      ["none", first, 11_000],
      ["that of a leader in between", rival, 3000],
      ["a deposed leader's renewal, which counts from the last stamp", first, 3000],
    ] as const) {
      let nowMs = 1000;
      const machine = { timeMs: 1000, stampBallot: first };
      const time = new ClusterClock({ nowMs: () => nowMs, wallMs: () => nowMs }, { machine } as never);
      time.lead(first);
      nowMs = 11_000;
      t.equal(time.toldMs(second), 0, "heartbeats have no time until the log is applied");
      Object.assign(machine, { timeMs: 3000, stampBallot });
      if (recovered !== "none") time.onApplied();
      time.lead(second);
      t.same([time.stamp()?.stampMs, time.toldMs(second)], [expectedMs, expectedMs], recovered);
    }
  },
);

t.test("a delayed heartbeat does not take a follower's time below that of an applied batch", async (t) => {
  let nowMs = 0;
  const machine = { timeMs: 1000 };
  const time = new ClusterClock({ nowMs: () => nowMs, wallMs: () => nowMs }, { machine } as never);
  [nowMs, machine.timeMs] = [100, 1090];
  time.onApplied();
  time.hear(1050, ballot(1, nodeId(1)));
  t.equal(time.timeMs, 1090);
});
