import { highHalf, putU32 } from "../../../core/base/layout.ts";
import { damaged } from "../../../node/storage/snapshots/snapshot-file.ts";
import { decode, type MessageName } from "../../../system/etcd-protocol/codec.ts";
import { EtcdError } from "../../../system/etcd-protocol/errors.ts";
import type { Messages } from "../../../system/etcd-protocol/messages.generated.ts";
import type { FoundRow } from "../bolt/bolt-reader.ts";

// The rows of etcd's buckets. The README lists the buckets.

/** The `meta` rows that store the finished and scheduled compaction revisions. */
export const COMPACTION_ROWS = ["finishedCompactRev", "scheduledCompactRev"] as const;

const REVISION_KEY_BYTES = 17;
const UNDERSCORE = 0x5f;

/** The main revision, `_`, and the sub-revision. A trailing `t` marks a tombstone. */
export function revisionKey(revision: number, subRevision = 0, isDelete = false): Buffer {
  const key = Buffer.allocUnsafe(REVISION_KEY_BYTES + (isDelete ? 1 : 0));
  putU32(key, 0, highHalf(revision));
  putU32(key, 4, revision);
  key[8] = UNDERSCORE;
  putU32(key, 9, 0);
  putU32(key, 13, subRevision);
  if (isDelete) key.write("t", REVISION_KEY_BYTES);
  return key;
}

/** Throws SnapshotFileError. */
export function readRevisionKey(key: Buffer): { readonly revision: number; readonly isDelete: boolean } {
  const isDelete = key.toString("latin1", REVISION_KEY_BYTES) === "t";
  const revision = isDelete || key.length === REVISION_KEY_BYTES ? Number(key.readBigUInt64BE()) : Number.NaN;
  if (!Number.isSafeInteger(revision))
    throw damaged(`${key.toString("hex", 0, REVISION_KEY_BYTES)} is not a revision`);
  return { revision, isDelete };
}

export function bigEndian(number: bigint): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigInt64BE(number);
  return bytes;
}

/** Throws SnapshotFileError. */
export function decodeRow<Name extends MessageName>(
  name: Name,
  { value, offset }: Omit<FoundRow, "key">,
): Messages[Name] {
  try {
    return decode(name, value);
  } catch (error) {
    throw error instanceof EtcdError ? damaged(`the row at byte ${offset} cannot be decoded`) : error;
  }
}
