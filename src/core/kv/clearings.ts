// A range delete is atomic at the revision R of its own slot. But a huge range does not fit into one slot, so most of its
// keys stay stored for a while. They are *covered*, and later slots remove them. Three rules hide that from clients:
//
// - A single-key write first removes that key, and a range write is temporarily rejected (`operations/execute.ts`).
// - A read of R or later waits until its keys are removed (`node/runtime/reads/hidden-steps.ts`).
// - Each such *late removal* names R, and the history shows it there (`history/event-history.ts`).
//
// A saved state may have covered keys too. Programs read it through `node/storage/format/visible-row.ts`.

import { compareBytes } from "../base/bytes.ts";
import { BYTES, listOf, optional, struct, TEXT, WHOLE } from "../base/shape.ts";
import { isInInterval, type KeyHead, type KeyInterval } from "./key-record.ts";
import { isInScope, SCOPE, type Scope } from "./shards/shard.ts";

/** The remainder of a range delete. It is part of the replicated state, so any leader finishes it. */
export interface Clearing extends KeyInterval {
  /** Advances with each step. */
  readonly start: Uint8Array;
  /** Just above the last covered key. */
  readonly end: Uint8Array;
  /** The delete's own revision. A key that was written later is not covered. */
  readonly revision: number;
  /** Maximum keys scanned per slot. */
  readonly stepKeys: number;
  /** Only keys of these shards are covered. */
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

export function covers(clearing: Clearing, key: Uint8Array, head: Pick<KeyHead, "modRevision">): boolean {
  const { revision, scope } = clearing;
  if (head.modRevision > revision || !isInInterval(key, clearing)) return false;
  return scope === undefined || isInScope(key, scope);
}

export function isCovered(clearings: readonly Clearing[], key: Uint8Array, head: KeyHead): boolean {
  return clearings.some((clearing) => covers(clearing, key, head));
}

/** Whether the interval may contain a covered key. */
export function meetsClearing(clearings: readonly Clearing[], { start, end }: KeyInterval): boolean {
  return clearings.some(
    (one) => compareBytes(start, one.end) < 0 && (end === undefined || compareBytes(one.start, end) < 0),
  );
}
