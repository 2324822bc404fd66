import t from "tap";
import { Compaction } from "../../../../src/node/runtime/history/compaction.ts";

const HOUR_MS = 3_600_000;
const window = { ageMs: HOUR_MS, revisions: 1000 };
const at = (timeMs: number, revision: number) => ({ timeMs, revision });

t.test("only changes older than the window are compacted", async (t) => {
  const compaction = new Compaction(window, at(0, 0));
  const made: number[] = [];
  for (let minute = 1; minute <= 180; minute++) {
    made[minute] = minute * 60_000;
    compaction.note(at(minute * 60_000, minute));
    const forgotten = compaction.lastBefore(minute * 60_000 - HOUR_MS) || undefined;
    const youngest = made[forgotten ?? 0] ?? 0;
    if (forgotten !== undefined) t.ok(youngest <= (minute - 60) * 60_000, `${forgotten} at ${minute}`);
    if (minute > 61)
      t.ok((forgotten ?? 0) >= minute - 62, `${forgotten} at ${minute}: late by a part of the window`);
  }
});

t.test("a store that is idle is forgotten whole, in the end", async (t) => {
  const compaction = new Compaction(window, at(0, 0));
  compaction.note(at(60_000, 5));
  compaction.note(at(60_001, 6));
  t.equal(compaction.lastBefore(59_999), 0);
  t.equal(compaction.lastBefore(60_001), 6);
});

t.test("after a restart the age of what is there counts from then", async (t) => {
  const compaction = new Compaction(window, at(10 * HOUR_MS, 500));
  t.equal(compaction.agedAtMs(0), 11 * HOUR_MS);
});

t.test("the revision for an age is certainly that old", async (t) => {
  const compaction = new Compaction(window, at(1000, 5));
  t.equal(compaction.lastBefore(999), 0, "that is not known");
  t.equal(compaction.lastBefore(1000), 5);
  compaction.note(at(61_000, 9));
  t.equal(compaction.lastBefore(60_999), 5);
  t.equal(compaction.lastBefore(HOUR_MS), 9);
});

t.test("the revision for a short age is as exact as that for a long one", async (t) => {
  const compaction = new Compaction(window, at(1000, 0));
  for (const revision of [1, 2, 3]) compaction.note(at(1000 + revision, revision));
  t.equal(compaction.lastBefore(26_000), 3, "changes that are 26 s old are older than a second");
  // From here on, each revision is its own time.
  for (let ms = 30_000; ms <= 2 * HOUR_MS; ms += 50) compaction.note(at(ms, ms));
  for (const ageMs of [1000, 26_000, 600_000, HOUR_MS]) {
    const errorMs = 2 * HOUR_MS - ageMs - compaction.lastBefore(2 * HOUR_MS - ageMs);
    t.ok(errorMs >= 0 && errorMs <= Math.max(100, ageMs / 16), `${errorMs} ms at the age of ${ageMs} ms`);
  }
});
