import { knownMetrics, type MetricEntry } from "../../../core/base/metrics.ts";
import type { Clock } from "../../../core/base/seams.ts";
import { HOLD_MS } from "../../../core/kv/backup-holds.ts";
import type { BackupUse } from "../../../core/wire/backup-use.ts";

const BACKUPS_MAX = 16;

/** Self-reported usage of the backups on this node's disk. The node may lack permission to read their files. */
export class LocalBackups {
  readonly #clock: Clock;
  #reports: readonly (BackupUse & { readonly atMs: number })[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  onReport(use: BackupUse): void {
    const others = this.#reports.filter(({ backup }) => backup !== use.backup);
    this.#reports = [...others, { ...use, atMs: this.#clock.nowMs() }].slice(-BACKUPS_MAX);
  }

  get bytes(): number {
    return this.#live().reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** The alarm message, if an alarm should be raised. */
  get problem(): string | undefined {
    const rooms = this.#live().map(({ room }) => room);
    if (!rooms.includes("paused") && !rooms.includes("no-copy")) return undefined;
    const what = rooms.includes("paused") ? "" : " its full backups";
    return `the backup on this node's disk has paused${what}, because the node is low on disk space: free space, or move the backup to another disk`;
  }

  get metrics(): readonly MetricEntry[] {
    return knownMetrics({
      disk_backup_bytes: this.bytes || undefined,
      disk_backup_since_ms: this.#live().find(({ room }) => room !== "ample")?.sinceMs || undefined,
    });
  }

  /** A backup that has stopped reporting may have been moved or deleted. */
  #live(): readonly BackupUse[] {
    return this.#reports.filter(({ atMs }) => this.#clock.nowMs() - atMs < HOLD_MS);
  }
}
