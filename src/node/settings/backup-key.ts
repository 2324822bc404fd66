import { toHex } from "../../core/base/bytes.ts";

const DISK_BYTES = 4;

/** The principal that a node creates for the backup on its machine, named after its disk. */
export function backupPrincipalOf({ incarnation }: { readonly incarnation: Uint8Array }): string {
  return `kvd-backup-${toHex(incarnation.subarray(0, DISK_BYTES))}`;
}

export function isBackupPrincipal(id: string): boolean {
  return /^kvd-backup-[0-9a-f]{8}$/.test(id);
}
