import t from "tap";
import { UsageTree } from "../../../src/client/ranges/usage-tree.ts";
import type { UsageEntry } from "../../../src/client/replies.ts";
import { NO_USAGE } from "../../../src/core/kv/history/usage.ts";
import { text } from "../../framework/fixtures/test-state.ts";
import { threeNodes } from "../../framework/simulation/fake-nodes.ts";

/** One line for each entry: its name, keys, bytes, old values and their bytes. */
function linesOf({ name, keys, bytes, historyValues, historyBytes, children }: UsageEntry): string[] {
  return [
    `${Buffer.from(name)} ${keys} ${bytes} ${historyValues} ${historyBytes}`,
    ...children.flatMap(linesOf),
  ];
}

t.test("keys and old values are summed by folder, largest first", async (t) => {
  const { world } = threeNodes();
  const client = world.client();
  const lines = async (options = {}) => linesOf(await world.resolve(client.usage(options)));
  const keys = ["a/x/1", "a/x/2", "a/y:1", "b/old", "top"];
  const { revision } = await world.resolve(client.putAll(keys.map((key) => [key, "12345"] as const)));
  await world.resolve(client.compact(revision));
  await world.resolve(client.delete("b/old"));
  for (const value of ["1", "12"]) await world.resolve(client.put("a/x/1", value));
  t.same(await lines(), [" 4 35 3 26", "a/ 3 27 2 16", "a/x/ 2 17 2 16", "b/ 0 0 1 10"]);
  t.same(await lines({ depth: 0 }), [" 4 35 3 26"]);
  t.same(await lines({ depth: 1, keys: true, limit: 3 }), [
    " 4 35 3 26",
    "a/ 3 27 2 16",
    "b/ 0 0 1 10",
    "top 1 8 0 0",
  ]);
  t.same(await lines({ prefix: "a/", separator: ":" }), ["a/ 3 27 2 16", "a/y: 1 10 0 0"]);
  await world.resolve(client.compact(world.revision));
  t.same(
    await lines({ limit: 1, depth: 1 }),
    [" 4 35 0 0", "a/ 3 27 0 0"],
    "a compaction frees the old values",
  );
  for (const options of [
    { separator: "::" },
    { separator: "" },
    { depth: -1 },
    { depth: 99 },
    { limit: 1e6 },
  ])
    t.match(await lines(options).catch((error: unknown) => error), { failure: { code: "bad_request" } });
  client.close();
});

t.test("a sum of many steps counts everything once, also within one large revision", async (t) => {
  const { world } = threeNodes();
  const client = world.client();
  const keys = Array.from({ length: 900 }, (_, index) => `f/${`${index}`.padStart(898, "0")}`);
  await world.resolve(client.putAll(keys.map((key) => [key, ""] as const)));
  await world.resolve(client.putAll(keys.map((key) => [key, "x"] as const)));
  let steps = 0;
  const usage = await world.resolve(client.usage({ keys: true, limit: 1000, onProgress: () => steps++ }));
  t.ok(steps > 4, "no reply holds all names");
  t.same(linesOf(usage), [
    " 900 810900 900 810000",
    "f/ 900 810900 900 810000",
    ...keys.map((key) => `${key} 1 901 1 900`),
  ]);
  client.close();
});

t.test("a cursor from before the interval shows no key outside of it", async (t) => {
  const { world } = threeNodes();
  const client = world.client();
  await world.resolve(client.putAll(["a", "b"].map((key) => [key, ""] as const)));
  const answer = world.read({
    ...{ kind: "range", id: 1, timeoutMs: 1000, consistency: { level: "stale" }, counts: true },
    ...{ start: text("b"), end: undefined, limit: 1, bytesMax: 1, keysOnly: true },
    usage: {
      prefixBytes: 0,
      separator: 47,
      depth: 1,
      listsKeys: true,
      cursor: { kind: "keys", from: text("") },
    },
  });
  t.match(answer, { usage: { sums: { length: 1, 0: { name: text("b") } } } });
  client.close();
});

t.test(
  "a tree with too many branches keeps the largest, and asks for a second reading of them",
  async (t) => {
    const tree = new UsageTree(text(""), 47, 8);
    const fill = (): void => {
      const add = (name: string, bytes: number) => tree.add(text(name), { ...NO_USAGE, keys: 1, bytes });
      add("small/", 1);
      add("flat/late", 2);
      for (let index = 0; index < 100; index++) add(`flat/${index}`, index === 50 ? 90 : 5);
      add("flat/late", 100);
    };
    fill();
    t.equal(tree.largest(2), undefined, "flat/late was dropped once");
    tree.fix();
    fill();
    const root = tree.largest(2);
    t.same(root && linesOf(root), [
      " 103 688 0 0",
      "flat/ 102 687 0 0",
      "flat/late 2 102 0 0",
      "flat/50 1 90 0 0",
      "small/ 1 1 0 0",
    ]);
  },
);
