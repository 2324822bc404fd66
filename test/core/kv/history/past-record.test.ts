import t from "tap";
import { Bound } from "../../../../src/core/base/bounds.ts";
import { PastRecord } from "../../../../src/core/kv/history/past-record.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import { del, put, text } from "../../../framework/fixtures/test-state.ts";
import { Recorded } from "../recorded.ts";

/** Revisions 1 to 8, the first three of which are forgotten. */
function past(): Recorded {
  const recorded = new Recorded();
  for (const operation of [
    put("old", "1"),
    put("later", "2"),
    put("late delete", "3"),
    put("a", "4"),
    del("a"),
    put("later", "6"),
    put("a", "7"),
    del("late delete"),
  ])
    recorded.apply([operation]);
  recorded.apply([{ kind: "compact", revision: 3 }]);
  return recorded;
}

t.test("a record can be read at any retained revision", async (t) => {
  const recorded = past();
  const at = (key: string, revision: number): string => {
    const found = new PastRecord(recorded, text(key), revision).run(new WorkBudget(new Bound(1000)));
    if (found?.kind !== "known") return `since ${found?.since}`;
    return found.record === undefined ? "absent" : Buffer.from(found.record.value).toString();
  };
  t.strictSame(
    [4, 5, 6, 7, 8].map((revision) => at("a", revision)),
    ["4", "absent", "absent", "7", "7"],
  );
  t.equal(at("old", 5), "1", "unchanged since before the window: as it is now");
  t.equal(at("none", 5), "absent");
  t.equal(at("later", 5), "2");
  t.equal(at("later", 6), "6");
  t.equal(at("late delete", 7), "3");
  t.equal(at("late delete", 8), "absent");
});
