import { EMPTY_BYTES } from "../base/bytes.ts";
import type { Expiries } from "./expiries.ts";
import { isTombstone, knownHeads, type RecordLists } from "./history/known-keys.ts";
import type { KeyHead, KeyRecord } from "./key-record.ts";
import { keyText } from "./key-text.ts";
import { wideIdOf } from "./lease-id.ts";
import type { AppliedState, StateReader } from "./state.ts";

/** A view of the state whose listings skip values. A key's row lacks the lease id, so that comes from the expiry table. */
export function withoutValues(
  state: AppliedState,
  expiries: Pick<Expiries, "size" | "of" | "lease">,
): StateReader & RecordLists {
  const recordOf = (key: Uint8Array, { createRevision, modRevision, version }: KeyHead): KeyRecord => {
    const record = { value: EMPTY_BYTES, createRevision, modRevision, version, leaseId: 0 };
    const expiry = expiries.size === 0 ? undefined : expiries.of(keyText(key));
    if (expiry?.kind !== "lease") return record;
    return Object.assign(record, { leaseId: expiry.leaseId }, wideIdOf(expiries.lease(expiry.leaseId)));
  };
  return {
    get: (key) => state.get(key),
    tombstones: (start, end) => state.tombstones(start, end),
    *range(start, end) {
      for (const [key, head] of state.heads(start, end)) yield [key, recordOf(key, head)];
    },
    *knownRecords(start, end) {
      for (const [key, known] of knownHeads(state, { start, end }))
        yield [key, isTombstone(known) ? known : recordOf(key, known)];
    },
  };
}
