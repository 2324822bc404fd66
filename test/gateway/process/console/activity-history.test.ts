import t from "tap";
import { ActivityHistory, SAMPLE_MS } from "../../../../src/gateway/process/console/activity-history.ts";
import { Timings } from "../../../../src/node/runtime/metrics/measures.ts";
import { polled } from "../../../framework/fixtures/polled.ts";

t.test("the history keeps one hour, and each sample covers only its own period", async (t) => {
  let nowMs = 0;
  const history = new ActivityHistory({ nowMs: () => nowMs, wallMs: () => 0 });
  const timings = new Timings();
  const sample = (writesMs: readonly number[]): void => {
    nowMs += SAMPLE_MS;
    for (const ms of writesMs) timings.add("mutate", ms);
    const measures = { timings: structuredClone(timings.all), figures: new Map([["uptime_ms", nowMs]]) };
    history.add(polled([{ status: { counters: new Map() }, measures }])[0]!.status);
  };
  for (let count = 0; count < 800; count++) sample([64]);
  sample([]);
  sample([2, 2, 2, 2, 8]);
  const { agesMs, series } = history.report();
  t.strictSame([agesMs.length, agesMs[0], agesMs.at(-1)], [720, 3_595_000, 0]);
  t.strictSame(series.writes.slice(-3), [0.2, 0, 1]);
  t.strictSame(series.writeP50Ms.slice(-3), [64, null, 2]);
  t.strictSame(series.writeP99Ms.slice(-3), [64, null, 8]);
});
