import t from "tap";
import { Client } from "../../../../src/client/client.ts";
import { CLUSTER_LATEST } from "../../../../src/core/base/cluster-version.ts";
import { Group } from "../../../../src/node/runtime/groups/group.ts";
import { AuditNotes } from "../../../../src/node/runtime/replica/audit-notes.ts";
import { newToken } from "../../../../src/system/io/principal-token.ts";
import { fakeContext } from "../../../framework/fixtures/fake-context.ts";
import { KeyedCluster } from "../../../framework/simulation/keyed-cluster.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

t.test("the trail names the principal and its address, whichever node it asked", async (t) => {
  const cluster = new KeyedCluster();
  const { admin } = cluster;
  const web = await cluster.principal(newToken("web"), "web/");
  await cluster.ended(web.put("web/1", "v"));
  await cluster.ended(web.onBehalfOf({ source: "192.0.2.1" }).deleteRange({ prefix: "web/" }));
  // This only asks how far the history is compacted, so it leaves no entry.
  await cluster.ended(admin.operator.compact(0));
  const follower = cluster.endpoints[cluster.nodes.findIndex((node) => node.status().role !== "leader")]!;
  const least = await cluster.ended(admin.operator.watermarkAt(follower));
  for (let attempt = 0; attempt < 2; attempt++)
    await cluster.ended(admin.operator.snapshot(follower, { least }));
  await cluster.runFor(3_000);
  await cluster.ended(
    admin.operator.changeKeys(follower, { kind: "add-cluster-key", key: new Uint8Array(32).fill(65) }),
  );
  await cluster.runFor(3_000);
  const { entries } = await cluster.ended(admin.operator.audit());
  t.same(
    entries
      .map(({ who, source, what, detail }) => `${who} ${source} ${what}: ${detail.replace(/n\d$/, "nX")}`)
      .reverse(),
    [
      "admin 10.0.1.1 key: created web, read-write for 'web/'",
      "web 10.0.1.1 delete-range: 1 key with the prefix 'web/'",
      "admin 10.0.1.1 snapshot: fetched revision 2 from nX",
      "admin 10.0.1.1 key: began to add a cluster key at nX",
    ],
  );
  t.equal(await cluster.codeOf(web.operator.audit()), "forbidden");
  t.equal(await cluster.codeOf(web.operator.load({ by: "key" })), "forbidden");
});

t.test("what other groups delete reaches home once, and stays when they are gone", async (t) => {
  const { cluster, client, ended, node, leader } = virtualCluster(4);
  // Clocks that differ would leave entries of their own.
  for (const { host } of cluster.members) host.jumpWallClock(node(1).host.wallMs() - host.wallMs());
  await ended(client.shards.spread("p/", 2));
  await ended(client.shards.settled());
  await ended(Promise.all(Array.from({ length: 30 }, (_, tag) => client.put(`p/{${tag}}`, "v"))));
  await ended(client.deleteRange({ prefix: "p/" }));
  leader().kill();
  await cluster.runFor(5_000);
  for (const id of [1, 2, 3, 4]) if (!node(id).isUp) node(id).start();
  await ended(client.shards.spread("p/", 0));
  await ended(client.shards.settled());
  await ended(
    client.operator.changeMembers({ epoch: cluster.membership.epoch, step: { kind: "remove", name: "n4" } }),
  );
  await cluster.runFor(3_000);
  const entries = (await ended(client.operator.audit())).entries.toReversed();
  t.same(
    entries.map(({ what }) => what),
    ["shard", "delete-range", "shard", "member"],
  );
  t.match(entries, [
    { detail: /assigned 'p\/' to groups 1, 2/ },
    { deleted: { count: 30 } },
    {},
    { detail: /^began to remove n4/ },
  ]);
  t.equal(entries[1]?.deleted?.revision, undefined);
});

t.test("the load counts a forwarded request once, and names the members that are silent", async (t) => {
  const { cluster, client, ended, node } = virtualCluster(4);
  await ended(client.shards.spread("p/", 1));
  await ended(client.shards.settled());
  // The fourth node is no member of the group, so it passes every request on.
  const far = new Client({ endpoints: [node(4).address], onlyEndpoints: true }, seams());
  // Without the map, its first request would be refused and sent again.
  await ended(far.shards.view());
  for (let count = 0; count < 10; count++) await ended(far.put("p/{1}", "v").then(() => far.get("p/{1}")));
  const counted = async (id: number) =>
    (await ended(client.status(node(id).address))).counters.get("principal_writes_(none)") ?? 0;
  const { rows } = await ended(far.operator.load({ by: "prefix" }));
  const row = rows.find(({ name }) => Buffer.from(name).toString() === "p/");
  t.ok(row && row.reads > 0 && row.reads === row.writes, JSON.stringify(row));
  t.equal(
    (await counted(1)) + (await counted(2)) + (await counted(3)) + (await counted(4)),
    11,
    "ten puts and the map",
  );
  node(1).kill();
  t.same((await ended(far.operator.load({ by: "key" }))).silent, ["n1"]);

  function seams() {
    const host = cluster.newHost("c2");
    host.start(() => undefined);
    return cluster.seams(host);
  }
});

t.test("a note that home does not take for ten minutes is counted as lost, once", async (t) => {
  const [time, events] = [{ timeMs: 0 }, [] as string[]];
  const context = fakeContext({
    clock: { nowMs: () => time.timeMs },
    random: { bytes: (length) => new Uint8Array(length) },
    counters: { add: (name) => void events.push(name) },
    state: { machine: { clusterVersion: CLUSTER_LATEST, audit: { uncertainties: [] } } },
  });
  const notes = new AuditNotes(context, { state: context.state, time });
  notes.add({ who: "admin", source: "", what: "key", detail: "" });
  for (time.timeMs of [0, 599_000, 600_000, 700_000]) notes.send({ ask: () => events.push("sent") });
  t.same(events, ["sent", "sent", "audit_note_lost"]);
});

t.test("a snapshot is on record although its node fails at once", async (t) => {
  const { client, ended, cluster, leader } = virtualCluster(3);
  await ended(client.put("a", "1"));
  const follower = cluster.members.find((one) => one !== leader())!;
  const least = await ended(client.operator.watermarkAt(follower.address));
  await ended(client.operator.snapshot(follower.address, { least }).then(() => follower.kill()));
  t.match((await ended(client.operator.audit({ what: "snapshot" }))).entries, [
    { detail: /^fetched revision 1/ },
  ]);
});

t.test("a membership change is on record although its leader fails at once", async (t) => {
  const { client, ended, cluster, leader } = virtualCluster(4);
  await ended(client.put("a", "1"));
  const first = leader();
  const { name } = cluster.members.find((one) => one !== first)!;
  const { step } = Group.prototype;
  const failed = new AbortController();
  t.capture(Group.prototype, "step", function (this: Group, input: Parameters<typeof step>[0]) {
    if (input.kind === "change") failed.abort();
    return step.call(this, input);
  });
  const change = { epoch: cluster.membership.epoch, step: { kind: "remove", name } } as const;
  await ended(client.operator.changeMembers(change, { signal: failed.signal }).catch(() => first.kill()));
  t.match((await ended(client.operator.audit({ what: "member" }))).entries, [{ detail: /^began to remove/ }]);
});

t.test("without a quorum, a snapshot is sent and recorded later", async (t) => {
  const { client, ended, cluster, leader } = virtualCluster(3);
  await ended(client.put("a", "1"));
  const [survivor, ...others] = cluster.members.toSorted((one) => (one === leader() ? -1 : 1));
  const least = await ended(client.operator.watermarkAt(survivor!.address));
  for (const other of others) other.kill();
  await ended(client.operator.snapshot(survivor!.address, { least }));
  for (const other of others) other.start();
  await cluster.runFor(10_000);
  t.equal((await ended(client.operator.audit({ what: "snapshot" }))).entries.length, 1);
});
