import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import { checkStop } from "../../../src/tools/monitor/health-poll.ts";
import { pathTo, polled } from "../../framework/fixtures/polled.ts";

const VOTERS = ["n1", "n2", "n3"];

t.test("a member that sends no health report makes a stop unsafe", async (t) => {
  const status = async ({ port }: { readonly port: number }) => {
    const [name, role] = [`n${port}`, port === 1 ? ("leader" as const) : ("follower" as const)];
    const peers = VOTERS.filter((to) => to !== name).map((to) => pathTo(to, {}));
    const clusterId = new Uint8Array(32);
    return polled([
      { status: { name, role, serving: port === 1, voters: VOTERS, alarms: [], peers, clusterId } },
    ])[0]?.status;
  };
  const members = VOTERS.map((name, at) => ({ name, host: "127.0.0.1", port: at + 1 }));
  const client = {
    members,
    contacts: [],
    ping: async () => undefined,
    status,
    operator: { checkHealth: status },
  };
  t.match((await checkStop(client as unknown as Client, ["n1"], 1_000)).risk, "n2 did not test its links");
});
