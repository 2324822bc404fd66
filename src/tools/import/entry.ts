import type { LifetimeOptions } from "../../client/options.ts";
import { KvdError } from "../../core/base/errors.ts";
import { KEY_BYTES_MAX } from "../../core/base/limits.ts";
import { ProgramError, reasonOf, usageError } from "../../core/base/program-error.ts";
import type { TextLine } from "../../system/files/text-lines.ts";
import { jsonBytes, showKey } from "../../system/text/key-text.ts";

/** A key, its value, and optionally a TTL or a lease. */
export type ImportEntry = readonly [key: Uint8Array, value: Uint8Array, lifetime: LifetimeOptions];

/** An entry and its position in the input. */
export interface FoundEntry {
  readonly entry: ImportEntry;
  /** `line 3`, or `entry 3` of a document. */
  readonly where: string;
  /** Set if the entry is JSON with only a key and a value, so that no field shows which program wrote it. */
  readonly bare?: BareShape;
  /** What the entry stands for in a tree. No key is at or below a `cleared` name, except those of later entries. */
  readonly role?: "list" | "emptyMap" | "cleared";
}

/** A record on its own line, a record in an array, or a member of a flat object. */
export type BareShape = "line" | "item" | "member";

/** Yields the same entries at each call. */
export type Entries = () => AsyncIterable<FoundEntry> | Iterable<FoundEntry>;

/** Stands for any etcd lease or Consul session, whose ids are meaningless here. */
export const FOREIGN_LEASE = Number.MAX_SAFE_INTEGER;

/** Reports something unusual in an input whose meaning is still clear. */
export type Warn = (warning: string) => void;

/** The limit for a JSON line, a row or a setting. It fits the longest key and value with every byte escaped. */
export const LINE_LENGTH_MAX = 10_000_000;

/** Call this before a text is decoded, which can take many times its size. */
export function refuseLong(length: number, where: string): void {
  if (length > LINE_LENGTH_MAX) throw usageError(`${where} is longer than ${LINE_LENGTH_MAX} characters`);
}

/** Splits a text on demand. Each line includes its `\n`. */
export function linesOf(text: string): IteratorObject<TextLine> {
  return text.matchAll(/[^\n]*\n|[^\n]+/gy).map(([line], index) => ({ text: line, number: index + 1 }));
}

/** Adds the position and key to an error. The import can be rerun whatever the outcome. */
export function located(error: unknown, { entry, where: position }: FoundEntry): unknown {
  const key = entry[0].subarray(0, KEY_BYTES_MAX);
  const where = `${position}: ${showKey(key)}`;
  const [unit = "line", number] = position.split(" ");
  const details = { [unit]: Number(number), ...jsonBytes("key", key) };
  if (error instanceof ProgramError) {
    const { reason, code, message } = error;
    return new ProgramError(`${where} ${message}`, { reason, code, details, cause: error });
  }
  if (!(error instanceof KvdError)) return error;
  const { failure } = error;
  const { code, outcome, retryable } = failure;
  const advice = retryable ? "; run the import again to continue" : "";
  return new ProgramError(`${where}: ${failure.message}${advice}`, {
    reason: reasonOf(failure),
    code,
    details: { ...details, outcome, retryable },
    cause: error,
  });
}

/** Formats an entry as a JSON line, without the terminator. */
export function lineOfEntry([key, value, { ttlMs, leaseId }]: ImportEntry): string {
  // With such a key and no third field, the line could be taken for one of etcd's.
  const permanent = leaseId === undefined && key.at(-1) === "=".charCodeAt(0) ? { ttl_ms: null } : {};
  return JSON.stringify({
    ...jsonBytes("key", key),
    ...jsonBytes("value", value),
    ...(ttlMs === undefined ? permanent : { ttl_ms: ttlMs }),
    ...(leaseId === undefined ? {} : { lease: leaseId }),
  });
}
