import { showDuration } from "../../../system/text/duration.ts";
import type { Activity, NodeActivity } from "../../../tools/monitor/activity.ts";
import { formatBytes } from "../../../tools/monitor/status-table.ts";

interface Column {
  readonly title: string;
  /** Wide enough for typical values. */
  readonly width: number;
  readonly describe: string;
  readonly value: (node: NodeActivity) => number | undefined;
  readonly show: (value: number) => string;
}

/** Ordered by importance, because columns that do not fit are omitted. */
const COLUMNS: readonly Column[] = [
  {
    title: "WRITE/S",
    width: 7,
    describe: "client writes completed per second",
    value: ({ rates }) => rates?.writes,
    show: showCount,
  },
  {
    title: "W-P50",
    width: 5,
    describe: "median write latency",
    value: ({ rates }) => rates?.writeTimes.p50Ms,
    show: showMs,
  },
  {
    title: "W-P99",
    width: 5,
    describe: "99th percentile write latency",
    value: ({ rates }) => rates?.writeTimes.p99Ms,
    show: showMs,
  },
  {
    title: "READ/S",
    width: 7,
    describe: "client reads completed per second",
    value: ({ rates }) => rates?.reads,
    show: showCount,
  },
  {
    title: "R-P50",
    width: 5,
    describe: "median read latency",
    value: ({ rates }) => rates?.readTimes.p50Ms,
    show: showMs,
  },
  {
    title: "R-P99",
    width: 5,
    describe: "99th percentile read latency",
    value: ({ rates }) => rates?.readTimes.p99Ms,
    show: showMs,
  },
  {
    title: "APPL/S",
    width: 6,
    describe: "slots applied per second",
    value: ({ rates }) => rates?.applied,
    show: showCount,
  },
  {
    title: "LAG",
    width: 6,
    describe: "slots not yet applied",
    value: ({ lag }) => lag,
    show: showCount,
  },
  {
    title: "CPU",
    width: 4,
    describe: "CPU usage, relative to one core",
    value: ({ rates }) => rates?.processor,
    show: (share) => `${Math.round(share * 100)}%`,
  },
  {
    title: "S-P99",
    width: 5,
    describe: "99th percentile of log sync time",
    value: ({ rates }) => rates?.syncTimes.p99Ms,
    show: showMs,
  },
  {
    title: "LOG",
    width: 5,
    describe: "size of the log",
    value: ({ logBytes }) => logBytes,
    show: formatBytes,
  },
  {
    title: "STATE",
    width: 5,
    describe: "size of the state",
    value: ({ stateBytes }) => stateBytes,
    show: formatBytes,
  },
  {
    title: "RTT",
    width: 5,
    describe: "round-trip time from the leader",
    value: ({ rttMs }) => rttMs,
    show: showMs,
  },
  {
    title: "LOSS",
    width: 5,
    describe: "recent packet loss from the leader",
    value: ({ loss }) => loss,
    show: (share) => `${(share * 100).toFixed(1)}%`,
  },
  {
    title: "MEM",
    width: 5,
    describe: "resident memory",
    value: ({ memoryBytes }) => memoryBytes,
    show: formatBytes,
  },
  {
    title: "SENT/S",
    width: 6,
    describe: "datagram bytes sent per second",
    value: ({ rates }) => rates?.sentBytes,
    show: formatBytes,
  },
  {
    title: "RECV/S",
    width: 6,
    describe: "datagram bytes received per second",
    value: ({ rates }) => rates?.receivedBytes,
    show: formatBytes,
  },
  {
    title: "FAIL/S",
    width: 6,
    describe: "failed client requests per second",
    value: ({ rates }) => rates?.failures,
    show: showCount,
  },
];

const BY_NAME = "NODE";
const ROLE_WIDTH = "no answer".length;

/** The columns that rows can be sorted by. */
export const SORT_TITLES: readonly string[] = [BY_NAME, ...COLUMNS.map(({ title }) => title)];

/** One line of explanation for each column. */
export const COLUMN_HELP: string = COLUMNS.map(
  ({ title, describe }) => `  ${title.padEnd(8)} ${describe}\n`,
).join("");

export interface ActivityLayout {
  /** The terminal's width. Columns beyond it are omitted. */
  readonly columns: number;
  /** One of SORT_TITLES. Names sort ascending, numbers descending with unknown values last. */
  readonly sortedBy: string;
}

/** Renders a cluster summary line, the alarms, and one row per node. */
export function activityText(activity: Activity, { columns, sortedBy }: ActivityLayout): string {
  const nameWidth = Math.max(BY_NAME.length, ...activity.nodes.map(({ name }) => name.length));
  const shown: Column[] = [];
  let width = nameWidth + 2 + ROLE_WIDTH;
  for (const column of COLUMNS) {
    width += 2 + column.width;
    // Leave one character for the sort mark.
    if (width >= columns) break;
    shown.push(column);
  }
  const mark = (title: string): string => (title === sortedBy ? "*" : " ");
  const header = [
    `${BY_NAME.padEnd(nameWidth)}  ${"ROLE".padEnd(ROLE_WIDTH)}`,
    ...shown.map((column) => `${column.title.padStart(column.width)}${mark(column.title)}`),
  ];
  const rows = sorted(activity.nodes, sortedBy).map((node) => [
    `${node.name.padEnd(nameWidth)}  ${node.role.padEnd(ROLE_WIDTH)}`,
    ...shown.map((column) => `${cell(column, node).padStart(column.width)} `),
  ]);
  const table = [header, ...rows].map((cells) => `${cells.join(" ").trimEnd()}\n`);
  return `${headLine(activity)}${alarmLines(activity)}\n${table.join("")}`;
}

function cell({ value, show }: Column, node: NodeActivity): string {
  const known = value(node);
  return known === undefined ? "-" : show(known);
}

function sorted(nodes: readonly NodeActivity[], title: string): readonly NodeActivity[] {
  const column = COLUMNS.find((one) => one.title === title);
  if (column === undefined) return nodes;
  const rank = (node: NodeActivity): number => column.value(node) ?? Number.NEGATIVE_INFINITY;
  // Two unknown values sort as equal; subtracting them would give NaN.
  return nodes.toSorted((left, right) => (rank(left) === rank(right) ? 0 : rank(right) - rank(left)));
}

function headLine({ leader, ledMs, ballot, outage, ...activity }: Activity): string {
  if (leader === undefined) return `${outage ?? "no leader"}\n`;
  const since = ledMs === undefined ? "" : ` for ${showDuration(Math.round(ledMs))}`;
  const { chosen, revisions, keys } = activity;
  const parts = [
    `${leader} leads${since}, ballot ${ballot}`,
    ...(chosen === undefined ? [] : [`${showCount(chosen)} slots/s chosen`]),
    ...(revisions === undefined ? [] : [`${showCount(revisions)} changes/s`]),
    ...(keys === undefined ? [] : [`${keys} keys`]),
  ];
  return `${parts.join("  ")}\n${outage === undefined ? "" : `${outage}\n`}`;
}

function alarmLines({ nodes }: Activity): string {
  return nodes.flatMap(({ name, alarms }) => alarms.map((alarm) => `${name}: ${alarm}\n`)).join("");
}

/** `0`, `0.4`, `12`, `9999`, `12.3k`, `4.5M`. */
function showCount(count: number): string {
  if (count === 0 || (count >= 9.95 && count < 9_999.5)) return count.toFixed(0);
  if (count < 9.95) return count.toFixed(1);
  return count < 999_950 ? `${(count / 1e3).toFixed(1)}k` : `${(count / 1e6).toFixed(1)}M`;
}

/** `0.3ms`, `12ms`, `4.5s`. */
function showMs(ms: number): string {
  if (ms < 9.95) return `${ms.toFixed(1)}ms`;
  return ms < 999.5 ? `${ms.toFixed(0)}ms` : `${(ms / 1_000).toFixed(1)}s`;
}
