import type { KeyInterval, KeyRecord } from "../key-record.ts";

/** A key's lifetime after a put. Without one, the key never expires. */
export type Lifetime =
  /** The key expires after `ttlMs` of cluster time, without a lease. */
  | { readonly kind: "ttl"; readonly ttlMs: number }
  /** The key is deleted when the lease ends. */
  | { readonly kind: "lease"; readonly leaseId: number }
  /** The key keeps its expiry. A new key lives for `newTtlMs`, or permanently if that is 0. */
  | { readonly kind: "kept"; readonly newTtlMs: number };

/** A key is changed only if its condition holds. */
export type Condition =
  /** The key was last modified at this revision; 0 means that it does not exist. */
  | { readonly kind: "revision"; readonly revision: number }
  /** The key exists and has exactly this value. */
  | { readonly kind: "value"; readonly value: Uint8Array };

/** A lock that must be held: its key must still be the one created at revision `token`. */
export interface Fence {
  readonly key: Uint8Array;
  readonly token: number;
}

/** A write that applies only while the given lock, if any, is held. */
export interface Fenced {
  readonly fence?: Fence;
}

/** How much of a range one request deletes, up to 10,000 keys. */
export type Extent =
  /** At most this many keys. The response indicates whether more remain. */
  | { readonly kind: "up-to"; readonly keys: number }
  /** Deletes the range only if it contains exactly this many keys. */
  | { readonly kind: "exactly"; readonly keys: number };

export interface PutEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lifetime?: Lifetime;
}

/**
 * Computes a new value from the current one. Numbers are signed 64-bit decimal text; an absent key counts
 * as 0 for `incr`, as empty for `append` and `prepend`, and as no document for `json-merge` (RFC 7386).
 */
export type Change =
  | {
      readonly kind: "incr" | "max" | "min" | "append" | "prepend" | "set-if-absent" | "json-merge";
      readonly argument: Uint8Array;
    }
  /** Stores `argument` if the current value equals `expected`. */
  | { readonly kind: "cas"; readonly expected: Uint8Array; readonly argument: Uint8Array };

export type Relation = "=" | "!=" | "<" | ">";

/** A condition on a key, or on every key of a range. An empty range counts as one absent key. */
export type Compare = ({ readonly key: Uint8Array } | { readonly range: KeyInterval }) & RecordTest;

/** For an absent key all numbers are 0, and the value is neither equal to, above nor below any other. */
export type RecordTest =
  | { readonly target: "exists"; readonly exists: boolean }
  /** `integer` compares both values as signed 64-bit integers in decimal text. The transaction fails if one is not. */
  | { readonly target: "value" | "integer"; readonly relation: Relation; readonly value: Uint8Array }
  | {
      readonly target: "version" | "create-revision" | "mod-revision" | "lease";
      readonly relation: Relation;
      readonly number: number;
      /** For the target `lease`, as in `LeaseIds`. */
      readonly wideLeaseId?: string;
    };

/** One operation in a transaction. Range deletes always cover the entire range. */
export type TxnStep =
  | {
      readonly kind: "put";
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      readonly previous: boolean;
      readonly lifetime?: Lifetime;
    }
  /** Updates an existing key. Without a `value`, the key keeps its current one. */
  | {
      readonly kind: "update";
      readonly key: Uint8Array;
      readonly value: Uint8Array | undefined;
      readonly previous: boolean;
      readonly lifetime?: Lifetime;
    }
  /** Returns the same result as a put. `newTtlMs` applies only if this step creates the key; 0 makes it permanent. */
  | {
      readonly kind: "modify";
      readonly key: Uint8Array;
      readonly change: Change;
      readonly previous: boolean;
      readonly newTtlMs: number;
    }
  | { readonly kind: "delete"; readonly key: Uint8Array; readonly previous: boolean }
  | ({ readonly kind: "delete-range" } & KeyInterval)
  | { readonly kind: "get"; readonly key: Uint8Array }
  | RangeStep
  | ({ readonly kind: "txn" } & Choice);

/** Reads the first `limit` keys of an interval. With `counts` it also counts all of them. */
export interface RangeStep extends KeyInterval {
  readonly kind: "range";
  readonly limit: number;
  readonly keysOnly: boolean;
  readonly counts: boolean;
}

/** Two branches, and the comparisons that select between them. */
export interface Choice {
  readonly compares: readonly Compare[];
  readonly steps: readonly TxnStep[];
  readonly otherwise: readonly TxnStep[];
}

/** A transaction. The executed branch must not modify a key twice. */
export interface Txn extends Choice, Fenced {
  readonly owner?: string;
}

/** The result of one transaction step. */
export type StepAnswer =
  | {
      readonly kind: "put";
      readonly createRevision: number;
      readonly version: number;
      readonly previous: KeyRecord | undefined;
    }
  | { readonly kind: "delete"; readonly deleted: boolean; readonly previous: KeyRecord | undefined }
  | { readonly kind: "delete-range"; readonly count: number }
  | { readonly kind: "get"; readonly record: KeyRecord | undefined }
  | {
      readonly kind: "range";
      /** Sorted by key. */
      readonly items: readonly { readonly key: Uint8Array; readonly record: KeyRecord }[];
      /** Whether the limit truncated the result. */
      readonly more: boolean;
      /** Total number of keys in the range, if requested. */
      readonly count: number | undefined;
    }
  | { readonly kind: "txn"; readonly succeeded: boolean; readonly answers: readonly StepAnswer[] };
