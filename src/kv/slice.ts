import type { Slot } from "../base/ids.ts";
import type { Row } from "./slot-effects.ts";
import type { MachineMeta } from "./state.ts";

/**
 * Merged effects of the whole slots [from, watermark): each row as it stood after the last of them. A slot
 * is never cut, because half of one, flushed and then replayed, would be executed twice.
 */
export interface StateSlice {
  readonly from: Slot;
  readonly watermark: Slot;
  /** Changes come before the rows of keys, so that the storage can store their values once. */
  readonly rows: readonly Row[];
  readonly meta: MachineMeta;
}
