import { formatEndpoint } from "../../core/base/text/endpoint-text.ts";
import type { EtcdConfig } from "../../node/settings/etcd-config.ts";
import type { TlsPair } from "../../system/certificates/trust.ts";
import { memoryUsage } from "../../system/io/memory-usage.ts";
import { systemLookup } from "../../system/io/system-lookup.ts";
import { EtcdServer } from "../etcd/server/etcd-server.ts";
import { ServedHosts } from "../etcd/server/served-hosts.ts";
import { bindFailure, type Front, type Port } from "./port.ts";
import { etcdProcessMetrics } from "./process-metrics.ts";
import { snapshotMethod } from "./snapshot-service.ts";

/** Opens the etcd listener. Throws a ProgramError if a port is unavailable. */
export async function openEtcdApi(config: EtcdConfig, tls: TlsPair | undefined, front: Front): Promise<Port> {
  const { listen } = config;
  const server = newServer(config, tls, front);
  const hosts = await servedHosts(config.hosts, front);
  await server.listen(listen, hosts.serves).catch(bindFailure(listen, "etcd's clients", "etcd.listen"));
  const metrics = await openEtcdMetrics(config, front, server);
  front.log("info", "etcd_started", { listen: formatEndpoint(listen), pid: process.pid });
  return {
    get figures() {
      const { user, system } = process.cpuUsage();
      return new Map(server.figures)
        .set("etcd_cpu_ms", (user + system) / 1_000)
        .set("etcd_rss_bytes", memoryUsage().rss);
    },
    renewTls: (pair) => server.renewTls(pair),
    close: () => {
      hosts.close();
      return metrics.close();
    },
  };
}

/** Opens only the metrics port. It needs no certificate, and a liveness probe would otherwise kill a node that still votes. */
export async function openEtcdMetrics(
  config: EtcdConfig,
  front: Front,
  server = newServer(config, undefined, front),
): Promise<Pick<Port, "close">> {
  const { metricsListen } = config;
  const hosts = await servedHosts(metricsListen && config.metricsHosts, front);
  if (metricsListen !== undefined)
    await server
      .listenForMetrics(metricsListen, hosts.serves, front.shares.metrics)
      .catch(bindFailure(metricsListen, "etcd's clients", "etcd.metrics_listen"));
  return {
    close: () => {
      hosts.close();
      return server.close();
    },
  };
}

async function servedHosts(names: EtcdConfig["hosts"], { timers, log }: Front): Promise<ServedHosts> {
  const hosts = new ServedHosts(names, { lookup: systemLookup("both"), timers, log });
  await hosts.refresh();
  return hosts;
}

function newServer(config: EtcdConfig, tls: TlsPair | undefined, front: Front): EtcdServer {
  const { setup, node, intake, onFault } = front;
  return new EtcdServer(front, {
    ...config,
    hasKeys: setup.key !== undefined,
    tls,
    certificateFlaw: front.certificateFlaw,
    node,
    intake,
    connectionsMax: front.shares.door,
    onSurplus: () => front.onSurplus("door"),
    onFault,
    onRefused: front.onRefused,
    snapshot: snapshotMethod(setup, front.timers),
    processMetrics: etcdProcessMetrics,
  });
}
