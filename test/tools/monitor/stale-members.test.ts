import t from "tap";
import type { Client } from "../../../src/client/client.ts";
import { askMembers } from "../../../src/tools/monitor/poll.ts";

const addressOf = (id: number) => ({ host: "127.0.0.1", port: id });

/** A client that was given n1 to n4, and whose list of members is from n3. Only n3 and n4 answer. */
function clientWith(clusterOfN4: number): Client {
  const statusOf = (id: number, chosen: number, peers: number[], cluster: number) => ({
    name: `n${id}`,
    chosen,
    peers: peers.map((peer) => ({ name: `n${peer}` })),
    clusterId: Uint8Array.of(cluster),
  });
  const statuses = new Map([
    [3, statusOf(3, 5, [1, 2], 1)],
    [4, statusOf(4, 900, [2, 3], clusterOfN4)],
  ]);
  return {
    members: [1, 2, 3].map((id) => ({ name: `n${id}`, ...addressOf(id) })),
    contacts: [1, 2, 3, 4].map((id) => ({
      endpoint: `127.0.0.1:${id}`,
      address: addressOf(id),
      isGiven: true,
    })),
    status: async ({ port }: { port: number }) => statuses.get(port) ?? Promise.reject(new Error("silent")),
  } as unknown as Client;
}

t.test("the node that has learned most says who is a member, unless it is of another cluster", async (t) => {
  const names = async (client: Client) => (await askMembers(client, 1)).map(({ name }) => name);
  t.same(await names(clientWith(1)), ["n2", "n3", "n4"]);
  t.same(await names(clientWith(2)), ["n1", "n2", "n3"]);
});
