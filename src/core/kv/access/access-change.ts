import { unreachable } from "../../base/assert.ts";
import { KEY_BYTES_MAX, VERIFIER_BYTES } from "../../base/limits.ts";
import { BOOLEAN, BYTES, oneOf, TEXT, variants, WHOLE } from "../../base/shape.ts";
import type { KeyInterval } from "../key-record.ts";
import { shownKey } from "../key-text.ts";
import { GRANT, GRANTS, type Grant, grantText, INTERVAL_FIELDS, intervalText } from "./grants.ts";
import { effectiveGrants, type Principal, ROLES, type Role, takesPrefix } from "./principal.ts";

/** A principal's permissions, excluding those of named roles. */
export interface OwnRights {
  readonly role: Role;
  readonly prefix: Uint8Array;
  readonly grants: readonly Grant[];
}

interface NewPrincipal extends OwnRights {
  readonly id: string;
  readonly verifier: Uint8Array;
  readonly passwordHash: string;
}

/** An access control change. `id` names a principal, and `name` a named role. An empty hash means no password. */
export type AccessChange =
  | ({ readonly kind: "add-principal" } & NewPrincipal)
  /** A kind of its own, because a node before 0.14.0 would ignore a new field, and create a key that never expires. */
  | ({ readonly kind: "add-expiring-principal"; readonly ttlMs: number } & NewPrincipal)
  | ({ readonly kind: "set-rights"; readonly id: string } & OwnRights)
  | { readonly kind: "set-password"; readonly id: string; readonly passwordHash: string }
  | { readonly kind: "give-role"; readonly id: string; readonly name: string }
  | { readonly kind: "take-role"; readonly id: string; readonly name: string }
  | { readonly kind: "add-role"; readonly name: string }
  | { readonly kind: "delete-role"; readonly name: string }
  /** Replaces the role's grant for the same interval, if it has one. */
  | { readonly kind: "add-grant"; readonly name: string; readonly grant: Grant }
  | ({ readonly kind: "delete-grant"; readonly name: string } & KeyInterval)
  /** Whether the etcd API of an unencrypted cluster requires authentication. */
  | { readonly kind: "set-auth"; readonly isEnabled: boolean };

const OWN_RIGHTS = { role: oneOf(ROLES), prefix: BYTES, grants: GRANTS };
const NEW_PRINCIPAL = { id: TEXT, verifier: BYTES, passwordHash: TEXT, ...OWN_RIGHTS };

export const ACCESS_CHANGE = variants<AccessChange>({
  "add-principal": NEW_PRINCIPAL,
  "set-rights": { id: TEXT, ...OWN_RIGHTS },
  "set-password": { id: TEXT, passwordHash: TEXT },
  "give-role": { id: TEXT, name: TEXT },
  "take-role": { id: TEXT, name: TEXT },
  "add-role": { name: TEXT },
  "delete-role": { name: TEXT },
  "add-grant": { name: TEXT, grant: GRANT },
  "delete-grant": { name: TEXT, ...INTERVAL_FIELDS },
  "set-auth": { isEnabled: BOOLEAN },
  "add-expiring-principal": { ...NEW_PRINCIPAL, ttlMs: WHOLE },
});

const BCRYPT_HASH = /^\$2[aby]\$(?:0[4-9]|[12]\d|3[01])\$[./A-Za-z0-9]{53}$/;

/** Allows more than a token can carry, because an etcd user logs in with a password or a certificate. */
export function userNameProblem(id: string): string | undefined {
  if (/^(?!#)[ -~]{1,64}$/.test(id)) return undefined;
  return "a user name must be 1 to 64 printable ASCII characters, and must not start with '#'";
}

export function roleNameProblem(name: string): string | undefined {
  if (/^[^\p{Cc}\p{Cs}]{1,128}$/u.test(name)) return undefined;
  return "a role name must be 1 to 128 characters of UTF-8, without control characters";
}

export function passwordHashProblem(hash: string): string | undefined {
  return hash === "" || BCRYPT_HASH.test(hash) ? undefined : "the password hash must be a bcrypt hash";
}

/** Validates the change regardless of the store's state. Names that are only looked up are not checked. */
export function accessChangeProblem(change: AccessChange): string | undefined {
  switch (change.kind) {
    case "add-expiring-principal":
    case "add-principal":
      if (change.verifier.length !== VERIFIER_BYTES) return `a verifier must be ${VERIFIER_BYTES} bytes`;
      return userNameProblem(change.id) ?? passwordHashProblem(change.passwordHash) ?? rightsProblem(change);
    case "set-rights":
      return rightsProblem(change);
    case "set-password":
      return passwordHashProblem(change.passwordHash);
    case "add-role":
      return roleNameProblem(change.name);
    case "add-grant":
      return grantProblem(change.grant);
    default:
      return undefined;
  }
}

export function rightsProblem({ role, prefix, grants }: OwnRights): string | undefined {
  if (prefix.length > KEY_BYTES_MAX) return `a prefix must be at most ${KEY_BYTES_MAX} bytes (key_bytes_max)`;
  if (prefix.length > 0 && !takesPrefix(role)) return `the role ${role} does not accept a prefix`;
  return grants.map(grantProblem).find((problem) => problem !== undefined);
}

function grantProblem({ start, end }: Grant): string | undefined {
  if (start.length <= KEY_BYTES_MAX && (end?.length ?? 0) <= KEY_BYTES_MAX + 1) return undefined;
  return `the keys of a grant must be at most ${KEY_BYTES_MAX} bytes (key_bytes_max)`;
}

/** Describes the change for the audit trail. Never includes a hash. */
export function accessChangeText(change: AccessChange): string {
  switch (change.kind) {
    case "add-principal":
      return `created ${change.id}, ${rightsText(change)}`;
    case "add-expiring-principal":
      return `created ${change.id}, ${rightsText(change)}, to expire in ${change.ttlMs / 1000} s`;
    case "set-rights":
      return `changed the rights of ${change.id} to ${rightsText(change)}`;
    case "set-password":
      return `${change.passwordHash === "" ? "removed" : "changed"} the password of ${change.id}`;
    case "give-role":
      return `gave the role ${change.name} to ${change.id}`;
    case "take-role":
      return `took the role ${change.name} from ${change.id}`;
    case "add-role":
      return `created the role ${change.name}`;
    case "delete-role":
      return `deleted the role ${change.name}`;
    case "add-grant":
      return `granted the role ${change.name} ${grantText(change.grant)}`;
    case "delete-grant":
      return `took ${intervalText(change)} from the role ${change.name}`;
    case "set-auth":
      return `${change.isEnabled ? "enabled" : "disabled"} authentication at the etcd doors`;
    default:
      return unreachable(change);
  }
}

const SHOWN_GRANTS_MAX = 8;

export function rightsText({ role, prefix, grants }: OwnRights): string {
  const own = role === "none" ? [] : [prefix.length === 0 ? role : `${role} for ${shownKey(prefix)}`];
  const rest = grants.length > SHOWN_GRANTS_MAX ? [`and ${grants.length - SHOWN_GRANTS_MAX} more`] : [];
  return [...own, ...grants.slice(0, SHOWN_GRANTS_MAX).map(grantText), ...rest].join(", ") || "no rights";
}

/** Describes a principal's access beyond its role and key. Empty if there is none. */
export function furtherAccessText(
  principal: Pick<Principal, "role" | "prefix" | "grants" | "roles"> & { readonly passwordTag?: string },
): string {
  const { roles = [], passwordTag } = principal;
  return [
    ...effectiveGrants(principal).map(grantText),
    ...roles.map((name) => `the role ${name}`),
    ...(passwordTag ? ["a password"] : []),
  ].join(", ");
}
