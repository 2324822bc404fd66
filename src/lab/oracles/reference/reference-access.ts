import { unreachable } from "../../../core/base/assert.ts";
import { compareBytes, EMPTY_BYTES, prefixEnd } from "../../../core/base/bytes.ts";
import { CLUSTER_0_5 } from "../../../core/base/cluster-version.ts";
import { KEYLESS_VERIFIER } from "../../../core/base/verifier.ts";
import type { AccessChange } from "../../../core/kv/access/access-change.ts";
import type { Principal } from "../../../core/kv/access/principal.ts";
import type { Operation } from "../../../core/kv/command.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { Refused } from "./reference-refusal.ts";
import type { ReferenceStore } from "./reference-store.ts";

const BLANK: Principal = { role: "none", prefix: EMPTY_BYTES, verifier: KEYLESS_VERIFIER, former: undefined };

/** The model of `change-access`. For `add-principal`, the caller has created the principal. */
export function changeAccess(store: ReferenceStore, change: AccessChange): void {
  const roleId = "name" in change ? `#role ${change.name}` : "";
  switch (change.kind) {
    case "add-principal":
      return update(store, change.id, { grants: change.grants, passwordHash: change.passwordHash });
    case "add-expiring-principal": {
      const expires = { timeMs: store.timeMs + change.ttlMs, wallMs: store.leaderMs + change.ttlMs };
      store.setPrincipal(change.id, { ...found(store, change.id), expires });
      return changeAccess(store, { ...change, kind: "add-principal" });
    }
    case "set-rights":
      return update(store, change.id, { role: change.role, prefix: change.prefix, grants: change.grants });
    case "set-password":
      return update(store, change.id, { passwordHash: change.passwordHash });
    case "give-role": {
      if (change.name === "root") return makeAdmin(store, change.id);
      found(store, roleId);
      const roles = new Set(found(store, change.id).roles).add(change.name);
      return update(store, change.id, { roles: [...roles].sort() });
    }
    case "take-role":
      return takeRole(store, change.id, change.name);
    case "add-role":
      if (store.principals.has(roleId)) throw new Refused("principal_exists");
      return store.setPrincipal(roleId, BLANK);
    case "delete-role":
      found(store, roleId);
      for (const [id, { roles }] of [...store.principals])
        if (roles?.includes(change.name)) takeRole(store, id, change.name);
      return store.setPrincipal(roleId, undefined);
    case "add-grant": {
      const grants = (found(store, roleId).grants ?? []).filter(differsFrom(change.grant));
      const at = grants.filter(({ start }) => compareBytes(start, change.grant.start) <= 0).length;
      return update(store, roleId, { grants: grants.toSpliced(at, 0, change.grant) });
    }
    case "delete-grant": {
      const { grants = [] } = found(store, roleId);
      if (grants.every(differsFrom(change))) throw new Refused("bad_value");
      return update(store, roleId, { grants: grants.filter(differsFrom(change)) });
    }
    case "set-auth":
      return store.setPrincipal("#auth", change.isEnabled ? BLANK : undefined);
    default:
      return unreachable(change);
  }
}

/** Whether this principal operation increments etcd's `AuthRevision` on success. */
function isAccessCounted(store: ReferenceStore, operation: Operation): boolean {
  if (operation.kind !== "change-access") return operation.kind !== "principal-rotate";
  const { change } = operation;
  if (change.kind === "set-auth") return !change.isEnabled;
  if (change.kind !== "give-role") return true;
  const { role, prefix, roles = [] } = found(store, change.id);
  return !(role === "admin" && prefix.length === 0 ? [...roles, "root"] : roles).includes(change.name);
}

export function countingAccess(store: ReferenceStore, operation: Operation, apply: () => void): void {
  const isCounted = store.clusterVersion >= CLUSTER_0_5 && isAccessCounted(store, operation);
  apply();
  if (isCounted)
    store.setPrincipal("#revision", {
      ...BLANK,
      serial: (store.principals.get("#revision")?.serial ?? 1) + 1,
    });
}

export function expirePrincipals(store: ReferenceStore): void {
  for (const [id, { expires }] of [...store.principals])
    if (expires !== undefined && (expires.timeMs <= store.timeMs || expires.wallMs <= store.leaderMs))
      countingAccess(store, { kind: "principal-revoke", id }, () => store.setPrincipal(id, undefined));
}

function makeAdmin(store: ReferenceStore, id: string): void {
  const { role, prefix, grants = [] } = found(store, id);
  if (role === "admin" && prefix.length === 0) return;
  const access = role === "admin" || role === "read-write" ? "read-write" : "read";
  const kept = role === "none" ? [] : [{ access, start: prefix, end: prefixEnd(prefix) } as const];
  update(store, id, { role: "admin", prefix: EMPTY_BYTES, grants: [...kept, ...grants] });
}

function takeRole(store: ReferenceStore, id: string, name: string): void {
  const { role, prefix, roles = [] } = found(store, id);
  if (name === "root" && role === "admin" && prefix.length === 0) return update(store, id, { role: "none" });
  if (!roles.includes(name)) throw new Refused("bad_value");
  update(store, id, { roles: roles.filter((one) => one !== name) });
}

function differsFrom(one: KeyInterval): (other: KeyInterval) => boolean {
  return (other) => `${one.start.join()} ${one.end?.join()}` !== `${other.start.join()} ${other.end?.join()}`;
}

function found(store: ReferenceStore, id: string): Principal {
  const row = store.principals.get(id);
  if (row === undefined) throw new Refused("principal_not_found");
  return row;
}

function update(store: ReferenceStore, id: string, fields: Partial<Principal>): void {
  const row = { ...found(store, id), ...fields };
  for (const name of ["grants", "roles", "passwordHash"] as const)
    if (row[name]?.length === 0) delete row[name];
  store.setPrincipal(id, row);
}
