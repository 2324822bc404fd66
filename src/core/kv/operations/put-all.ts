import type { Failure } from "../../base/errors.ts";
import { ITEM_BYTES, SLOT_KEYS_MAX, TXN_BYTES_MAX } from "../../base/limits.ts";
import { keyAccess } from "../access/key-access.ts";
import { count, fence, field, owner } from "../arguments/fields.ts";
import {
  badRequest,
  invalidKeyReason,
  invalidLifetimeReason,
  invalidValueReason,
  tooLarge,
} from "../arguments/invalid-reasons.ts";
import type { PutEntry } from "../arguments/operation-parts.ts";
import { keyText } from "../key-text.ts";
import { expiringKeysOf, expiryOf, leaseIdsIn, lifetimeFailure } from "./lifetime.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

/** Stores all entries atomically at one revision. Keys must be distinct. */
export const putAll = operation({
  kind: "put-all",
  type: 4,
  admission: "queued",
  // Uses four field numbers.
  fields: { entries: field("entries", 1, "entries", invalidEntriesReason) },
  options: { owner: owner(5), fence: fence(6) },
  result: { count: count(12, "count") },
  access: ({ entries }) => entries.map(({ key }) => keyAccess("write", key)),
  leaseIds: ({ entries }) => entries.flatMap(({ lifetime }) => leaseIdsIn(lifetime)),
  changedKeysMax: ({ entries }) => entries.length,
  expiringKeys: ({ entries }) => entries.flatMap(expiringKeysOf),
  needsSpace: () => true,
  valueCost: READS_NO_VALUE,
  *apply({ entries, owner }, draft) {
    draft.remember();
    for (const { key, value, lifetime } of entries) {
      const failed = lifetimeFailure(key, lifetime, owner, draft);
      if (failed !== undefined) {
        yield* draft.undo();
        return { kind: "failure", failure: failed };
      }
      draft.put(key, value, expiryOf(lifetime, key, draft));
      if (draft.mustPause()) yield;
    }
    return { kind: "result", result: { kind: "put-all", revision: draft.revision, count: entries.length } };
  },
});

function invalidEntriesReason(entries: readonly PutEntry[]): Failure | undefined {
  if (entries.length === 0) return badRequest("there is nothing to put: specify at least one key");
  if (entries.length > SLOT_KEYS_MAX)
    return badRequest(`${entries.length} keys are too many for one request; the limit is ${SLOT_KEYS_MAX}`);
  const seen = new Set<string>();
  let bytes = 0;
  for (const { key, value, lifetime } of entries) {
    const invalid = invalidKeyReason(key) ?? invalidValueReason(value) ?? invalidLifetimeReason(lifetime);
    if (invalid !== undefined) return invalid;
    bytes += 2 * ITEM_BYTES + key.length + value.length;
    seen.add(keyText(key));
  }
  if (seen.size < entries.length) return badRequest("a key is listed twice; give each key one value");
  return bytes <= TXN_BYTES_MAX ? undefined : tooLarge("request", bytes, TXN_BYTES_MAX, "txn_bytes_max");
}
