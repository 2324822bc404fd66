import t from "tap";
import { Caller } from "../../src/client/calls/caller.ts";
import { keyText } from "../../src/core/kv/key-text.ts";
import { KeyedCluster } from "../framework/simulation/keyed-cluster.ts";

const cluster = new KeyedCluster({}, { isPlain: true });
const client = cluster.admin;
t.teardown(() => client.close());
const KEYS = ["a", "t", ..."123456".split("").map((tag) => `u/${tag}`), "v", "z"];
await cluster.ended(client.putAll(KEYS.map((key) => [key, ""])));
await cluster.ended(client.shards.spread("u/", 2));
await cluster.ended(client.shards.settled());

async function keysLeft(): Promise<string[]> {
  return (await cluster.ended(client.range())).items.map(({ key }) => keyText(key));
}

t.test("requests that need a total order or lack a group's revision are refused", async (t) => {
  await t.rejects(cluster.ended(client.changes({ prefix: "u/" })), {
    name: "KvdError",
    failure: { code: "cross_shard", message: /not totally ordered/ },
  });
  await t.rejects(
    cluster.ended(client.restore({ prefix: "u/", from: { 99: 1 } })),
    /no revision specified for group \d/,
  );
  t.same(await keysLeft(), KEYS);
});

t.test("a delete across groups stays within its range and its limit", async (t) => {
  t.match(await cluster.ended(client.deleteRange({ start: "t", end: "w", limit: 4 })), {
    count: 4,
    more: true,
  });
  t.same(await keysLeft(), ["a", "u/4", "u/5", "u/6", "v", "z"]);
  t.match(await cluster.ended(client.deleteRange({ start: "t", end: "w" })), { count: 4, more: false });
  t.same(await keysLeft(), ["a", "z"]);
});

t.test("a delete reports more keys if new ones have used up its limit", async (t) => {
  const putEach = (...keys: string[]) => Promise.all(keys.map((key) => client.put(key, "")));
  await cluster.ended(putEach("u/5", "u/6"));
  t.match(await cluster.ended(client.deleteRange({ prefix: "u/", limit: 2 })), { count: 2, more: false });
  await cluster.ended(putEach("u/5", "u/6"));
  const { change } = Caller.prototype;
  const late = ["u/1", "u/2"];
  t.capture(Caller.prototype, "change", async function (this: Caller, ...asked: Parameters<typeof change>) {
    const operation = asked[0]();
    if (operation.kind === "clear-range" && operation.scope) await putEach(...late.splice(0));
    return change.apply(this, asked);
  });
  t.match(await cluster.ended(client.deleteRange({ prefix: "u/", limit: 3 })), { count: 3, more: true });
});

t.test("an expected count deletes no key that was created after the count", async (t) => {
  await cluster.ended(client.deleteRange({ prefix: "u/" }));
  await cluster.ended(Promise.all(["u/5", "u/6"].map((key) => client.put(key, ""))));
  const { change } = Caller.prototype;
  const late = ["u/1", "u/2", "u/3"];
  t.capture(Caller.prototype, "change", async function (this: Caller, ...asked: Parameters<typeof change>) {
    const operation = asked[0]();
    if (operation.kind === "clear-range") await Promise.all(late.splice(0).map((key) => client.put(key, "")));
    return change.apply(this, asked);
  });
  t.equal(await cluster.codeOf(client.deleteRange({ prefix: "u/", expectedCount: 2 })), "condition_failed");
  const left = (await keysLeft()).filter((key) => key.startsWith("u/"));
  t.same(left.slice(0, 3), ["u/1", "u/2", "u/3"]);
  const count = left.length;
  t.match(await cluster.ended(client.deleteRange({ prefix: "u/", expectedCount: count })), {
    count,
    more: false,
  });
});

t.test("a fenced write of a sharded key is rejected", async (t) => {
  const { revision } = await cluster.ended(client.put("lock", ""));
  const fence = { key: "lock", token: revision };
  t.equal(await cluster.codeOf(client.put("a", "", { fence })), "done");
  t.equal(await cluster.codeOf(client.put("u/1", "", { fence })), "cross_shard");
});

t.test("a sequential read of a sharded key is linearizable", async (t) => {
  t.match(await cluster.ended(client.get("u/1", { consistency: "sequential" })), { level: "linearizable" });
});
