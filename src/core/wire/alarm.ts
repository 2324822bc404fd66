import { type GroupId, ROOT_GROUP } from "../base/ids.ts";

/** `critical`: data is at risk, and only an operator can end that. `warning`: any other problem. */
export type AlarmSeverity = "critical" | "warning";

/** Every kind of alarm, with its severity. The names appear on the wire, in JSON and in the log, so they never change. */
export const ALARM_KINDS = {
  /** Two members hold different values in a chosen slot. */
  disagreement: "critical",
  /** The member's state differs from the majority's, so it answers no reads. */
  quarantined: "critical",
  /** The state of another member differs from that of this leader. */
  state_differs: "warning",
  state_lost: "warning",
  /** Less than the reserve is free on the disk. */
  disk_full: "warning",
  /** A write to the disk has been pending for too long. */
  disk_stalled: "warning",
  quota_full: "warning",
  quota_low: "warning",
  /** Some work, such as a snapshot, waits for room on the disk. */
  no_room: "warning",
  /** A backup on the member's disk saves nothing, or no full backup, because the member needs the room. */
  backup_paused: "warning",
  /** The process lacks file descriptors, memory, address space or threads, or a port has all the connections it may have. */
  at_limit: "warning",
  behind: "warning",
  overloaded: "warning",
  /** The member runs from a copy of its directory, and does not vote yet. */
  copied: "warning",
  /** The member and another one refuse each other, or the path between them is too narrow. */
  link_failed: "warning",
  ballot_jump: "warning",
  move_stuck: "warning",
  crl_unusable: "warning",
  /** A port still serves with the certificate that it has in memory. */
  certificate_unusable: "warning",
  /** The gateway cannot start, because its files are those of another release. */
  restart_needed: "warning",
  /** An alarm of another release that is none of the above. */
  other: "warning",
} as const satisfies Record<string, AlarmSeverity>;

export type AlarmKind = keyof typeof ALARM_KINDS;

/** A lasting problem of one member. Programs look at its kind; the text is for people. */
export interface Alarm {
  readonly kind: AlarmKind;
  /** The name of the member that has raised it. */
  readonly member: string;
  /** The root group also stands for the node as a whole. */
  readonly group: GroupId;
  readonly severity: AlarmSeverity;
  /** Begins with `group N: ` unless the group is the root group. */
  readonly text: string;
}

/** The most alarms in one message. */
export const ALARMS_MAX = 1024;

/** The part of a node's status that has its alarms. */
interface Alarmed {
  readonly name: string;
  readonly alarms: readonly string[];
  readonly clusterAlarms?: readonly Alarm[];
}

/** The alarms of all members, as far as this node has heard of them. A node before 0.7.0 knows only its own. */
export function clusterAlarmsOf({ name, alarms, clusterAlarms }: Alarmed): readonly Alarm[] {
  return clusterAlarms ?? alarms.map((text) => olderAlarm(name, text));
}

/** The alarms that the node itself has raised. Only these bear on its health. */
export function ownAlarmsOf(status: Alarmed): readonly Alarm[] {
  return clusterAlarmsOf(status).filter(({ member }) => member === status.name);
}

/** Nodes before 0.7.0 send only texts. This is the one place that recognizes an alarm by its words. */
const OLDER_TEXTS: readonly (readonly [AlarmKind, RegExp])[] = [
  ["disagreement", /^disagreement: /],
  ["quarantined", /^fenced/],
  ["copied", /^copied: /],
  ["behind", /^behind: /],
  ["overloaded", /^overloaded by /],
  ["state_differs", /^the state of \S+ differs/],
  ["state_lost", /^the state is lost/],
  ["disk_full", /^less than .* free on the disk/],
  ["quota_full", /^the quota of /],
  ["quota_low", /^more than .* of the quota/],
  ["no_room", /^the disk has no room/],
  ["move_stuck", /^a move of shards waits/],
  ["crl_unusable", /^tls\.crl /],
  ["link_failed", /^refused: |^\S+ refused this node: /],
  ["at_limit", / has to wait: | refuses new connections: /],
  ["ballot_jump", / jumps too far: /],
];

function olderAlarm(member: string, text: string): Alarm {
  const [label = "", group = ROOT_GROUP] = /^group (\d+): /.exec(text) ?? [];
  const kind = OLDER_TEXTS.find(([, words]) => words.test(text.slice(label.length)))?.[0] ?? "other";
  return { kind, member, group: Number(group) as GroupId, severity: ALARM_KINDS[kind], text };
}
