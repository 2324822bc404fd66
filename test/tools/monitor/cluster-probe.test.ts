import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import { slot } from "../../../src/core/base/ids.ts";
import { checkCluster } from "../../../src/tools/monitor/cluster-probe.ts";
import { pathTo, polled } from "../../framework/fixtures/polled.ts";

/** Checks a leader whose path to its follower has these round trips, before and after its test packets. */
async function check(beforeMs: number, afterMs: number, metrics: Record<string, number> = {}) {
  let isMeasured = false;
  const common = {
    voters: ["n1", "n2"],
    alarms: [],
    ballot: "1.1",
    clusterId: new Uint8Array(32),
    applied: slot(0),
    damaged: 0,
  };
  const members = () => {
    const path = isMeasured ? pathTo("n2", { acked: 42 }, afterMs) : pathTo("n2", { acked: 10 }, beforeMs);
    return polled([
      { status: { ...common, role: "leader", serving: true, peers: [path] } },
      { status: { ...common, role: "follower" }, measures: { figures: new Map(Object.entries(metrics)) } },
    ]);
  };
  const client = {
    members: members().map(({ name, address }) => ({ name, ...address })),
    contacts: [],
    ping: async () => undefined,
    status: async ({ port }: { port: number }) =>
      members().find(({ address }) => address.port === port)?.status,
    operator: {
      measurePaths: async () => {
        isMeasured = true;
      },
    },
  };
  const { findings } = await checkCluster(client as unknown as Client, 1_000);
  return { isMeasured, evidence: findings.map(({ evidence }) => evidence) };
}

t.test(
  "a check of health measures the paths only if one is in doubt, and trusts the new metrics",
  async (t) => {
    t.same(await check(1, 1), { isMeasured: false, evidence: [] });
    t.same(await check(140, 2), { isMeasured: true, evidence: [] });
    t.same(await check(140, 140), { isMeasured: true, evidence: ["to n2: round trip 140.0 ms, loss 0.0 %"] });
  },
);

t.test("a member is unhealthy while its gateway is frozen or down, but not once that is back", async (t) => {
  const evidenceOf = async (metrics: Record<string, number>) => (await check(1, 1, metrics)).evidence.join();
  t.match(await evidenceOf({ front_up: 1, front_frozen: 1 }), /HTTP interface is frozen/);
  t.match(await evidenceOf({ etcd_up: 0, etcd_restarts: 1 }), /etcd listener has exited once .* is down/);
  t.equal(await evidenceOf({ front_up: 1, front_restarts: 1 }), "");
});
