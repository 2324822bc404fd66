import { allMetrics, firstClientExpiry, hasMetric, metricOf } from "../../core/base/metrics.ts";
import { countOf, quantileMs } from "../../core/base/time-buckets.ts";
import { defragmentationOf, diskUseOf } from "../../core/wire/disk-metrics.ts";
import type { NodeMeasures } from "../../core/wire/status-messages.ts";
import { obstacleFindings } from "./backup-findings.ts";
import { certificateFindings } from "./certificate-findings.ts";
import type { Degradation } from "./degraded-members.ts";
import type { Answered, Finding } from "./findings.ts";
import { gatewayStateOf } from "./gateway-state.ts";
import { formatBytes } from "./status-table.ts";

/** The commit latency threshold for a warning. The threshold for advice is a third of this. */
export const SLOW_COMMIT_MS = 75;
export const DULL_COMMIT_MS = 25;
/** The minimum number of commits for a meaningful quantile. */
const COMMITS_MIN = 20;
/** Half the shortest election timeout: a longer stall comes close to triggering an election. */
const LOOP_DELAY_MS_MAX = 150;
/** The minimum free space, as a multiple of the reserve. */
const RESERVES_MIN = 2;
/** The minimum observation period for estimating the fill rate. */
const FILLING_MS_MIN = 10 * 60_000;
/** A trend is extrapolated to at most this multiple of the observed time. */
const FILLING_TIMES_MAX = 24;
/** Long enough to cover a weekend, and still leave time to act. */
const FULL_SOON_MS = 72 * 3_600_000;
/** Unused space below this is not worth reporting. */
const WASTE_BYTES_MIN = 32 * 1024 * 1024;
/** The number of missed snapshot periods after which snapshots are considered stuck, on a node that keeps one. */
const SNAPSHOT_PERIODS_MAX = 20;
/** A log longer than this many tails is being retained for a lagging member. */
const LOG_TAILS_MAX = 3;
const DAY_MS = 24 * 3_600_000;
const EXPIRES_SOON_MS = 30 * DAY_MS;
/** Warn earlier for a CA, because its new certificate must be distributed to every client. */
const AUTHORITY_SOON_MS = 90 * DAY_MS;
const EXPIRIES = [
  {
    metric: "certificate_expiry_ms",
    what: "its certificate",
    soonMs: EXPIRES_SOON_MS,
    remedy:
      "kvadm cert renew, and check kvd-cert-renew.service on the machine with the CA; or replace the configured certificate files",
  },
  {
    metric: "authority_expiry_ms",
    what: "its CA certificate",
    soonMs: AUTHORITY_SOON_MS,
    remedy: "kvadm cert renew-authority, then follow the steps it prints; or renew your own CA",
  },
] as const;
const DISK_SPACE = { free: "disk_free_bytes", reserve: "disk_reserve_bytes" } as const;

/** Finds problems in a node's metrics, if available. Omits symptoms of a `known` degradation. */
export function nodeFindings(member: Answered, known?: Degradation["cause"]): readonly Finding[] {
  const { measures } = member.status;
  if (measures === undefined) return [];
  return [
    ...(known === "disk" || known === "processor"
      ? []
      : [...slowDisk(member, measures), ...stalls(member, measures)]),
    ...smallBuffers(member, measures),
    ...littleSpace(member, measures),
    ...filling(member, measures),
    ...waste(member),
    ...noRoomForCopy(member, measures),
    ...shortBackup(member, measures),
    ...oldSnapshot(member, measures),
    ...longLog(member, measures),
    ...clientExpiry(member, measures),
    ...unencryptedEtcd(member, measures),
    ...refusedMemberList(member),
    ...gatewayFindings(member),
    ...expiries(member, measures),
    ...previousAuthority(member, measures),
  ];
}

function slowDisk({ name }: Answered, { timings }: NodeMeasures): readonly Finding[] {
  const counts = timings.get("log_commit_lately") ?? [];
  const commits = countOf(counts);
  const p99 = quantileMs(counts, 0.99) ?? 0;
  if (commits < COMMITS_MIN || p99 <= DULL_COMMIT_MS) return [];
  const p50 = quantileMs(counts, 0.5) ?? 0;
  return [
    {
      severity: p99 > SLOW_COMMIT_MS ? "warning" : "advice",
      subject: name,
      evidence: `its ${commits} recent commits took ${shown(p50)} ms at p50 and ${shown(p99)} ms at p99`,
      consequence:
        "leadership is transferred if the other disks are much faster; a majority of slow disks slows every write",
      remedy:
        "on its host: iostat -x 1 shows other load on the disk; kvadm doctor --data-dir DIR measures it",
    },
  ];
}

function stalls({ name }: Answered, measures: NodeMeasures): readonly Finding[] {
  const host = allMetrics(measures, {
    delayMs: "loop_delay_ms",
    load: "host_load",
    processors: "host_processors",
  });
  if (host === undefined || host.delayMs <= LOOP_DELAY_MS_MAX) return [];
  const { delayMs, load, processors } = host;
  return [
    {
      severity: "advice",
      subject: name,
      evidence: `it recently stalled for ${delayMs.toFixed(0)} ms (load ${load.toFixed(1)}, ${processors} CPUs)`,
      consequence: "after a stall as long as their election_timeout, the others may elect a new leader",
      remedy:
        "on its host: vmstat 1; the cause may be a disk that hung or was frozen (fsfreeze, a snapshot), too few CPUs, swapping, or a suspended VM",
    },
  ];
}

function smallBuffers({ name }: Answered, measures: NodeMeasures): readonly Finding[] {
  const of = (way: "receive" | "send", setting: string): readonly Finding[] => {
    const buffer = allMetrics(measures, {
      granted: `${way}_buffer_bytes`,
      wanted: `${way}_buffer_wanted_bytes`,
    });
    if (buffer === undefined || buffer.granted >= buffer.wanted) return [];
    const { granted, wanted } = buffer;
    return [
      {
        severity: "advice",
        subject: name,
        evidence: `its socket's ${way} buffer is ${formatBytes(granted)}, but it asked for ${formatBytes(wanted)}`,
        consequence: "bursts cause more packet loss and retransmissions, and snapshot transfers are slower",
        remedy: `on its host: sysctl -w net.core.${setting}=${wanted}, and the same in /etc/sysctl.d; then restart kvd`,
      },
    ];
  };
  return [...of("receive", "rmem_max"), ...of("send", "wmem_max")];
}

function littleSpace({ name }: Answered, measures: NodeMeasures): readonly Finding[] {
  const disk = allMetrics(measures, DISK_SPACE);
  if (disk === undefined) return [];
  const { free, reserve } = disk;
  // Below the reserve, the node raises its own alarm.
  if (free < reserve || free >= RESERVES_MIN * reserve) return [];
  return [
    {
      severity: "warning",
      subject: name,
      evidence: `${formatBytes(free)} are free on its disk; at ${formatBytes(reserve)} it refuses writes while it is the leader`,
      consequence: "soon only reads and deletes will be served",
      remedy: "free space on its disk or enlarge it; kvadm compact --history 10m frees deleted data",
    },
  ];
}

function filling({ name }: Answered, measures: NodeMeasures): readonly Finding[] {
  const disk = allMetrics(measures, DISK_SPACE);
  if (disk === undefined) return [];
  const { free, reserve } = disk;
  if (free < reserve) return [];
  const [soonest] = (["hour", "day"] as const)
    .flatMap((span) => {
      const past = allMetrics(measures, {
        before: `disk_free_${span}_bytes`,
        ageMs: `disk_free_${span}_age_ms`,
      });
      if (past === undefined) return [];
      const { before, ageMs } = past;
      const leftMs = ((free - reserve) / (before - free)) * ageMs;
      const isKnown = before > free && ageMs >= FILLING_MS_MIN && leftMs <= FILLING_TIMES_MAX * ageMs;
      return isKnown ? [{ before, ageMs, leftMs }] : [];
    })
    .toSorted((left, right) => left.leftMs - right.leftMs);
  if (soonest === undefined) return [];
  const { before, ageMs, leftMs } = soonest;
  return [
    {
      severity: leftMs < FULL_SOON_MS ? "warning" : "advice",
      subject: name,
      evidence: `within ${roughly(ageMs)} its free disk space fell from ${formatBytes(before)} to ${formatBytes(free)}`,
      consequence: `at this rate it reaches its reserve of ${formatBytes(reserve)} in ${roughly(leftMs)}, and then refuses writes while it is the leader`,
      remedy:
        "check the growth of log and state with kvadm top, and of other files with du -x; run kvadm compact --history 10m, or enlarge the disk",
    },
  ];
}

function waste({ name, status }: Answered): readonly Finding[] {
  const { filesBytes = 0, unusedBytes = 0 } = diskUseOf(status) ?? {};
  if (unusedBytes < Math.max(WASTE_BYTES_MIN, filesBytes / 3)) return [];
  const { neededBytes } = defragmentationOf(status);
  const isStuck = neededBytes > 0;
  return [
    {
      severity: isStuck ? "warning" : "advice",
      subject: name,
      evidence: `${formatBytes(unusedBytes)} of the ${formatBytes(filesBytes)} in its data files are unused`,
      consequence: isStuck
        ? `it cannot reclaim them, because defragmentation needs ${formatBytes(neededBytes)} of free space`
        : "it reuses this space, and defragments automatically when most of a file stays unused",
      remedy: isStuck
        ? "free space on its disk or enlarge it, then run kvadm compact"
        : "kvadm compact reclaims them now",
    },
  ];
}

/** Count all states, because a backup retains every group's snapshot until it finishes. */
function noRoomForCopy({ name, status }: Answered, measures: NodeMeasures): readonly Finding[] {
  const disk = allMetrics(measures, { available: "disk_available_bytes", reserve: "disk_reserve_bytes" });
  if (disk === undefined) return [];
  const { available, reserve } = disk;
  const { stateBytes } = status;
  if (stateBytes < WASTE_BYTES_MIN || available >= stateBytes + reserve) return [];
  return [
    {
      severity: "warning",
      subject: name,
      evidence: `its disk is too small for a copy of its state: that needs ${formatBytes(stateBytes + reserve)}, and ${formatBytes(available)} are free`,
      consequence:
        "it may be unable to defragment its files, to serve a backup, or to send or fetch a snapshot",
      remedy: "free space on its disk or enlarge it",
    },
  ];
}

function shortBackup({ name }: Answered, measures: NodeMeasures): readonly Finding[] {
  const backup = allMetrics(measures, { bytes: "disk_backup_bytes", sinceMs: "disk_backup_since_ms" });
  if (backup === undefined) return [];
  return [
    {
      severity: "advice",
      subject: name,
      evidence: `kvd's own backup takes ${formatBytes(backup.bytes)} of its disk, and has no room to grow`,
      consequence: `the backup deletes its oldest generations early, and reaches back to ${new Date(backup.sinceMs).toISOString()}`,
      remedy:
        "free space on its disk, or move the backup to another one (BACKUP_DIR in /etc/default/kvd-backup)",
    },
  ];
}

function oldSnapshot({ name, status }: Answered, measures: NodeMeasures): readonly Finding[] {
  const period = Number(measures.settings.get("snapshot.slots"));
  const slot = metricOf(measures, "snapshot_slot");
  if (slot === undefined) return [];
  const age = status.stateDurable - slot;
  if (hasMetric(measures, "snapshot_paused") || !(age > SNAPSHOT_PERIODS_MAX * period)) return [];
  return [
    {
      severity: "advice",
      subject: name,
      evidence: `its last snapshot is ${age} slots old, ${Math.floor(age / period)} periods of ${period}`,
      consequence:
        "a damaged state takes longer to rebuild, and a lagging member must wait for a new snapshot",
      remedy: "see journalctl -u kvd on its host; kvadm snapshot save FILE creates a snapshot now",
    },
  ];
}

function longLog({ name, status }: Answered, { settings }: NodeMeasures): readonly Finding[] {
  const tail = Number(settings.get("tail.slots"));
  const kept = status.chosen - status.firstKept;
  if (!(kept > LOG_TAILS_MAX * tail)) return [];
  return [
    {
      severity: "advice",
      subject: name,
      evidence: `its log retains ${kept} chosen slots (${formatBytes(status.logBytes)}); its tail is ${tail}`,
      consequence:
        "the log is kept until every member has it on disk, so an absent or slow member makes it grow",
      remedy:
        "find the lagging member with kvadm status and start it; or run kvadm compact, and it will get a snapshot",
    },
  ];
}

function expiries({ name }: Answered, measures: NodeMeasures): readonly Finding[] {
  return EXPIRIES.flatMap(({ metric, what, soonMs, remedy }): readonly Finding[] => {
    const leftMs = (metricOf(measures, metric) ?? Number.POSITIVE_INFINITY) - measures.wallMs;
    if (leftMs > soonMs) return [];
    const when = expiryText(leftMs);
    const consequence =
      "after that date, clients cannot connect over TLS; members, kvcli and the library are not affected";
    return [{ severity: "warning", subject: name, evidence: `${what} ${when}`, consequence, remedy }];
  });
}

/** Does not fail `kvadm doctor`, because kvd cannot tell whether the clients already have their new files. */
function previousAuthority({ name }: Answered, measures: NodeMeasures): readonly Finding[] {
  const leftMs = (metricOf(measures, "previous_authority_expiry_ms") ?? 0) - measures.wallMs;
  if (leftMs <= 0 || leftMs > AUTHORITY_SOON_MS) return [];
  return [
    {
      severity: "advice",
      subject: name,
      evidence: `the previous CA certificate ${expiryText(leftMs)}, and so do the client certificates issued under it`,
      consequence:
        "after that date, clients with an old certificate or the old ca.crt cannot connect over TLS",
      remedy:
        "give each client the new ca.crt and a new certificate (kvadm cert issue); to dismiss this, delete previous-ca.crt in the node's data directory",
    },
  ];
}

/** Automatic renewal acts two months earlier, so a node certificate shows up only if that failed. */
function nodeWarnings(member: Answered): readonly Finding[] {
  const { measures } = member.status;
  if (measures === undefined) return [];
  return [
    ...expiries(member, measures).map((one) => ({
      ...one,
      evidence: `${one.evidence}, and nothing has renewed it`,
    })),
    ...previousAuthority(member, measures),
    ...clientExpiry(member, measures),
  ];
}

/** Lines for `kvadm status`, which do not affect its verdict. */
export function statusWarnings(answered: readonly Answered[]): readonly string[] {
  const all = [
    ...answered.flatMap(nodeWarnings),
    ...answered.flatMap(refusedMemberList),
    ...certificateFindings(answered),
    ...obstacleFindings(answered),
  ];
  const subjects = new Map<string, string[]>();
  for (const { subject, evidence, remedy } of all) {
    const text = `${evidence}: ${remedy}`;
    subjects.getOrInsert(text, []).push(subject);
  }
  return [...subjects].map(([text, names]) => `${names.join(", ")}: ${text}`);
}

function clientExpiry({ name }: Answered, measures: NodeMeasures): readonly Finding[] {
  const first = firstClientExpiry(measures);
  if (first === undefined || first.expiryMs - measures.wallMs > EXPIRES_SOON_MS) return [];
  return [
    {
      severity: "warning",
      subject: name,
      evidence: `the certificate of its client ${JSON.stringify(first.name)} ${expiryText(first.expiryMs - measures.wallMs)}`,
      consequence: "after that date, the node refuses that client",
      remedy:
        "renew it with kvadm cert issue or your own CA, and restart the client; with etcd.external, kubeadm does not renew it",
    },
  ];
}

/** Only advice, because anyone who reaches the port can cause it. */
function refusedMemberList({ name, status }: Answered): readonly Finding[] {
  if (!hasMetric(status.measures, "etcd_member_list_refused")) return [];
  return [
    {
      severity: "advice",
      subject: name,
      evidence: "it rejects an etcd client that lists the members without logging in",
      consequence: "Patroni before 4.1.1 cannot connect",
      remedy: "for Patroni before 4.1.1, set etcd.open_member_list: on, and restart each node",
    },
  ];
}

function unencryptedEtcd({ name }: Answered, { settings }: NodeMeasures): readonly Finding[] {
  if (!settings.has("etcd.plain_http") || settings.get("etcd.listen") === "on for loopback") return [];
  return [
    {
      severity: "warning",
      subject: name,
      evidence: "its etcd listener accepts unencrypted connections on a non-loopback address",
      consequence: "anyone who can capture network traffic can read client passwords and data",
      remedy: "run kvadm cert renew, switch the clients to https, and remove the setting etcd.plain_http",
    },
  ];
}

function expiryText(leftMs: number): string {
  return leftMs < 0 ? `expired ${roughly(-leftMs)} ago` : `expires in ${roughly(leftMs)}`;
}

export function gatewayFindings(member: Answered): readonly Finding[] {
  const { measures } = member.status;
  return measures === undefined
    ? []
    : [...frozenGateway(member, measures), ...endedGateway(member, measures)];
}

function frozenGateway({ name }: Answered, measures: NodeMeasures): readonly Finding[] {
  const { isFrozen, what, callers, title } = gatewayStateOf(measures);
  if (!isFrozen) return [];
  return [
    {
      severity: "warning",
      subject: name,
      evidence: `its ${what} is frozen: the process exists, but has not responded for several seconds`,
      consequence: `${callers} get no response from it; the node restarts the process once it is unresponsive for 30 s`,
      remedy: `on its host: check whether the process ${title} is stopped, or is short of memory or CPU`,
    },
  ];
}

function endedGateway({ name }: Answered, measures: NodeMeasures): readonly Finding[] {
  const { isDown, restarts, what, callers, event } = gatewayStateOf(measures);
  if (restarts === 0) return [];
  const times = restarts === 1 ? "once" : `${restarts} times`;
  return [
    {
      severity: isDown ? "warning" : "advice",
      subject: name,
      evidence: `its ${what} has exited ${times} since the node started, and is ${isDown ? "down" : "up again"}`,
      consequence: `${callers} lose their connections, and have to use another member until it is back`,
      remedy: `on its host: journalctl -u kvd | grep ${event} gives the reason`,
    },
  ];
}

const shown = (ms: number): string => (ms >= 10 ? ms.toFixed(0) : ms.toFixed(1));

function roughly(ms: number): string {
  const hours = ms / 3_600_000;
  if (hours < 2) return `${Math.round(hours * 60)} minutes`;
  return hours < 48 ? `${Math.round(hours)} hours` : `${Math.round(hours / 24)} days`;
}
