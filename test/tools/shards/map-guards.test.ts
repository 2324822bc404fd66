import t from "tap";
import { ALL_HOME, EMPTY_MAP } from "../../../src/core/kv/shards/map.ts";
import {
  refuseNodesWithoutRepairs,
  refuseOlderNodes,
  refuseUnreachable,
} from "../../../src/tools/shards/map-guards.ts";
import { polled } from "../../framework/fixtures/polled.ts";
import { reporting, VIEW } from "../monitor/polled-groups.ts";

t.test("a node that is too old for shards, or may be, prevents the first change", async (t) => {
  t.throws(() => refuseOlderNodes(polled([{}])), /n1 is too old/);
  const members = reporting({ n5: "silent" });
  t.doesNotThrow(() => refuseOlderNodes(members));
  t.throws(
    () => refuseUnreachable({ ...VIEW, map: EMPTY_MAP }, VIEW.map, members),
    /n5, whose kvd may be too old/,
  );
});

t.test("a new group needs all of its members, and no other node", async (t) => {
  const before = { ...VIEW, map: { ...EMPTY_MAP, epoch: 1 } };
  t.doesNotThrow(() => refuseUnreachable(before, VIEW.map, reporting({ n5: "silent" })));
  t.throws(() => refuseUnreachable(before, VIEW.map, reporting({ n3: "silent" })), /n3: a new group/);
});

t.test("a new move needs a majority of its groups", async (t) => {
  const map = { ...VIEW.map, prefixes: VIEW.map.prefixes.map((one) => ({ ...one, targets: ALL_HOME })) };
  const down = reporting({ n2: "silent", n3: "silent" });
  t.doesNotThrow(() => refuseUnreachable(VIEW, map, reporting({ n3: "silent" })));
  t.throws(() => refuseUnreachable(VIEW, map, down), /group 1 has no majority.*start n2, n3/);
  t.doesNotThrow(() => refuseUnreachable({ ...VIEW, map }, map, down));
});

t.test("a node that would exit at a repair prevents it", async (t) => {
  const members = polled(["0.2.1", "0.3.0", "0.10.0"].map((version) => ({ status: { version } })));
  t.throws(() => refuseNodesWithoutRepairs(members), {
    reason: "unsafe",
    message: /on n1 is older than 0.3.0/,
  });
  t.doesNotThrow(() => refuseNodesWithoutRepairs(members.slice(1)));
});
