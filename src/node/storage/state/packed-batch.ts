import { copyBytes } from "../../../core/base/bytes.ts";
import { ROOT_GROUP } from "../../../core/base/ids.ts";
import { BLOCK_BYTES_MAX, type ChangeBlocks } from "../../../core/kv/memtable/packed-rows.ts";
import { takeBlock } from "../../../core/kv/memtable/spare-blocks.ts";
import type { RowOperation } from "../format/record.ts";
import { streamOf } from "../format/snapshot-chunks.ts";
import { unsealedOperation } from "../format/state-operation.ts";
import type { StateMark } from "../snapshot.ts";
import { type Incremental, mapIncrementally } from "../step-rows.ts";
import type { MarkedBatch } from "../storage.ts";

/** Copying this much takes less than a millisecond. */
const COPIED_BYTES_MAX = 512 * 1024;

/** A flush batch in a form that can be sent to another thread. */
export interface PackedBatch {
  readonly mark: Omit<StateMark, "counts">;
  /** The rows not in `changes`, encoded by `streamOf` without checksums. */
  readonly rows: readonly Uint8Array[];
  readonly changes: ChangeBlocks;
}

export function* packBatch(batch: MarkedBatch): Incremental<PackedBatch> {
  const { watermark, meta: machine, digest, stateHash, membership, changes } = batch;
  const rows = yield* mapIncrementally(unsealedOperations(batch), streamOf);
  return { mark: { watermark, machine, digest, stateHash, membership }, rows, changes };
}

/**
 * Copies the blocks, because reads need them until the flush is durable. Shared memory would avoid the copy, but V8
 * ignores it when scheduling garbage collection.
 */
export function* withOwnBlocks(batch: PackedBatch): Incremental<PackedBatch> {
  const { rows, keys, arrived } = batch.changes;
  const blocks: Uint8Array[] = [];
  let bytes = 0;
  for (const block of batch.changes.blocks) {
    blocks.push(copyBlock(block));
    bytes += block.length;
    if (bytes < COPIED_BYTES_MAX) continue;
    bytes = 0;
    yield;
  }
  return { ...batch, changes: { blocks, rows, keys, arrived } };
}

function copyBlock(block: Uint8Array): Uint8Array {
  if (block.length !== BLOCK_BYTES_MAX) return copyBytes(block);
  const copy = takeBlock();
  copy.set(block);
  return copy;
}

function* unsealedOperations({ rows, dropped = [] }: MarkedBatch): Generator<RowOperation> {
  for (const row of dropped) yield unsealedOperation(ROOT_GROUP, row);
  for (const row of rows) yield unsealedOperation(ROOT_GROUP, row);
}
