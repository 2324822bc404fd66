import t from "tap";
import { exposition } from "../../../src/gateway/http-api/monitoring/exposition.ts";
import { processMetrics } from "../../../src/gateway/process/process-metrics.ts";
import { processReporter } from "../../../src/node/daemon/process-report.ts";
import { LoopDelays } from "../../../src/system/io/loop-delays.ts";

t.test("a late timer shows in the next metrics, and in the status for ten to twenty minutes", async (t) => {
  let nowMs = 0;
  let fire = (): void => undefined;
  const start = (_ms: number, action: () => void) => {
    fire = action;
    return { cancel: () => undefined };
  };
  const delays = new LoopDelays(
    { after: start, every: start, soon: () => undefined },
    { nowMs: () => nowMs },
  );
  const report = processReporter(delays.histogram);
  let ticks = 0;
  delays.every(10, () => ticks++);
  for (nowMs of [9, 19, 429, 439]) fire();
  t.equal(ticks, 4);
  const text = await exposition(await processMetrics(await report()));
  t.match(text, /^nodejs_eventloop_lag_max_seconds 0\.40/m);
  t.match(text, /^nodejs_eventloop_lag_p99_seconds 0\.40/m);
  t.equal(
    (await exposition(await processMetrics(await report()))).match(/^nodejs_eventloop_lag_\w+_seconds 0$/gm)
      ?.length,
    7,
  );
  nowMs = 19 * 60_000;
  t.equal(delays.longestMs, 400);
  nowMs = 21 * 60_000;
  t.equal(delays.longestMs, 0);
});
