import { equalBytes } from "../../../core/base/bytes.ts";
import { ReferenceStore } from "../reference/reference-store.ts";

/**
 * A write with an unknown outcome uses a revision that no response has revealed. Such revisions are numbered in steps
 * of 1/1024 above the last known one.
 */
const FRACTIONS = 1024;

/** The next unknown revision, above all others in the store. */
export function unknownRevision(store: ReferenceStore): number {
  return store.revision + 1 / FRACTIONS;
}

/** A lower bound of the real revision: the last known one, plus one for each change since. */
export function leastOf(revision: number): number {
  const known = Math.floor(revision);
  return known + Math.round((revision - known) * FRACTIONS);
}

/**
 * Whether an answer matches `expected`. An unknown revision matches the one in the answer, which is then recorded in
 * `known`.
 */
export function agrees(expected: unknown, answered: unknown, known: Map<number, number>): boolean {
  if (expected === answered) return true;
  if (typeof expected === "number" && typeof answered === "number") {
    if (Number.isInteger(expected) || answered < leastOf(expected)) return false;
    const before = known.get(expected);
    known.set(expected, answered);
    return before === undefined || before === answered;
  }
  if (typeof expected !== "object" || typeof answered !== "object") return false;
  if (expected === null || answered === null) return false;
  if (expected instanceof Uint8Array || answered instanceof Uint8Array)
    return expected instanceof Uint8Array && answered instanceof Uint8Array && equalBytes(expected, answered);
  const fields = new Set([...Object.keys(expected), ...Object.keys(answered)]);
  return [...fields].every((field) =>
    agrees(Reflect.get(expected, field), Reflect.get(answered, field), known),
  );
}

/** Returns the store with newly known revisions substituted. */
export function withKnown(store: ReferenceStore, known: ReadonlyMap<number, number>): ReferenceStore {
  if (known.size === 0) return store;
  const after = new ReferenceStore(store);
  for (const [key, record] of store.records) {
    const createRevision = known.get(record.createRevision) ?? record.createRevision;
    const modRevision = known.get(record.modRevision) ?? record.modRevision;
    after.correct(key, { ...record, createRevision, modRevision });
  }
  return after;
}
