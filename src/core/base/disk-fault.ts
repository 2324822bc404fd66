import { signsOf } from "./machine-limit.ts";

const CHECK = "see dmesg, and repair the file system or replace the disk";

/**
 * Disk errors and the patterns that identify them. Node reports an error name, although `rmSync` may report only the
 * libc message. LMDB reports the Linux errno and that message, and other threads forward only a message.
 */
const FAULTS = [
  {
    kind: "read-only",
    signs: /^30 |\bEROFS\b|Read-only file system/i,
    text: "the file system is read-only; if dmesg shows disk errors, repair it; then remount it read-write, including in any container or systemd unit (ReadWritePaths=)",
  },
  {
    kind: "full",
    signs: /^(?:28|122) |\b(?:ENOSPC|EDQUOT)\b|system error -122\b|No space left on device|Quota exceeded/i,
    text: "the disk is full, or the user's disk quota is exceeded; free some space, or enlarge the disk",
  },
  {
    kind: "too-large",
    signs: /^27 |\bEFBIG\b|File too large/i,
    text: "a file has reached the maximum file size; raise ulimit -f, or LimitFSIZE= in the unit",
  },
  {
    kind: "failing",
    signs: /^5 |\bEIO\b|(?:Input.output|I.O) error/i,
    text: `the disk reports an input/output error; ${CHECK}`,
  },
  {
    kind: "corrupt",
    signs: /^(?:74|117) |\b(?:EBADMSG|EUCLEAN)\b|system error -(?:74|117)\b|Structure needs cleaning/i,
    text: `the file system is damaged; ${CHECK}`,
  },
  {
    kind: "gone",
    signs: /^(?:6|19|116) |\b(?:ENXIO|ENODEV|ESTALE)\b|system error -116\b|No such device|Stale file handle/i,
    text: "the disk is detached or unmounted; reattach and remount it",
  },
] as const;

/** Classifies a disk error and returns a message with a suggested fix. Undefined for other errors. */
export function diskFaultOf(error: unknown): Pick<(typeof FAULTS)[number], "kind" | "text"> | undefined {
  const told = signsOf(error);
  return FAULTS.find(({ signs }) => signs.test(told));
}
