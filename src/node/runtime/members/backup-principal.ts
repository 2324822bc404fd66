import { EMPTY_BYTES } from "../../../core/base/bytes.ts";
import type { NodeId } from "../../../core/base/ids.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { NodeBase } from "../replica/context.ts";
import type { PeerDisks } from "./peer-disks.ts";

export interface MemberRecords extends Pick<NodeBase, "identity" | "roster"> {
  readonly disks: Pick<PeerDisks, "incarnationOf">;
}

const DISK_BYTES = 4;

/**
 * The principal that a node creates for the backup on its machine. The name follows from the membership, so that the
 * removal of a member can revoke it. The membership has the disks of the initial members, but only the ids of later members.
 */
export function backupPrincipalOf(
  { id, incarnation }: Pick<Member, "id" | "incarnation">,
  clusterId: Uint8Array,
): string {
  if (incarnation.length > 0) return `kvd-backup-${incarnation.subarray(0, DISK_BYTES).toHex()}`;
  return `kvd-backup-${clusterId.toHex().slice(-5)}${id.toString(16).padStart(3, "0")}`;
}

/** Both possible names for each removed member: one from its id, and one from its disk id if known. */
export function removedBackupPrincipals({ roster, disks, identity }: MemberRecords): readonly string[] {
  return Array.from({ length: roster.membership.nextNodeId - 1 }, (_, index) => (index + 1) as NodeId)
    .filter((id) => roster.isRemoved(id))
    .flatMap((id) =>
      [EMPTY_BYTES, disks.incarnationOf(id)].flatMap((incarnation) =>
        incarnation === undefined ? [] : backupPrincipalOf({ id, incarnation }, identity.clusterId),
      ),
    );
}
