import { deepStrictEqual } from "node:assert/strict";
import t from "tap";
import { Bound } from "../../../../src/core/base/bounds.ts";
import {
  EVENTS_PAGE_BYTES_MAX,
  MESSAGE_BYTES_MAX,
  VALUE_BYTES_MAX,
} from "../../../../src/core/base/limits.ts";
import {
  type DifferencesQuery,
  haveSameValue,
  type KeyDifference,
  PastDifferences,
} from "../../../../src/core/kv/history/past-differences.ts";
import { WorkBudget } from "../../../../src/core/kv/history/work-budget.ts";
import { keyText } from "../../../../src/core/kv/key-text.ts";
import { EVENT } from "../../../../src/core/wire/clients/history-fields.ts";
import { kvd } from "../../../../src/core/wire/schema.generated.js";
import { fc } from "../../../framework/fast-check.ts";
import { put, putAll, text } from "../../../framework/fixtures/test-state.ts";
import { Recorded } from "../recorded.ts";
import { someSlot } from "../some-slots.ts";

const ALL = { start: text(""), end: undefined, limit: 100, bytesMax: 1_000_000, keysOnly: false };

/** Reads all pages, incrementally and with a small budget; `between` is what happens meanwhile. */
function allPages(
  recorded: Recorded,
  query: DifferencesQuery,
  between: () => void,
): readonly KeyDifference[] {
  const search = new PastDifferences(recorded, query);
  for (let iteration = 0; iteration < 10_000; iteration++) {
    const page = search.run(new WorkBudget(new Bound(1)));
    between();
    if (page === undefined) continue;
    if (page.kind === "forgotten") throw new Error(`forgotten until ${page.since}`);
    const start = page.nextKey;
    return [...page.differences, ...(start ? allPages(recorded, { ...query, start }, between) : [])];
  }
  throw new Error("it never ends");
}

t.test(
  "the diff between two retained revisions matches their contents, during concurrent writes",
  async () => {
    const someSlots = fc.array(someSlot, { minLength: 1, maxLength: 20 });
    const someQuery = fc.record({
      limit: fc.integer({ min: 1, max: 3 }),
      marks: fc.tuple(fc.nat(), fc.nat(), fc.nat()),
      isFromEmpty: fc.boolean(),
    });
    await fc.assert(
      fc.property(someSlots, someSlots, someQuery, (slots, laterSlots, { limit, marks, isFromEmpty }) => {
        const recorded = new Recorded();
        const step = (slot: (typeof slots)[number] | undefined): void => {
          if (slot !== undefined) recorded.apply(slot.operations);
          if (slot?.seals) recorded.seal();
          if (slot?.flushes) recorded.flush();
        };
        for (const slot of slots) step(slot);
        const [compacted = 0, middle = 0, revision = 0] = marks
          .map((mark) => mark % (recorded.events.revision + 1))
          .sort((left, right) => left - right);
        recorded.apply([{ kind: "compact", revision: compacted }]);
        const since = isFromEmpty ? 0 : middle;
        const later = [...laterSlots];
        const found = allPages(recorded, { ...ALL, limit, since, revision }, () => step(later.shift()));

        const [before, after] = [new Map(recorded.contentAt(since)), new Map(recorded.contentAt(revision))];
        const lastRevisionOf = (key: string) =>
          recorded.all.findLast((change) => change.revision <= revision && keyText(change.key) === key)
            ?.revision;
        deepStrictEqual(
          found
            .filter(({ last, before }) => since > 0 || last.record !== before)
            .map(({ last, before }) => [keyText(last.key), before, last.record, last.revision]),
          [...new Set([...before.keys(), ...after.keys()])]
            .sort()
            .filter((key) => !haveSameValue(before.get(key), after.get(key)))
            .map((key) => [key, before.get(key), after.get(key), lastRevisionOf(key)]),
        );
      }),
      { numRuns: 300 },
    );
  },
);

t.test("an unchanged key costs only a read of its row", async (t) => {
  const recorded = new Recorded();
  recorded.apply([
    putAll(Object.fromEntries(Array.from({ length: 500 }, (_, index) => [`k${index}`, "old"]))),
  ]);
  recorded.apply([put("k7", "new"), put("k8", "old")]);
  const budget = new WorkBudget(new Bound(10_000));
  const page = new PastDifferences(recorded, { ...ALL, since: 1, revision: 3 }).run(budget);
  t.strictSame(page?.kind === "page" && page.differences.map(({ last }) => keyText(last.key)), ["k7"]);
  t.ok(budget.spent < 2_000, `${budget.spent} units of work`);
});

t.test("a page that ends with the largest values fits in a message, whatever its metadata", async (t) => {
  const recorded = new Recorded();
  const query = { ...ALL, limit: 1000, bytesMax: EVENTS_PAGE_BYTES_MAX };
  const fill = (letter: string): void => {
    const keys = Array.from({ length: 999 }, (_, index) => [`k${index}`, letter.repeat(474)]);
    recorded.apply([putAll(Object.fromEntries(keys)), put("z", letter.repeat(VALUE_BYTES_MAX))]);
  };
  fill("a");
  fill("b");
  const search = new PastDifferences(recorded, { ...query, since: 2, revision: 4 });
  const page = search.run(new WorkBudget(new Bound(1_000_000)));
  const lease = { leaseId: 2 ** 52, wideLeaseId: "-9223372036854775807" };
  const author = { kind: "principal", id: "p".repeat(64) } as const;
  const events = (page?.kind === "page" ? page.differences : []).map(({ last, before }) => {
    const [record, previous] = [last.record, before].map((one) => one && { ...one, ...lease });
    return EVENT.write({ ...last, record, previous, author, wallMs: 2 ** 41, timeLeftMs: 2 ** 38 });
  });
  const { length } = kvd.HistoryReply.encode({ events }).finish();
  t.ok(length > 0 && length < MESSAGE_BYTES_MAX, `${length} bytes`);
});
