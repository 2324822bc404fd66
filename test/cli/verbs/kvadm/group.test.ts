import t from "tap";
import { type GroupId, nodeId } from "../../../../src/base/ids.ts";
import { membersPlan } from "../../../../src/cli/verbs/kvadm/group.ts";
import { ALL_HOME, EMPTY_MAP } from "../../../../src/kv/shards/map.ts";
import { changedMap } from "../../../../src/kv/shards/map-change.ts";

t.test("a group is replaced only if its members change", async (t) => {
  const id = 1 as GroupId;
  const members = [1, 2, 3].map(nodeId);
  const map = changedMap(EMPTY_MAP, [
    { kind: "add-group", members, isPinned: false },
    { kind: "assign", prefix: Buffer.from("a/"), targets: ALL_HOME.map(() => id) },
  ]);
  if (typeof map === "string") throw new Error(map);
  t.strictSame(membersPlan(map, id, members), []);
  t.match(membersPlan(map, id, [1, 2, 4].map(nodeId)), [
    { kind: "add-group", members: [1, 2, 4], isPinned: true },
    { kind: "assign", targets: ALL_HOME.map(() => 2) },
    { kind: "retire-group", id },
  ]);
});
