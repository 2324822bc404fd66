/** A comparison in a transaction. */
export type Compared =
  | { readonly key: string; readonly exists: boolean }
  | { readonly key: string; readonly value: string }
  /** The number of the change. */
  | { readonly key: string; readonly revision: number };

export type Done =
  | { readonly op: "put"; readonly key: string; readonly value: string }
  | { readonly op: "get" | "delete" | "delete-range"; readonly key: string };

/** A change that depends on a lock: on the record of `key` that was made by the change `made`. */
export interface Fenced {
  readonly fence?: { readonly key: string; readonly made: number };
}

/** A read of the past: at the change with this number, plus `later` revisions. By default the present. */
export interface Then {
  readonly revision?: number;
  readonly later?: number;
}

/**
 * A request to any surface. Keys are without the surface's prefix, revisions are numbers
 * of changes as `Revisions` counts them, leases have small ids to which the surface adds its own thousands.
 */
export type Ask = Fenced &
  (
    | {
        readonly kind: "put";
        readonly key: string;
        readonly value: string;
        readonly ifAbsent?: true;
        readonly ifRevision?: number;
        readonly previous?: true;
        readonly lease?: number;
        readonly ttlMs?: number;
        readonly keepTtl?: true;
        /** Sends the key without the surface's prefix. */
        readonly isBare?: true;
        /** Identifies the request. A second request with the same name is a retry. */
        readonly name?: string;
      }
    | {
        readonly kind: "delete";
        readonly key: string;
        readonly ifRevision?: number;
        readonly previous?: true;
      }
    | { readonly kind: "get-at"; readonly key: string; readonly revision: number; readonly later?: number }
    | {
        readonly kind: "get";
        readonly key: string;
        readonly level?: "linearizable" | "sequential" | "stale";
        readonly maxStalenessMs?: number;
      }
    | {
        readonly kind: "txn";
        readonly if: readonly Compared[];
        readonly do: readonly Done[];
        readonly else?: readonly Done[];
      }
    | ({ readonly kind: "range"; readonly after: string; readonly limit: number } & Then)
    | ({ readonly kind: "lines" | "count" } & Then)
    | { readonly kind: "put-all"; readonly entries: readonly (readonly [key: string, value: string])[] }
    | {
        readonly kind: "modify";
        readonly op: "incr" | "max" | "min" | "append" | "prepend" | "set-if-absent" | "json-merge";
        readonly key: string;
        readonly argument: string;
        readonly ttlMs?: number;
      }
    | { readonly kind: "cas"; readonly key: string; readonly expected: string; readonly value: string }
    | { readonly kind: "keys"; readonly after: string; readonly limit: number }
    | { readonly kind: "dry-run" }
    | { readonly kind: "delete-range"; readonly prefix: string; readonly count: number }
    | { readonly kind: "grant"; readonly lease: number; readonly ttlMs: number }
    | { readonly kind: "keep-alive" | "show" | "revoke"; readonly lease: number }
    | { readonly kind: "touch"; readonly key: string; readonly ttlMs: number }
    | { readonly kind: "history"; readonly key: string; readonly limit?: number; readonly before?: number }
    /** Watches the prefix for this many whole revisions. */
    | { readonly kind: "watch"; readonly prefix: string; readonly from: number; readonly revisions: number }
    /** Asks for the holder of a lock, or the leader of an election. */
    | { readonly kind: "holder" | "leader"; readonly lock: string }
    /** Takes a lock if it is free, and releases it at once. */
    | { readonly kind: "try"; readonly lock: string }
  );

/** An answer as plain data, in one form for all surfaces. */
export type Told = Readonly<Record<string, unknown>>;

/** Requests in their order, each with the answer that every surface has to give. */
export type Table = readonly (readonly [ask: Ask, told: Told])[];

/** One way to reach the cluster. */
export interface Surface {
  readonly name: string;
  ask(ask: Ask): Promise<Told>;
}

/** The level of a read that asked for one. A stale read may get a better level. */
export function levelTold(asked: string | undefined, given: unknown): unknown {
  if (asked === undefined) return undefined;
  return asked === "stale" && given !== null && given !== undefined ? "as asked, or better" : given;
}

export function refused(code: string, more: Told = {}): Told {
  return { refused: code, outcome: "not_applied", retryable: false, ...more };
}

export function stored(version: number, created: number, revision: number, more: Told = {}): Told {
  return { version, created, revision, ...more };
}

export function record(
  value: string,
  version: number,
  created: number,
  changed: number,
  more: Told = {},
): Told {
  return { value, version, created, changed, ...more };
}

/** The key of a request, as the cluster sees it. */
export function keyOf(prefix: string, ask: { readonly key: string; readonly isBare?: true }): string {
  return ask.isBare ? ask.key : prefix + ask.key;
}

/** Drops the fields that are undefined. */
export function known(fields: Told): Told {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}
