import { FieldReader, FieldWriter } from "../../../core/base/layout.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { SnapshotManifest } from "../snapshot.ts";
import { makeRecord, openRecord, RECORD_TYPE, type RowOperation } from "./record.ts";
import { RECEIPT_KEY } from "./schema.ts";
import type { StreamProgress } from "./snapshot-chunks.ts";
import { decodeManifest } from "./snapshot-manifest.ts";

/**
 * Says how much of a snapshot an unfinished state has, so that its transfer can resume after a restart. The commit that
 * finishes the state removes it. Releases before 0.6.0 never see it, because they delete such a state unread.
 */
export interface Receipt {
  readonly manifest: SnapshotManifest;
  readonly progress: StreamProgress;
}

export const RECEIPT_REMOVAL: RowOperation = { table: "meta", key: RECEIPT_KEY, value: undefined };

/** `manifest` is in encoded form. */
export function receiptOperation(
  crypto: Crypto,
  manifest: Uint8Array,
  progress: StreamProgress,
): RowOperation {
  const { chunks, bytes, chain, rest } = progress;
  const body = new FieldWriter()
    .bytes(manifest)
    .safeInteger(chunks)
    .safeInteger(bytes)
    .bytes(chain)
    .bytes(rest);
  return {
    ...RECEIPT_REMOVAL,
    value: makeRecord(crypto, RECORD_TYPE.snapshotManifest, RECEIPT_KEY, body.finish()),
  };
}

/** Undefined when the record is missing or damaged. Throws LayoutError. */
export function decodeReceipt(crypto: Crypto, record: Uint8Array | undefined): Receipt | undefined {
  const body = openRecord(crypto, RECORD_TYPE.snapshotManifest, RECEIPT_KEY, record);
  if (body === undefined) return undefined;
  const reader = new FieldReader(body);
  const manifest = decodeManifest(crypto, reader.bytes());
  const [chunks, bytes] = [reader.safeInteger(), reader.safeInteger()];
  const progress = { chunks, bytes, chain: reader.bytes().slice(), rest: reader.bytes().slice() };
  reader.finish();
  return { manifest, progress };
}
