import { metricOf, metricsIn } from "../../core/base/metrics.ts";
import { type BackupReach, type Obstacle, REMOTE_PREFIX, reachOf } from "../../core/kv/watched-backups.ts";
import { showDuration } from "../../system/text/duration.ts";
import type { Answered, Finding } from "./findings.ts";

/** As in the alerts KvdBackupTooOld and KvdBackupLate. */
const BACKUP_AGE_MS_MAX = 30 * 60_000;
/** Backup names are untrusted and admins paste fixes into a shell, so a fix includes the name only if it needs no quoting. */
const PLAIN_WORD = /^\w[\w@%+=:,./-]*$/;

const BLOCKED_RESTORE = {
  consequence: "a restore from this remote would stop, or return another cluster's data",
  remedy: "the job's log names the generation and the fix; on its host: journalctl -u kvd-backup",
};

const OBSTACLES: Readonly<Record<Obstacle, Pick<Finding, "evidence" | "consequence" | "remedy">>> = {
  conflict: { ...BLOCKED_RESTORE, evidence: "shares its path with another cluster's history" },
  unreadable: { ...BLOCKED_RESTORE, evidence: "has unreadable files that a restore needs" },
  unencrypted: {
    evidence: "is not uploaded, because it is unencrypted",
    consequence: "recent changes would not survive the loss of all machines",
    remedy:
      "in /etc/default/kvd-backup on its host, set BACKUP_OPTIONS=--follow --every 1m --keep 7d --keep-size 20% --encrypt-to KEY " +
      "(keep any options of your own), or accept the risk with KVD_BACKUP_UPLOAD_UNENCRYPTED=true; then: systemctl restart kvd-backup",
  },
};

export interface BackupAge extends BackupReach {
  readonly name: string;
  /** In seconds, according to a member's clock. */
  readonly ageMs: number;
  readonly isLate: boolean;
  /** Why this remote is unusable. Its time is then unknown, and it counts as late. */
  readonly obstacle?: Obstacle;
}

/** The monitored backups, sorted by name, according to the most up-to-date member. */
export function backupAges(answered: readonly Answered[]): readonly BackupAge[] {
  const measures = answered.toSorted((one, other) => other.status.applied - one.status.applied)[0]?.status
    .measures;
  return metricsIn(measures, "backup_until_ms:*")
    .map(([name, reportedMs]) => {
      const reach = reachOf(reportedMs, metricOf(measures, `backup_problem:${name}`));
      const ageMs = 1_000 * Math.max(1, Math.round(((measures?.wallMs ?? 0) - reach.untilMs) / 1_000));
      const obstacle = reach.problem === "never-uploaded" ? undefined : reach.problem;
      return { name, ...reach, ageMs, isLate: ageMs > BACKUP_AGE_MS_MAX, ...(obstacle && { obstacle }) };
    })
    .sort((one, other) => one.name.localeCompare(other.name));
}

export function showAge({ problem, ageMs, obstacle }: BackupAge): string {
  if (obstacle !== undefined) return "unknown";
  return problem === "never-uploaded" ? "never uploaded" : showDuration(ageMs);
}

export function backupFindings(answered: readonly Answered[]): readonly Finding[] {
  const watched = backupAges(answered);
  if (watched.length === 0) return newestBackup(answered);
  return watched
    .filter(({ isLate }) => isLate)
    .map(({ name, problem, ageMs, obstacle }) =>
      obstacle !== undefined
        ? obstacleFinding(name, obstacle)
        : {
            severity: "warning",
            subject: "cluster",
            evidence: `the backup ${name} ${problem === "never-uploaded" ? "has never been uploaded" : `is ${showDuration(ageMs)} old`}`,
            consequence: name.startsWith(REMOTE_PREFIX)
              ? "recent changes would not survive the loss of all machines"
              : "it cannot restore later changes, and will have a gap once they are compacted",
            remedy: `on its host: journalctl -u kvd-backup; if it was stopped on purpose: kvadm backup retire ${PLAIN_WORD.test(name) ? name : "NAME"}`,
          },
    );
}

/** The off-site copies that stay unusable until an operator acts. */
export function obstacleFindings(answered: readonly Answered[]): readonly Finding[] {
  return backupAges(answered).flatMap(({ name, obstacle }) =>
    obstacle === undefined ? [] : [obstacleFinding(name, obstacle)],
  );
}

function obstacleFinding(name: string, obstacle: Obstacle): Finding {
  const { evidence, ...advice } = OBSTACLES[obstacle];
  return { severity: "warning", subject: "cluster", evidence: `the backup ${name} ${evidence}`, ...advice };
}

const NO_BACKUP: Finding = {
  severity: "advice",
  subject: "cluster",
  evidence: "kvadm backup run has never backed up this cluster",
  consequence: "unless you save snapshots, nothing can be restored after the loss of all disks",
  remedy: "kvadm backup run --to DIR, or systemctl enable --now kvd-backup.timer",
};

/** For a cluster that monitors no named backups. */
function newestBackup(answered: readonly Answered[]): readonly Finding[] {
  const ages = answered.flatMap(({ status: { measures } }) => {
    const untilMs = metricOf(measures, "backup_until_ms");
    return measures === undefined || untilMs === undefined ? [] : [measures.wallMs - untilMs];
  });
  if (ages.length === 0) return [NO_BACKUP];
  if (Math.min(...ages) <= BACKUP_AGE_MS_MAX) return [];
  return [
    {
      severity: "warning",
      subject: "cluster",
      evidence: `the last good backup is ${showDuration(Math.min(...ages))} old`,
      consequence: "later changes cannot be restored, and the backup will have a gap once they are compacted",
      remedy: "on the backup's host: journalctl -u kvd-backup; systemctl status kvd-backup.timer",
    },
  ];
}
