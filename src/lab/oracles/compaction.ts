import type { Operation } from "../../core/kv/command.ts";
import type { HistoryWindow } from "../../node/runtime/base/node-options.ts";
import type { MetaHistory } from "./reference/model.ts";
import { demand } from "./violation.ts";

/** History retention in the simulator, low enough that a one-minute run compacts most of its changes. */
export const LAB_WINDOW: HistoryWindow = { ageMs: 15_000, revisions: 400 };

/** Checks that an automatic compaction at `stampMs` of cluster time keeps the changes in the history window. */
export function checkCompaction(model: MetaHistory, stampMs: number, revision: number): void {
  const now = model.metaAt(model.watermark);
  if (revision <= now.revision - LAB_WINDOW.revisions) return;
  // A leader that is low on space discards history compacted by etcd clients.
  if (revision <= (now.floor ?? 0)) return;
  const then = stampMs - LAB_WINDOW.ageMs;
  let watermark = model.watermark;
  while (watermark > 1 && model.metaAt(watermark).timeMs > then) watermark--;
  const old = model.metaAt(watermark);
  demand(
    old.timeMs <= then && revision <= old.revision,
    "I39 history is never compacted early",
    () =>
      `revision ${revision} was compacted at ${stampMs} ms, but at ${then} ms the store was at revision ${old.revision} (now ${now.revision})`,
  );
}

/** Tracks chosen compactions. Only the revision limit or a full disk may cause a gap in a live backup. */
export class Compactions {
  readonly #model: MetaHistory;
  /** The highest client-requested revision that was deferred for a backup. */
  #deferred = 0;
  /** A forced compaction may discard changes that a backup has not saved. Up to this revision, such a loss is allowed. */
  #enforced = 0;

  constructor(model: MetaHistory) {
    this.#model = model;
  }

  onChosen(
    { revision, wanted = 0 }: Extract<Operation, { kind: "compact" }>,
    stampMs: number,
    isLeaders: boolean,
  ): void {
    this.#deferred = Math.max(this.#deferred, wanted);
    if (!isLeaders) return;
    if (revision > this.#deferred) checkCompaction(this.#model, stampMs, revision);
    const present = this.#model.metaAt(this.#model.watermark).revision;
    if (revision <= present - LAB_WINDOW.revisions) this.#enforced = Math.max(this.#enforced, revision);
  }

  /** A disk counts as full only if its node logs that it is. */
  onLog(event: string, { because, to_revision }: Readonly<Record<string, unknown>>): void {
    if (event === "backup_overridden" && String(because).includes("disk"))
      this.#enforced = Math.max(this.#enforced, Number(to_revision));
  }

  /** Whether a forced compaction has passed a backup's mark. */
  hasOverridden(markedAt: number): boolean {
    return markedAt < this.#enforced;
  }

  /**
   * A live backup has found that the changes from this revision on are no longer complete. An override that has passed the
   * backup's mark has ended its hold, even if the backup had already read further.
   */
  checkGap(from: number, markedAt: number): void {
    demand(
      this.hasOverridden(markedAt),
      "I48 a live backup has no gap",
      () =>
        `revision ${from} was discarded before a backup had it, and no bound reached beyond ${this.#enforced}`,
    );
  }
}
