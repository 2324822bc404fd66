// Node's own `process.seteuid` refuses to work in builds with a shared libuv, such as Debian's. The C library's calls work in
// every build, and apply to all threads.

import { readdirSync, readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { getSystemErrorName } from "node:util";
import { libc } from "./libc.ts";

const CAP_DAC_OVERRIDE = 1n << 1n;

/**
 * Switches a root process to a user's effective ID and groups, and returns a function that switches back. `gid` is for
 * a user without an account. Throws if the system forbids the change.
 */
export function switchUser(uid: number, gid: number): () => void {
  const { seteuid, setegid, initgroups } = libc();
  const [ownGid = 0, ownGroups = []] = [process.getegid?.(), process.getgroups?.()];
  if (hasRingThread()) throw new Error("io_uring would keep root privileges unless UV_USE_IO_URING=0 is set");
  check(seteuid(uid));
  const account = ownAccount();
  check(seteuid(0));
  if (account === undefined) setGroups([gid]);
  else check(initgroups(account.username, account.gid));
  check(setegid(account?.gid ?? gid));
  check(seteuid(uid));
  return () => {
    check(seteuid(0));
    check(setegid(ownGid));
    setGroups(ownGroups);
  };
}

/** Makes the effect of `switchUser` irreversible. */
export function dropRoot(): void {
  const { seteuid, setuid, setgid } = libc();
  const [uid = 0, gid = 0] = [process.geteuid?.(), process.getegid?.()];
  check(seteuid(0));
  check(setgid(gid));
  check(setuid(uid));
}

/** Whether root can override this user's file permissions. A container may lack the capability, or not map the user. */
export function outranks(uid: number): boolean {
  const capabilities = /^CapEff:\s*(\w+)/m.exec(procText("status"))?.[1];
  if (capabilities !== undefined && (BigInt(`0x${capabilities}`) & CAP_DAC_OVERRIDE) === 0n) return false;
  const ranges = [...procText("uid_map").matchAll(/(\d+) +\d+ +(\d+)/g)].map((range) => range.map(Number));
  return (
    ranges.length === 0 || ranges.some(([, first = 0, count = 0]) => uid >= first && uid < first + count)
  );
}

/** Undefined for a uid without an account. */
export function ownAccount(): { readonly username: string; readonly gid: number } | undefined {
  try {
    return userInfo();
  } catch {
    return undefined;
  }
}

/** libuv 1.45 to 1.48 can pass file operations to a kernel thread, which keeps its first credentials (CVE-2024-22017). */
function hasRingThread(): boolean {
  return readdirSync("/proc/self/task").some((id) => procText(`task/${id}/comm`).startsWith("iou-sqp"));
}

/** Empty if the thread has exited or the kernel lacks the feature. */
function procText(name: string): string {
  try {
    return readFileSync(`/proc/self/${name}`, "utf8");
  } catch {
    return "";
  }
}

function setGroups(groups: readonly number[]): void {
  check(libc().setgroups(groups.length, Uint32Array.from(groups)));
}

function check(result: number): void {
  if (result < 0) throw new Error(`denied by the operating system (${getSystemErrorName(-libc().errno())})`);
}
