import { fstatSync } from "node:fs";

/**
 * Whether the descriptor is connected to the journal. systemd identifies its stream by device and inode, which must be
 * compared because a child with redirected output still inherits the variable.
 */
export function isJournalStream(variable: string | undefined, descriptor: number): boolean {
  if (variable === undefined) return false;
  try {
    const { dev, ino } = fstatSync(descriptor);
    return variable === `${dev}:${ino}`;
  } catch {
    return false;
  }
}
