import { BoltReader } from "../../../src/tools/migration/bolt/bolt-reader.ts";
import { type Buckets, boltSnapshot } from "../../../src/tools/migration/bolt/bolt-writer.ts";

export async function snapshotOf(buckets: Buckets): Promise<Buffer> {
  const blobs = [];
  for await (const { blob } of boltSnapshot(buckets)) blobs.push(blob);
  return Buffer.concat(blobs);
}

export function readerOf(file: Buffer): BoltReader {
  return new BoltReader({
    bytes: file.length,
    read: (offset, length) => file.subarray(offset, offset + length),
  });
}
