import { bucketEndMs, countOf, countsTogether } from "../../core/base/time-buckets.ts";
import { formatTable } from "../../system/text/table.ts";
import type { BenchPlan, Phase } from "./bench.ts";

/** With the table above it and a prompt, the histogram fits a terminal of 24 lines. */
const ROWS_MAX = 12;
const BAR_COLUMNS_MAX = 24;
/** The width of a histogram row, excluding its two bars. */
const LABEL_COLUMNS = 28;

export function benchJson(
  plan: BenchPlan,
  phases: readonly Phase[],
  sets: number,
): Readonly<Record<string, unknown>> {
  return {
    clients: plan.clients,
    value_bytes: plan.valueBytes,
    duration_ms: plan.durationMs,
    rate: plan.rate ?? null,
    sets_sent: sets,
    max_sets: plan.setsMax,
    ...Object.fromEntries(phases.map((phase) => [phase.operation, phaseJson(phase)])),
  };
}

function phaseJson(phase: Phase): Readonly<Record<string, unknown>> {
  const { ops, errors, secs, p50, p99, p999, max, counts } = phase;
  return {
    calls: ops,
    errors,
    elapsed_ms: Math.round(1000 * secs),
    per_s: rateOf(phase),
    ms: counts.length === 0 ? null : { p50, p99, p999, max },
    histogram: counts.flatMap((count, bucket) =>
      count === 0 ? [] : { up_to_ms: Number(bucketEndMs(bucket).toPrecision(4)), count },
    ),
  };
}

/** The plan, a row for each phase, and their histograms side by side. */
export function benchText(
  { clients, valueBytes, rate }: BenchPlan,
  phases: readonly Phase[],
  columns: number,
): string {
  const pace = rate === undefined ? "as many requests as possible" : `${grouped(rate)} requests per second`;
  const rows = phases.map((phase) => {
    const { operation, ops, errors, p50, p99, p999, max, counts } = phase;
    const times = [p50, p99, p999, max].map((ms) => (counts.length === 0 ? "-" : timeText(ms)));
    return [operation, `${grouped(rateOf(phase))}/s`, ...times, grouped(ops), grouped(errors)];
  });
  return [
    `${clients} client${clients === 1 ? "" : "s"}, values of ${grouped(valueBytes)} bytes, ${pace}\n`,
    formatTable(["CALL", "RATE", "P50", "P99", "P99.9", "MAX", "CALLS", "FAILED"], rows, columns),
    histogram(phases, columns),
  ].join("\n");
}

/** Rows use a logarithmic scale, so that one histogram shows both typical and tail latencies. */
function histogram(phases: readonly Phase[], columns: number): string {
  const all = countsTogether(phases.map(({ counts }) => counts));
  const first = all.findIndex((count) => count > 0);
  if (first === -1) return "";
  // Power-of-two steps give round bounds, such as 1, 2 and 4 ms.
  const step = 2 ** Math.max(0, Math.ceil(Math.log2((all.length - first) / (ROWS_MAX - 1))));
  const [top, bottom] = [Math.ceil(first / step), Math.ceil((all.length - 1) / step)];
  const ends = Array.from({ length: bottom - top + 1 }, (_, row) => (top + row) * step);
  const width = Math.max(0, Math.min(BAR_COLUMNS_MAX, Math.floor((columns - LABEL_COLUMNS) / 2)));
  const cells = phases.map(({ counts }) =>
    bars(
      ends.map((end) => countOf(counts.slice(Math.max(0, end - step + 1), end + 1))),
      width,
    ),
  );
  return formatTable(
    ["UP TO", ...phases.map(({ operation }) => `${operation.toUpperCase()}S`.padStart(6))],
    ends.map((end, row) => [timeText(bucketEndMs(end)), ...cells.map((column) => column[row] ?? "")]),
  );
}

function bars(counts: readonly number[], width: number): readonly string[] {
  const [total, most] = [countOf(counts), Math.max(...counts)];
  return counts.map((count) => {
    if (count === 0) return "";
    const percent = count < total / 1000 ? "<0.1" : ((100 * count) / total).toFixed(1);
    return `${percent.padStart(5)}% ${"#".repeat(Math.round((width * count) / most))}`;
  });
}

function rateOf({ ops, secs }: Phase): number {
  return ops === 0 ? 0 : Math.round(ops / secs);
}

function timeText(ms: number): string {
  return ms < 1000 ? `${Number(ms.toPrecision(3))}ms` : `${Number((ms / 1000).toPrecision(3))}s`;
}

function grouped(count: number): string {
  return count.toLocaleString("en-US");
}
