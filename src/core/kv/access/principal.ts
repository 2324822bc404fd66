import { listOf, struct, TEXT } from "../../base/shape.ts";
import { GRANTS, type Grant, prefixGrant } from "./grants.ts";

/**
 * A principal's access to the keys below its prefix. `admin` may also manage the cluster. `backup` may read all that a
 * backup holds. `none` gives nothing: etcd's users have it, and get their rights from named roles.
 */
export type Role = "admin" | "read-write" | "read-only" | "backup" | "none";

/** The order is part of the data format: append only. */
export const ROLES: readonly Role[] = ["admin", "read-write", "read-only", "backup", "none"];
export const ROLES_BEFORE_0_4 = ROLES.slice(0, 3);

/** etcd's name for the role of an admin, and for the user that must have it. */
export const ROOT = "root";

/** What a principal may have from 0.4.0 on. A principal omits the fields that are empty. */
export interface Extension {
  /** Rights besides those of its role. */
  readonly grants: readonly Grant[];
  /** The named roles whose grants it has too, ascending. */
  readonly roles: readonly string[];
  /** The bcrypt hash of the password for the etcd API. */
  readonly passwordHash: string;
}

export const EXTENSION = struct<Extension>({ grants: GRANTS, roles: listOf(TEXT), passwordHash: TEXT });

/** A user of the cluster. Only a verifier derived from its secret is stored. */
export interface Principal extends Partial<Extension> {
  readonly role: Role;
  /** Its role applies to the keys that start with this; empty: to all. */
  readonly prefix: Uint8Array;
  /** VERIFIER_BYTES. */
  readonly verifier: Uint8Array;
  /** The verifier before the last rotation. It is valid while cluster time is below `untilMs`. */
  readonly former: { readonly verifier: Uint8Array; readonly untilMs: number } | undefined;
  /**
   * Tells this principal from earlier ones with its id. A rotation keeps it. The first admin has none, and neither has a
   * principal that was created before all members ran 0.3.0.
   */
  readonly serial?: number;
}

/** The principals as of one node's last applied slot. */
export interface PrincipalTable {
  /** As `Principals.resolved` gives it. */
  get(id: string): Principal | undefined;
  /** Cluster time now, as well as the node can tell, ms. */
  readonly timeMs: number;
  /** The table includes every change acknowledged more than this many ms ago. Undefined if the node cannot tell. */
  readonly ageMs: number | undefined;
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

/** The principal with these fields replaced. */
export function extended(principal: Principal, fields: Partial<Extension>): Principal {
  const { role, prefix, verifier, former, serial } = principal;
  const { grants = [], roles = [], passwordHash = "" } = { ...principal, ...fields };
  return {
    role,
    prefix,
    verifier,
    former,
    ...(serial !== undefined && { serial }),
    ...(grants.length > 0 && { grants }),
    ...(roles.length > 0 && { roles }),
    ...(passwordHash !== "" && { passwordHash }),
  };
}

/**
 * The serial of the admin that a move from etcd adds. etcd had refused a certificate with that name, so only one that kvadm
 * has issued for its key stands for it.
 */
export const KEY_ONLY_SERIAL = 0;

export function isKeyOnly({ serial }: Principal): boolean {
  return serial === KEY_ONLY_SERIAL;
}

/** Whether a principal may do everything. */
export function isUnrestricted({
  role,
  prefix,
}: {
  readonly role: Role | undefined;
  readonly prefix: Uint8Array;
}): boolean {
  return role === "admin" && prefix.length === 0;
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
