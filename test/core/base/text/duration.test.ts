import t from "tap";
import { durationMs } from "../../../../src/core/base/text/duration.ts";

const HOUR_MS = 3_600_000;

t.test("durations are parsed with human-readable units", async (t) => {
  for (const [text, ms] of [
    ["250ms", 250],
    ["1.5s", 1_500],
    [".5s", 500],
    ["5sec", 5_000],
    ["5 s", 5_000],
    ["5 Seconds", 5_000],
    ["1m30s", 90_000],
    ["1h 30min", 1.5 * HOUR_MS],
    ["1d", 24 * HOUR_MS],
    ["7d", 168 * HOUR_MS],
    ["2 weeks", 336 * HOUR_MS],
    ["0s", 0],
  ] as const)
    t.equal(durationMs(text), ms, text);
  for (const text of ["", "5", "5M", "1m30", "s", "-5s", "1,5s", "5 parsecs", "1:30", "PT5M", "5s!", "1e3ms"])
    t.equal(durationMs(text), undefined, text);
});
