import t from "tap";
import { ROOT_GROUP } from "../../../src/core/base/ids.ts";
import { movedAway } from "../../../src/core/kv/shards/owned-shards.ts";
import type { ReplyBody } from "../../../src/core/wire/reply-messages.ts";
import { text } from "../../framework/fixtures/test-state.ts";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";

/** A client whose nodes answer its ranges with these bodies, in order. */
function answeredWith(...bodies: ReplyBody[]) {
  const { world } = threeNodes();
  const asked: string[] = [];
  for (const node of world.nodes) {
    node.intercept = (request) => {
      if (request.kind !== "range") return undefined;
      asked.push(`${Buffer.from(request.start)} at ${request.revision ?? "now"}`);
      return bodies.shift();
    };
  }
  return { world, client: world.client(), asked };
}

t.test("keys are counted now and in the past, and bad options are refused", async (t) => {
  const { world } = threeNodes();
  const client = world.client();
  await world.resolve(client.putAll(["a/1", "a/2", "b"].map((key) => [key, "value"] as const)));
  await world.resolve(client.delete("a/1"));
  t.match(await world.resolve(client.count()), { count: 2, revision: 2 });
  t.match(await world.resolve(client.count({ prefix: "a/", revision: 1 })), { count: 2, revision: 2 });
  t.match(await world.resolve(client.count({ start: "a/", end: "b" })), { count: 1 });
  for (const options of [{ revision: 3 }, { revision: 0 }, { prefix: "a", limit: 1 }])
    t.match(await world.resolve(client.count(options)).catch((error: unknown) => error), {
      failure: { code: "bad_request" },
    });
  client.close();
});

t.test("a count that takes several requests stays at the revision of the first", async (t) => {
  const { world, client, asked } = answeredWith(
    { kind: "range", items: [], more: true, nextKey: text("m"), counted: { keys: 70, revision: 9 } },
    { kind: "range", items: [], more: false, counted: { keys: 5, revision: 9 } },
  );
  t.match(await world.resolve(client.count({ start: "a" })), { count: 75, revision: 9 });
  t.same(asked, ["a at now", "m at 9"]);
  client.close();
});

t.test("a count starts again if its range is sharded between two requests", async (t) => {
  const { world, client, asked } = answeredWith(
    { kind: "range", items: [], more: true, nextKey: text("m"), counted: { keys: 70, revision: 9 } },
    { kind: "failure", failure: movedAway({ group: ROOT_GROUP }) },
    { kind: "range", items: [], more: false, counted: { keys: 76, revision: 11 } },
  );
  t.match(await world.resolve(client.count({ start: "a" })), { count: 76, revision: 11 });
  t.same(asked, ["a at now", "m at 9", "a at now"]);
  client.close();
});
