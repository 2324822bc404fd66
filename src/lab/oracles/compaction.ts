import type { HistoryWindow } from "../../node/runtime/requests/writes/compaction.ts";
import type { Model } from "./reference/model.ts";
import { demand } from "./violation.ts";

/** How much history the lab's nodes keep: so little that a run of a minute compacts most of its changes. */
export const LAB_WINDOW: HistoryWindow = { ageMs: 15_000, revisions: 400 };

/** Checks that an automatic compaction at `stampMs` of cluster time keeps the changes in the history window. */
export function checkCompaction(model: Model, stampMs: number, revision: number): void {
  const now = model.metaAt(model.watermark);
  if (revision <= now.revision - LAB_WINDOW.revisions) return;
  // A leader that is short of space gives up what a client of etcd has compacted.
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
