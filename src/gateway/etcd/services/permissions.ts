import type { KeyAccess } from "../../../core/kv/access/key-access.ts";
import { isUnrestricted } from "../../../core/kv/access/principal.ts";
import { keyRefusal, type Rights } from "../../../core/kv/access/rights.ts";
import { etcdError } from "../../../system/etcd-protocol/errors.ts";
import { intervalOf, type KeyRange } from "../../../system/etcd-protocol/intervals.ts";
import type { TxnRequest } from "../../../system/etcd-protocol/messages.generated.ts";

/**
 * The store checks each request too. But the listener reads previous values and old revisions after a transaction has
 * written, when it is too late for a refusal.
 */
export function checkPermitted({ compare, success, failure }: TxnRequest, rights: Rights | undefined): void {
  if (rights === undefined || isUnrestricted(rights)) return;
  for (const keys of compare) checkAccess(rights, "read", keys);
  for (const { requestRange, requestPut, requestDeleteRange, requestTxn } of [...success, ...failure]) {
    const write = requestPut ? { ...requestPut, rangeEnd: new Uint8Array(0) } : requestDeleteRange;
    if (write) checkAccess(rights, write.prevKv ? "read-write" : "write", write);
    if (requestRange) checkAccess(rights, "read", requestRange);
    if (requestTxn) checkPermitted(requestTxn, rights);
  }
}

/** etcd reports a permission error in preference to an unreadable revision. */
export function checkAccess(rights: Rights, access: KeyAccess["access"], keys: KeyRange): void {
  // For an empty range, etcd checks the permission on its start key.
  const interval = intervalOf(keys) ?? intervalOf({ key: keys.key, rangeEnd: new Uint8Array(0) });
  if (interval && keyRefusal(rights, { access, ...interval })) throw etcdError("permissionDenied");
}
