import type { Slot } from "../../base/ids.ts";
import type { Row } from "../slot-effects.ts";
import type { MachineMeta } from "../state.ts";
import type { ChangeBlocks } from "./packed-rows.ts";

/**
 * The merged effects of slots [from, watermark), with the final version of each row. Slots are never split, because
 * replaying a partially flushed slot would execute part of it twice.
 */
export interface FlushBatch {
  readonly from: Slot;
  readonly watermark: Slot;
  /** Rows not included in `changes`. */
  readonly rows: readonly Row[];
  readonly changes: ChangeBlocks;
  readonly meta: MachineMeta;
}
