import { concatBytes, copyBytes } from "../../base/bytes.ts";
import { CLUSTER_0_14, CLUSTER_FLOOR } from "../../base/cluster-version.ts";
import { conditionFailed, type Failure, STILL_DELETING } from "../../base/errors.ts";
import { SLOT_KEYS_MAX, TXN_DELETED_BYTES_MAX, TXN_KEYS_MAX } from "../../base/limits.ts";
import { decodeShape } from "../../base/shape.ts";
import { isOneKey } from "../access/key-access.ts";
import { count, fence, field, flag } from "../arguments/fields.ts";
import { badRequest, invalidRangeReason } from "../arguments/invalid-reasons.ts";
import { deletionActs } from "../audit/entry.ts";
import { CLEARINGS_MAX, type Clearing, covers, meetsClearing } from "../clearings.ts";
import type { Draft, FoundKey } from "../draft.ts";
import { ANONYMOUS, type Author } from "../history/authors.ts";
import type { KeyInterval } from "../key-record.ts";
import type { Pausable } from "../pausable.ts";
import { isInScope, SCOPE, type Scope } from "../shards/shard.ts";
import { operation } from "./operation.ts";
import { READS_NO_VALUE } from "./value-cost.ts";

const ZERO_BYTE = new Uint8Array(1);
export const NEW_KEY = "a key was created in the range after its keys were counted";

/**
 * Deletes a range of any size. It counts the keys, and removes them at one revision if there are at most `stepKeys`. A larger
 * range would not fit into memory, so most of it is left to a `Clearing`.
 */
export const clearRange = operation({
  kind: "clear-range",
  type: 40,
  admission: "queued",
  fields: {
    start: field("bytes", 1, "start"),
    end: field("bytesIfAny", 2, "end"),
    // Maximum number of keys to delete; 0 means all.
    limit: count(4, "limit"),
    stepKeys: field("positive", 5, "keys of a step", (keys) =>
      keys <= TXN_KEYS_MAX
        ? undefined
        : badRequest(`one step deletes at most ${TXN_KEYS_MAX} keys, not ${keys}`),
    ),
    // Restricts the delete to these shards, as an encoded `Scope`.
    scope: field("bytesIfAny", 8, "shards"),
  },
  // `createdBefore`: nothing is deleted if one of the keys was created at this revision or later. Releases before 0.14.0
  // skip that field, so a client sends it only after it has seen the cluster version.
  options: { fence: fence(6), createdBefore: field("positiveIfAny", 10, "revision") },
  // `more`: the range has keys beyond the limit. `lastKey`: if a clearing continues, the key that it removes last.
  result: { count: count(12, "count"), more: flag(13), lastKey: field("bytesIfAny", 62, "last key") },
  invalidReason: (operation) => invalidRangeReason(operation),
  versionNeeded: ({ createdBefore }) => (createdBefore === undefined ? CLUSTER_FLOOR : CLUSTER_0_14),
  access: ({ start, end }) => [{ access: "write", start, end }],
  changedKeysMax: ({ limit, scope }) =>
    limit === 0 || scope !== undefined ? SLOT_KEYS_MAX : Math.min(limit, SLOT_KEYS_MAX),
  // Under a sharded prefix, other groups' commands are merged into the same audit entry.
  acts: (operation, { count, revision, more }) =>
    deletionActs(
      operation,
      operation.scope ? { count, revision: 0, isOpen: true } : { count, revision, isOpen: more },
    ),
  valueCost: READS_NO_VALUE,
  *apply(operation, draft) {
    const scope = operation.scope && decodeShape(SCOPE, copyBytes(operation.scope));
    if (typeof scope === "string")
      return { kind: "failure", failure: badRequest(`the shards are malformed: ${scope}`) };
    const { first, count, last, more, newest } = yield* countKeys({ ...operation, scope }, draft);
    if (newest >= (operation.createdBefore ?? Number.POSITIVE_INFINITY))
      return { kind: "failure", failure: conditionFailed({ kind: "revision", revision: newest }, NEW_KEY) };
    const isWhole = first.length === count;
    // All other requests wait for this slot, so it removes no more keys than a later step would.
    const now = isWhole ? first : first.slice(0, SLOT_KEYS_MAX);
    yield* draft.deleteFound(now);
    const { revision, author } = draft;
    const [done, lastKey] = [now.at(-1), isWhole ? undefined : last && copyBytes(last)];
    if (done !== undefined && lastKey !== undefined) {
      const stepKeys = Math.min(operation.stepKeys, SLOT_KEYS_MAX);
      const id = author.kind === "principal" ? author.id : "";
      const interval = { start: above(done.key), end: above(lastKey) };
      draft.clearings = [...draft.clearings, { ...interval, revision, stepKeys, scope, author: id }];
    }
    return { kind: "result", result: { kind: "clear-range", revision, count, more, lastKey } };
  },
});

interface CountedRange extends KeyInterval {
  readonly limit: number;
  readonly stepKeys: number;
  readonly scope: Scope | undefined;
  readonly createdBefore?: number | undefined;
}

/** Counts the keys to delete, and collects as many as fit in one revision. */
function* countKeys(asked: CountedRange, draft: Draft) {
  const { limit, stepKeys, createdBefore } = asked;
  if (createdBefore !== undefined) return yield* walkKeys(asked, draft);
  const { keys, start } = yield* passOver(asked, draft);
  if (keys <= stepKeys) return yield* walkKeys(asked, draft);
  const { first } = yield* walkKeys({ ...asked, limit: Math.min(stepKeys, SLOT_KEYS_MAX) }, draft);
  const rest = yield* walkKeys({ ...asked, start, limit: limit && limit - keys }, draft);
  return { ...rest, first, count: keys + rest.count };
}

/**
 * The count blocks all other requests, and scanning millions of keys takes many seconds. So storage counts it in
 * segments, up to the last with a key to delete. Returns that segment's start and the number of keys before it.
 */
function* passOver({ start, end, limit, stepKeys, scope }: CountedRange, draft: Draft) {
  let passed = { keys: 0, start };
  for (let next = passed; scope === undefined && (limit === 0 || next.keys < limit);) {
    const rowsMax = Math.min(Math.max(stepKeys, next.keys), SLOT_KEYS_MAX);
    const stretch = draft.countFirst({ start: next.start, end }, rowsMax);
    if (stretch?.nextKey === undefined) break;
    if (stretch.keys > 0) passed = next;
    next = { keys: next.keys + stretch.keys, start: copyBytes(stretch.nextKey) };
    if (draft.mustPause()) yield;
  }
  return passed;
}

/** Like `countKeys`, but visits every key. `newest` is the last revision that created one. */
function* walkKeys({ limit, stepKeys, scope, ...interval }: CountedRange, draft: Draft) {
  const found = {
    first: [] as FoundKey[],
    count: 0,
    last: undefined as Uint8Array | undefined,
    more: false,
    newest: 0,
  };
  let keyBytes = 0;
  for (const item of draft.scanHeads(interval)) {
    if (item === undefined) {
      yield undefined;
      continue;
    }
    const [key, { createRevision, modRevision }] = item;
    if (scope !== undefined && !isInScope(key, scope)) continue;
    if (limit > 0 && found.count === limit) return { ...found, more: true };
    keyBytes += key.length;
    if (++found.count <= stepKeys && keyBytes <= TXN_DELETED_BYTES_MAX)
      found.first.push({ key, modRevision });
    found.last = key;
    found.newest = Math.max(found.newest, createRevision);
  }
  return found;
}

/** Runs the next step of the oldest unfinished range delete. */
export function* continueClearing(draft: Draft): Pausable<void> {
  const [clearing, ...others] = draft.clearings;
  if (clearing === undefined) return;
  const covered: FoundKey[] = [];
  let seen = 0;
  let next: Uint8Array | undefined;
  for (const item of draft.scanHeads(clearing)) {
    if (item === undefined) yield;
    else if (seen++ === clearing.stepKeys) {
      next = copyBytes(item[0]);
      break;
    } else if (covers(clearing, ...item)) covered.push({ key: item[0], modRevision: item[1].modRevision });
  }
  draft.begin();
  draft.author = authorOf(clearing);
  yield* draft.deleteFound(covered);
  draft.clearings = next === undefined ? others : [{ ...clearing, start: next }, ...others];
}

/** Returns a retryable error if these keys are blocked. The error is not stored as the request's result. */
export function clearingRefusal(
  clearings: readonly Clearing[],
  intervals: readonly KeyInterval[],
  isClearing: boolean,
): Failure | undefined {
  const isBlocked = intervals.some((one) => !isOneKey(one) && meetsClearing(clearings, one));
  if (!isBlocked && !(isClearing && clearings.length >= CLEARINGS_MAX)) return undefined;
  return { ...STILL_DELETING, code: "overloaded" };
}

/** Removes any covered keys that a request names individually, before the range delete reaches them. */
export function* removeNamed(intervals: readonly KeyInterval[], draft: Draft): Pausable<void> {
  const { author } = draft;
  for (const clearing of draft.clearings) {
    draft.begin();
    for (const { start: key } of intervals.filter((one) => isOneKey(one) && meetsClearing([clearing], one))) {
      const head = draft.head(key);
      if (head === undefined || !covers(clearing, key, head)) continue;
      draft.author = authorOf(clearing);
      yield* draft.deleteFound([{ key, modRevision: head.modRevision }]);
    }
  }
  draft.author = author;
}

function authorOf({ author: id }: Clearing): Author {
  return id === "" ? ANONYMOUS : { kind: "principal", id };
}

function above(key: Uint8Array): Uint8Array {
  return concatBytes([key, ZERO_BYTE]);
}
