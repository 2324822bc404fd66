import type { Socket } from "node:dgram";

/** Node has no public way to a socket's descriptor. The tests show whether this one holds in a new version. */
export function descriptorOf(socket: Socket): number | undefined {
  const state = Object.getOwnPropertySymbols(socket).find(
    ({ description }) => description === "state symbol",
  );
  const found: { readonly handle?: { readonly fd?: number } } | undefined =
    state && Reflect.get(socket, state);
  return found?.handle?.fd;
}
