import type { Socket } from "node:dgram";
import { IS_NODE } from "../runtime.ts";

/** Node has no public API for a socket's descriptor. The tests check that this still works in new versions. */
export function descriptorOf(socket: Socket): number | undefined {
  if (!IS_NODE) return undefined;
  const state = Object.getOwnPropertySymbols(socket).find(
    ({ description }) => description === "state symbol",
  );
  const found: { readonly handle?: { readonly fd?: number } } | undefined =
    state && Reflect.get(socket, state);
  return found?.handle?.fd;
}
