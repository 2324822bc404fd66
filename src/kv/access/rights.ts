import { EMPTY_BYTES, prefixEnd } from "../../base/bytes.ts";
import { declarationOf, fenceOf, type Operation } from "../command.ts";
import { shownKey } from "../key-text.ts";
import { type Access, isWithin, type KeyAccess, keyAccess } from "./key-access.ts";
import type { Role } from "./principal.ts";

const ADVICE = "ask an admin for a key that allows it (kvadm key create)";

/** A principal's id and permissions. */
export interface Rights {
  readonly id: string;
  /** Undefined: there is no such principal any more, and it may do nothing. */
  readonly role: Role | undefined;
  /** All keys that it may touch start with this; empty: any. */
  readonly prefix: Uint8Array;
  /** Tells the principal from earlier ones with its id. */
  readonly serial?: number | undefined;
}

/** The name to which a principal's writes are bound: `ID` or `ID.SERIAL`. No id contains a dot. */
export function senderName({ id, serial }: Pick<Rights, "id" | "serial">): string {
  return serial === undefined && !id.includes(".") ? id : `${id}.${serial ?? ""}`;
}

/** The principal's id in a `senderName`. An id may hold dots, so only the last dot ends it. */
export function idOfSender(name: string): string {
  const end = name.lastIndexOf(".");
  return end === -1 ? name : name.slice(0, end);
}

/** The refusal for a principal that no longer exists; undefined while it does. */
export function strangerRefusal({ id, role }: Rights): string | undefined {
  if (role !== undefined) return undefined;
  return id === ""
    ? "the sender is neither a principal nor a member that this node knows"
    : `principal ${id} was revoked, or its secret was rotated: use a valid key`;
}

/** Why a principal may not do this to these keys, naming the right that is missing; undefined when it may. */
export function keyRefusal(rights: Rights, { access, start, end }: KeyAccess): string | undefined {
  const { id, role, prefix } = rights;
  if (role === undefined) return strangerRefusal(rights);
  if (access === "write" && role === "read-only")
    return `principal ${id} is read-only: this request needs the role read-write; ${ADVICE}`;
  if (isWithin(prefix, { start, end })) return undefined;
  return `principal ${id} may access only keys that start with ${shownKey(prefix)}, and this request reaches others; ${ADVICE}`;
}

/** Whether a principal may do everything. */
export function isUnrestricted({ role, prefix }: Rights): boolean {
  return role === "admin" && prefix.length === 0;
}

/** Why a principal may not manage the cluster. An admin with a prefix may not. */
export function adminRefusal(rights: Rights): string | undefined {
  const { id, role } = rights;
  if (isUnrestricted(rights)) return undefined;
  if (role === undefined) return strangerRefusal(rights);
  return `principal ${id} is not an admin of the whole cluster: this request needs the role admin without a prefix; ${ADVICE}`;
}

/** Why a principal may not execute this operation. `narrowed` restricts its access to leases. */
export function operationRefusal(rights: Rights, operation: Operation): string | undefined {
  const fence = fenceOf(operation);
  // A fence needs the right to read its key, because its outcome reveals whether the lock is held.
  const unread = fence && keyRefusal(rights, keyAccess("read", fence.key));
  return unread ?? accessRefusal(rights, declarationOf(operation).access(operation));
}

function accessRefusal(rights: Rights, access: Access): string | undefined {
  if (access === "admin") return adminRefusal(rights);
  if (access === "all-keys")
    return keyRefusal(rights, { access: "write", start: EMPTY_BYTES, end: undefined });
  if (access !== "leases") return firstRefusal(rights, access);
  return keyRefusal(rights, { access: "write", start: rights.prefix, end: prefixEnd(rights.prefix) });
}

/** Whether a principal may read this key. */
export function mayRead(rights: Rights, key: Uint8Array): boolean {
  return keyRefusal(rights, keyAccess("read", key)) === undefined;
}

/** The owner whose leases a principal sees; undefined: it sees all. A principal with a prefix sees only its own. */
export function leaseOwner({ id, prefix }: Rights): string | undefined {
  return prefix.length === 0 ? undefined : id;
}

/**
 * Restricts an operation to the principal's own leases if it has a prefix, and otherwise returns the same object.
 * Revoking another's lease would delete keys outside of the prefix, and attaching keys to it could fill it up.
 */
export function narrowed(rights: Rights, operation: Operation): Operation {
  const owner = leaseOwner(rights);
  if (owner === undefined || ("owner" in operation && operation.owner === owner)) return operation;
  return declarationOf(operation).namesLease(operation) ? ({ ...operation, owner } as Operation) : operation;
}

function firstRefusal(rights: Rights, accesses: readonly KeyAccess[]): string | undefined {
  for (const access of accesses) {
    const refusal = keyRefusal(rights, access);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}
