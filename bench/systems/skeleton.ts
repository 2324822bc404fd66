import { access } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { freePorts } from "../../src/tools/dev/ports.ts";
import { type CommandLine, scratchDirectory } from "../../test/framework/processes/processes.ts";
import { Cluster } from "./cluster.ts";

export const SKELETON = "skeleton";

/**
 * No store, but the steps that kvd cannot leave out: a batch goes encrypted to a leader and one follower, and both
 * commit it to a journal if it writes. There is no third node, state, codec or retransmission, so its rate bounds kvd's.
 */
export async function startSkeleton(): Promise<Cluster> {
  const ports = await freePorts(2, "udp");
  const [leader, follower] = ports as [number, number];
  const directory = scratchDirectory();
  return Cluster.start({
    name: SKELETON,
    directory,
    endpoints: ports.map((port) => `127.0.0.1:${port}`),
    servers: [program("server", leader, follower), program("server", follower)],
    generator: program("generator", leader),
    isLeader: (server) => access(join(directory, `ready-${ports[server]}`)).then(() => server === 0),
  });
}

function program(name: string, ...ports: number[]): CommandLine {
  return [
    process.execPath,
    fileURLToPath(new URL(`../skeleton/${name}.js`, import.meta.url)),
    ...ports.map(String),
  ];
}
