import type { Slot } from "../../base/ids.ts";
import type { Row } from "../slot-effects.ts";
import type { MachineMeta } from "../state.ts";
import { type ChangeBlocks, packedEventRows, packedKeyRows } from "./packed-rows.ts";

/**
 * Merged effects of the whole slots [from, watermark): each row as it stood after the last of them. A slot
 * is never cut, because half of one, flushed and then replayed, would be executed twice.
 */
export interface FlushBatch {
  readonly from: Slot;
  readonly watermark: Slot;
  /** The rows besides those in `changes`. */
  readonly rows: readonly Row[];
  readonly changes: ChangeBlocks;
  readonly meta: MachineMeta;
}

/** All rows that a flush writes, excluding changes that are already compacted. */
export function flushRows({ rows, changes, meta }: FlushBatch): Row[] {
  return [...rows, ...packedEventRows(changes, meta.compacted + 1), ...packedKeyRows(changes)];
}
