import { concatBytes } from "../../core/base/bytes.ts";
import { LEASE_DIGITS, leaseInKey } from "../../core/kv/lock-key.ts";
import type { RangeItem } from "../../core/wire/reply-messages.ts";
import { bytesOf } from "../arguments/key-bytes.ts";
import { misuse } from "../arguments/misuse.ts";
import type { Bytes } from "../options.ts";
import type { Holder } from "../replies.ts";

/**
 * A lock holder or waiter, stored as a key NAME/LEASE attached to that lease. Its token is the key's creation revision,
 * which is unique. The lowest token holds the lock.
 */
export type Contender = Holder;

/** The name of a lock or election as bytes. Throws `bad_request` if it is empty. */
export function lockName(name: Bytes): Uint8Array {
  const bytes = bytesOf(name);
  if (bytes.length === 0) throw misuse("a lock needs a name");
  return bytes;
}

export function contenderKey(name: Uint8Array, leaseId: number): Uint8Array {
  return concatBytes([name, bytesOf(`/${leaseId.toString(16).padStart(LEASE_DIGITS, "0")}`)]);
}

/** The range that contains the contenders' keys. `contenderOf` filters out other keys in it. */
export function contenderInterval(name: Uint8Array): {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
} {
  return { start: concatBytes([name, bytesOf("/0")]), end: concatBytes([name, bytesOf("/g")]) };
}

/** Reads a key as a contender. Undefined for unrelated keys and for other locks below the same name. */
export function contenderOf(name: Uint8Array, { key, record }: RangeItem): Contender | undefined {
  if (key.length !== name.length + 1 + LEASE_DIGITS || !isContending({ key, record })) return undefined;
  const { leaseId, createRevision: token, value } = record;
  return { key, leaseId, token, value, fence: { key, token } };
}

/** Whether a contender's key is still attached to the lease in its name. A put without that lease takes it out of the queue. */
export function isContending({ key, record }: RangeItem): boolean {
  return leaseInKey(key) === record.leaseId;
}

/** Sorts contenders in queue order, the holder first. */
export function inOrder(contenders: Iterable<Contender>): readonly Contender[] {
  return [...contenders].sort((left, right) => left.token - right.token);
}
