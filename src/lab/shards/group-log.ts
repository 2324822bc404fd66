import { present } from "../../core/base/assert.ts";
import { type Slot, slot } from "../../core/base/ids.ts";
import type { SlotEffects } from "../../core/kv/slot-effects.ts";
import { FRESH_META, type MachineMeta } from "../../core/kv/state.ts";
import type { MetaHistory } from "../oracles/reference/model.ts";
import { StateRows } from "../oracles/state-rows.ts";

/** What each slot of a group has done at the ledger's replica, which the reference has checked. */
export class GroupLog implements MetaHistory {
  /** Item `i` belongs to slot `i + 1`. */
  readonly #slots: SlotEffects[] = [];

  get watermark(): number {
    return this.#slots.length + 1;
  }

  add(effects: SlotEffects): void {
    this.#slots.push(effects);
  }

  metaAt(watermark: number): MachineMeta {
    return watermark <= 1 ? FRESH_META : present(this.#slots[watermark - 2], "the slot is chosen").meta;
  }

  /** The highest watermark at which the group had this revision, or an earlier one. */
  watermarkAt(revision: number): Slot {
    return slot(this.#slots.findLastIndex(({ meta }) => meta.revision <= revision) + 2);
  }

  /** The state at a watermark, with all its changes. Reuses `earlier` unless that is further. */
  stateAt(watermark: number, earlier: StateRows | undefined): StateRows {
    const state = earlier !== undefined && earlier.watermark <= watermark ? earlier : new StateRows();
    for (const { rows } of this.#slots.slice(state.watermark - 1, watermark - 1))
      for (const row of rows) state.write(row);
    return Object.assign(state, { watermark: slot(watermark), meta: this.metaAt(watermark) });
  }
}
