import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { Bound } from "../../../../src/core/base/bounds.ts";
import { PastChanges } from "../../../../src/core/kv/history/past-changes.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import { fc } from "../../../framework/fast-check.ts";
import { text } from "../../../framework/fixtures/test-state.ts";
import { Recorded } from "../recorded.ts";
import { someSlot } from "../some-slots.ts";

t.test("a key's changes come newest first and once each, however small the work budget", async () => {
  await fc.assert(
    fc.property(
      fc.array(someSlot, { minLength: 1, maxLength: 20 }),
      fc.nat(),
      fc.nat(5),
      (slots, at, most) => {
        const recorded = new Recorded();
        for (const { operations } of slots) recorded.apply(operations);
        const { events, all } = recorded;
        const upTo = at % (events.revision + 1);
        const changes = new PastChanges(events, text("b"), upTo);
        const found: number[] = [];
        const take = ({ revision }: { readonly revision: number }): boolean => found.push(revision) < most;
        for (let iteration = 0; !changes.run(new WorkBudget(new Bound(1)), take); iteration++) {
          recorded.apply(slots[iteration % slots.length]?.operations ?? []);
          if (iteration > 1000) throw new Error("it never ends");
        }
        const own = all.filter(
          ({ key, revision }) => Buffer.from(key).toString() === "b" && revision <= upTo,
        );
        const expected = own.map(({ revision }) => revision).reverse();
        deepStrictEqual(found, expected.slice(0, Math.max(1, most)));
      },
    ),
    { numRuns: 300 },
  );
});
