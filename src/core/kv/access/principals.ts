import { EMPTY_BYTES } from "../../base/bytes.ts";
import { KEYLESS_VERIFIER } from "../../base/verifier.ts";
import type { MachineMeta, PrincipalRow } from "../state.ts";
import { type Grant, sortedGrants } from "./grants.ts";
import { extended, type KeyExpiry, ownGrants, type Principal } from "./principal.ts";

// Named roles, etcd's auth flag and the auth revision are rows of the principals' table, so whatever stores, copies or
// compares principals does the same for them. Their ids start with a character that no principal's id starts with.
const RESERVED = "#";
const ROLE_ROW = "#role ";
const AUTH_ROW = "#auth";
const REVISION_ROW = "#revision";
const NOBODY: Principal = {
  role: "none",
  prefix: EMPTY_BYTES,
  verifier: KEYLESS_VERIFIER,
  former: undefined,
};

export interface StoredPrincipal {
  readonly id: string;
  readonly principal: Principal;
}

export type ReadonlyPrincipals = Omit<Principals, "set" | "setRole" | "setAuth" | "setRevision" | "takeRows">;

/** False for the rows that hold named roles, the auth flag and the auth revision. */
export function isPrincipalRow(id: string): boolean {
  return !id.startsWith(RESERVED);
}

type PrincipalsMeta = Pick<MachineMeta, "principalCount" | "hasAuthRevision">;

/** The state metadata for a table with these rows. Every copy of the state is checked against it. */
export function principalsMeta(ids: Pick<ReadonlySet<string>, "size" | "has">): PrincipalsMeta {
  return { principalCount: ids.size, ...(ids.has(REVISION_ROW) && { hasAuthRevision: true }) };
}

/** All principals and named roles. They are kept in memory because every request may need a lookup. */
export class Principals {
  readonly #rows = new Map<string, Principal>();
  readonly #resolved = new Map<string, Principal>();
  readonly #changed = new Set<string>();
  #changes = 0;
  /** Undefined when stale. */
  #firstExpiry: KeyExpiry | undefined;

  constructor(recovered: Iterable<StoredPrincipal>) {
    for (const { id, principal } of recovered) this.#rows.set(id, principal);
  }

  get meta(): PrincipalsMeta {
    return principalsMeta(this.#rows);
  }

  /** The rows that count against PRINCIPALS_MAX. */
  get used(): number {
    return this.#rows.size - Number(this.#rows.has(REVISION_ROW));
  }

  /** etcd's `AuthRevision`. Incremented on every user or role change. */
  get revision(): number {
    return this.#rows.get(REVISION_ROW)?.serial ?? 1;
  }

  /** In-process change counter. If it is unchanged, so are the principals. */
  get changes(): number {
    return this.#changes;
  }

  /** The earliest times at which a principal expires; infinite if none does. */
  get firstExpiry(): KeyExpiry {
    if (this.#firstExpiry !== undefined) return this.#firstExpiry;
    const all = [...this.#rows.values()].flatMap(({ expires }) => expires ?? []);
    const first = (clock: keyof KeyExpiry): number => Math.min(...all.map((expires) => expires[clock]));
    this.#firstExpiry = { timeMs: first("timeMs"), wallMs: first("wallMs") };
    return this.#firstExpiry;
  }

  /** Whether the etcd API requires authentication even in an unencrypted cluster. */
  get isAuthEnabled(): boolean {
    return this.#rows.has(AUTH_ROW);
  }

  /** Returns the stored principal. */
  get(id: string): Principal | undefined {
    return isPrincipalRow(id) ? this.#rows.get(id) : undefined;
  }

  /** Like `get`, with `grants` resolved as in `Rights`. The result is cached until the table changes. */
  resolved(id: string): Principal | undefined {
    const stored = this.get(id);
    if (stored === undefined || (stored.grants === undefined && stored.roles === undefined)) return stored;
    const known = this.#resolved.get(id);
    if (known !== undefined) return known;
    const ofRoles = (stored.roles ?? []).flatMap((name) => this.role(name) ?? []);
    const resolved = { ...stored, grants: sortedGrants([...ownGrants(stored), ...ofRoles]) };
    this.#resolved.set(id, resolved);
    return resolved;
  }

  /** A named role's grants, sorted. */
  role(name: string): readonly Grant[] | undefined {
    const row = this.#rows.get(ROLE_ROW + name);
    return row && (row.grants ?? []);
  }

  set(id: string, principal: Principal | undefined): void {
    if (principal === undefined) this.#rows.delete(id);
    else this.#rows.set(id, principal);
    this.#resolved.clear();
    this.#firstExpiry = undefined;
    this.#changed.add(id);
    this.#changes++;
  }

  setRole(name: string, grants: readonly Grant[] | undefined): void {
    this.set(ROLE_ROW + name, grants && extended(NOBODY, { grants: sortedGrants(grants) }));
  }

  setAuth(isEnabled: boolean): void {
    if (isEnabled !== this.isAuthEnabled) this.set(AUTH_ROW, isEnabled ? NOBODY : undefined);
  }

  setRevision(revision: number): void {
    if (revision !== this.revision) this.set(REVISION_ROW, { ...NOBODY, serial: revision });
  }

  /** The principals, sorted by id. */
  entries(): readonly (readonly [id: string, principal: Principal])[] {
    return this.rows().flatMap(({ id, principal }) => (isPrincipalRow(id) ? [[id, principal] as const] : []));
  }

  /** Sorted by name. */
  roleNames(): readonly string[] {
    return this.rows().flatMap(({ id }) => (id.startsWith(ROLE_ROW) ? id.slice(ROLE_ROW.length) : []));
  }

  /** The whole table, sorted by id. */
  rows(): readonly StoredPrincipal[] {
    const rows = [...this.#rows].map(([id, principal]) => ({ id, principal }));
    return rows.sort((left, right) => (left.id < right.id ? -1 : 1));
  }

  /** Returns the rows changed since the last call. */
  takeRows(): PrincipalRow[] {
    if (this.#changed.size === 0) return [];
    const rows = [...this.#changed].map(
      (id): PrincipalRow => ({ table: "principals", id, principal: this.#rows.get(id) }),
    );
    this.#changed.clear();
    return rows;
  }
}
