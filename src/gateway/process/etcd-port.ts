import { formatEndpoint } from "../../core/base/text/endpoint-text.ts";
import type { EtcdConfig } from "../../node/settings/etcd-config.ts";
import type { TlsPair } from "../../system/certificates/trust.ts";
import { memoryUsage } from "../../system/io/memory-usage.ts";
import { systemLookup } from "../../system/io/system-lookup.ts";
import { EtcdServer } from "../etcd/server/etcd-server.ts";
import { ServedHosts } from "../etcd/server/served-hosts.ts";
import { bindFailure, type GatewayContext, type Port } from "./port.ts";
import { etcdProcessMetrics } from "./process-metrics.ts";
import { snapshotMethod } from "./snapshot-service.ts";

/** Opens the etcd listener. Throws a ProgramError if a port is unavailable. */
export async function openEtcdApi(
  config: EtcdConfig,
  tls: TlsPair | undefined,
  context: GatewayContext,
): Promise<Port> {
  const { listen } = config;
  const server = newServer(config, tls, context);
  const hosts = await servedHosts(config.hosts, context);
  await server.listen(listen, hosts.serves).catch(bindFailure(listen, "etcd's clients", "etcd.listen"));
  const metrics = await openEtcdMetrics(config, context, server);
  context.log("info", "etcd_started", { listen: formatEndpoint(listen), pid: process.pid });
  return {
    get statusMetrics() {
      const { user, system } = process.cpuUsage();
      return new Map(server.statusMetrics)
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
  context: GatewayContext,
  server = newServer(config, undefined, context),
): Promise<Pick<Port, "close">> {
  const { metricsListen } = config;
  const hosts = await servedHosts(metricsListen && config.metricsHosts, context);
  if (metricsListen !== undefined)
    await server
      .listenForMetrics(metricsListen, hosts.serves, context.shares.metrics)
      .catch(bindFailure(metricsListen, "etcd's clients", "etcd.metrics_listen"));
  return {
    close: () => {
      hosts.close();
      return server.close();
    },
  };
}

async function servedHosts(
  names: EtcdConfig["hosts"],
  { timers, log }: GatewayContext,
): Promise<ServedHosts> {
  const hosts = new ServedHosts(names, { lookup: systemLookup("both"), timers, log });
  await hosts.refresh();
  return hosts;
}

function newServer(config: EtcdConfig, tls: TlsPair | undefined, context: GatewayContext): EtcdServer {
  const { setup, node, intake, onFault } = context;
  return new EtcdServer(context, {
    ...config,
    hasKeys: setup.key !== undefined,
    hasOpenHttp: setup.http?.auth === "off",
    tls,
    certificateFlaw: context.certificateFlaw,
    node,
    intake,
    connectionsMax: context.shares.etcd,
    onSurplus: () => context.onSurplus("etcd"),
    onFault,
    onRefused: context.onRefused,
    snapshot: snapshotMethod(setup, context.timers),
    processMetrics: etcdProcessMetrics,
  });
}
