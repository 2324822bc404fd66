import { knownMetrics, type MetricEntry } from "../../core/base/metrics.ts";
import type { Address } from "../../core/base/seams.ts";
import { isLoopback } from "../../core/base/text/endpoint-text.ts";
import { showDuration } from "../../system/text/duration.ts";
import type { NodeKeys } from "../runtime/base/node-keys.ts";
import type { Config } from "../settings/config.ts";
import type { EtcdSetting } from "../settings/etcd-config.ts";
import type { HttpConfig } from "../settings/http-config.ts";
import { OWN_ADDRESS, REACHES } from "../settings/inherited.ts";

/** The settings that should be equal on all members, normalized so that `60m` equals `1h`. */
export function sharedSettings(
  { history, tail, snapshotPeriod, space, etcd, tls, electionTimeoutMs }: Config,
  { keys, http }: { readonly keys: NodeKeys | undefined; readonly http: HttpConfig | undefined },
): ReadonlyMap<string, string> {
  return new Map([
    ["security", keys === undefined ? "plain" : "encrypted"],
    ["election_timeout", showDuration(electionTimeoutMs)],
    ["history.age", showDuration(history.ageMs)],
    ["history.revisions", `${history.revisions}`],
    // New members inherit these. Each is listed only if enabled, because older releases do not support it.
    ...ifOn("history.auto_compact", history.compactsForEtcd),
    ...ifOn("tls.trust_roots", tls.trustsRoots),
    ...ifOn("etcd.plain_http", etcd?.isPlain),
    ["tail.slots", `${tail.slots}`],
    ["tail.bytes", `${tail.bytes}`],
    ["snapshot.slots", `${snapshotPeriod.slots}`],
    ["snapshot.bytes", `${snapshotPeriod.bytes}`],
    ["disk.reserve", `${space.reserveBytes ?? "default"}`],
    ["disk.quota", `${space.quotaBytes ?? "none"}`],
    ["http", http === undefined ? "off" : "on"],
    ["http.auth", http?.auth ?? "off"],
    ["tls.allowed_hosts", tls.allowedHosts?.toSorted().join(",") ?? "none"],
    ["etcd.listen", reachOf(etcd?.listen)],
    ...(etcd === undefined ? [] : etcdSettings(etcd)),
  ]);
}

function ifOn(name: string, isOn = false): readonly (readonly [string, string])[] {
  return isOn ? [[name, "on"]] : [];
}

function etcdSettings(etcd: EtcdSetting): readonly (readonly [string, string])[] {
  return [
    ["etcd.metrics_listen", reachOf(etcd.metricsListen)],
    ["etcd.version", etcd.version],
    ["etcd.max_txn_ops", `${etcd.txnOperationsMax}`],
    ["etcd.client_cert", etcd.clientCert],
    ["etcd.trust_authority", etcd.trustsAuthority ? "on" : "off"],
    ["etcd.open_member_list", etcd.hasOpenMemberList ? "on" : "off"],
  ];
}

function reachOf(address: Address | undefined): string {
  if (address === undefined) return "off";
  return REACHES[isLoopback(address) ? "127.0.0.1" : address.host] ?? OWN_ADDRESS;
}

/**
 * A new member inherits the etcd ports, and the console links to the HTTP port. They are not shared settings, because
 * members on one machine need different ports.
 */
export function listenerPorts(
  etcd: EtcdSetting | undefined,
  http: HttpConfig | undefined,
): readonly MetricEntry[] {
  return knownMetrics({
    door_port: etcd?.listen.port,
    door_metrics_port: etcd?.metricsListen?.port,
    ...(http?.tls === undefined ? { http_port: http?.listen.port } : { https_port: http.listen.port }),
  });
}
