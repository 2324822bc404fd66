import t from "tap";
import { present } from "../../../src/core/base/assert.ts";
import { ComparisonCache } from "../../../src/lab/oracles/comparison-cache.ts";
import { Model } from "../../../src/lab/oracles/reference/model.ts";
import { apply } from "./commands.ts";

t.test("a request has the same payload hash on every member", async (t) => {
  const verified = new ComparisonCache();
  const model = new Model();
  apply(model, 10, { sequence: 1, value: "a" }, { sequence: 2, value: "b" });
  const [first, second] = [...model.executions.values()].flat();
  t.ok(verified.isHashOf(present(first, "one"), 7));
  t.ok(verified.isHashOf(present(second, "another"), 8));
  t.ok(verified.isHashOf(present(first, "one"), 7));
  t.notOk(verified.isHashOf(present(first, "one"), 8));
});

t.test("at one watermark all states keep the same rows", async (t) => {
  const verified = new ComparisonCache();
  t.ok(verified.isKeptAt(5, [1, 2, 4]));
  t.ok(verified.isKeptAt(6, [2, 4]));
  t.ok(verified.isKeptAt(5, [1, 2, 4]));
  t.notOk(verified.isKeptAt(5, [1, 2]));
  t.notOk(verified.isKeptAt(5, [1, 3, 4]));
  t.notOk(verified.isKeptAt(6, [1, 5]));
});
