import t from "tap";
import { virtualCluster } from "../framework/simulation/virtual-cluster.ts";

const { client, ended } = virtualCluster(1);
const increment = (count = 0): number => count + 1;

t.test("concurrent updates of an absent key each apply once", async (t) => {
  const results = await ended(
    Promise.all(Array.from({ length: 8 }, () => client.updateJson("n", increment))),
  );
  t.same(results.sort(), [1, 2, 3, 4, 5, 6, 7, 8]);
  t.equal(await ended(client.getJson("n")), 8);
});

t.test("an update keeps the key's TTL", async (t) => {
  await ended(client.putJson("expiring", 1, { ttlMs: 60_000 }));
  await ended(client.updateJson("expiring", increment));
  t.match(await ended(client.get("expiring")), { record: { version: 2 }, timeLeftMs: Number });
});

t.test("a failed update writes nothing", async (t) => {
  await ended(client.putJson("k", 1));
  for (const value of [undefined, [Number.NaN], { tags: new Set() }])
    await t.rejects(ended(client.updateJson("k", () => value)), /cannot be written as JSON/);
  const fence = { key: "lock", token: 1 };
  await t.rejects(ended(client.updateJson("k", increment, { fence })), {
    name: "KvdError",
    failure: { code: "fenced" },
  });
  const failing = () => client.put("k", "2", { ifAbsent: true });
  await t.rejects(ended(client.updateJson("k", failing)), {
    name: "KvdError",
    failure: { code: "condition_failed" },
  });
  const conflicting = () => client.putJson("k", 1);
  await t.rejects(ended(client.updateJson("k", conflicting, { timeoutMs: 300 })), {
    name: "KvdError",
    failure: { retryable: true },
  });
  t.equal(await ended(client.getJson("k")), 1);
});

t.test("the timeout also ends the wait for the callback", async (t) => {
  const update = client.updateJson("slow", () => new Promise<number>(() => undefined), { timeoutMs: 300 });
  await t.rejects(ended(update), { message: /not updated: timed out/ });
});

t.test("a timeout during a request is not reported as the caller's abort", async (t) => {
  const updates = Array.from({ length: 200 }, () => client.updateJson("busy", () => 1, { timeoutMs: 5 }));
  const errors = (await ended(Promise.allSettled(updates))).flatMap((one) =>
    one.status === "rejected" ? [String(one.reason)] : [],
  );
  t.ok(errors.length > 0);
  t.notMatch(errors.join(), /aborted/);
});

t.test("the compiler and putJson both reject what it would store as {}", async (t) => {
  const generic = <Value>(value: Value) => client.putJson("typed", value);
  await ended(generic(1));
  await ended(client.putJson("typed", JSON.parse("1")));
  await ended(client.putJson("typed", { at: new Date(0), bytes: Buffer.of(1), list: ["a", null] }));
  // @ts-expect-error
  await t.rejects(client.putJson("typed", { user: { tags: new Set([1]) }, id: 1 }), /JSON has no/);
  // @ts-expect-error
  await t.rejects(client.putJson("typed", [Promise.resolve(1)]), /JSON has no/);
  // @ts-expect-error
  await t.rejects(client.putJson("typed", new Map()), /JSON has no/);
  t.match(await ended(client.getJson("typed")), { list: ["a", null] });
});

t.test("a key that expires during an update is created again without a TTL", async (t) => {
  const { revision } = await ended(client.putJson("expired", 5, { ttlMs: 500 }));
  const update = client.updateJson<number>("expired", async (count) => {
    for await (const event of client.watch({ key: "expired", from: revision }))
      if (event.kind === "delete") break;
    return increment(count);
  });
  t.equal(await ended(update), 1);
  t.equal((await ended(client.get("expired"))).timeLeftMs, undefined);
});
