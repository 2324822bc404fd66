import t from "tap";
import { ALL_HOME, EMPTY_MAP } from "../../../src/core/kv/shards/map.ts";
import { refuseUnreachable } from "../../../src/tools/shards/map-guards.ts";
import { reporting, VIEW } from "../monitor/polled-groups.ts";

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
