import { FieldReader, FieldWriter } from "../../base/layout.ts";

/** The body of a deleted key's record: the revision of the delete. */
export function encodeTombstone(revision: number): Uint8Array {
  return new FieldWriter(8).safeInteger(revision).finish();
}

export function decodeTombstone(body: Uint8Array): number {
  const reader = new FieldReader(body);
  const revision = reader.safeInteger();
  reader.finish();
  return revision;
}
