import { type GroupId, slot } from "../../core/base/ids.ts";
import type { Crypto } from "../../core/base/seams.ts";
import type { Batch } from "../../core/kv/command.ts";
import { type AppliedSlot, Machine } from "../../core/kv/machine.ts";
import type { AppliedState } from "../../core/kv/state.ts";
import { StateRows } from "../oracles/state-rows.ts";

/** A standalone state machine for one group. Each slot's rows are stored immediately. */
export class LoneReplica {
  readonly machine: Machine;
  readonly reader: AppliedState;
  readonly rows: StateRows;

  /** With `stored`, it starts from a copy of these rows, as a node does after a crash. */
  constructor(group: GroupId, crypto: Crypto, stored?: StateRows) {
    this.rows = stored === undefined ? new StateRows() : StateRows.of(stored, stored.watermark, stored.meta);
    this.reader = this.rows;
    this.machine = new Machine(this.rows, this.rows.recovered, crypto, group);
  }

  /** Applies the next slot. Undefined means a slot without a batch. */
  apply(batch: Batch | undefined): AppliedSlot {
    const { machine, rows } = this;
    const applied =
      batch === undefined ? machine.applyNoop(rows.watermark) : machine.apply(rows.watermark, batch);
    const { effects } = applied;
    for (const row of effects.rows) rows.write(row);
    rows.meta = effects.meta;
    rows.watermark = slot(effects.slot + 1);
    while ((rows.events[0]?.revision ?? Number.POSITIVE_INFINITY) <= machine.compacted) rows.events.shift();
    return applied;
  }
}
