import { spawn } from "node:child_process";
import { once } from "node:events";
import { assert } from "../../../src/core/base/assert.ts";
import { type CommandLine, outputOf } from "../processes/processes.ts";
import { HostNetwork } from "./host-network.ts";
import { Relay, type Way } from "./relay.ts";

/** Set for the process that runs inside the network. */
const INSIDE = "BENCH_HAS_NETWORK";
export const isInside = process.env[INSIDE] !== undefined;
const SUBNET = "10.77.0";

/** Names the namespace of the bridge, and runs the rest of its arguments there. */
const AS_CLIENTS = ["sh", "-c", 'ip netns attach clients $$ && exec "$@"', "sh"];

const nameOf = (server: number): string => `server${server + 1}`;
const addressOf = (server: number): string => `${SUBNET}.${server + 1}`;

/**
 * With an `mtu`, runs this bench again in network namespaces of its own, and exits with it. There the clients share one
 * host, and the servers of each number share another. The namespaces end with their last process.
 */
export async function enterNetwork(mtu: number | undefined, servers = 3): Promise<void> {
  if (mtu === undefined || isInside) return;
  // The bench reads the processor time of all programs on the machine.
  const network = await HostNetwork.open({ mtu, sharesPids: true });
  network.addressBridge(`${SUBNET}.254`);
  for (let server = 0; server < servers; server++) network.add(nameOf(server), addressOf(server));
  const [program = "", ...args] = network.at("bridge", [
    ...AS_CLIENTS,
    "env",
    "-C",
    process.cwd(),
    ...process.argv,
  ]);
  const bench = spawn(program, args, { stdio: "inherit", env: { ...process.env, [INSIDE]: "1" } });
  // SIGTERM lets it end its servers and remove their data.
  process.on("exit", () => bench.kill());
  const [status] = await once(bench, "exit");
  process.exit(status ?? 1);
}

/** The address of a server's host. Servers are numbered from 0. */
export function hostOf(server: number): string {
  return isInside ? addressOf(server) : "127.0.0.1";
}

/** The command line that runs `command` on a server's host, without a process in between. */
export function onHost(server: number, command: CommandLine): CommandLine {
  return isInside ? ["ip", "netns", "exec", nameOf(server), ...command] : command;
}

/** The same for a client. This process shares its network, but its /sys still shows the machine's interfaces. */
export function onClientHost(command: CommandLine): CommandLine {
  return isInside ? ["ip", "netns", "exec", "clients", ...command] : command;
}

/** Connects a server's host to the bridge, or cuts it off from all others. Only inside the network. */
export async function setPlugged(server: number, isPlugged: boolean): Promise<void> {
  assert(isInside, "the bench changes no network but its own");
  await outputOf(["ip", "link", "set", nameOf(server), isPlugged ? "up" : "down"]);
}

/** Impairs both directions between a server and those before it, until the relay is closed. Clients are not affected. */
export function impairHost(server: number, way: Way): Promise<Relay> {
  return relayBetween(
    Array.from({ length: server }, (_, other) => [other, server]),
    way,
  );
}

type Pair = readonly [number, number];

/** Sends the packets between each pair of hosts through a relay, until that is closed. */
export async function relayBetween(pairs: readonly Pair[], way: Way = {}): Promise<Relay> {
  assert(isInside, "the bench changes no network but its own");
  const length = Math.max(...pairs.flat()) + 1;
  const relay = await Relay.start(Array.from({ length }, (_, host) => nameOf(host)));
  for (const [from, to] of [...pairs, ...pairs.map(([one, other]): Pair => [other, one])]) {
    const ip = (...args: string[]) => outputOf(["ip", "-n", nameOf(from), ...args]);
    await ip("link", "set", "way", "up");
    await ip("route", "add", addressOf(to), "dev", "way", "src", addressOf(from));
    relay.set(from, to, way);
  }
  return relay;
}

/** `HOST:PORT` of each server. */
export function endpointsAt(ports: readonly number[]): readonly string[] {
  return ports.map((port, server) => `${hostOf(server)}:${port}`);
}
