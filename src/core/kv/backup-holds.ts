// A backup reads the history incrementally, so changes since its last read must be retained. A *hold* ensures this: it names a
// revision, keeps the changes above it, and expires unless its backup renews it.
//
// Each mark that a backup sets in the side log is a hold. When an incremental backup is on disk, the backup reports how far
// it has saved, and that report replaces its earlier holds. Marks and reports go through the log, so a new leader knows
// them.
//
// Only the marks are stored, and without the ids of their backups. After a restart, a node therefore treats each recent
// mark as a hold that no report can replace. The marks of backups before 0.7.0 are anonymous in the same way. Holds may
// therefore differ between nodes. This is safe because they affect only the leader's proposals, never rows or results.

/** A backup is considered dead after this much cluster time without a report. */
export const HOLD_MS = 20 * 60_000;
/** A running backup renews its holds this often, regardless of the backup interval and duration. */
export const HOLD_RENEWAL_MS = 2 * 60_000;
/** A backup's marks within this interval share one hold, which bounds the number of holds. */
const STEP_MS = 10_000;
/** Backups beyond this limit are treated as anonymous. */
const BACKUPS_MAX = 64;
const ANONYMOUS = 0;

/** Retains changes above `revision` until cluster time `endMs`. */
export interface Hold {
  readonly revision: number;
  readonly endMs: number;
}

/** The progress that a backup reports with a mark. */
export interface BackupProgress {
  /** The backup ID, which is stable across runs. */
  readonly backup?: number;
  /** The first revision that the backup has not saved. */
  readonly needsFrom?: number;
  /** The backup has saved all changes from before this epoch of the shard map. */
  readonly mapEpoch?: number;
}

interface Store {
  readonly revision: number;
  readonly compacted: number;
  readonly timeMs: number;
}

/** `markedAt` is the store's revision at the latest mark that shares this hold. */
type MarkedHold = Hold & { readonly markedAt: number };

interface Backup {
  readonly holds: readonly MarkedHold[];
  readonly mapEpoch: number;
}

/** The holds on one group's history. */
export class BackupHolds {
  readonly #backups = new Map<number, Backup>();
  #deferred = 0;

  /** `marks` come from the stored side log, oldest first. */
  constructor(marks: readonly Omit<Store, "compacted">[], compacted: number) {
    // A slow backup may depend on an old mark, so it is given time to renew that hold.
    const renewedMs = (marks.at(-1)?.timeMs ?? 0) + 2 * HOLD_RENEWAL_MS;
    let holds: readonly MarkedHold[] = [];
    for (const { revision, timeMs } of marks)
      if (revision >= compacted)
        holds = withHold(holds, {
          revision,
          markedAt: revision,
          endMs: Math.max(timeMs + HOLD_MS, renewedMs),
        });
    this.#backups.set(ANONYMOUS, { holds, mapEpoch: 0 });
  }

  /** The target revision of a compaction that a hold blocked. The leader completes it later. */
  get deferred(): number {
    return this.#deferred;
  }

  defer(revision: number): void {
    this.#deferred = Math.max(this.#deferred, revision);
  }

  onMark({ backup = ANONYMOUS, needsFrom, mapEpoch }: BackupProgress, store: Store): void {
    const live = this.live(store);
    for (const id of this.#backups.keys()) if (!live.has(id)) this.#backups.delete(id);
    const id = live.has(backup) || live.size < BACKUPS_MAX ? backup : ANONYMOUS;
    const known = live.get(id);
    // Until its first report, a new backup may need any change.
    const marked = known === undefined && id !== ANONYMOUS ? 0 : store.revision;
    const revision = Math.max(store.compacted, needsFrom === undefined ? marked : needsFrom - 1);
    const isReport = needsFrom !== undefined && id !== ANONYMOUS;
    const kept = isReport ? { holds: [], mapEpoch } : known;
    const holds = withHold(kept?.holds ?? [], {
      revision,
      markedAt: store.revision,
      endMs: store.timeMs + HOLD_MS,
    });
    this.#backups.set(id, { holds, mapEpoch: kept?.mapEpoch ?? 0 });
  }

  /**
   * Live backups by ID. A backup may have saved more than it has reported. So a compaction that overrides a hold only
   * shortens it, unless it also passes the hold's latest mark.
   */
  live({ compacted, timeMs }: Omit<Store, "revision">): ReadonlyMap<number, Backup> {
    const live = new Map<number, Backup>();
    for (const [id, backup] of this.#backups) {
      const holds = backup.holds
        .filter(({ markedAt, endMs }) => markedAt >= compacted && endMs > timeMs)
        .map((hold) => ({ ...hold, revision: Math.max(hold.revision, compacted) }));
      if (holds.length > 0) live.set(id, { ...backup, holds });
    }
    return live;
  }
}

function withHold(holds: readonly MarkedHold[], added: MarkedHold): readonly MarkedHold[] {
  const last = holds.at(-1);
  if (last === undefined) return [added];
  const isSameStep = Math.floor(last.endMs / STEP_MS) === Math.floor(added.endMs / STEP_MS);
  if (!isSameStep && last.revision < added.revision) return [...holds, added];
  return holds.with(-1, { ...added, revision: Math.min(last.revision, added.revision) });
}
