import { toHex } from "../../../core/base/bytes.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";

const DISK_BYTES = 4;

/**
 * The principal that a node creates for the backup on its machine. The name follows from the membership, so that the
 * removal of a member can revoke it. The membership has the disks of the founders, but only the ids of later members.
 */
export function backupPrincipalOf(
  { id, incarnation }: Pick<Member, "id" | "incarnation">,
  clusterId: Uint8Array,
): string {
  if (incarnation.length > 0) return `kvd-backup-${toHex(incarnation.subarray(0, DISK_BYTES))}`;
  return `kvd-backup-${toHex(clusterId).slice(-5)}${id.toString(16).padStart(3, "0")}`;
}

export function isBackupPrincipal(id: string): boolean {
  return /^kvd-backup-[0-9a-f]{8}$/.test(id);
}
