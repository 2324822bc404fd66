import t from "tap";
import { type GroupId, nodeId } from "../../../src/core/base/ids.ts";
import { EMPTY_MAP } from "../../../src/core/kv/shards/map.ts";
import { groupPoll } from "../../../src/tools/monitor/group-poll.ts";
import { sizeWarnings } from "../../../src/tools/monitor/group-table.ts";
import { changed } from "../../framework/fixtures/shard-maps.ts";
import { reporting, VIEW } from "./polled-groups.ts";

t.test("a group with fewer members than its size gets a warning", async (t) => {
  const groupOn = (...ids: number[]) =>
    ({ kind: "add-group", members: ids.map(nodeId), isPinned: false }) as const;
  const map = changed(EMPTY_MAP, [
    groupOn(1, 2, 3),
    groupOn(1, 2, 3),
    { kind: "set-size", id: 2 as GroupId, size: 5 },
    groupOn(1, 2, 99),
  ]);
  t.match(sizeWarnings(groupPoll({ ...VIEW, map }, reporting({}))), [
    /^group 2 has 3 of its 5/,
    /^group 3 has 2 of its 3/,
  ]);
});
