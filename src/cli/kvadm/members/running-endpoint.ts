import { isIP } from "node:net";
import type { Address } from "../../../core/base/seams.ts";
import { isLoopback } from "../../../core/base/text/endpoint-text.ts";
import { echoPacket } from "../../../core/transport/echo.ts";
import { PACKET_BYTES_MIN, PACKET_TYPE } from "../../../core/transport/packets/packet.ts";
import { ChecksumProtection } from "../../../core/transport/packets/protection.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { systemLookup } from "../../../system/io/system-lookup.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { BindError, openUdpNetwork, probeUdp } from "../../../system/io/udp-network.ts";
import type { Run } from "../../shared/program/command.ts";
import { ownAddresses } from "../../shared/session/local-node.ts";
import { endpointsOf } from "../../shared/session/session.ts";

/** Longer than a probe, whose socket does not keep the process alive. */
const ROUND_MS = 500;
const ROUNDS = 4;

/**
 * An address at which a node runs, if any: `own`, or one of the endpoints. It needs no key, because every node answers echo
 * requests. Rejects with a ProgramError if no endpoint resolves.
 */
export async function runningEndpoint(run: Run, own: Address): Promise<Address | undefined> {
  if (await isPortHeld(own, await ipsOf(own.host))) return own;
  const echo = echoPacket(
    PACKET_TYPE.echoRequest,
    PACKET_BYTES_MIN,
    new ChecksumProtection(new SystemCrypto()),
  );
  const addresses = (await Promise.all((await endpointsOf(run)).map(resolved))).flat();
  const responding: Address[] = [];
  for (let round = 0; round < ROUNDS && responding.length === 0; round++) {
    for (const to of addresses) probeUdp(to, [echo], (answers) => answers.length > 0 && responding.push(to));
    await pause(ROUND_MS);
  }
  return responding[0];
}

/** Whether a process of this machine has bound the address, whose host resolves to `ips`. It also finds a frozen one. */
export async function isPortHeld({ host, port }: Address, ips: readonly string[]): Promise<boolean> {
  // Debian resolves a machine's own name to 127.0.1.1, while its node listens at the address that the others know.
  const isOwnName = isIP(host) === 0 && ips.some((ip) => isLoopback({ host: ip, port }));
  for (const ip of isOwnName ? [...ips, ...ownAddresses()] : ips) {
    try {
      (await openUdpNetwork({ host: ip, port })).close();
    } catch (error) {
      if (!(error instanceof BindError)) throw error;
      if (error.code === "EADDRINUSE") return true;
    }
  }
  return false;
}

async function resolved({ host, port }: Address): Promise<readonly Address[]> {
  return (await ipsOf(host)).map((ip) => ({ host: ip, port }));
}

export function ipsOf(host: string, lookup = systemLookup("both")): Promise<readonly string[]> {
  return new Promise((done) => lookup(host, done));
}
