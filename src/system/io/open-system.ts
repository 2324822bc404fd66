import { readFileSync } from "node:fs";
import { SystemClock } from "./system-clock.ts";
import { SystemCrypto } from "./system-crypto.ts";
import { systemLookup } from "./system-lookup.ts";
import { SystemRandom } from "./system-random.ts";
import { SystemTimers } from "./system-timers.ts";
import { EVERYWHERE, openUdpNetwork, probeUdp } from "./udp-network.ts";
import { fragmentedPackets, unfragmentedBytes } from "./unfragmented-bytes.ts";

/** A stream delivers late rather than never. Large datagrams would keep a slow one busy for long, and so would their copies. */
const STREAM_LIMITS = { datagramBytesMax: 8 * 1024, silenceMsMin: 10_000, stuckTimeoutMs: 10_000 };

/** Opens a UDP socket, and returns it with a client's other system dependencies, and those of its transport. */
export async function openSystem() {
  // Members discovered later may be on other machines or use another address family.
  const network = await openUdpNetwork({ host: EVERYWHERE, port: 0 }, { joinsPackets: true });
  return {
    ...processSeams(),
    network,
    lookup: systemLookup(network.families),
    limits: { unfragmentedBytes },
    services: { probe: probeUdp, fragmentedPackets },
  };
}

/** Like `openSystem`, for a client that reaches the members through a gateway. It resolves none of their names. */
export async function openRelayed(urls: readonly string[], ca: string | undefined) {
  const { RelayNetwork } = await import("./relay-network.ts");
  const network = new RelayNetwork(urls, ca);
  const limits = { ...STREAM_LIMITS, isSameHost: network.isBesideGateway.bind(network) };
  return { ...processSeams(), network, limits, services: {} };
}

function processSeams() {
  return {
    clock: new SystemClock(),
    timers: new SystemTimers(),
    random: new SystemRandom(),
    crypto: new SystemCrypto(),
    warn: (message: string): void => process.emitWarning(message, "KvdWarning"),
  };
}

/** Throws unless the file has a certificate. TLS would silently trust nothing. */
export function readCaFile(path: string): string {
  const text = readFileSync(path, "utf8");
  if (!text.includes("-----BEGIN CERTIFICATE-----")) throw new Error("it has no certificate in PEM format");
  return text;
}

/** Returns an environment variable, or undefined if it is unset or empty. */
export function environmentVariable(name: string): string | undefined {
  return process.env[name]?.trim() || undefined;
}
