import type { Socket } from "node:dgram";
import { libc } from "./libc.ts";
import { descriptorOf } from "./socket-descriptor.ts";

/** Linux constants from socket(7). */
const SOL_SOCKET = 1;
const SO_REUSEADDR = 2;

/**
 * Allows or forbids other sockets to bind the same port. While allowed, any local user could take the port. Does nothing
 * where the system call is unavailable.
 */
export function sharePort(sockets: readonly Socket[], isShared: boolean): void {
  if (process.platform !== "linux") return;
  try {
    const value = Int32Array.of(isShared ? 1 : 0);
    for (const socket of sockets)
      libc().setsockopt(descriptorOf(socket) ?? -1, SOL_SOCKET, SO_REUSEADDR, value, 4);
  } catch {
    // The port stays private, so the next bind fails.
  }
}
