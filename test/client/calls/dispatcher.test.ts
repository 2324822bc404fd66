import t from "tap";
import { failure } from "../../../src/core/base/errors.ts";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";

t.test("a client that is only for unsharded keys refuses the others, and does not follow them", async (t) => {
  for (const code of ["moved", "cross_shard"] as const) {
    const { world, nodes } = threeNodes();
    const client = world.client({ onlyUnsharded: true });
    await world.resolve(client.put("plain", "1"));
    for (const node of nodes)
      node.intercept = () => ({ kind: "failure", failure: failure(code, "not_applied", "elsewhere") });
    const requests: (() => Promise<unknown>)[] = [
      () => client.put("users/1", "1"),
      () => client.get("users/1"),
      () => client.range({ prefix: "users/" }),
      () => client.deleteRange({ prefix: "users/" }),
    ];
    for (const request of requests) {
      t.match(await world.resolve(request()).catch((error: unknown) => error), {
        failure: { code: "bad_request", outcome: "not_applied", message: /touches a sharded prefix/ },
      });
    }
    t.notOk(nodes.some(({ received }) => received.some(({ kind }) => kind === "map")));
    client.close();
  }
});

for (const { replica, lag = 0, isOnly = false, isMute = false, attempts } of [
  { replica: "lags", lag: 1, attempts: 2 },
  { replica: "is only busy", attempts: 1 },
  { replica: "lags, but is the only endpoint", lag: 1, isOnly: true, attempts: 1 },
  { replica: "has not replied since it lagged", lag: 1, isMute: true, attempts: 1 },
])
  t.test(`a read is ${attempts > 1 ? "" : "not "}retried early at a replica that ${replica}`, async (t) => {
    const { world, nodes } = threeNodes();
    const [first] = nodes;
    const client = world.client({ endpoints: [first.address], onlyEndpoints: isOnly });
    await world.resolve(client.put("key", "1"));
    first.lag = lag;
    await world.resolve(client.get("key", { consistency: "stale" }));
    for (const node of nodes) node.received.length = 0;
    first.intercept = ({ kind }) => (kind === "get" || isMute ? "drop" : undefined);
    const gets = () => nodes.flatMap(({ received }) => received.filter(({ kind }) => kind === "get")).length;

    const read = client.get("key", { consistency: "sequential" });
    await world.run(400);
    t.equal(gets(), 1, "a short wait is normal");
    await world.run(400);
    t.equal(gets(), attempts);
    first.intercept = () => undefined;
    t.ok((await world.resolve(read)).record);
    client.close();
  });

t.test("a leader that is listed at a wrong address is found among the endpoints", async (t) => {
  const { world, nodes } = threeNodes();
  const [leader, ...followers] = nodes;
  leader.knownAt = { host: "127.0.0.1", port: 7499 };
  for (const node of followers)
    node.intercept = () => ({
      kind: "failure",
      failure: failure("not_leader", "not_applied", "ask the leader"),
    });
  const client = world.client({ endpoints: [...followers, leader].map(({ address }) => address) });
  t.equal((await world.resolve(client.put("a", "1"))).servedBy, leader.name);
  client.close();
});
