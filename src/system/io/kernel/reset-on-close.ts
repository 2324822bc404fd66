import type { Socket } from "node:net";
import { libc } from "./libc.ts";

/** Linux constants from socket(7). */
const SOL_SOCKET = 1;
const SO_LINGER = 13;

/**
 * Whether closing a TCP connection resets it, so that the peer reads an error instead of the end. The kernel does that too when
 * the process dies. Does nothing on other systems, or if the socket is closed.
 */
export function resetOnClose(socket: Socket, isOn: boolean): void {
  // Node has no public API for the descriptor. The proxy tests check that this still works in new versions.
  const descriptor: number | undefined = Reflect.get(socket, "_handle")?.fd;
  if (process.platform !== "linux" || descriptor === undefined) return;
  libc().setsockopt(descriptor, SOL_SOCKET, SO_LINGER, Int32Array.of(isOn ? 1 : 0, 0), 8);
}
