import { readFileSync } from "node:fs";
import { BlockList } from "node:net";
import type { Address } from "../../core/base/seams.ts";

/** Combined size of the IP and UDP headers. */
const HEADER_BYTES = { ipv4: 28, ipv6: 48 } as const;
/** Datagrams of this size are safe on every path. Source: RFC 9000, 14. */
const BYTES_SAFE = 1200;

type Family = keyof typeof HEADER_BYTES;

/** The interface for packets whose destination begins with the first `bits` bits of `network`. */
export interface Route {
  readonly interface: string;
  readonly family: Family;
  readonly network: string;
  readonly bits: number;
}

/**
 * The largest datagram that this machine can send to an IP address unfragmented. Longer ones are fragmented silently. Returns
 * 1,200 if the system does not expose its routes (Linux does).
 */
export function unfragmentedBytes({ host }: Address): number {
  const family: Family = host.includes(":") ? "ipv6" : "ipv4";
  try {
    const routes =
      family === "ipv4"
        ? readRoutes(readText("/proc/net/route"))
        : readRoutes6(readText("/proc/net/ipv6_route"));
    const route = routeTo(host, routes);
    if (route === undefined) return BYTES_SAFE;
    const mtu = Number(readText(`/sys/class/net/${route.interface}/mtu`));
    return Math.max(BYTES_SAFE, mtu - HEADER_BYTES[family]);
  } catch {
    return BYTES_SAFE;
  }
}

/**
 * The number of packets in this address family that the kernel has fragmented since boot; 0 if unavailable. It includes
 * packets that fit the interface MTU, once a router has reported a smaller path MTU.
 */
export function fragmentedPackets({ host }: Address): number {
  try {
    if (host.includes(":")) return Number(/^Ip6FragOKs\s+(\d+)/m.exec(readText("/proc/net/snmp6"))?.[1] ?? 0);
    const [names = [], counts = []] = readText("/proc/net/snmp")
      .split("\n", 2)
      .map((line) => line.split(" "));
    return Number(counts[names.indexOf("FragOKs")] ?? 0);
  } catch {
    return 0;
  }
}

/** The most specific route to the host. */
export function routeTo(host: string, routes: readonly Route[]): Route | undefined {
  let best: Route | undefined;
  for (const route of routes) {
    if (best !== undefined && route.bits <= best.bits) continue;
    const block = new BlockList();
    block.addSubnet(route.network, route.bits, route.family);
    if (block.check(host, route.family)) best = route;
  }
  return best;
}

/**
 * Reads `/proc/net/route`: a heading, then lines with the interface, the network and, as the eighth field,
 * its mask. Numbers are in the machine's byte order.
 */
export function readRoutes(text: string): readonly Route[] {
  const lines = text.trimEnd().split("\n").slice(1);
  return lines.map((line) => {
    const fields = line.split(/\s+/);
    const octets = (fields[1] ?? "").match(/../g) ?? [];
    const network = octets
      .map((octet) => Number.parseInt(octet, 16))
      .reverse()
      .join(".");
    const mask = Number.parseInt(fields[7] ?? "", 16);
    const bits = mask.toString(2).replaceAll("0", "").length;
    return { interface: fields[0] ?? "", family: "ipv4", network, bits };
  });
}

/** Reads `/proc/net/ipv6_route`: the network, its length and, as the last field, the interface. */
export function readRoutes6(text: string): readonly Route[] {
  const lines = text.trimEnd().split("\n");
  return lines.map((line) => {
    const fields = line.trimEnd().split(/\s+/);
    const network = ((fields[0] ?? "").match(/..../g) ?? []).join(":");
    const bits = Number.parseInt(fields[1] ?? "", 16);
    return { interface: fields.at(-1) ?? "", family: "ipv6", network, bits };
  });
}

function readText(path: string): string {
  return readFileSync(path, "latin1");
}
