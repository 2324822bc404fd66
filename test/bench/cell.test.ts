import t from "tap";
import { type Cell, measurementsOf, median, ratiosOf } from "../../bench/cluster/cell.ts";
import { charged } from "../../bench/cluster/deferred-work.ts";
import { calmestOf } from "../../bench/cluster/rounds.ts";
import type { Window } from "../../bench/cluster/window.ts";
import { DEFAULT_LOAD } from "../../bench/load/load.ts";
import { cellTable, ratioTable, warningsOf } from "../../bench/report/cell-tables.ts";
import { chartsOf } from "../../bench/report/charts.ts";
import { pageSection } from "../../bench/report/page.ts";
import { markdownOf, withoutDetails } from "../../bench/report/table.ts";

const SCHEDULE = { seconds: 2, rounds: 1, retries: 0, warmUpSeconds: 1 };

function windowOf(rate: number): Window {
  const ops = rate * 2;
  return {
    secs: 2,
    ops,
    errors: 1,
    p50: 1,
    p99: rate / 1000,
    p999: 3,
    max: rate / 100,
    serverCpuUs: ops * 30,
    clientCpuUs: ops * 5,
    leaderCpuUs: ops * 12,
    leaderMainUs: ops * 8,
    otherProgramsCpuUs: 0,
    stolenCpuUs: 0,
    idleCpuUs: 5e5,
    otherCpuUs: 1e6,
    bytesWritten: ops * 900,
  };
}

function cellOf(rate: number, system = "A", outstanding = 64): Cell {
  return { ...DEFAULT_LOAD, system, nodes: 3, outstanding, ...measurementsOf([windowOf(rate)]) };
}

t.test("a median is the value in the middle, or half-way between the two there", async (t) => {
  t.equal(median([10, 9, 100]), 10);
  t.equal(median([4, 1, 3, 2]), 2.5);
  t.throws(() => median([]), { name: "AssertionError" });
});

t.test("deferred work lowers a window's rate, and counts for its cost", async (t) => {
  // The window's 2,000 operations took 70 ms of processor time. A quarter as much follows it.
  const measurements = measurementsOf([charged(windowOf(1000), { cpuUs: 17_500, bytesWritten: 200_000 })]);
  t.has(measurements, {
    opsPerSecond: 800,
    deferredShare: 0.2,
    serverCpuUsPerOp: 38.75,
    bytesWrittenPerOp: 1000,
  });
});

t.test("a cell shows medians of its windows, costs per operation, and how far they lie apart", async (t) => {
  const cell = measurementsOf([windowOf(1000), windowOf(4000), windowOf(2000)]);
  t.strictSame(cell, {
    opsPerSecond: 2000,
    p50Ms: 1,
    p99Ms: 2,
    p999Ms: 3,
    maxMs: 40,
    serverCpuUsPerOp: 30,
    clientCpuUsPerOp: 5,
    leaderCpuUsPerOp: 12,
    leaderMainUsPerOp: 8,
    bytesWrittenPerOp: 900,
    otherCpus: 0.5,
    errors: 3,
    rounds: 3,
    spread: 1.5,
    otherProgramCpus: 0,
    stolenCpus: 0,
    idleCpus: 0.25,
    watchEventsPerOp: 0,
    deferredShare: 0,
  });
});

t.test("the table's columns line up", async (t) => {
  const lines = markdownOf(cellTable([cellOf(1), cellOf(123_456)], SCHEDULE)).split("\n");
  t.equal(lines.length, 4);
  t.equal(new Set(lines.map((line) => line.length)).size, 1);
  t.match(lines[3], /123,456/);
});

t.test("the default table fits a terminal of 80 columns", async (t) => {
  const cell = { ...cellOf(123_456), op: "sget", p50Ms: 1234, p99Ms: 1234, spread: 0.25 } as const;
  const [head = ""] = markdownOf(withoutDetails(cellTable([cell], SCHEDULE))).split("\n");
  t.match(head, /ops\/s .* p50 ms .* p99 ms/);
  t.ok(head.length <= 80, `${head.length} columns`);
});

t.test("each ratio is to the rival that is best in that measurement", async (t) => {
  t.has(ratiosOf(cellOf(8000), [cellOf(1000), cellOf(4000), cellOf(0)]), { opsPerSecond: 2, p99: 8 });
  t.ok(Number.isNaN(ratiosOf(cellOf(8000), []).p50));
});

t.test("ratios and plots pair the cells of two systems by their load", async (t) => {
  const cells = [cellOf(100, "A", 1), cellOf(50, "B", 1), cellOf(1000, "A"), cellOf(3000, "B")];
  t.has(ratioTable(cells, "B", "A").rows, [
    { outstanding: 1, opsPerSecond: 0.5 },
    { outstanding: 64, opsPerSecond: 3 },
  ]);
  const datasets = [
    { label: "A", data: [100, 1000] },
    { label: "B", data: [50, 3000] },
  ];
  t.has(chartsOf(cellTable(cells, SCHEDULE))[0], { data: { labels: ["1", "64"], datasets } });
});

t.test("noise and failed requests cause warnings", async (t) => {
  const clean = { ...cellOf(1), errors: 0, otherCpus: 0.05 };
  t.strictSame(warningsOf([clean]), []);
  t.match(warningsOf([clean, cellOf(1)]), [/other work.* 1 of 2/, /failed.* 1 of 2/]);
});

t.test("names are escaped in the page", async (t) => {
  t.notMatch(pageSection(cellTable([cellOf(1, "<b>"), cellOf(2)], SCHEDULE)), /<b>/);
});

t.test("what was not measured has no value, and a cold or silent cell says so", async (t) => {
  const silent = measurementsOf([{ ...windowOf(1), ops: 0, errors: 0, otherCpuUs: 0 }]);
  t.ok([silent.p50Ms, silent.p99Ms, silent.spread].every(Number.isNaN));
  t.match(warningsOf([{ ...silent, isCold: true }]), [/no request was answered/, /--warm-up was too short/]);
});

t.test("a window is repeated only while the hypervisor disturbs it, and the calmest counts", async (t) => {
  const chosen = async (retries: number, stolen: readonly number[]) => {
    const windows = stolen.map((cpus, index) => ({
      ...windowOf(100 * (index + 1)),
      stolenCpuUs: cpus * 2e6,
    }));
    const { ops, errors } = await calmestOf(retries, async () => windows.shift() as Window);
    return { rate: ops / 2, errors };
  };
  t.same(await chosen(0, [0.5, 0]), { rate: 100, errors: 1 });
  t.same(await chosen(3, [0.5, 0.04, 0]), { rate: 200, errors: 2 });
  t.same(await chosen(2, [0.5, 0.2, 0.3, 0]), { rate: 200, errors: 3 });
});
