import { freePorts } from "../../src/dev/ports.ts";
import { Cluster } from "./cluster.ts";
import { ETCD_GENERATOR, isEtcdLeader } from "./etcd.ts";
import { prepareKvd } from "./kvd.ts";
import type { CommandLine } from "./processes.ts";

/** Three plain nodes with their etcd doors open. It needs etcd's generator, so `ETCD.prepare` comes first. */
export async function startDoor(): Promise<Cluster> {
  const kvd = await prepareKvd({ name: "kvd's door", isEncrypted: false });
  const endpoints = (await freePorts(kvd.servers.length, "tcp")).map((port) => `127.0.0.1:${port}`);
  return Cluster.start({
    ...kvd,
    endpoints,
    servers: kvd.servers.map(
      (command, at): CommandLine => [...command, "--etcd-listen", endpoints[at] as string],
    ),
    hasChildren: true,
    generator: [ETCD_GENERATOR],
    isLeader: (server) => isEtcdLeader(endpoints[server] as string),
  });
}
