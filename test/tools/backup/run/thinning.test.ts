import t from "tap";
import { type DatedGeneration, keepRuleOf, keptRecords } from "../../../../src/tools/backup/run/thinning.ts";

const DAY_MS = 24 * 3_600_000;
const RULE = { ms: 2 * DAY_MS, days: 4, weeks: 3 };
/** A Monday. */
const START_MS = Date.parse("2026-06-01T00:00:00Z");

/** Makes a full copy at each of these days, and thins as a run does. `errorOf` says by how many days the clock is wrong. */
function keptAfter(days: readonly number[], errorOf = (_day: number) => 0): Record<string, number> {
  let generations: DatedGeneration[] = [];
  for (const day of days) {
    const begunMs = START_MS + (day + errorOf(day)) * DAY_MS;
    const copy = { until_ms: begunMs, cluster_time_ms: START_MS + day * DAY_MS, revision: day };
    const kept = keptRecords(generations, RULE, copy);
    generations = generations.flatMap((generation) =>
      kept[generation.name] ? { ...generation, count: kept[generation.name] ?? 0 } : [],
    );
    generations.push({ name: `day ${day}`, begunMs, count: 100, copy });
  }
  return Object.fromEntries(generations.map(({ name, count }) => [name, count]));
}

t.test("the last days keep every point in time, earlier days and weeks their first full copy", async (t) => {
  const twiceADay = Array.from({ length: 55 }, (_, half) => half / 2);
  t.strictSame(keptAfter(twiceADay), {
    ...{ "day 7": 2, "day 14": 2, "day 21": 2, "day 23": 2, "day 24": 2 },
    ...{ "day 25": 100, "day 25.5": 100, "day 26": 100, "day 26.5": 100, "day 27": 100 },
  });
});

t.test("a long pause keeps the last changes and the daily copies", async (t) => {
  t.strictSame(keptAfter([0, 1, 2, 1000]), { "day 0": 2, "day 1": 2, "day 2": 100, "day 1000": 100 });
});

t.test("a clock that jumps back and forth costs neither changes nor daily copies", async (t) => {
  const days = [0, 1, 2, 3, 4, 4.1, 4.2, 4.3, 4.4, 4.5, 4.6, 4.7];
  const right = keptAfter(days);
  for (const error of [-20_000, -30, -1, 1, 30, 20_000]) {
    const kept = keptAfter(days, (day) => ([4.1, 4.3, 4.5, 4.7].includes(day) ? error : 0));
    const lost = Object.keys(right).filter(
      (name) => name >= "day 2" && (kept[name] ?? 0) < (right[name] ?? 0),
    );
    t.same(lost, [], `${error} days`);
  }
});

t.test("a generation from the future is removed like any other", async (t) => {
  const days = Array.from({ length: 60 }, (_, day) => day);
  t.same(
    keptAfter(days, (day) => (day === 3 ? 20_000 : 0)),
    keptAfter(days),
  );
});

t.test("a cluster that is made anew under a future date makes nothing old", async (t) => {
  const generations = [0, 1].map((day) => {
    const begunMs = START_MS + day * DAY_MS;
    return {
      name: `${day}`,
      begunMs,
      count: 9,
      copy: { until_ms: begunMs, cluster_time_ms: begunMs, revision: 5 },
    };
  });
  const futureMs = START_MS + 400 * DAY_MS;
  t.same(keptRecords(generations, RULE, { until_ms: futureMs, cluster_time_ms: futureMs, revision: 0 }), {
    0: 9,
    1: 9,
  });
});

t.test("a run changes only the parts of the directory's rule that it names", async (t) => {
  t.strictSame(keepRuleOf(RULE, { weeks: 9 }), { ...RULE, weeks: 9 });
  t.strictSame(keepRuleOf(undefined, { weeks: 9 }), { ms: 3 * DAY_MS, days: 7, weeks: 9 });
});
