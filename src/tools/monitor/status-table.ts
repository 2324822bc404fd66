import { metricOf } from "../../core/base/metrics.ts";
import type { Alarm } from "../../core/wire/alarm.ts";
import { diskUseOf } from "../../core/wire/disk-metrics.ts";
import type { NodeStatus } from "../../core/wire/status-messages.ts";
import { showDuration } from "../../system/text/duration.ts";
import { formatTable } from "../../system/text/table.ts";
import { absenceOf, alarmsOf, leaderOf, type PolledMember } from "./poll.ts";

const HEADER = [
  "NODE",
  "ADDR",
  "ROLE",
  "LEADER",
  "BALLOT",
  "CHOSEN",
  "APPLIED",
  "LAG",
  "LEASE",
  "KEYS",
  "LOG",
  "STATE",
  "DISK",
  "RTT",
  "LOSS",
  "VERSION",
  "ALARMS",
];
const BRIEF = ["NODE", "ADDR", "ROLE", "LAG", "KEYS", "DISK", "RTT", "VERSION"];

/** One row for each member. Each reports its own leader, lease and ballot; RTT and loss are measured by the leader. */
export function statusTable(members: readonly PolledMember[], columns?: number): string {
  const rows = rowsOf(members);
  const listeners = members.map(({ status }) => status && etcdListenerOf(status));
  if (listeners.every((listener) => listener === undefined)) return formatTable(HEADER, rows, columns);
  const withEtcd = rows.map((cells, index) => cells.toSpliced(-1, 0, listeners[index] ?? "-"));
  return formatTable(HEADER.toSpliced(-1, 0, "ETCD"), withEtcd, columns);
}

/**
 * Renders the default columns. If long names or addresses make the table too wide, drops columns from the right, and
 * then the address.
 */
export function briefStatusTable(members: readonly PolledMember[], columns: number): string {
  const rows = rowsOf(members);
  const tableOf = (titles: readonly string[]): string =>
    formatTable(
      titles,
      rows.map((cells) => titles.map((title) => cells[HEADER.indexOf(title)] ?? "")),
    );
  const fits = (table: string): boolean => table.split("\n").every(({ length }) => length <= columns);
  const choices = [BRIEF, BRIEF.slice(0, -1), BRIEF.slice(0, -2), BRIEF.filter((title) => title !== "ADDR")];
  return choices.map(tableOf).find(fits) ?? tableOf(["NODE", "ROLE", "LAG"]);
}

/** A line for the first alarm of each member and kind. */
export function alarmLines(members: readonly PolledMember[]): readonly string[] {
  const alarms = alarmsOf(members);
  return alarms.flatMap((alarm) => {
    const [first, ...others] = alarms.filter(
      ({ member, kind }) => member === alarm.member && kind === alarm.kind,
    );
    const more = others.length === 0 ? "" : " (kvadm doctor shows more of this kind)";
    return first === alarm ? `alarm at ${alarm.member}: ${alarm.text}${more}` : [];
  });
}

function rowsOf(members: readonly PolledMember[]): readonly (readonly string[])[] {
  const leader = leaderOf(members)?.status;
  const newest = Math.max(0, ...members.map(({ status }) => status?.chosen ?? 0));
  const alarms = alarmsOf(members);
  return members.map((member) => row(member, leader, newest, alarms));
}

/** The URL of a node's etcd listener, or `down`. Undefined if it has none. */
export function etcdListenerOf({ doorUrl: etcdUrl, measures }: NodeStatus): string | undefined {
  return metricOf(measures, "etcd_up") === 0 ? "down" : etcdUrl;
}

function row(
  member: PolledMember,
  leader: NodeStatus | undefined,
  newest: number,
  alarms: readonly Alarm[],
): readonly string[] {
  const { name, endpoint, status } = member;
  const path = leader?.peers.find((peer) => peer.name === name);
  const rtt = path?.up === true && path.rttMs > 0 ? `${path.rttMs.toFixed(1)}ms` : "-";
  const loss = path?.up === true ? `${(path.loss * 100).toFixed(1)}%` : "-";
  if (status === undefined) {
    const kinds = alarms.flatMap((alarm) => (alarm.member === name ? alarm.kind : [])).join() || "-";
    return [name, endpoint, absenceOf(member), ...HEADER.slice(3, -4).map(() => "-"), rtt, loss, "-", kinds];
  }
  const disk = diskUseOf(status);
  return [
    name,
    endpoint,
    roleOf(status),
    status.leader?.name ?? "-",
    status.ballot,
    `${status.chosen}`,
    `${status.applied}`,
    `${Math.max(0, newest - status.applied)}`,
    leaseOf(status),
    `${status.keys}`,
    formatBytes(status.logBytes),
    formatBytes(status.stateBytes),
    disk === undefined ? "-" : formatBytes(disk.filesBytes),
    rtt,
    loss,
    status.version,
    status.alarms.length === 0 ? "-" : status.alarms.join(","),
  ];
}

/** The length of the leader's lease, or `none` if leases are enabled but it holds none. */
function leaseOf({ role, leased, leaderLeaseMs }: NodeStatus): string {
  if (role !== "leader" || leaderLeaseMs === 0) return "-";
  return leased ? showDuration(leaderLeaseMs) : "none";
}

export function roleOf({ name, role, serving, voters }: NodeStatus): string {
  if (role === "leader" && !serving) return "leader?";
  return role === "follower" && !voters.includes(name) ? "learner" : role;
}

/** `512B`, `1.5K`, `64M`: powers of 1,024. */
export function formatBytes(bytes: number): string {
  const units = ["B", "K", "M", "G", "T"];
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit += 1;
  }
  return `${unit === 0 || value >= 10 ? Math.round(value) : value.toFixed(1)}${units[unit] ?? ""}`;
}
