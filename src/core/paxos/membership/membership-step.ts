import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import { NODE_ID_MAX, type NodeId, nodeId } from "../../base/ids.ts";
import type { Address } from "../../base/seams.ts";
import { namesNoDisks, withDisks } from "./bootstrap-entry.ts";
import type { Member, MemberRole, Membership } from "./membership.ts";
import type { MembershipEntry } from "./membership-entry.ts";
import { VOTERS_MAX } from "./quorum.ts";

/** Whether another node can join. Ids are never reused, so they can run out. */
export function hasFreeNodeId({ nextNodeId }: Membership): boolean {
  return nextNodeId <= NODE_ID_MAX;
}

/** Adds a learner with the next free id. */
export function withLearner(
  current: Membership,
  joining: Omit<Member, "id" | "role">,
  role: Exclude<MemberRole, "voter"> = "learner",
): Membership {
  const member: Member = { ...joining, id: nodeId(current.nextNodeId), role };
  const members = [...current.members, member];
  return { epoch: current.epoch + 1, members, nextNodeId: current.nextNodeId + 1 };
}

/** Promotes the learner to a voter. */
export function withVote(current: Membership, learner: NodeId): Membership {
  const members = current.members.map((member): Member => {
    return member.id === learner ? { ...member, role: "voter" } : member;
  });
  return { epoch: current.epoch + 1, members, nextNodeId: current.nextNodeId };
}

/** Changes a member's address, and its public key if one is given. */
export function withAddress(
  current: Membership,
  node: NodeId,
  address: Address,
  key?: Uint8Array,
): Membership {
  const members = current.members.map((member): Member => {
    if (member.id !== node) return member;
    return key === undefined ? { ...member, address } : { ...member, address, key };
  });
  return { epoch: current.epoch + 1, members, nextNodeId: current.nextNodeId };
}

export function without(current: Membership, leaving: NodeId): Membership {
  const members = current.members.filter(({ id }) => id !== leaving);
  return { epoch: current.epoch + 1, members, nextNodeId: current.nextNodeId };
}

/**
 * Whether the entry takes effect: it must be made for the current membership and be one step away from it. A step adds
 * a learner, promotes a learner, or removes one member; then every quorum of the old membership shares a voter with
 * every quorum of the new one. Source: Ongaro 2014, "Consensus: bridging theory and practice", 4.1. A step may also
 * leave the voters and quorums unchanged, by updating one member's address or key, or by recording the initial members'
 * disks.
 */
export function isStep(current: Membership, { replaces, membership: next }: MembershipEntry): boolean {
  if (replaces !== current.epoch || next.epoch !== current.epoch + 1) return false;
  const voters = next.members.filter(({ role }) => role === "voter").length;
  if (voters < 1 || voters > VOTERS_MAX) return false;
  if (namesDisksOf(current, next)) return true;
  const added = next.members.filter(({ id }) => memberOf(current, id) === undefined);
  const gone = current.members.filter(({ id }) => memberOf(next, id) === undefined);
  const changed = next.members.filter((member) => {
    const before = memberOf(current, member.id);
    return before !== undefined && !isSame(before, member);
  });
  const [one, more] = [...added, ...gone, ...changed];
  if (one === undefined || more !== undefined) return false;
  if (added.length > 0) {
    // I35: an id is never reused.
    const isFresh = one.id === current.nextNodeId && next.nextNodeId === current.nextNodeId + 1;
    return isFresh && one.role !== "voter" && current.members.every(({ name }) => name !== one.name);
  }
  if (next.nextNodeId !== current.nextNodeId) return false;
  if (gone.length > 0) return true;
  const before = memberOf(current, one.id);
  if (before === undefined) return false;
  const isPromoted = before.role !== "voter" && isSame({ ...before, role: "voter" }, one);
  return isPromoted || isSame(before, { ...one, address: before.address, key: before.key ?? EMPTY_BYTES });
}

/**
 * Whether `current` is a genesis without disks, and `next` differs from it only by naming each member's disk.
 */
export function namesDisksOf(current: Membership, next: Membership): boolean {
  if (!namesNoDisks(current) || next.members.some(({ incarnation }) => incarnation.length === 0))
    return false;
  const named = withDisks(current, (node) => memberOf(next, node)?.incarnation);
  const isEveryoneThere =
    named?.members.length === next.members.length && named.nextNodeId === next.nextNodeId;
  return isEveryoneThere && named.members.every((member, index) => isSame(member, next.members[index]));
}

/** Whether `node` is the only voter. */
export function isOnlyVoter({ members }: Membership, node: NodeId): boolean {
  return members.every(({ id, role }) => id === node || role !== "voter");
}

/** Ids are never reused, so an assigned id without a member belongs to a removed one. */
export function wasRemoved(membership: Membership, node: NodeId): boolean {
  return node < membership.nextNodeId && memberOf(membership, node) === undefined;
}

export function memberOf({ members }: Membership, node: NodeId): Member | undefined {
  return members.find(({ id }) => id === node);
}

function isSame(left: Member, right: Member | undefined): boolean {
  return (
    left.id === right?.id &&
    left.name === right.name &&
    left.address.host === right.address.host &&
    left.address.port === right.address.port &&
    left.role === right.role &&
    equalBytes(left.incarnation, right.incarnation) &&
    equalBytes(left.key ?? EMPTY_BYTES, right.key ?? EMPTY_BYTES)
  );
}
