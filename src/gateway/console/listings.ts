// The rows of the console's lists, as `Api` returns them. Times are in ms since the epoch.

/** When a change was made, and by whom. Changes from before 0.3.0 have neither. */
export interface Stamp {
  readonly timeMs: number | undefined;
  readonly author: Author | undefined;
}

export type Author =
  { readonly kind: "principal"; readonly id: string } | { readonly kind: "expiry" | "lease" | "anonymous" };

/** A key's past state and how it has changed since. The stamp describes its last change. */
export interface PastKey extends Stamp {
  readonly key: Uint8Array;
  readonly kind: "created" | "changed" | "deleted" | "unchanged";
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array | undefined;
}

/** Space used by a folder or key. Children are sorted largest first. */
export interface Space {
  readonly name: Uint8Array;
  readonly keys: number;
  readonly bytes: number;
  readonly historyValues: number;
  readonly historyBytes: number;
  readonly children: readonly Space[];
}

export interface Rates {
  readonly readsPerSecond: number;
  readonly writesPerSecond: number;
  readonly bytesPerSecond: number;
}

export interface Load {
  readonly rows: readonly (Rates & { readonly name: Uint8Array })[];
  readonly total: Rates;
  readonly isEstimate: boolean;
  /** Members omitted because they did not respond. */
  readonly silent: readonly string[];
}

export interface AuditRow {
  readonly id: number;
  readonly timeMs: number;
  readonly who: string | undefined;
  readonly source: string;
  readonly what: string;
  readonly detail: string;
  /** Set only when an entire prefix was deleted. */
  readonly prefix: Uint8Array | undefined;
}

export interface PrincipalRow {
  readonly id: string;
  readonly role: string;
  readonly prefix: Uint8Array;
  /** A description of its additional grants, named roles and password. */
  readonly also: string;
  /** The remaining grace period of the previous token. */
  readonly graceLeftMs: number | undefined;
}

export interface LeaseRow {
  readonly id: number;
  readonly ttlMs: number;
  readonly timeLeftMs: number;
  readonly keyCount: number;
}

/** The holder of a lock, or a waiter. */
export interface Contender {
  readonly lease: number;
  readonly value: Uint8Array;
  /** The last writer of its key. Undefined in a cluster without principals, and once that change is compacted. */
  readonly principal: string | undefined;
}

export interface LockRow {
  readonly name: Uint8Array;
  readonly lease: number;
  readonly fencingToken: number;
  readonly waiting: number;
  readonly timeLeftMs: number | undefined;
}
