import { SystemClock } from "./system-clock.ts";
import { SystemCrypto } from "./system-crypto.ts";
import { systemLookup } from "./system-lookup.ts";
import { SystemRandom } from "./system-random.ts";
import { SystemTimers } from "./system-timers.ts";
import { EVERYWHERE, openUdpNetwork, probeUdp } from "./udp-network.ts";
import { fragmentedPackets, unfragmentedBytes } from "./unfragmented-bytes.ts";

/** Opens a UDP socket, and returns it with a client's other system dependencies. */
export async function openSystem() {
  // Members discovered later may be on other machines or use another address family.
  const network = await openUdpNetwork({ host: EVERYWHERE, port: 0 }, { joinsPackets: true });
  return {
    network,
    clock: new SystemClock(),
    timers: new SystemTimers(),
    random: new SystemRandom(),
    crypto: new SystemCrypto(),
    unfragmentedBytes,
    fragmentedPackets,
    warn: (message: string): void => process.emitWarning(message, "KvdWarning"),
    probe: probeUdp,
    lookup: systemLookup(network.families),
  };
}

/** Returns an environment variable, or undefined if it is unset or empty. */
export function environmentVariable(name: string): string | undefined {
  return process.env[name]?.trim() || undefined;
}
