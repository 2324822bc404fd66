import { type LookupAddress, lookup } from "node:dns";
import { isIP, SocketAddress } from "node:net";
import type { Lookup } from "../../core/base/seams.ts";

/** The address families that a socket can send to. */
export type Families = "ipv4" | "ipv6" | "both";

/**
 * The maximum number of concurrent lookups. Each occupies one of Node's four pool threads while it waits for a name server,
 * and disk I/O needs those threads too.
 */
const LOOKUPS_MAX = 2;

let running = 0;
const waiting: (() => void)[] = [];

/** Queries the system resolver (/etc/hosts, then DNS), and preserves its address order. */
export function systemLookup(families: Families): Lookup {
  const family = { ipv4: 4, ipv6: 6, both: 0 }[families];
  return (host, done) => {
    const kind = isIP(host);
    if (kind !== 0) return done([kind === 6 ? usualForm(host) : host]);
    whenFree(() => {
      const finish = (found: readonly LookupAddress[]): void => {
        running--;
        waiting.shift()?.();
        done(found.map(({ address }) => address));
      };
      try {
        lookup(host, { all: true, family }, (error, found) => finish(error ? [] : found));
      } catch {
        // The runtime refuses the name, or may not use the resolver.
        finish([]);
      }
    });
  };
}

function whenFree(start: () => void): void {
  const run = (): void => {
    running++;
    start();
  };
  if (running < LOOKUPS_MAX) run();
  else waiting.push(run);
}

/** The canonical form used in datagram source addresses. A scoped address, such as fe80::1%eth0, is unchanged. */
function usualForm(host: string): string {
  return host.includes("%") ? host : new SocketAddress({ address: host, family: "ipv6" }).address;
}
