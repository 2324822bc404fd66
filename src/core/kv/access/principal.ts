import type { Clock } from "../../base/seams.ts";
import { listOf, struct, TEXT } from "../../base/shape.ts";
import { isKeyless } from "../../base/verifier.ts";
import { GRANTS, type Grant, prefixGrant } from "./grants.ts";

/**
 * A principal's access to the keys below its prefix. `admin` may also manage the cluster. `backup` may read everything
 * that a backup contains. `none` grants nothing: etcd users have it, and get their permissions from named roles.
 */
export type Role = "admin" | "read-write" | "read-only" | "backup" | "none";

/** The order is part of the data format: append only. */
export const ROLES: readonly Role[] = ["admin", "read-write", "read-only", "backup", "none"];

/** etcd's name for the admin role and for the user that must have it. */
export const ROOT = "root";

/** The optional fields of a principal. Empty ones are omitted. */
export interface Extension {
  /** Permissions besides those of its role. */
  readonly grants: readonly Grant[];
  /** Named roles whose grants the principal inherits, sorted. */
  readonly roles: readonly string[];
  /** The bcrypt hash of the password for the etcd API. */
  readonly passwordHash: string;
}

export const EXTENSION = struct<Extension>({ grants: GRANTS, roles: listOf(TEXT), passwordHash: TEXT });

/** A user of the cluster. Only a verifier derived from its secret is stored. */
export interface Principal extends Partial<Extension> {
  readonly role: Role;
  /** The key prefix that the role applies to. Empty means all keys. */
  readonly prefix: Uint8Array;
  /** VERIFIER_BYTES. */
  readonly verifier: Uint8Array;
  /** The verifier before the last rotation. It is valid while cluster time is below `untilMs`. */
  readonly former: { readonly verifier: Uint8Array; readonly untilMs: number } | undefined;
  /**
   * Distinguishes this principal from earlier ones with its id. Unchanged by key rotation. The first admin has none,
   * and neither has a principal that was created before all members ran 0.3.0.
   */
  readonly serial?: number;
  /** The id of the principal that created it, if one did since the rule `key-creators`. */
  readonly creator?: string;
  readonly expires?: KeyExpiry;
}

/**
 * A principal is removed when the first of these times arrives. Cluster time stands still while a cluster is down, and goes back
 * in a restore. The wall clock does neither, but it can be set back.
 */
export interface KeyExpiry {
  readonly timeMs: number;
  readonly wallMs: number;
}

export function hasExpired(expires: KeyExpiry | undefined, timeMs: number, wallMs: number): boolean {
  return expires !== undefined && (timeMs >= expires.timeMs || wallMs >= expires.wallMs);
}

/** Only a leader can remove an expired principal, so each node checks for itself too. */
export function unlessExpired(
  principal: Principal | undefined,
  timeMs: number,
  clock: Pick<Clock, "wallMs">,
): Principal | undefined {
  return principal?.expires && hasExpired(principal.expires, timeMs, clock.wallMs()) ? undefined : principal;
}

/** Whether the cluster can count on this principal to manage it. */
export function isPermanentAdmin(
  principal: Parameters<typeof isUnrestricted>[0] & { readonly expires?: unknown },
): boolean {
  return isUnrestricted(principal) && principal.expires === undefined;
}

/** The principals as of one node's last applied slot. */
export interface PrincipalTable {
  /** Returns the principal as `Principals.resolved` does. */
  get(id: string): Principal | undefined;
  /** The node's estimate of the current cluster time, in ms. */
  readonly timeMs: number;
  /** The table includes every change acknowledged more than this many ms ago. Undefined if the node cannot tell. */
  readonly ageMs: number | undefined;
  /** For how many ms this principal is known to have lost no access to any key. */
  keptAccessMs?(id: string): number;
}

/** Undefined if all of its fields are empty. */
export function extensionOf({
  grants = [],
  roles = [],
  passwordHash = "",
}: Principal): Extension | undefined {
  return grants.length + roles.length + passwordHash.length === 0
    ? undefined
    : { grants, roles, passwordHash };
}

/** Returns a copy of the principal with these fields replaced. */
export function extended(principal: Principal, fields: Partial<Extension>): Principal {
  const { role, prefix, verifier, former, serial, creator, expires } = principal;
  const { grants = [], roles = [], passwordHash = "" } = { ...principal, ...fields };
  return {
    role,
    prefix,
    verifier,
    former,
    ...(serial !== undefined && { serial }),
    ...(creator !== undefined && { creator }),
    ...(expires !== undefined && { expires }),
    ...(grants.length > 0 && { grants }),
    ...(roles.length > 0 && { roles }),
    ...(passwordHash !== "" && { passwordHash }),
  };
}

/**
 * The serial of the admin created by a migration from etcd. etcd rejected certificates with that name, so only a
 * certificate that kvadm issued for the admin's key is accepted.
 */
export const KEY_ONLY_SERIAL = 0;

export function isKeyOnly({ serial }: Principal): boolean {
  return serial === KEY_ONLY_SERIAL;
}

/** Whether a principal has all permissions. */
export function isUnrestricted({
  role,
  prefix,
}: {
  readonly role: Role | undefined;
  readonly prefix: Uint8Array;
}): boolean {
  return role === "admin" && prefix.length === 0;
}

/**
 * Whether a principal with the role `none` gets its permissions from `kvadm key` alone. It is then isolated from the leases of
 * others, like one with a prefix, whereas etcd's users share leases.
 */
export function isIsolated({ role, roles, grants, verifier }: Omit<Principal, "former">): boolean {
  return role === "none" && roles === undefined && (grants !== undefined || !isKeyless(verifier));
}

export function isWritingRole(role: Role | undefined): boolean {
  return role === "admin" || role === "read-write";
}

export function takesPrefix(role: Role): boolean {
  return role !== "backup" && role !== "none";
}

export function accessOfRole(role: Role): Grant["access"] {
  return isWritingRole(role) ? "read-write" : "read";
}

/** A stored principal's access to keys, without that of its named roles. */
export function ownGrants({ role, prefix, grants = [] }: Principal): readonly Grant[] {
  return role === "none" ? grants : [prefixGrant(accessOfRole(role), prefix), ...grants];
}

type KeyRights = Pick<Principal, "role" | "prefix" | "grants">;

/** Whether the role already gives this access to all keys. */
export function isImplied({ role, prefix }: KeyRights, { access }: Grant): boolean {
  return role !== "none" && prefix.length === 0 && (access === "read" || isWritingRole(role));
}

/** The grants to display. An implied one would look like a restriction, so the role's access takes its place. */
export function effectiveGrants(rights: KeyRights): readonly Grant[] {
  const { role, prefix, grants = [] } = rights;
  const added = grants.filter((grant) => !isImplied(rights, grant));
  return added.length < grants.length ? [prefixGrant(accessOfRole(role), prefix), ...added] : grants;
}
