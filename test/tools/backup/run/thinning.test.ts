import t from "tap";
import { keepRuleOf, keptRecords } from "../../../../src/tools/backup/run/thinning.ts";

const DAY_MS = 24 * 3_600_000;
const RULE = { ms: 2 * DAY_MS, days: 4, weeks: 3 };
/** A Monday. */
const START_MS = Date.parse("2026-06-01T00:00:00Z");

/** Makes a full copy at each of these days, and thins as a run does. */
function keptAfter(days: readonly number[]): Record<string, number> {
  let folders: { name: string; begunMs: number; count: number }[] = [];
  for (const day of days) {
    const begunMs = START_MS + day * DAY_MS;
    const kept = keptRecords(folders, RULE, begunMs);
    folders = folders.flatMap((folder) =>
      kept[folder.name] ? { ...folder, count: kept[folder.name] ?? 0 } : [],
    );
    folders.push({ name: `day ${day}`, begunMs, count: 100 });
  }
  return Object.fromEntries(folders.map(({ name, count }) => [name, count]));
}

t.test("the last days keep every moment, earlier days and weeks their first full copy", async (t) => {
  const twiceADay = Array.from({ length: 55 }, (_, half) => half / 2);
  t.strictSame(keptAfter(twiceADay), {
    ...{ "day 7": 2, "day 14": 2, "day 21": 2, "day 23": 2, "day 24": 2 },
    ...{ "day 25": 100, "day 25.5": 100, "day 26": 100, "day 26.5": 100, "day 27": 100 },
  });
});

t.test(
  "a long pause, or a clock that jumps ahead, keeps the last changes and the daily copies",
  async (t) => {
    t.strictSame(keptAfter([0, 1, 2, 1000]), { "day 0": 2, "day 1": 2, "day 2": 100, "day 1000": 100 });
  },
);

t.test("a run changes only the parts of the directory's rule that it names", async (t) => {
  t.strictSame(keepRuleOf(RULE, { weeks: 9 }), { ...RULE, weeks: 9 });
  t.strictSame(keepRuleOf(undefined, { weeks: 9 }), { ms: 3 * DAY_MS, days: 7, weeks: 9 });
});
