import { BOOLEAN, optional, struct, WHOLE } from "../base/shape.ts";

/** The size of a group's history, and what prevents its compaction. */
export interface HistoryReport {
  /** Estimated bytes freed if all history were discarded. */
  readonly bytes: number;
  /** The time until all of the current history is older than `history.age`. */
  readonly agedInMs: number;
  /** Whether part of it is also retained until an etcd client compacts it. */
  readonly waitsForEtcd: boolean;
  /** A live backup may still need the changes above this revision. Undefined without such a backup. */
  readonly heldAbove: number | undefined;
}

export const HISTORY_REPORT = struct<HistoryReport>({
  bytes: WHOLE,
  agedInMs: WHOLE,
  waitsForEtcd: BOOLEAN,
  heldAbove: optional(WHOLE),
});
