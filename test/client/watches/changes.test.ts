import t from "tap";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";

t.test("pages of changes follow each other, also within one revision", async (t) => {
  const { world } = threeNodes();
  const client = world.client();
  t.teardown(() => client.close());
  const { next: from, changes: none } = await world.resolve(client.changes({ prefix: "a/" }));
  t.same(none, []);
  const value = new Uint8Array(600_000);
  await world.resolve(client.putAll(["a/1", "a/2", "b"].map((key) => [key, value])));
  const first = await world.resolve(client.changes({ prefix: "a/", from }));
  t.match(first, { changes: { length: 1, 0: { endsRevision: false } }, next: from, skip: 1 });
  const second = await world.resolve(client.changes({ prefix: "a/", from, skip: first.skip }));
  t.match(second, { changes: { length: 1, 0: { endsRevision: true } }, next: from + 1, skip: 0 });
});

t.test("a page waits for its first change only if it is asked to", async (t) => {
  const { world } = threeNodes();
  const client = world.client();
  t.teardown(() => client.close());
  t.same(await world.resolve(client.changes({ from: 1 })), { changes: [], next: 1, skip: 0 });
  const waiting = client.changes({ from: 1, waitMs: 30_000 });
  await world.run(20_000);
  await world.resolve(client.put("a", "1"));
  t.match(await world.resolve(waiting), { changes: [{ kind: "put", revision: 1 }], next: 2 });
});
