import { sharedVersion } from "../../../core/base/cluster-version.ts";
import type { Slot } from "../../../core/base/ids.ts";
import { FieldReader, FieldWriter } from "../../../core/base/layout.ts";
import type { Crypto } from "../../../core/base/seams.ts";
import type { SnapshotManifest, SnapshotOutline } from "../snapshot.ts";
import { makeRecord, openRecord, RECORD_TYPE, type RowOperation } from "./record.ts";
import { RECEIPT_KEY } from "./schema.ts";
import type { StreamProgress } from "./snapshot-chunks.ts";
import { decodeManifest } from "./snapshot-manifest.ts";

/**
 * Records how much of a snapshot has been received, so that the transfer can resume after a restart. The commit that
 * finishes the state removes it.
 */
export interface Receipt {
  readonly outline: SnapshotOutline;
  /** Undefined for a draft. */
  readonly manifest: SnapshotManifest | undefined;
  readonly progress: StreamProgress;
}

/** The snapshot that a receipt refers to. Its manifest is in encoded form, and empty for a draft. */
export interface ReceiptSubject extends SnapshotOutline {
  readonly manifest: Uint8Array;
}

export const RECEIPT_REMOVAL: RowOperation = { table: "meta", key: RECEIPT_KEY, value: undefined };

export function receiptOperation(
  crypto: Crypto,
  subject: ReceiptSubject,
  { chunks, bytes, chain, rest }: StreamProgress,
): RowOperation {
  const body = new FieldWriter().bytes(subject.name).safeInteger(subject.watermarkMin);
  body.u8(subject.clusterVersion).bytes(subject.manifest);
  body.safeInteger(chunks).safeInteger(bytes).bytes(chain).bytes(rest);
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
  const [name, watermarkMin] = [reader.bytes().slice(), reader.safeInteger() as Slot];
  const outline = { name, watermarkMin, clusterVersion: sharedVersion(reader.u8()) };
  const encoded = reader.bytes();
  const manifest = encoded.length === 0 ? undefined : decodeManifest(crypto, encoded);
  const [chunks, bytes] = [reader.safeInteger(), reader.safeInteger()];
  const progress = { chunks, bytes, chain: reader.bytes().slice(), rest: reader.bytes().slice() };
  reader.finish();
  return { outline, manifest, progress };
}
