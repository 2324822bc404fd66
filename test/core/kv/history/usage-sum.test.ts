import t from "tap";
import { Bound } from "../../../../src/core/base/bounds.ts";
import { EMPTY_BYTES } from "../../../../src/core/base/bytes.ts";
import type { UsageCursor, UsageStep } from "../../../../src/core/kv/history/usage.ts";
import { UsageSum } from "../../../../src/core/kv/history/usage-sum.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import { putAll } from "../../../framework/fixtures/test-state.ts";
import { Recorded } from "../recorded.ts";

const KEYS = 2000;
const QUERY = {
  start: EMPTY_BYTES,
  end: undefined,
  prefixBytes: 0,
  separator: 0x2f,
  depth: 1,
  listsKeys: false,
};

t.test("a revision of many changes is summed in short iterations, from any cursor in it", async (t) => {
  const recorded = new Recorded();
  const keys = Array.from({ length: KEYS }, (_, index) => `k${index}`);
  const write = (some: readonly string[]) =>
    recorded.apply([putAll(Object.fromEntries(some.map((key) => [key, "x"])))]);
  write(keys);
  write(keys);
  write(keys.slice(0, 10));
  for (const skip of [0, 5, 1500]) {
    const cursor: UsageCursor = { kind: "history", compacted: 0, last: 3, revision: 1, skip };
    const sum = new UsageSum(recorded, QUERY, cursor);
    let step: UsageStep | undefined;
    let longest = 0;
    while (step === undefined) {
      const budget = new WorkBudget(new Bound(50));
      step = sum.run(budget);
      longest = Math.max(longest, budget.spent);
    }
    t.match(step, { sums: [{ historyValues: KEYS + 10 - skip }], next: undefined });
    t.ok(longest < 100, `the longest iteration has spent ${longest}`);
  }
});
