import { concatBytes, equalBytes } from "./bytes.ts";

// A restored cluster gets a new ID, so that members of the original cluster cannot join it. The second half of that id
// is inherited from the snapshot's cluster, through any number of restores. This half is the cluster's lineage.

const OWN_BYTES = 16;

/** `id` with the lineage of `ancestor`. Both have 32 bytes. */
export function inLineage(id: Uint8Array, ancestor: Uint8Array): Uint8Array {
  return concatBytes([id.subarray(0, OWN_BYTES), ancestor.subarray(OWN_BYTES)]);
}

/** Whether one cluster was restored from the other, or both from a third. Also true for equal ids. */
export function shareLineage(left: Uint8Array, right: Uint8Array): boolean {
  return left.length > OWN_BYTES && equalBytes(left.subarray(OWN_BYTES), right.subarray(OWN_BYTES));
}
