import { AssertionError } from "../../base/assert.ts";
import { type GroupId, slot } from "../../base/ids.ts";
import type { Crypto } from "../../base/seams.ts";
import type { Batch } from "../../kv/command.ts";
import { type AppliedSlot, Machine } from "../../kv/machine.ts";
import type { AppliedState } from "../../kv/state.ts";
import { MemoryState } from "../../storage/memory/memory-disk.ts";
import { MemoryGroupState } from "../../storage/memory/memory-group-state.ts";
import { genesisOf } from "../world/member.ts";

/** The state machine of one group, without a node around it. The rows of each slot are stored at once. */
export class LoneReplica {
  readonly machine: Machine;
  readonly reader: AppliedState;
  readonly rows: MemoryState;

  /** With `stored`, it starts from a copy of these rows, as a node does after a crash. */
  constructor(group: GroupId, crypto: Crypto, stored?: MemoryState) {
    this.rows = new MemoryState(stored);
    const state = new MemoryGroupState({
      group,
      crypto,
      state: this.rows,
      genesis: genesisOf(1, true),
      fatal: noDisk,
      commit: noDisk,
      writer: noDisk,
    });
    this.reader = state;
    this.machine = new Machine(state, state.recovered, crypto, group);
  }

  /** Applies the next slot; undefined stands for one without a batch. */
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

function noDisk(): never {
  throw new AssertionError("a lone replica has no disk");
}
