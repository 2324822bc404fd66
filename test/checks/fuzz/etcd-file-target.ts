import { SnapshotFileError } from "../../../src/node/storage/snapshots/snapshot-file.ts";
import { encode } from "../../../src/system/etcd-protocol/codec.ts";
import { newRow } from "../../../src/tools/migration/bolt/bolt-writer.ts";
import { decodeRow, readRevisionKey, revisionKey } from "../../../src/tools/migration/snapshot/buckets.ts";
import { readerOf, snapshotOf } from "../../framework/etcd/bolt-files.ts";

/** Most of a page is values and zeros, so an input holds only the start of each page. */
const HEAD_BYTES = 96;
const PAGE_BYTES = 4096;

const item = encode("KeyValue", { key: Uint8Array.of(1), version: 1, value: new Uint8Array(1900) });
const FILE = await snapshotOf({ key: [2, 3, 4, 5].map((revision) => newRow(revisionKey(revision), item)) });
const PAGES = Array.from({ length: FILE.length / PAGE_BYTES }, (_, page) => page);

export const ETCD_FILE_TARGET = {
  name: "etcd's files",
  samples: [
    Uint8Array.from(
      PAGES.flatMap((page) => [...FILE.subarray(page * PAGE_BYTES, page * PAGE_BYTES + HEAD_BYTES)]),
    ),
  ],
  run(input: Uint8Array): boolean {
    const file = Buffer.from(FILE);
    for (const page of PAGES)
      file.set(input.subarray(page * HEAD_BYTES, (page + 1) * HEAD_BYTES), page * PAGE_BYTES);
    try {
      for (const row of readerOf(file.subarray(0, (input.length / HEAD_BYTES) * PAGE_BYTES)).bucket("key") ??
        []) {
        readRevisionKey(row.key);
        decodeRow("KeyValue", row);
      }
      return true;
    } catch (error) {
      if (error instanceof SnapshotFileError) return false;
      throw error;
    }
  },
};
