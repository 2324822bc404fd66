import { SLOT_KEYS_MAX } from "../../../core/base/limits.ts";
import { CLEARINGS_MAX, type Clearing } from "../../../core/kv/clearings.ts";
import { keysOfOperation, type Operation, type OperationOf, type Result } from "../../../core/kv/command.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { keyText, textBytes } from "../../../core/kv/key-text.ts";
import { ReferenceStore } from "./reference-store.ts";

/** Removes the keys of a range that fit one step, and leaves the others to a clearing without an author. */
export function clearRange(store: ReferenceStore, operation: OperationOf<"clear-range">): Result {
  const all = store.within(operation);
  const keys = operation.limit === 0 ? all : all.slice(0, operation.limit);
  const stepKeys = Math.min(operation.stepKeys, SLOT_KEYS_MAX);
  const isWhole = keys.length <= operation.stepKeys;
  for (const key of isWhole ? keys : keys.slice(0, stepKeys)) store.remove(key);
  const { revision } = store;
  if (!isWhole) {
    const [start, end] = [textBytes(`${keys[stepKeys - 1]}\0`), textBytes(`${keys.at(-1)}\0`)];
    store.clearings = [...store.clearings, { start, end, revision, stepKeys, scope: undefined, author: "" }];
  }
  const lastKey = isWhole ? undefined : textBytes(keys.at(-1) ?? "");
  return { kind: "clear-range", revision, count: keys.length, more: all.length > keys.length, lastKey };
}

/** Returns the store after the next step of this clearing, which must be the oldest. */
export function afterStep(store: ReferenceStore, clearing: Clearing): ReferenceStore {
  const keys = store.within(clearing);
  const after = without(store, clearing, keys.slice(0, clearing.stepKeys));
  const next = keys[clearing.stepKeys];
  after.clearings = [
    ...(next === undefined ? [] : [{ ...clearing, start: textBytes(next) }]),
    ...store.clearings.slice(1),
  ];
  return after;
}

/** Returns the store without this clearing's keys that the operation references. */
export function withoutNamed(
  store: ReferenceStore,
  clearing: Clearing,
  operation: Operation,
): ReferenceStore {
  const named = keysOfOperation(operation).flatMap((interval) => store.within(interval));
  return without(
    store,
    clearing,
    named.filter((key) => store.within(clearing).includes(key)),
  );
}

/** Whether the operation is temporarily rejected without being executed. */
export function mustWait({ clearings }: ReferenceStore, operation: Operation): boolean {
  if (operation.kind === "clear-range" && clearings.length >= CLEARINGS_MAX) return true;
  const ranges = keysOfOperation(operation).filter(
    ({ start, end }) => end === undefined || keyText(end) !== `${keyText(start)}\0`,
  );
  return ranges.some((range) => clearings.some((clearing) => overlap(range, clearing)));
}

/** Whether a key with this record was deleted by one of these clearings, although it is still stored. */
export function isCovered(clearings: readonly Clearing[], key: string, modRevision: number): boolean {
  return clearings.some(
    ({ start, end, revision }) => keyText(start) <= key && key < keyText(end) && modRevision <= revision,
  );
}

function without(store: ReferenceStore, clearing: Clearing, keys: readonly string[]): ReferenceStore {
  const after = new ReferenceStore(store);
  for (const key of keys)
    if (isCovered([clearing], key, store.records.get(key)?.modRevision ?? 0)) after.remove(key);
  return after;
}

function overlap({ start, end }: KeyInterval, clearing: Clearing): boolean {
  return (
    keyText(start) < keyText(clearing.end) && (end === undefined || keyText(clearing.start) < keyText(end))
  );
}
