import t from "tap";
import { editMap, withGroupSize } from "../../../../src/cli/kvadm/shards/map-edit.ts";
import { Arguments } from "../../../../src/cli/shared/program/command.ts";
import { nodeId } from "../../../../src/core/base/ids.ts";
import { EMPTY_MAP } from "../../../../src/core/kv/shards/map.ts";
import { withSharedCluster } from "../../../framework/clusters/shared-cluster.ts";
import { FakeTerminal } from "../../../framework/processes/fake-terminal.ts";

const changes = [{ kind: "add-group", members: [nodeId(1)], isPinned: true }] as const;

t.test("a repair changes nothing unless the operator has agreed to its present losses", (t) =>
  withSharedCluster(async (cluster, client) => {
    const { map } = await client.shards.view();
    for (const [typed, later, refusal] of [
      ["n", "one key", { code: "not_confirmed" }],
      ["y", "all keys", { reason: "unsafe", message: /the cluster was modified concurrently/ }],
    ] as const) {
      const terminal = new FakeTerminal({ KVD_ENDPOINTS: cluster.endpoints().join(), KVD_TIMEOUT: "30s" });
      terminal.typed = typed;
      const plan = () => ({ changes, steps: [], losses: [terminal.stderr === "" ? "one key" : later] });
      await t.rejects(editMap({ args: new Arguments({}), terminal, argv: [] }, plan), refusal);
      t.match(terminal.stderr, /may be lost: one key\ncontinue\?/);
      t.strictSame((await client.shards.view()).map, map);
    }
  }, 1),
);

t.test("a new group is not made smaller because a node is silent", async (t) => {
  const run = { args: new Arguments({}), terminal: new FakeTerminal(), argv: [] };
  const nodes = [1, 2, 3].map((id) => ({ id: nodeId(id), name: `n${id}`, host: "127.0.0.1", port: id }));
  const layout = {
    map: EMPTY_MAP,
    nodes,
    available: [1, 2].map(nodeId),
    learners: { count: 0, available: [] },
    groups: [],
  };
  t.throws(() => withGroupSize(run, layout, () => changes), {
    reason: "unsafe",
    message: /needs 3 reachable members, but found only 2/,
  });
  t.strictSame(
    withGroupSize(run, layout, () => []),
    [],
    "a plan without a new group passes",
  );
});

t.test("learners get a new group only if --size cannot be reached without them", async (t) => {
  const nodes = [1, 2, 3, 4, 5].map((id) => ({
    id: nodeId(id),
    name: `n${id}`,
    host: "127.0.0.1",
    port: id,
  }));
  const learners = { count: 3, available: [3, 4, 5].map(nodeId) };
  const layout = { map: EMPTY_MAP, nodes, available: [1, 2].map(nodeId), learners, groups: [] };
  const placed = (values: Record<string, string>) =>
    withGroupSize(
      { args: new Arguments(values), terminal: new FakeTerminal(), argv: [] },
      layout,
      (size, hosts) => [{ kind: "add-group", members: hosts.slice(0, size), isPinned: false }],
    );
  t.match(placed({}), [{ members: [1, 2] }]);
  t.match(placed({ size: "3" }), [{ members: [1, 2, 3] }]);
});
