import t from "tap";
import { judgeHealth } from "../../../../src/core/health/verdict.ts";
import { HealthChecks } from "../../../../src/node/runtime/health/health-checks.ts";
import { PeerDisks } from "../../../../src/node/runtime/members/peer-disks.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

for (const isOneWay of [true, false])
  t.test(`all members agree about a link that fails ${isOneWay ? "one way" : "both ways"}`, async (t) => {
    const { cluster, client, ended } = virtualCluster(3);
    await ended(client.put("key", "value"));
    await cluster.runFor(2_000);
    const followers = cluster.members.filter(({ isServing }) => !isServing).map(({ name }) => name);
    const [one = "", other = ""] = followers;
    cluster.network.cut(one, other);
    if (!isOneWay) cluster.network.cut(other, one);
    await cluster.runFor(30_000);
    for (const { name, address } of cluster.members) {
      const { health } = await ended(client.operator.checkHealth(address));
      const verdict = health && judgeHealth(health);
      t.same([verdict?.okToStop, verdict?.brokenLinks], [followers, [followers]], name);
    }
  });

t.test("a report that an earlier process asked for does not make a dead member look alive", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  await ended(client.put("key", "value"));
  const [asker, dead] = cluster.members.filter((member) => member !== leader());
  if (asker === undefined || dead === undefined) throw new Error("there are two followers");
  const { onMessage, collect } = HealthChecks.prototype;
  const messages = t.capture(HealthChecks.prototype, "onMessage", onMessage);
  await ended(client.operator.checkHealth(asker.address));
  const late = messages().filter(({ args: [from, , { report }] }) => from === dead.id && report);
  t.ok(late.length > 0);
  t.capture(HealthChecks.prototype, "collect", function (this: HealthChecks, done) {
    collect.call(this, done);
    for (const { args } of late) cluster.scheduler.after(15, () => onMessage.apply(this, args));
  });
  dead.keepDown();
  // The new first round may be above or below the old one.
  for (let restart = 0; restart < 4; restart++) {
    asker.kill();
    asker.start();
    await cluster.runFor(2_000);
    const { health } = await ended(client.operator.checkHealth(asker.address));
    t.equal(
      health?.reports.some(({ name }) => name === dead.name),
      false,
    );
  }
});

t.test("a member that moves its etcd listener to loopback is remembered", async (t) => {
  const { cluster, node } = virtualCluster(3);
  await cluster.runFor(2_000);
  const { onUp } = PeerDisks.prototype;
  let host = "";
  let observer: PeerDisks | undefined;
  t.capture(PeerDisks.prototype, "onUp", function (this: PeerDisks, hello) {
    if (hello.node === node(2).id) observer = this;
    onUp.call(this, { ...hello, doorUrl: `https://${host}:2379` });
  });
  const found = [];
  for (host of ["127.0.0.1", "[::1]", "192.0.2.1", "127.0.0.1", "127.0.0.1"]) {
    node(2).kill();
    node(2).start();
    await cluster.runFor(2_000);
    found.push(observer?.hasServedNetwork(node(2).id));
  }
  t.strictSame(found, [false, false, true, true, true]);
});

t.test("a check does not wait for the pause after an earlier one", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  await ended(client.put("key", "value"));
  const check = async (): Promise<number> => {
    const startMs = cluster.scheduler.nowMs;
    await client.operator.checkHealth(leader().address);
    return cluster.scheduler.nowMs - startMs;
  };
  const secondMs = await ended(check().then(check));
  t.ok(secondMs < 90, `${secondMs} ms of virtual time`);
});
