import { freePorts } from "../../src/tools/dev/ports.ts";
import { endpointsAt } from "../../test/framework/machines/network.ts";
import type { CommandLine } from "../../test/framework/processes/processes.ts";
import { Cluster } from "./cluster.ts";
import { ETCD_GENERATOR } from "./etcd.ts";
import type { Kvd } from "./kvd.ts";

/**
 * Starts prepared nodes with their etcd listeners open. It needs etcd's generator, so `ETCD.prepare` comes first. Those of
 * encrypted nodes have TLS, and the generator shows them the admin's certificate.
 */
export async function startEtcdApi(kvd: Kvd): Promise<Cluster<Kvd>> {
  const endpoints = endpointsAt(await freePorts(kvd.servers.length, "tcp"));
  const files = kvd.certificates;
  return Cluster.start({
    ...kvd,
    endpoints,
    servers: kvd.servers.map(
      (command, at): CommandLine => [...command, "--etcd-listen", endpoints[at] as string],
    ),
    hasChildren: true,
    generator: [ETCD_GENERATOR, ...(files ? [files.authority, files.admin] : [])],
  });
}
