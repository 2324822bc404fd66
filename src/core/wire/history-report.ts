import { BOOLEAN, optional, struct, WHOLE } from "../base/shape.ts";

/** What a node knows of one group's history: its size, and what keeps it. */
export interface HistoryReport {
  /** An estimate of the bytes that would leave the state if all history were discarded. */
  readonly bytes: number;
  /** The time until all of the present history is older than `history.age`. */
  readonly agedInMs: number;
  /** Whether some of it also stays until a client of etcd compacts it. */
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
