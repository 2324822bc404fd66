import { FieldReader, FieldWriter } from "../base/layout.ts";
import type { Crypto } from "../base/seams.ts";
import type { RowOperation } from "./lmdb-environment.ts";
import { withChecksum } from "./state-operation.ts";

/** An operation is its table's index, its kind, its key and, for a put, its value. */
const FIELDS_BYTES = 10;
const KINDS = ["remove", "put", "append"] as const;

/** Operations in one buffer of their own, which can move to another thread without a copy. */
export function packOperations(tables: readonly string[], operations: readonly RowOperation[]): ArrayBuffer {
  let bytes = 4;
  for (const { key, value } of operations) bytes += FIELDS_BYTES + key.length + (value?.length ?? 0);
  // Unlike a new ArrayBuffer, this is not filled with zeros first.
  const { buffer } = Buffer.allocUnsafeSlow(bytes);
  const writer = new FieldWriter(new Uint8Array(buffer)).u32(operations.length);
  for (const { table, key, value, isLast } of operations) {
    const kind = value === undefined ? "remove" : isLast === true ? "append" : "put";
    writer.u8(tables.indexOf(table)).u8(KINDS.indexOf(kind)).bytes(key);
    if (value !== undefined) writer.bytes(value);
  }
  return buffer;
}

/** The operations of all pieces, in order and with their checksums. Their arrays are views. */
export function* unpackOperations(
  crypto: Pick<Crypto, "crc32">,
  tables: readonly string[],
  pieces: readonly ArrayBuffer[],
): Generator<RowOperation> {
  for (const piece of pieces) {
    const reader = new FieldReader(new Uint8Array(piece));
    for (let left = reader.u32(); left > 0; left--) {
      const table = reader.choice(tables);
      const kind = reader.choice(KINDS);
      const key = reader.bytes();
      const value = kind === "remove" ? undefined : reader.bytes();
      yield withChecksum(crypto, { table, key, value, isLast: kind === "append" });
    }
  }
}
