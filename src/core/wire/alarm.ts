import type { GroupId } from "../base/ids.ts";

/** `critical`: data is at risk, and an operator must intervene. `warning`: any other problem. */
export type AlarmSeverity = "critical" | "warning";

/** Every kind of alarm, with its severity. The names appear on the wire, in JSON and in the log, so they never change. */
export const ALARM_KINDS = {
  /** Two members hold different values in a chosen slot. */
  disagreement: "critical",
  /** The member's state differs from the majority's, so it does not serve reads. */
  quarantined: "critical",
  /** Files that the member needs for a restart were deleted or replaced while it was running. */
  files_lost: "critical",
  /** The state of another member differs from that of this leader. */
  state_differs: "warning",
  state_lost: "warning",
  /** Free disk space is below the reserve. */
  disk_full: "warning",
  /** A write to the disk has been pending for too long. */
  disk_stalled: "warning",
  /** The member has gone silent without shutting down. The other members raise this on its behalf. */
  unresponsive: "warning",
  quota_full: "warning",
  quota_low: "warning",
  /** A task, such as a snapshot, is waiting for disk space. */
  no_room: "warning",
  /** A backup on the member's disk is paused, or is skipping full backups, because the member needs the space. */
  backup_paused: "warning",
  /** The process is out of file descriptors, memory, address space or threads, or a listener is at its connection limit. */
  at_limit: "warning",
  behind: "warning",
  overloaded: "warning",
  /** The results stored for retries are near their memory limit, and the leader refuses a client's writes. */
  results_full: "warning",
  /** The leases and expiring keys are at their limit, and the leader refuses new ones. */
  expiries_full: "warning",
  /** The member runs from a copy of its directory, and does not vote yet. */
  copied: "warning",
  /** Two members reject each other's handshakes, or the path MTU between them is too small. */
  link_failed: "warning",
  /** The member reaches no quorum, and a node that it does not know needs an operator's approval. */
  unknown_peer: "warning",
  ballot_jump: "warning",
  move_stuck: "warning",
  crl_unusable: "warning",
  /** The listener keeps using the certificate that it has in memory. Without one, its port is closed. */
  certificate_unusable: "warning",
  /** Clients reject the certificate that a listener is using. */
  certificate_invalid: "warning",
  /** A listener cannot reopen its port, usually because another process has taken it. */
  port_unavailable: "warning",
  /** The gateway cannot start, because its files belong to a different release. */
  restart_needed: "warning",
  /** An unrecognized alarm from a different release. */
  other: "warning",
} as const satisfies Record<string, AlarmSeverity>;

export type AlarmKind = keyof typeof ALARM_KINDS;

/** An ongoing problem on one member. The kind is machine-readable, and the text is for display. */
export interface Alarm {
  readonly kind: AlarmKind;
  /** The name of the member that has the problem. */
  readonly member: string;
  /** Node-wide alarms use the root group. */
  readonly group: GroupId;
  readonly severity: AlarmSeverity;
  /** Begins with `group N: ` unless the group is the root group. */
  readonly text: string;
}

/** Maximum alarms per message. */
export const ALARMS_MAX = 1024;

/** The part of a node's status that has its alarms. */
interface Alarmed {
  readonly name: string;
  readonly clusterAlarms?: readonly Alarm[];
}

/** The alarms that the node itself has raised. Only these affect its health. */
export function ownAlarmsOf({ name, clusterAlarms = [] }: Alarmed): readonly Alarm[] {
  return clusterAlarms.filter(({ member }) => member === name);
}
