import t from "tap";
import { textBytes } from "../../../src/core/kv/key-text.ts";
import { ALL_HOME, EMPTY_MAP } from "../../../src/core/kv/shards/map.ts";
import { RandomOperator } from "../../../src/lab/shards/random-operator.ts";
import { SeededRandom } from "../../../src/lab/world/seeded-random.ts";

t.test("a group that the operator adds to two nodes records that it should have three members", async (t) => {
  const map = { ...EMPTY_MAP, prefixes: [{ prefix: textBytes("c/"), owners: ALL_HOME, targets: ALL_HOME }] };
  const cluster = { ledger: { map }, membership: { members: [] }, trace: { add() {} } };
  const requested: { kind: string }[] = [];
  const view = { map, nodes: [{ id: 2 }, { id: 3 }] };
  const client = { shards: { change: (plan: (view: object) => []) => requested.push(...plan(view)) } };
  const pick = (choices: unknown[]) => choices.find((choice) => choice === "add-group") ?? choices[0];
  const random = Object.assign(new SeededRandom(1), { pick });
  await new RandomOperator(cluster as never, { faults: [] } as never, random).give(client as never);
  t.match(requested, [
    { kind: "add-group", members: [2, 3] },
    { kind: "set-size", id: map.nextGroup, size: 3 },
  ]);
});
