import { FieldReader, FieldWriter, LayoutError } from "../../../core/base/layout.ts";
import {
  BYTES,
  listOf,
  optional,
  type Shape,
  struct,
  TEXT,
  variants,
  WHOLE,
} from "../../../core/base/shape.ts";
import type { Author } from "../../../core/kv/history/authors.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { LEASE_IDS } from "../../../core/kv/lease-id.ts";
import { SIDE_ENTRY, type SideEntry } from "../../../core/kv/side-log.ts";

/** A change in the backup format. */
export interface SavedChange {
  readonly key: Uint8Array;
  readonly revision: number;
  /** The wall-clock time, ms since the epoch. */
  readonly timeMs: number;
  /** Undefined if the cluster no longer retained the name. */
  readonly author: Author | undefined;
  /** Undefined for a delete. */
  readonly put: SavedPut | undefined;
}

interface SavedPut extends Omit<KeyRecord, "modRevision"> {
  /** The remaining TTL of the key or its lease at the time of the put; undefined for a permanent key. */
  readonly timeLeftMs: number | undefined;
}

const STORED_PUT = struct({
  createRevision: WHOLE,
  version: WHOLE,
  lease: LEASE_IDS,
  timeLeftMs: optional(WHOLE),
  value: BYTES,
});
const PUT: Shape<SavedPut> = {
  write: (writer, put) => STORED_PUT.write(writer, { ...put, lease: put }),
  read(reader) {
    const { lease, ...remainder } = STORED_PUT.read(reader);
    return { ...remainder, ...lease };
  },
};
const AUTHOR = variants<Author>({ anonymous: {}, expiry: {}, lease: {}, principal: { id: TEXT } });
const CHANGES = listOf(
  struct<SavedChange>({
    key: BYTES,
    revision: WHOLE,
    timeMs: WHOLE,
    author: optional(AUTHOR),
    put: optional(PUT),
  }),
);
const SIDE_ENTRIES = listOf(SIDE_ENTRY);
const LENGTH_BYTES = 4;

/** A change file is a series of blocks. */
export interface Block {
  readonly changes: readonly SavedChange[];
  readonly side: readonly SideEntry[];
}

export function encodeBlock({ changes, side }: Block): Uint8Array {
  const writer = new FieldWriter(undefined, LENGTH_BYTES);
  CHANGES.write(writer, changes);
  if (side.length > 0) SIDE_ENTRIES.write(writer, side);
  const bytes = writer.finish();
  new DataView(bytes.buffer, bytes.byteOffset).setUint32(0, bytes.length - LENGTH_BYTES);
  return bytes;
}

/** Throws LayoutError. */
export async function* blocksIn(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Block> {
  let remainder = Buffer.alloc(0);
  for await (const piece of pieces) {
    remainder = Buffer.concat([remainder, piece]);
    while (remainder.length >= LENGTH_BYTES && remainder.length >= LENGTH_BYTES + remainder.readUInt32BE()) {
      const end = LENGTH_BYTES + remainder.readUInt32BE();
      const reader = new FieldReader(remainder.subarray(LENGTH_BYTES, end));
      // A block with no side log entries may end after its changes, as in format 1.
      yield { changes: CHANGES.read(reader), side: reader.isAtEnd ? [] : SIDE_ENTRIES.read(reader) };
      remainder = remainder.subarray(end);
    }
  }
  if (remainder.length > 0) throw new LayoutError("its last block is truncated");
}
