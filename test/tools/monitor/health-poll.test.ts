import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import { checkStop, verdictOf } from "../../../src/tools/monitor/health-poll.ts";
import { pathTo, polled } from "../../framework/fixtures/polled.ts";

const VOTERS = ["n1", "n2", "n3"];

/** Three nodes that send no health reports. All links are up, but those between the `cut` members deliver nothing. */
function olderCluster(cut: readonly string[], isAdmin = true): Client {
  const clusterId = new Uint8Array(32);
  let packets = 0;
  const status = async ({ port }: { readonly port: number }) => {
    const name = `n${port}`;
    const peers = VOTERS.filter((to) => to !== name).map((to) =>
      pathTo(to, { acked: cut.includes(name) && cut.includes(to) ? 0 : packets }),
    );
    const role = port === 1 ? "leader" : "follower";
    return polled([
      { status: { name, role, serving: port === 1, voters: VOTERS, alarms: [], peers, clusterId } },
    ])[0]?.status;
  };
  const measurePaths = async () => (isAdmin ? packets++ : Promise.reject(new Error("forbidden")));
  const members = VOTERS.map((name, at) => ({ name, host: "127.0.0.1", port: at + 1 }));
  return {
    members,
    contacts: [],
    ping: async () => undefined,
    status,
    operator: { checkHealth: status, measurePaths },
  } as unknown as Client;
}

t.test("a link between older nodes counts only if test packets are acknowledged", async (t) => {
  const riskIn = async (client: Client) => (await checkStop(client, ["n1"], 1_000)).risk;
  t.equal(await riskIn(olderCluster([])), undefined);
  t.match(await riskIn(olderCluster(["n2", "n3"])), "the link between n2 and n3 is down");
  t.match(await riskIn(olderCluster([], false)), "n2 did not test its links");
});

t.test("the listeners of a 0.9.0 node are inferred from its metrics", async (t) => {
  const causesWith = (metrics: Record<string, number>) => {
    const status = { doorUrl: "https://n1:2379", alarms: [], voters: ["n1"], peers: [] };
    const members = polled([{ status, measures: { wallMs: 2, figures: new Map(Object.entries(metrics)) } }]);
    return verdictOf(members).listenerFailures.map(({ cause }) => cause);
  };
  t.same(causesWith({ etcd_up: 0 }), ["down"]);
  t.same(causesWith({ etcd_up: 1, certificate_expiry_ms: 1 }), ["certificate"]);
  t.same(causesWith({ etcd_up: 1, certificate_expiry_ms: 3 }), []);
  t.same(causesWith({ certificate_expiry_ms: 1 }), []);
});
