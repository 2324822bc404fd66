import t from "tap";
import { failure } from "../../../src/base/errors.ts";
import { threeNodes } from "../world.ts";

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

t.test("a read leaves a replica that lags sooner than one that is only busy", async (t) => {
  for (const lag of [1, 0]) {
    const { world, nodes } = threeNodes();
    const client = world.client();
    await world.resolve(client.put("key", "1"));
    const asked: string[] = [];
    for (const node of nodes)
      node.intercept = ({ kind }) => {
        if (kind !== "get" || asked.push(node.name) > 1) return undefined;
        node.lag = lag;
        return "drop";
      };
    const read = client.get("key", { consistency: "sequential" });
    await world.run(400);
    t.equal(asked.length, 1, "a short wait is normal");
    await world.run(400);
    t.equal(asked.length, lag > 0 ? 2 : 1, `attempts with a lag of ${lag}`);
    t.ok((await world.resolve(read)).record);
    t.not(asked[1], asked[0], "another node has answered");
    client.close();
  }
});
