import t from "tap";
import type { Client } from "../../../../src/client/client.ts";
import { Group } from "../../../../src/node/runtime/groups/group.ts";
import { virtualCluster } from "../../../framework/simulation/virtual-cluster.ts";

const KEYS = Array.from({ length: 10 }, (_, index) => [`a/${index}`, "old"] as const);

/** Each request, and its expected result. */
const REQUESTS: Record<string, readonly [(client: Client) => Promise<unknown>, unknown]> = {
  "a put": [(client) => client.put("a/0", "new"), { version: 2 }],
  "a linearizable get": [(client) => client.get("a/0"), { record: { version: 1 } }],
  "a range delete in steps": [
    (client) => client.deleteRange({ prefix: "a/", stepKeys: 2 }),
    { count: KEYS.length },
  ],
  "a range at an old revision": [
    async (client) => {
      const { revision } = await client.delete("a/0");
      return (await client.range({ prefix: "a/", revision: revision - 1 })).items.length;
    },
    KEYS.length,
  ],
};

// A tick visits every part, so it would turn a missed wake-up into a short delay. Without ticks, the request times out.
for (const members of [1, 3])
  for (const [name, [send, expected]] of Object.entries(REQUESTS))
    t.test(`${name} completes without a tick, in a cluster of ${members}`, async (t) => {
      const { cluster, client, ended } = virtualCluster(members);
      await ended(client.putAll(KEYS, { timeoutMs: 30_000 }));
      await cluster.runFor(200);
      t.capture(Group.prototype, "tick");
      t.match(await ended(send(client)), expected);
    });

t.test("a range delete takes all its steps without a tick, also after its client has left", async (t) => {
  const { cluster, client, ended, leader } = virtualCluster(3);
  await ended(client.putAll(KEYS, { timeoutMs: 30_000 }));
  t.capture(Group.prototype, "tick");
  const keys = () => leader().status()?.keys;
  client.deleteRange({ prefix: "a/", stepKeys: 1 }).catch(() => undefined);
  for (let left = 100; left > 0 && keys() === KEYS.length; left--) await cluster.runFor(1);
  t.not(keys(), 0);
  for (const { name } of cluster.members) cluster.network.cut("c1", name);
  await cluster.runFor(500);
  t.equal(keys(), 0);
});

t.test("a watch gets its event without a tick", async (t) => {
  const { cluster, client, ended } = virtualCluster(1);
  const { revision } = await ended(client.putAll(KEYS, { timeoutMs: 30_000 }));
  const seen: unknown[] = [];
  void client
    .watch({ key: "a/0", from: revision + 1 })
    [Symbol.asyncIterator]()
    .next()
    .then(({ value }) => seen.push(value?.revision));
  await cluster.runFor(200);
  t.capture(Group.prototype, "tick");
  await ended(client.put("a/0", "new"));
  await cluster.runFor(50);
  t.same(seen, [revision + 1]);
});
