import t from "tap";
import { consistencyOf, readTarget } from "../../../src/client/arguments/freshness.ts";
import type { ReadOptions } from "../../../src/client/options.ts";
import { KvdError } from "../../../src/core/base/errors.ts";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";

t.test("each attempt asks with the token of its own time", async (t) => {
  const { world, nodes } = threeNodes();
  const client = world.client();
  await world.resolve(client.put("a", "1"));
  const tokens: number[] = [];
  for (const node of nodes)
    node.intercept = (request) => {
      if (request.kind !== "get" || request.consistency.level !== "sequential") return undefined;
      return tokens.push(request.consistency.token) === 1 ? "execute-and-drop" : undefined;
    };
  const reading = client.get("a", { consistency: "sequential" });
  await world.run(100);
  await world.resolve(client.put("a", "2"));
  await world.resolve(reading);
  const [first = 0, second = 0] = tokens;
  t.ok(first > 0 && second > first, `the tokens were ${tokens}`);
  client.close();
});

t.test("the options of a read become its consistency", async (t) => {
  const sequential = consistencyOf({ consistency: "sequential", minRevision: 3 });
  t.strictSame(sequential, { level: "sequential", token: 0, minRevision: 3 });
  t.strictSame(consistencyOf({}), { level: "linearizable" });
  t.strictSame(consistencyOf({ consistency: "stale" }), { level: "stale" });
  const bounded = consistencyOf({ consistency: "stale", maxStalenessMs: 0 });
  t.strictSame(bounded, { level: "stale", maxStalenessMs: 0 });
});

t.test("invalid options are refused before anything is sent", async (t) => {
  const bad: readonly [ReadOptions, RegExp][] = [
    [{ maxStalenessMs: 5 }, /maxStalenessMs requires consistency stale, not linearizable/],
    [{ consistency: "stale", maxStalenessMs: -1 }, /maxStalenessMs is -1/],
    [{ consistency: "stale", maxStalenessMs: 0.5 }, /maxStalenessMs is 0.5/],
    [{ minRevision: -1 }, /minRevision is -1/],
  ];
  for (const [options, message] of bad) t.throws(() => consistencyOf(options), { message });
  const { world } = threeNodes();
  const client = world.client();
  const refused = await client.get("a", { maxStalenessMs: 5 }).catch((error: unknown) => error);
  t.ok(refused instanceof KvdError && refused.failure.code === "bad_request");
  client.close();
});

t.test("only a linearizable read looks for the leader", async (t) => {
  t.strictSame(readTarget({}), { kind: "leader" });
  t.strictSame(readTarget({ consistency: "sequential" }), { kind: "replica" });
  t.strictSame(readTarget({ consistency: "stale" }), { kind: "replica" });
});
