import type { NodeId, Slot } from "../../base/ids.ts";
import type { Address } from "../../base/seams.ts";

/** `joining`: a learner that the leader promotes once it has caught up. */
export type MemberRole = "voter" | "learner" | "joining";

export interface Member {
  readonly id: NodeId;
  /** The name that users type, such as `n1`. */
  readonly name: string;
  readonly address: Address;
  readonly role: MemberRole;
  /** 16 unique bytes that `init` makes. They differ when a disk was wiped, or belongs to another node. */
  readonly incarnation: Uint8Array;
  /** Its X25519 public key, 32 bytes. Absent in an unencrypted cluster. */
  readonly key?: Uint8Array;
}

/** The members of a group. It governs from the slot after its entry on, and the genesis from slot 1. */
export interface Membership {
  /** Increases by one with each change; the genesis has 1. */
  readonly epoch: number;
  /** Sorted by id, at least one voter. */
  readonly members: readonly Member[];
  /** The id for the next node that joins. It exceeds every id assigned so far, because ids are never reused. */
  readonly nextNodeId: number;
}

/** A membership and the first slot that it governs. */
export interface GoverningMembership {
  readonly since: Slot;
  readonly membership: Membership;
}

const NAME = /^[A-Za-z][A-Za-z0-9.-]{0,62}$/;

/** Validates a user-supplied node name. Returns the problem, or undefined if it is valid. */
export function invalidNameReason(name: string): string | undefined {
  if (NAME.test(name)) return undefined;
  return `'${name}' is not a valid node name: use a letter, then letters, digits, dots and hyphens, up to 63 characters`;
}
