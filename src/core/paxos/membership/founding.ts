import type { NodeId } from "../../base/ids.ts";
import type { Member, Membership } from "./membership.ts";

const GENESIS_EPOCH = 1;

/**
 * Whether the membership leaves open which disks belong to the cluster, as a cluster file does. The first
 * entry of the log then names them, and every voter has to accept that entry. Only a log begun by an older
 * version has another first entry.
 */
export function namesNoDisks({ epoch, members }: Membership): boolean {
  return epoch === GENESIS_EPOCH && members.every(({ incarnation }) => incarnation.length === 0);
}

/** The same members, each with the incarnation of its disk. Undefined while one of them is unknown. */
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
