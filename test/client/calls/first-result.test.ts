import t from "tap";
import type { ModifyOptions } from "../../../src/client/options.ts";
import { text } from "../../../src/client/text.ts";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";
import { failureOf } from "../../framework/simulation/slow-cluster.ts";

const INCR = { op: "incr" } as const;
const REUSED = { code: "sequence_reused", outcome: "unknown" };

function setUp() {
  const { world } = threeNodes();
  const requestId = { client: new Uint8Array(16).fill(1), sequence: 1, deadlineMs: 2 ** 50 };
  return { world, client: world.client(), requestId };
}

t.test("a retry that requests fewer fields than the first attempt still gets its result", async (t) => {
  for (const lifetime of [{}, { ttlMs: 60_000 }])
    for (const first of [{ previous: true }, { previous: true, value: false }, {}] as ModifyOptions[]) {
      const { world, client, requestId } = setUp();
      await world.resolve(client.put("n", "5"));
      await world.resolve(client.modify("n", INCR, { ...lifetime, ...first, requestId }));
      const again = await world.resolve(client.modify("n", INCR, { ...lifetime, value: false, requestId }));
      t.has(again, { repeated: true, version: 2, previous: undefined, value: undefined });
      t.equal(text(await world.resolve(client.get("n"))), "6");
    }
  const { world, client, requestId } = setUp();
  await world.resolve(client.put("a", "1", { previous: true, requestId }));
  t.has(await world.resolve(client.put("a", "1", { requestId })), { repeated: true });
  const next = { requestId: { ...requestId, sequence: 2 } };
  await world.resolve(client.delete("a", { ...next, previous: true }));
  t.has(await world.resolve(client.delete("a", next)), { repeated: true, deleted: true });
});

t.test("any other use of an executed id changes nothing, and has an unknown outcome", async (t) => {
  const { world, client, requestId } = setUp();
  await world.resolve(client.put("a", "1", { requestId }));
  t.match(await failureOf(world.resolve(client.put("a", "2", { requestId }))), REUSED);
  t.match(await failureOf(world.resolve(client.put("a", "1", { previous: true, requestId }))), REUSED);
  t.equal(world.revision, 1);
});
