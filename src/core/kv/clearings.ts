import { compareBytes } from "../base/bytes.ts";
import { BYTES, listOf, optional, struct, TEXT, WHOLE } from "../base/shape.ts";
import { isInInterval, type KeyHead, type KeyInterval } from "./key-record.ts";
import { isInScope, SCOPE, type Scope } from "./shards/shard.ts";

/**
 * The remainder of a range delete that was too large for one slot. It is part of the replicated state, so any leader finishes
 * it. Its keys are *doomed*: they count as deleted since the delete's own slot, although later slots remove them. No
 * request may see one. So a read waits, a write of one key removes that key first, and a write over a range is refused for
 * now.
 */
export interface Clearing extends KeyInterval {
  /** It rises with each step. */
  readonly start: Uint8Array;
  /** Just above the last doomed key. */
  readonly end: Uint8Array;
  /** The delete's own revision. A key that was written later is not doomed. */
  readonly revision: number;
  /** The most keys that one slot looks at. */
  readonly stepKeys: number;
  /** Only keys of these shards are doomed. */
  readonly scope: Scope | undefined;
  /** The principal's id; empty without one. */
  readonly author: string;
}

/** Every flush stores all clearings, and every request is compared with them. */
export const CLEARINGS_MAX = 16;

export const CLEARINGS = listOf(
  struct<Clearing>({
    start: BYTES,
    end: BYTES,
    revision: WHOLE,
    stepKeys: WHOLE,
    scope: optional(SCOPE),
    author: TEXT,
  }),
);

export function dooms(clearing: Clearing, key: Uint8Array, head: Pick<KeyHead, "modRevision">): boolean {
  const { revision, scope } = clearing;
  if (head.modRevision > revision || !isInInterval(key, clearing)) return false;
  return scope === undefined || isInScope(key, scope);
}

export function isDoomed(clearings: readonly Clearing[], key: Uint8Array, head: KeyHead): boolean {
  return clearings.some((clearing) => dooms(clearing, key, head));
}

/** Whether the interval may have a doomed key. */
export function meetsClearing(clearings: readonly Clearing[], { start, end }: KeyInterval): boolean {
  return clearings.some(
    (one) => compareBytes(start, one.end) < 0 && (end === undefined || compareBytes(one.start, end) < 0),
  );
}
