import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { SortedKeys } from "../../../src/core/kv/sorted-keys.ts";
import { fc } from "../../framework/fast-check.ts";

const someText = fc.constantFrom("", "\x00", "a", "aa", "b", "\x7f", "\x80", "\xff");
const someStep = fc.record({ text: someText, adds: fc.boolean(), asks: fc.boolean(), start: someText });

t.test("keys are returned in order and once each, after any additions and removals", async () => {
  await fc.assert(
    fc.property(fc.array(someStep, { maxLength: 60 }), (steps) => {
      const present = new Set<string>();
      const keys = new SortedKeys((text) => present.has(text));
      for (const { text, adds, asks, start } of steps) {
        if (adds && !present.has(text)) {
          present.add(text);
          keys.add(text);
        } else if (!adds && present.delete(text)) keys.remove(text);
        if (!asks) continue;
        const walked = [...keys.from(start)];
        deepStrictEqual(walked, [...new Set(walked)].sort());
        const expected = [...present].filter((text) => text >= start).sort();
        deepStrictEqual(
          walked.filter((text) => present.has(text)),
          expected,
        );
      }
    }),
    { numRuns: 500 },
  );
});
