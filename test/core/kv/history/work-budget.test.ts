import t from "tap";
import { Bound } from "../../../../src/core/base/bounds.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";

t.test("a budget is exhausted at its limit, and the last charge counts in full", async (t) => {
  const budget = new WorkBudget(new Bound(10));
  budget.spend(9);
  t.notOk(budget.isSpent);
  budget.spend(5);
  t.ok(budget.isSpent);
  t.equal(budget.spent, 14);
});
