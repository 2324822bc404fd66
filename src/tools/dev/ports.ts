import { createSocket } from "node:dgram";
import { createServer } from "node:net";

const HOST = "127.0.0.1";

/**
 * Linux's ephemeral ports start at 32768, so any client could take such a port while its node is down. Each process
 * picks from a block below that instead.
 */
const FIRST_PORT = 11_000;
const BLOCKS = 170;
const BLOCK_PORTS = 128;
let block: Promise<number | undefined> | undefined;
let picked = 0;

/** Distinct ports on 127.0.0.1 that are currently free. */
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

/**
 * Claims a block by holding its first port until this process ends, and returns that port. Without the claim, another
 * process could start a node on the port of one that is down, and answer that node's clients.
 */
async function claimBlock(): Promise<number | undefined> {
  for (let tries = 0; tries < BLOCKS; tries++) {
    const first = FIRST_PORT + ((process.pid + tries) % BLOCKS) * BLOCK_PORTS;
    if (await heldUdpPort(first).catch(() => undefined)) return first;
  }
  return undefined;
}

/** Falls back to an ephemeral port if no block is free or the block is exhausted. */
async function nextPort(hold: (port: number) => Promise<HeldPort>): Promise<HeldPort> {
  block ??= claimBlock();
  const first = await block;
  for (let tries = 0; first !== undefined && tries < BLOCK_PORTS; tries++) {
    const held = await hold(first + (picked++ % BLOCK_PORTS)).catch(() => undefined);
    if (held !== undefined) return held;
  }
  return hold(0);
}

function heldUdpPort(port: number): Promise<HeldPort> {
  const socket = createSocket("udp4").unref();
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
