import type { FlushBatch } from "../../../src/core/kv/memtable/flush-batch.ts";
import { packedEventRows, packedKeyRows } from "../../../src/core/kv/memtable/packed-rows.ts";
import type { Row } from "../../../src/core/kv/slot-effects.ts";

/** All rows that a flush writes, excluding changes that are already compacted. */
export function flushRows({ rows, changes, meta }: FlushBatch): Row[] {
  return [...rows, ...packedEventRows(changes, meta.compacted + 1), ...packedKeyRows(changes)];
}
