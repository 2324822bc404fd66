import { createSocket } from "node:dgram";
import { createServer } from "node:net";

const HOST = "127.0.0.1";

/**
 * Linux gives clients ports from 32768 on, so any client could take such a port while its node is down. Each process
 * picks from a block below that instead, which also keeps it away from clusters that others are about to start.
 */
const BLOCK_PORTS = 128;
const FIRST_PORT = 11_000 + (process.pid % 170) * BLOCK_PORTS;
let picked = 0;

/** Ports of 127.0.0.1 that are free at this moment, all different. */
export async function freePorts(count: number, protocol: "udp" | "tcp" = "udp"): Promise<readonly number[]> {
  const holders = Array.from({ length: count }, () =>
    nextPort(protocol === "udp" ? heldUdpPort : heldTcpPort),
  );
  const held = await Promise.all(holders);
  await Promise.all(held.map(({ release }) => release()));
  return held.map(({ port }) => port);
}

interface HeldPort {
  readonly port: number;
  readonly release: () => Promise<void>;
}

/** Leaves the choice to the system when the whole block is in use. */
async function nextPort(hold: (port: number) => Promise<HeldPort>): Promise<HeldPort> {
  for (let tries = 0; tries < BLOCK_PORTS; tries++) {
    const held = await hold(FIRST_PORT + (picked++ % BLOCK_PORTS)).catch(() => undefined);
    if (held !== undefined) return held;
  }
  return hold(0);
}

function heldUdpPort(port: number): Promise<HeldPort> {
  const socket = createSocket("udp4");
  const release = (): Promise<void> => new Promise((resolve) => socket.close(() => resolve()));
  return new Promise((resolve, reject) => {
    socket.once("error", (error) => socket.close(() => reject(error)));
    socket.bind(port, HOST, () => resolve({ port: socket.address().port, release }));
  });
}

function heldTcpPort(port: number): Promise<HeldPort> {
  const server = createServer();
  const release = (): Promise<void> => new Promise((resolve) => server.close(() => resolve()));
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(port, HOST, () => {
      const address = server.address();
      resolve({ port: typeof address === "object" && address !== null ? address.port : 0, release });
    });
  });
}
