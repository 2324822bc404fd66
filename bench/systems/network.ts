import { spawn } from "node:child_process";
import { once } from "node:events";
import type { CommandLine } from "./processes.ts";

/** Set for the process that runs inside the network. */
const INSIDE = "BENCH_HAS_NETWORK";
const isInside = process.env[INSIDE] !== undefined;
const SUBNET = "10.77.0";

/** Connects one namespace for each server to a bridge, and runs the rest of its arguments beside the bridge. */
const SET_UP = `set -e
mtu=$1 servers=$2; shift 2
mount -t tmpfs tmpfs /run
ip netns attach clients $$
ip link set lo up
ip link add bridge0 mtu $mtu up type bridge
ip address add ${SUBNET}.254/24 dev bridge0
for n in $(seq $servers); do
  ip netns add server$n
  ip link add name to$n mtu $mtu master bridge0 up type veth peer name eth0 mtu $mtu netns server$n
  ip -n server$n address add ${SUBNET}.$n/24 dev eth0
  ip -n server$n link set eth0 up
  ip -n server$n link set lo up
done
exec "$@"`;

/**
 * With an `mtu`, runs this bench again in network namespaces of its own, and exits with it. There the clients share one
 * host, and the servers of each number share another. The namespaces end with their last process.
 */
export async function enterNetwork(mtu: number | undefined, servers = 3): Promise<void> {
  if (mtu === undefined || isInside) return;
  const user = process.getuid?.() === 0 ? [] : ["--user", "--map-root-user"];
  const script = ["sh", "-c", SET_UP, "network", `${mtu}`, `${servers}`];
  const bench = spawn("unshare", [...user, "--net", "--mount", ...script, ...process.argv], {
    stdio: "inherit",
    env: { ...process.env, [INSIDE]: "1" },
  });
  // SIGTERM lets it end its servers and remove their data.
  process.on("exit", () => bench.kill());
  const [status] = await once(bench, "exit");
  process.exit(status ?? 1);
}

/** The address of a server's host. Servers are numbered from 0. */
export function hostOf(server: number): string {
  return isInside ? `${SUBNET}.${server + 1}` : "127.0.0.1";
}

/** The command line that runs `command` on a server's host, without a process in between. */
export function onHost(server: number, command: CommandLine): CommandLine {
  return isInside ? ["ip", "netns", "exec", `server${server + 1}`, ...command] : command;
}

/** The same for a client. This process shares its network, but its /sys still shows the machine's interfaces. */
export function onClientHost(command: CommandLine): CommandLine {
  return isInside ? ["ip", "netns", "exec", "clients", ...command] : command;
}

/** `HOST:PORT` of each server. */
export function endpointsAt(ports: readonly number[]): readonly string[] {
  return ports.map((port, server) => `${hostOf(server)}:${port}`);
}
