import type { Address } from "../../../core/base/seams.ts";
import { echoPacket } from "../../../core/transport/echo.ts";
import { PACKET_BYTES_MIN, PACKET_TYPE } from "../../../core/transport/packets/packet.ts";
import { ChecksumProtection } from "../../../core/transport/packets/protection.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { systemLookup } from "../../../system/io/system-lookup.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { probeUdp } from "../../../system/io/udp-network.ts";
import type { Run } from "../../shared/program/command.ts";
import { endpointsOf } from "../../shared/session/session.ts";

/** Longer than a probe, whose socket does not keep the process alive. */
const ROUND_MS = 500;
const ROUNDS = 4;

/**
 * An address of the endpoints at which a node responds, if any. It needs no key, because every node answers echo requests.
 * Rejects with a ProgramError if no endpoint resolves.
 */
export async function runningEndpoint(run: Run): Promise<Address | undefined> {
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

function resolved({ host, port }: Address): Promise<readonly Address[]> {
  return new Promise((done) =>
    systemLookup("both")(host, (ips) => done(ips.map((ip) => ({ host: ip, port })))),
  );
}
