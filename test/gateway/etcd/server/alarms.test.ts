import t from "tap";
import { etcdAlarms, HealthChecks, ownEtcdAlarms } from "../../../../src/gateway/etcd/server/alarms.ts";
import type { NodeView } from "../../../../src/node/daemon/gateway-messages.ts";

t.test("a sound member lists the alarms of the others, and has none of its own", async (t) => {
  const raised = [
    ["b", "disk_full"],
    ["b", "quota_full"],
    ["c", "quarantined"],
    ["a", "overloaded"],
  ];
  const view = {
    status: { id: 1, name: "a", clusterAlarms: raised.map(([member, kind]) => ({ member, kind, group: 0 })) },
    members: ["a", "b", "c"].map((name, index) => ({ name, id: index + 1 })),
    isFull: false,
  } as unknown as NodeView;
  t.strictSame(etcdAlarms(view), [
    { memberID: 2n, alarm: "NOSPACE" },
    { memberID: 3n, alarm: "CORRUPT" },
  ]);
  t.strictSame(ownEtcdAlarms(view), []);
  t.strictSame(ownEtcdAlarms({ ...view, isFull: true }), [{ memberID: 1n, alarm: "NOSPACE" }]);
});

t.test("a request for alarms is a health check only after its connection has read that key", async (t) => {
  const [checks, probe, operator] = [new HealthChecks(), {}, {}];
  checks.see(probe, "Range", { key: Buffer.from("health") });
  checks.see(operator, "Range", { key: Buffer.from("wealth") });
  t.same(
    [operator, probe, probe].map((connection) => checks.see(connection, "Alarm", {})),
    [false, true, false],
  );
});
