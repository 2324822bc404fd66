import { compareBytes, EMPTY_BYTES, equalBytes, keyAfter } from "../../core/base/bytes.ts";
import { GRANTS_BYTES_MAX, PRINCIPALS_MAX } from "../../core/base/limits.ts";
import { KEYLESS_VERIFIER } from "../../core/base/verifier.ts";
import { passwordHashProblem, roleNameProblem, userNameProblem } from "../../core/kv/access/access-change.ts";
import { FIRST_KEY, type Grant } from "../../core/kv/access/grants.ts";
import {
  extended,
  isKeyOnly,
  isUnrestricted,
  ownGrants,
  type Principal,
  ROOT,
} from "../../core/kv/access/principal.ts";
import { Principals, type StoredPrincipal } from "../../core/kv/access/principals.ts";
import type { KeyInterval } from "../../core/kv/key-record.ts";
import { grantedBytes } from "../../core/kv/operations/change-access.ts";
import type { PrincipalRow } from "../../core/kv/state.ts";
import { isBelow, type KeyRange } from "./intervals.ts";
import type { Permission } from "./messages.generated.ts";

// Translates between etcd's users, roles and permissions, and kvd's principals, named roles and grants.

export interface AuthStore {
  readonly isEnabled: boolean;
  /** Starts at 1 and is incremented on each user or role change. */
  readonly revision: number;
  /** The hash is empty for a user without a password. */
  readonly users: readonly {
    readonly name: string;
    readonly passwordHash: string;
    readonly roles: readonly string[];
  }[];
  readonly roles: readonly { readonly name: string; readonly permissions: readonly Permission[] }[];
}

const ACCESS_OF = { READ: "read", WRITE: "write", READWRITE: "read-write" } as const;
const TYPE_OF = { read: "READ", write: "WRITE", "read-write": "READWRITE" } as const;
/** The end of a range without an upper bound. */
const NO_END = Uint8Array.of(0);

/** Unlike `intervalOf`, preserves the bounds, so that a role lists its permissions exactly as granted. */
export function exactInterval({ key, rangeEnd }: KeyRange): KeyInterval {
  if (rangeEnd.length === 0) return { start: key, end: keyAfter(key) };
  return { start: key, end: equalBytes(rangeEnd, NO_END) ? undefined : rangeEnd };
}

/** etcd 3.5 and later reject any other permission. In earlier versions it granted nothing. */
export function hasKeys(permission: KeyRange): boolean {
  return permission.key.length > 0 && isBelow(permission.key, exactInterval(permission).end);
}

export function grantOf(permission: Permission): Grant {
  return { access: ACCESS_OF[permission.permType], ...exactInterval(permission) };
}

export function permissionOf({ access, start, end }: Grant): Permission {
  const isOneKey = end !== undefined && equalBytes(end, keyAfter(start));
  return { permType: TYPE_OF[access], key: start, rangeEnd: isOneKey ? EMPTY_BYTES : (end ?? NO_END) };
}

/** Sorted by name. Admins have the root role. */
export function rolesOf(principal: Principal): readonly string[] {
  return [...(principal.roles ?? []), ...(isUnrestricted(principal) ? [ROOT] : [])].sort();
}

/** The rows depend only on the store, and are in on-disk order. `onMisfit` receives anything that exceeds a limit. */
export function rowsOfAuthStore(
  store: AuthStore,
  onMisfit: (name: string, reason: string) => void,
): PrincipalRow[] {
  const table = new Principals([]);
  const fits = (name: string, problem: string | undefined): boolean => {
    const isFull = table.used >= PRINCIPALS_MAX && name !== ROOT;
    const reason = isFull ? `a cluster supports at most ${PRINCIPALS_MAX} users and roles` : problem;
    if (reason !== undefined) onMisfit(name, reason);
    return reason === undefined;
  };
  table.setAuth(store.isEnabled);
  table.setRevision(store.revision);
  // A permission with an empty key allows nothing in etcd, and as a grant it would begin at the first key.
  for (const { name, permissions } of store.roles)
    if (fits(name, roleNameProblem(name)))
      table.setRole(name, permissions.filter(({ key }) => key.length > 0).map(grantOf));
  for (const { name, passwordHash, roles: all } of store.users) {
    if (!fits(name, userNameProblem(name) ?? passwordHashProblem(passwordHash))) continue;
    const role = all.includes(ROOT) ? "admin" : "none";
    const roles = all.filter((one) => one !== ROOT && table.role(one) !== undefined).sort();
    const user = { role, prefix: EMPTY_BYTES, verifier: KEYLESS_VERIFIER, former: undefined } as const;
    table.set(name, extended(user, { roles, passwordHash }));
  }
  if (grantedBytes(table) > GRANTS_BYTES_MAX)
    onMisfit("permissions", `their total size is limited to ${GRANTS_BYTES_MAX} bytes`);
  const keyOf = ({ id }: PrincipalRow): Uint8Array => new TextEncoder().encode(id);
  return table.takeRows().sort((left, right) => compareBytes(keyOf(left), keyOf(right)));
}

/**
 * etcd's users have permissions only through roles, so a principal's own permissions become the role `kvd:ID`. A key-only
 * principal is omitted, because etcd would accept any certificate with its name. So is one that expires, which no etcd user does.
 */
export function authStoreOf(rows: Iterable<StoredPrincipal>): AuthStore {
  const table = new Principals(rows);
  const moved = table
    .entries()
    .filter(([, one]) => one.expires === undefined && (!isKeyOnly(one) || one.passwordHash !== undefined));
  const users = moved.map(([id, principal]) => {
    const roles = [...rolesOf(principal)];
    const own = isUnrestricted(principal) ? [] : ownGrants(principal);
    if (own.length > 0) {
      let name = `kvd:${id}`;
      while (table.role(name) !== undefined) name += "+";
      // etcd treats an empty key as the end of the keyspace.
      table.setRole(
        name,
        own.map((grant) => (grant.start.length > 0 ? grant : { ...grant, start: FIRST_KEY })),
      );
      roles.push(name);
    }
    return { name: id, passwordHash: principal.passwordHash ?? "", roles: roles.sort() };
  });
  const roles = table
    .roleNames()
    .map((name) => ({ name, permissions: (table.role(name) ?? []).map(permissionOf) }));
  return { isEnabled: table.isAuthEnabled, revision: table.revision, users, roles };
}
