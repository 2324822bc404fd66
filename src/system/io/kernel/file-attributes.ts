import { closeSync, openSync } from "node:fs";
import { type AttributeCalls, libc } from "./libc.ts";

const ACL = "system.posix_acl_access";
/** These certify the old content. */
const CHECKSUMS = ["security.ima", "security.evm"];
/** Linux's limit for a value, and for the list of names. */
const ATTRIBUTE_BYTES_MAX = 65_536;
const FS_IOC_GETFLAGS = 0x8008_6601;
const FS_IOC_SETFLAGS = 0x4008_6602;
/** The flags s, u, c, S, d and A of chattr. A file with i or a cannot be replaced. */
const USER_FLAGS = 0xcf;

/**
 * Gives a new file, named by the link to its descriptor, the ACL, security label, other extended attributes and chattr flags of the file `from`. Returns a
 * description of each that could not be copied, or undefined if this system lacks the calls.
 */
export function copyAttributes(from: string, to: string): readonly string[] | undefined {
  let calls: AttributeCalls | undefined;
  try {
    calls = libc().attributes;
  } catch {
    // A client may be installed without koffi.
  }
  if (calls === undefined) return undefined;
  const lostFlags = copyFlags(calls, from, to) ? [] : ["its chattr flags"];
  return [...copyExtended(calls, from, to), ...lostFlags];
}

function copyExtended(calls: AttributeCalls, from: string, to: string): readonly string[] {
  const buffer = Buffer.alloc(ATTRIBUTE_BYTES_MAX);
  const listed = Math.max(0, calls.list(from, buffer, buffer.length));
  const names = buffer.toString("utf8", 0, listed).split("\0").slice(0, -1);
  // The new file may have inherited the default ACL of its directory.
  calls.remove(to, ACL);
  const copy = (name: string): boolean => {
    const bytes = calls.get(from, name, buffer, buffer.length);
    return bytes >= 0 && calls.set(to, name, buffer, bytes, 0) === 0;
  };
  const lost = names.filter((name) => name !== ACL && !CHECKSUMS.includes(name) && !copy(name));
  // The ACL comes last, because it may take away the permission to set the others.
  return [
    ...lost.map((name) => `its attribute ${name}`),
    ...(names.includes(ACL) && !copy(ACL) ? ["its ACL"] : []),
  ];
}

function copyFlags(calls: AttributeCalls, from: string, to: string): boolean {
  const [old, own] = [Int32Array.of(0), Int32Array.of(0)];
  ioctlAt(calls, from, FS_IOC_GETFLAGS, old);
  const wanted = (old[0] ?? 0) & USER_FLAGS;
  if (wanted === 0) return true;
  ioctlAt(calls, to, FS_IOC_GETFLAGS, own);
  return ioctlAt(
    calls,
    to,
    FS_IOC_SETFLAGS,
    own.map((flags) => flags | wanted),
  );
}

function ioctlAt(calls: AttributeCalls, path: string, request: number, value: Int32Array): boolean {
  try {
    const descriptor = openSync(path, "r");
    const isDone = calls.ioctl(descriptor, request, value) === 0;
    closeSync(descriptor);
    return isDone;
  } catch {
    // A file can be replaced without the permission to read it.
    return false;
  }
}
