import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { timeOfDay } from "../../format.ts";
import { nearest, runsOf } from "../../plot-shapes.ts";
import type { HistoryReport, MemberReport } from "../../reports.ts";
import { staleIf, usePoll } from "../polling.ts";
import { colourOf } from "../theme.ts";
import { useViewer } from "../viewer.ts";
import { Plot, type PlotKind, type TimeAxis } from "./plot.tsx";

const POLL_MS = 5_000;
const MINUTE_MS = 60_000;
const SPANS_MINUTES = [2, 10, 60];

const PLOTS: readonly PlotKind[] = [
  { title: "Cluster throughput", unit: "/s", lines: { revisions: "revisions" } },
  { title: "Requests", unit: "/s", lines: { writes: "writes", reads: "reads", failed: "failures" } },
  { title: "CPU", unit: "% of a core", lines: { used: "processorPercent" } },
  {
    title: "Write latency",
    unit: "ms",
    lines: { p50: "writeP50Ms", p99: "writeP99Ms" },
    empty: "No writes on this node",
  },
  {
    title: "Read latency",
    unit: "ms",
    lines: { p50: "readP50Ms", p99: "readP99Ms" },
    empty: "No reads on this node",
  },
  {
    title: "Disk sync",
    unit: "ms",
    lines: { p50: "syncP50Ms", p99: "syncP99Ms" },
    empty: "Nothing was written",
  },
];

/** The charts, which share a time range and a cursor. */
export function Activity({ members }: { readonly members: readonly MemberReport[] }): VNode {
  const { api, node } = useViewer();
  const { value: history, problem } = usePoll(() => api.activity(), POLL_MS);
  const [chosenMinutes, setMinutes] = useState<number>();
  const [pointed, point] = useState<number>();
  const [oldestMs] = history?.agesMs ?? [];
  if (history === undefined || oldestMs === undefined)
    return (
      <p class="card hint">
        {history === undefined
          ? (problem?.detail ?? "Loading…")
          : "Charts appear ten seconds after the node starts."}
      </p>
    );
  // By default the shortest span that shows at least half of the samples.
  const minutes = chosenMinutes ?? SPANS_MINUTES.find((span) => 2 * span * MINUTE_MS >= oldestMs) ?? 60;
  const newestMs = history.agesMs.at(-1) ?? 0;
  const all = history.agesMs.map((ageMs) => 1 - (ageMs - newestMs) / (minutes * MINUTE_MS));
  // Timers run a little late, so the sample that belongs on the left edge lies just beyond it.
  const positions = all.filter((position) => position > -0.005);
  const axis = { minutes, positions, cursor: nearest(positions, pointed ?? 1), point };
  return (
    <section class={`stack ${staleIf(problem)}`} aria-label="Activity">
      <div class="bar">
        <h2 class="grow">Activity at {node}</h2>
        <div class="choice">
          {SPANS_MINUTES.map((span) => (
            <button key={span} type="button" aria-pressed={span === minutes} onClick={() => setMinutes(span)}>
              {span} min
            </button>
          ))}
        </div>
      </div>
      <Leaders history={history} axis={axis} members={members} />
      <div class="plots">
        {PLOTS.map((kind) => (
          <Plot key={kind.title} kind={kind} series={history.series} axis={axis} />
        ))}
      </div>
    </section>
  );
}

interface LeadersProps {
  readonly history: HistoryReport;
  readonly axis: TimeAxis;
  readonly members: readonly MemberReport[];
}

/** A timeline of leadership. Its slider provides keyboard control of the cursor. */
function Leaders({ history, axis: { positions, cursor, point }, members }: LeadersProps): VNode {
  const leaders = history.leaders.slice(-positions.length);
  const time = timeOfDay(history.wallMs - (history.agesMs.at(cursor - positions.length) ?? 0));
  const percent = (index: number): number => 100 * (positions[Math.max(0, index)] ?? 1);
  return (
    <div class="bar">
      <span class="muted">Leader</span>
      <div class="leaders grow">
        {runsOf(leaders).map(({ value, start, end }) => (
          <div
            key={start}
            title={value ?? "none"}
            class={value === null ? "critical" : colourOf(value, members)}
            style={{ left: `${percent(start - 1)}%`, right: `${100 - percent(end - 1)}%` }}
          >
            <span>{value ?? "none"}</span>
          </div>
        ))}
        <i style={{ left: `${percent(cursor)}%` }} />
        <input
          type="range"
          aria-label="Time"
          aria-keyshortcuts="p"
          aria-valuetext={`${time}, leader ${leaders[cursor] ?? "none"}`}
          style={{ width: `${100 - percent(0)}%` }}
          max={positions.length - 1}
          value={cursor}
          onInput={(event) => point(positions[event.currentTarget.valueAsNumber])}
          onBlur={() => point(undefined)}
        />
      </div>
      <time>{time}</time>
    </div>
  );
}
