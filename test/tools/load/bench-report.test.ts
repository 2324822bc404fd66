import t from "tap";
import type { Phase } from "../../../src/tools/load/bench.ts";
import { benchText } from "../../../src/tools/load/bench-report.ts";
import { Latencies } from "../../../src/tools/load/loop.ts";

const PLAN = { clients: 16, valueBytes: 256, durationMs: 2000, rate: undefined, setsMax: 100 };

function phase(operation: Phase["operation"], ...times: number[]): Phase {
  const latencies = new Latencies();
  for (const ms of times) latencies.record(ms);
  const tally = { secs: 2, ops: times.length, errors: 0, firstError: undefined };
  return { operation, ...tally, ...latencies.percentiles(), counts: latencies.counts };
}

t.test("the report has every call in its row, and fits one screen whatever the latencies", async (t) => {
  const text = benchText(PLAN, [phase("set", 3, 3, 3, 100), phase("get", 0.2, 0.9)], 80);
  t.match(text, /^set +2\/s +3ms +100ms +100ms +100ms +4 +0$/m);
  t.match(
    text,
    /^0\.25ms +50\.0% #{24}\n0\.5ms\n1ms +50\.0% #+\n2ms\n4ms +75\.0% #{24}\n.*^128ms +25\.0% #{8}\n$/ms,
  );
  const lines = benchText(PLAN, [phase("set", 0.001, 1e6), phase("get", 1e6)], 80).split("\n");
  t.ok(lines.length <= 22 && lines.every(({ length }) => length <= 80));
  t.match(benchText(PLAN, [phase("set")], 80), /^set +0\/s +- +- +- +- +0 +0$/m);
});
