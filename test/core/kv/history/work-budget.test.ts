import t from "tap";
import { Bound } from "../../../../src/core/base/bounds.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";

t.test("budget is spent once as much is done, the last of it whole", async (t) => {
  const budget = new WorkBudget(new Bound(10));
  budget.spend(9);
  t.notOk(budget.isSpent);
  budget.spend(5);
  t.ok(budget.isSpent);
  t.equal(budget.spent, 14);
});
