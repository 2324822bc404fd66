import { EMPTY_BYTES, equalBytes, prefixEnd } from "../../base/bytes.ts";
import { declarationOf, fenceOf, type Operation } from "../command.ts";
import { isSameInterval } from "../key-record.ts";
import { shownKey } from "../key-text.ts";
import { covers, type Grant } from "./grants.ts";
import { type Access, isWithin, type KeyAccess, keyAccess } from "./key-access.ts";
import { isIsolated, isUnrestricted, isWritingRole, type Principal, type Role } from "./principal.ts";

const ADVICE = "ask an admin for a key that allows it (kvadm key create)";
/** No principal has this serial. */
const TRUSTED_SERIAL = -1;
const READING_ALL: KeyAccess = { access: "read", start: EMPTY_BYTES, end: undefined };
const WRITING_ALL: KeyAccess = { access: "write", start: EMPTY_BYTES, end: undefined };

/** A principal's id and permissions. */
export interface Rights {
  readonly id: string;
  /** Undefined if the principal no longer exists, in which case it has no permissions. */
  readonly role: Role | undefined;
  /** The key prefix that the role applies to. Empty means all keys. */
  readonly prefix: Uint8Array;
  /** If present, all effective key grants, including the role's, sorted by start key. */
  readonly grants?: readonly Grant[] | undefined;
  /** Distinguishes the principal from earlier ones with the same id. */
  readonly serial?: number | undefined;
  /** See `isIsolated`. */
  readonly isIsolated?: true;
}

/** The permissions of a resolved principal. A missing principal has none. */
export function rightsOf(id: string, principal?: Omit<Principal, "former">): Rights {
  if (principal === undefined) return { id, role: undefined, prefix: EMPTY_BYTES };
  const { role, prefix, serial, grants } = principal;
  if (isIsolated(principal)) return { id, role, prefix, serial, grants, isIsolated: true };
  return grants === undefined ? { id, role, prefix, serial } : { id, role, prefix, serial, grants };
}

/**
 * All permissions, for a member's root or a certificate that an etcd listener trusts without a principal. The name is the
 * author of its changes.
 */
export function trustedRights(name: string): Rights {
  return { id: name, role: "admin", prefix: EMPTY_BYTES, serial: TRUSTED_SERIAL };
}

export function isTrusted(rights: Rights | undefined): boolean {
  return rights?.serial === TRUSTED_SERIAL;
}

export function equalRights(left: Rights, right: Rights): boolean {
  if (left.role !== right.role || left.serial !== right.serial || !equalBytes(left.prefix, right.prefix))
    return false;
  if (left.isIsolated !== right.isIsolated) return false;
  if (left.grants === right.grants) return true;
  const [ours, theirs] = [left.grants ?? [], right.grants ?? []];
  const isSame = (grant: Grant, other: Grant | undefined): boolean =>
    other?.access === grant.access && isSameInterval(grant, other);
  return ours.length === theirs.length && ours.every((grant, index) => isSame(grant, theirs[index]));
}

/** The name to which a principal's writes are bound: `ID` or `ID.SERIAL`. */
export function senderName({ id, serial }: Pick<Rights, "id" | "serial">): string {
  return serial === undefined && !id.includes(".") ? id : `${id}.${serial ?? ""}`;
}

/** Extracts the principal id from a `senderName`. Ids may contain dots, so it splits at the last one. */
export function idOfSender(name: string): string {
  const end = name.lastIndexOf(".");
  return end === -1 ? name : name.slice(0, end);
}

/** Returns an error if the principal no longer exists. */
export function strangerRefusal({ id, role }: Rights): string | undefined {
  if (role !== undefined) return undefined;
  return id === ""
    ? "the sender is neither a principal nor a member that this node knows"
    : `principal ${id} was revoked or has expired, or its secret was rotated: use a valid key`;
}

/** Checks access to these keys. Returns the missing permission as an error, or undefined if access is allowed. */
export function keyRefusal(rights: Rights, wanted: KeyAccess): string | undefined {
  const { id, role, prefix, grants } = rights;
  if (role === undefined) return strangerRefusal(rights);
  if (grants !== undefined || role === "none") {
    if (covers(grants ?? [], wanted)) return undefined;
    return `principal ${id} lacks ${wanted.access} access to some keys of this request; name fewer keys, or ask an admin (kvadm key update)`;
  }
  if (wanted.access !== "read" && !isWritingRole(role))
    return `principal ${id} is read-only: this request needs the role read-write; ${ADVICE}`;
  if (isWithin(prefix, wanted)) return undefined;
  return `principal ${id} may access only keys that start with ${shownKey(prefix)}, and this request reaches others; ${ADVICE}`;
}

/** Whether a principal may write any key. */
export function mayWrite({ role, grants = [] }: Rights): boolean {
  return isWritingRole(role) || grants.some(({ access }) => access !== "read");
}

export function backupRefusal(rights: Rights): string | undefined {
  return rights.role === "backup" ? undefined : adminRefusal(rights);
}

/** Checks for permission to manage the cluster, which an admin restricted to a prefix lacks. */
export function adminRefusal(rights: Rights): string | undefined {
  const { id, role } = rights;
  if (isUnrestricted(rights)) return undefined;
  if (role === undefined) return strangerRefusal(rights);
  return `principal ${id} is not an admin of the whole cluster: this request needs the role admin without a prefix; ${ADVICE}`;
}

/** Checks for permission to execute this operation. `narrowed` restricts access to leases. */
export function operationRefusal(rights: Rights, operation: Operation): string | undefined {
  const fence = fenceOf(operation);
  // A fence needs permission to read its key, because its outcome reveals whether the lock is held.
  const unread = fence && keyRefusal(rights, keyAccess("read", fence.key));
  return unread ?? accessRefusal(rights, declarationOf(operation).access(operation));
}

function accessRefusal(rights: Rights, access: Access): string | undefined {
  if (access === "admin") return adminRefusal(rights);
  if (access === "backup") return backupRefusal(rights);
  if (access === "all-keys") return keyRefusal(rights, WRITING_ALL);
  if (access !== "leases") return firstRefusal(rights, access);
  // etcd lets every user grant leases.
  if (rights.role === "none" || mayWrite(rights)) return undefined;
  return keyRefusal(rights, { access: "write", start: rights.prefix, end: prefixEnd(rights.prefix) });
}

/** Whether a principal may read this key. */
export function mayRead(rights: Rights, key: Uint8Array): boolean {
  return keyRefusal(rights, keyAccess("read", key)) === undefined;
}

/**
 * The owner whose leases are visible to a principal, or undefined if all are. A principal that may read only some keys sees
 * only its own, except that an etcd user can look up any lease by ID.
 */
export function leaseOwner(rights: Rights, isList: boolean): string | undefined {
  const isChecked = rights.isIsolated ?? (isList && rights.role === "none");
  const isLimited = isChecked && keyRefusal(rights, READING_ALL) !== undefined;
  return rights.prefix.length > 0 || isLimited ? rights.id : undefined;
}

/**
 * Attaches the principal to a lease operation, for `usableLease`. Returns the same object if it may write all keys.
 * Revoking another's lease would delete keys beyond its permissions, and attaching keys to it could fill it up.
 */
export function narrowed(rights: Rights, operation: Operation): Operation {
  const owner = rights.id;
  const writesAll = isWritingRole(rights.role) && rights.prefix.length === 0;
  if (writesAll || ("owner" in operation && operation.owner === owner)) return operation;
  return declarationOf(operation).leaseIds(operation).length > 0
    ? ({ ...operation, owner } as Operation)
    : operation;
}

function firstRefusal(rights: Rights, accesses: readonly KeyAccess[]): string | undefined {
  for (const access of accesses) {
    const refusal = keyRefusal(rights, access);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}
