import { equalBytes, prefixEnd } from "../../core/base/bytes.ts";
import { keyLabel } from "./bytes-text.ts";
import type {
  AuditRow,
  Author,
  LeaseRow,
  Load,
  LockRow,
  PastKey,
  PrincipalRow,
  Rates,
  Space,
  Stamp,
} from "./listings.ts";
import type { PlanReport } from "./reports.ts";

// The node's response types, as docs/reference/http.md describes them, and their conversion for the page.

export type Octets<Name extends string> = Partial<Record<`${Name}${"" | "_b64"}`, string>>;
type Metrics<Name extends string> = Readonly<Record<Name, number>>;

interface Stamped {
  readonly time?: string | null;
  readonly author?: Author | null;
}

/** A record or a change. */
export interface Item extends Octets<"key" | "value">, Stamped {
  readonly kind?: "put" | "delete";
  readonly revision: number;
  readonly create_revision: number;
  readonly version: number;
  readonly lease: number | null;
  readonly ttl_ms?: number | null;
  readonly previous?: Item | null;
}

export type Differing = Octets<"key"> &
  Stamped &
  Pick<PastKey, "kind"> &
  Record<"before" | "after", Item | null>;
type Planned = Omit<PlanReport, "steps"> & {
  readonly steps: readonly (Octets<"key"> &
    Pick<PlanReport["steps"][number], "action"> &
    Pick<PastKey, "kind"> & { reason?: string })[];
};
type Used = Octets<"name"> &
  Metrics<"keys" | "bytes" | "history_values" | "history_bytes"> & { readonly children: readonly Used[] };
type Rated = Metrics<`${"reads" | "writes" | "bytes"}_per_s`>;
type Loaded = Pick<Load, "silent"> & {
  rows: readonly (Octets<"name"> & Rated)[];
  total: Rated;
  estimate: boolean;
};
export type Audited = Octets<"start" | "end"> &
  Pick<AuditRow, "id" | "source" | "what" | "detail"> & { time: string; who: string | null };
export type ListedPrincipal = Octets<"prefix"> &
  Pick<PrincipalRow, "id" | "role" | "also"> & { grace_left_ms: number | null };
export type Leased = Metrics<"id" | "ttl_ms" | "time_left_ms" | "key_count">;
export type Locked = Octets<"name"> &
  Metrics<"lease" | "fencing_token" | "waiting"> & { time_left_ms: number | null };

export type Listing<Name extends string, Row = Item> = Record<Name, readonly Row[]> & {
  readonly next: string | null;
};

const REASONS: Readonly<Record<string, string>> = {
  changed: "it changed after the plan was made",
  leased: "it belongs to a lease now",
  lease_ended: "its lease has ended, or it is a released lock",
  expired: "it has expired",
  ttl_unknown: "the history lacks its TTL; use kvcli restore with --ttl or --assume-no-ttl",
  kept: "it was written since",
};

/** The steps that destroy data come first, where nobody has to scroll for them. */
const STEP_ORDER = ["overwrite", "delete", "put", "leave"];

export function bytesIn<Name extends string>(item: Octets<NoInfer<Name>>, name: Name): Uint8Array {
  const { [name]: text, [`${name}_b64`]: base64 } = item as Partial<Record<string, string>>;
  return base64 === undefined ? new TextEncoder().encode(text ?? "") : Uint8Array.fromBase64(base64);
}

export function stampOf({ time, author }: Stamped): Stamp {
  return { timeMs: time ? Date.parse(time) : undefined, author: author ?? undefined };
}

export function pastKeyOf(row: Differing): PastKey {
  const [before, after] = [row.before, row.after].map((item) => (item ? bytesIn(item, "value") : undefined));
  return { ...stampOf(row), key: bytesIn(row, "key"), kind: row.kind, before, after };
}

export function restorationOf(plan: Planned): PlanReport {
  const steps = plan.steps.map(({ action, kind, reason, ...step }): PlanReport["steps"][number] => ({
    action: action === "put" && kind === "changed" ? "overwrite" : action,
    name: keyLabel(bytesIn(step, "key")),
    detail: reason && (REASONS[reason] ?? reason),
  }));
  steps.sort((left, right) => STEP_ORDER.indexOf(left.action) - STEP_ORDER.indexOf(right.action));
  return { ...plan, steps };
}

export function spaceOf(used: Used): Space {
  const { keys, bytes, history_values: historyValues, history_bytes: historyBytes } = used;
  const children = used.children.map(spaceOf);
  return { name: bytesIn(used, "name"), keys, bytes, historyValues, historyBytes, children };
}

function ratesOf(rated: Rated): Rates {
  return {
    readsPerSecond: rated.reads_per_s,
    writesPerSecond: rated.writes_per_s,
    bytesPerSecond: rated.bytes_per_s,
  };
}

export function auditRowOf(entry: Audited): AuditRow {
  const start = bytesIn(entry, "start");
  const isPrefix =
    entry.what === "delete-range" && equalBytes(prefixEnd(start) ?? new Uint8Array(), bytesIn(entry, "end"));
  return {
    ...entry,
    timeMs: Date.parse(entry.time),
    who: entry.who ?? undefined,
    prefix: isPrefix ? start : undefined,
  };
}

export function lockRowOf(lock: Locked): LockRow {
  const { lease, waiting, fencing_token: fencingToken } = lock;
  const timeLeftMs = lock.time_left_ms ?? undefined;
  return { name: bytesIn(lock, "name"), lease, fencingToken, waiting, timeLeftMs };
}

export function loadOf({ rows, total, estimate, silent }: Loaded): Load {
  const named = rows.map((row) => ({ ...ratesOf(row), name: bytesIn(row, "name") }));
  return { rows: named, total: ratesOf(total), isEstimate: estimate, silent };
}

export function principalRowOf(one: ListedPrincipal): PrincipalRow {
  return { ...one, prefix: bytesIn(one, "prefix"), graceLeftMs: one.grace_left_ms ?? undefined };
}

export function leaseRowOf(lease: Leased): LeaseRow {
  return { id: lease.id, ttlMs: lease.ttl_ms, timeLeftMs: lease.time_left_ms, keyCount: lease.key_count };
}
