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
  const { setup, node, intake, onFault } = front;
  const server = new EtcdServer(front, {
    ...config,
    hasKeys: setup.key !== undefined,
    tls,
    node,
    intake,
    connectionsMax: front.shares.door,
    onSurplus: () => front.onSurplus("door"),
    onFault,
    snapshot: snapshotMethod(setup, front.timers),
    processMetrics: etcdProcessMetrics,
  });
  const { listen, metricsListen } = config;
  const deps = { lookup: systemLookup("both"), timers: front.timers, log: front.log };
  const hosts = new ServedHosts(config.hosts, deps);
  const metricsHosts = new ServedHosts(metricsListen && config.metricsHosts, deps);
  await Promise.all([hosts.refresh(), metricsHosts.refresh()]);
  await server.listen(listen, hosts.serves).catch(bindFailure(listen, "etcd's clients", "etcd.listen"));
  if (metricsListen !== undefined)
    await server
      .listenForMetrics(metricsListen, metricsHosts.serves, front.shares.metrics)
      .catch(bindFailure(metricsListen, "etcd's clients", "etcd.metrics_listen"));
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
      metricsHosts.close();
      return server.close();
    },
  };
}
