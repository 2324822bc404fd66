import { FieldReader, FieldWriter, LayoutError } from "../../base/layout.ts";
import { BYTES, listOf, optional, struct, TEXT, variants, WHOLE } from "../../base/shape.ts";
import type { Author } from "../../kv/history/authors.ts";
import type { KeyRecord } from "../../kv/key-record.ts";

/** A change as a backup stores it. */
export interface SavedChange {
  readonly key: Uint8Array;
  readonly revision: number;
  /** The wall-clock time, ms since 1970. */
  readonly timeMs: number;
  /** Undefined if the cluster had forgotten the name. */
  readonly author: Author | undefined;
  /** Undefined for a delete. */
  readonly put: SavedPut | undefined;
}

interface SavedPut extends Omit<KeyRecord, "modRevision" | "wideLeaseId"> {
  /** For how long the key or its lease had to live at the put; undefined for a permanent key. */
  readonly timeLeftMs: number | undefined;
}

const PUT = struct<SavedPut>({
  createRevision: WHOLE,
  version: WHOLE,
  leaseId: WHOLE,
  timeLeftMs: optional(WHOLE),
  value: BYTES,
});
const AUTHOR = variants<Author>({ anonymous: {}, expiry: {}, lease: {}, principal: { id: TEXT } });
const BLOCK = listOf(
  struct<SavedChange>({
    key: BYTES,
    revision: WHOLE,
    timeMs: WHOLE,
    author: optional(AUTHOR),
    put: optional(PUT),
  }),
);
const LENGTH_BYTES = 4;

/** A file of changes is a series of such blocks. */
export function encodeBlock(changes: readonly SavedChange[]): Uint8Array {
  const writer = new FieldWriter(undefined, LENGTH_BYTES);
  BLOCK.write(writer, changes);
  const bytes = writer.finish();
  new DataView(bytes.buffer, bytes.byteOffset).setUint32(0, bytes.length - LENGTH_BYTES);
  return bytes;
}

/** Yields the changes of each block. Throws LayoutError. */
export async function* blocksIn(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<readonly SavedChange[]> {
  let rest = Buffer.alloc(0);
  for await (const piece of pieces) {
    rest = Buffer.concat([rest, piece]);
    while (rest.length >= LENGTH_BYTES && rest.length >= LENGTH_BYTES + rest.readUInt32BE()) {
      const end = LENGTH_BYTES + rest.readUInt32BE();
      yield BLOCK.read(new FieldReader(rest.subarray(LENGTH_BYTES, end)));
      rest = rest.subarray(end);
    }
  }
  if (rest.length > 0) throw new LayoutError("its last block is cut off");
}
