import { lookup } from "node:dns/promises";
import { BlockList, isIPv6, type Socket } from "node:net";

/** Whether a connection arrived on an address that the port serves. */
export type Serves = (socket: Socket) => boolean;

/** Restricts a wildcard listener to `hosts`, if any are given. Names that do not resolve are ignored. */
export async function servingAt(hosts: readonly string[] | undefined): Promise<Serves> {
  if (hosts === undefined) return () => true;
  const familyOf = (address: string) => (isIPv6(address) ? "ipv6" : "ipv4");
  const served = new BlockList();
  for (const host of hosts)
    for (const { address } of await lookup(host, { all: true }).catch(() => []))
      served.addAddress(address, familyOf(address));
  return ({ localAddress }) =>
    localAddress !== undefined && served.check(localAddress, familyOf(localAddress));
}
