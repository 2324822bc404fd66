import { lookup } from "node:dns/promises";
import { BlockList, isIPv6, type Socket } from "node:net";

/** Whether a connection has come to an address at which its port serves. */
export type Serves = (socket: Socket) => boolean;

/** Narrows a port that listens at every address to these `hosts`, if any are given. A name without an address adds none. */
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
