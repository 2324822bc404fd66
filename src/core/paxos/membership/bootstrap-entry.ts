import type { NodeId } from "../../base/ids.ts";
import type { Member, Membership } from "./membership.ts";

const GENESIS_EPOCH = 1;

/**
 * Whether the membership has no disk identities, as in a cluster file. The first log entry then records them, and must
 * be accepted by every voter. Only logs created by older versions start with a different entry.
 */
export function namesNoDisks({ epoch, members }: Membership): boolean {
  return epoch === GENESIS_EPOCH && members.every(({ incarnation }) => incarnation.length === 0);
}

/** Returns the membership with each member's disk incarnation filled in. Undefined if any is unknown. */
export function withDisks(
  genesis: Membership,
  incarnationOf: (node: NodeId) => Uint8Array | undefined,
): Membership | undefined {
  const members: Member[] = [];
  for (const member of genesis.members) {
    const incarnation = incarnationOf(member.id);
    if (incarnation === undefined) return undefined;
    members.push({ ...member, incarnation });
  }
  return { epoch: genesis.epoch + 1, members, nextNodeId: genesis.nextNodeId };
}
