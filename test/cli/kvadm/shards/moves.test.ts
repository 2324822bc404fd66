import t from "tap";
import { refuseUndone } from "../../../../src/cli/kvadm/shards/moves.ts";
import type { GroupId } from "../../../../src/core/base/ids.ts";
import { ALL_HOME, EMPTY_MAP, type ShardMap } from "../../../../src/core/kv/shards/map.ts";
import { text } from "../../../framework/fixtures/test-state.ts";

function mapOf(owner: number, target = owner): ShardMap {
  const all = (id: number) => ALL_HOME.map(() => id as GroupId);
  return { ...EMPTY_MAP, prefixes: [{ prefix: text("u/"), owners: all(owner), targets: all(target) }] };
}

t.test("a command fails if its own moves were canceled", async (t) => {
  const undone = { reason: "unsafe", message: /have not moved/ };
  t.throws(() => refuseUndone(EMPTY_MAP, mapOf(0, 1), EMPTY_MAP), undone, "create");
  t.throws(() => refuseUndone(mapOf(1), mapOf(1, 0), mapOf(1)), undone, "merge");
  t.doesNotThrow(() => refuseUndone(mapOf(1), mapOf(1, 0), EMPTY_MAP), "a finished merge");
  t.doesNotThrow(() => refuseUndone(EMPTY_MAP, mapOf(0, 1), mapOf(2)), "the target was replaced");
  t.doesNotThrow(() => refuseUndone(mapOf(1, 2), mapOf(1, 2), mapOf(1)), "another command's move");
  t.doesNotThrow(() => refuseUndone(mapOf(1, 2), mapOf(1), mapOf(1)), "cancel");
});
