import { ProgramError } from "../../core/base/program-error.ts";
import type { Address } from "../../core/base/seams.ts";
import { formatEndpoint, isLoopback, parseEndpoint } from "../../core/base/text/endpoint-text.ts";
import { NO_CERTIFICATE_ADVICE, type TlsPaths } from "./tls-config.ts";

/** Whether client certificates are required. `unnamed` requires one, but does not use its common name as the user. */
export const CLIENT_CERT_RULES = ["optional", "required", "unnamed"] as const;

/** A placeholder for the member's own host, so that a host list stays valid after an address change. */
export const OWN_HOST = "member";

export const hostsIn = (text: string | undefined): readonly string[] | undefined =>
  text?.split(",").map((host) => host.trim());

/** The `etcd.*` settings of an enabled listener. */
export interface EtcdSetting {
  readonly listen: Address;
  /** The local addresses to serve on. Undefined means all listen addresses. */
  readonly hosts: readonly string[] | undefined;
  /** The address advertised to clients, if it differs from the listen address. */
  readonly advertise: Address | undefined;
  /** The version of etcd that the etcd listener reports. */
  readonly version: string;
  /** The limit for each operation list in a transaction. */
  readonly txnOperationsMax: number;
  /** A second port without TLS, for metrics and health checks. */
  readonly metricsListen: Address | undefined;
  readonly metricsHosts: readonly string[] | undefined;
  /** Whether TLS is disabled for the etcd listener, regardless of its address. */
  readonly isPlain: boolean;
  readonly clientCert: (typeof CLIENT_CERT_RULES)[number];
  /** Whether every client certificate has full access for as long as etcd's authentication is off. */
  readonly trustsAuthority: boolean;
  /** Whether the member list is available over JSON without authentication. */
  readonly hasOpenMemberList: boolean;
  /** Whether `auth enable` succeeds although other ports need no authentication. */
  readonly allowsPartialAuth: boolean;
}

export interface EtcdConfig extends EtcdSetting {
  /** Undefined if TLS is disabled. */
  readonly tls: TlsPaths | undefined;
}

interface EtcdSettings {
  readonly "etcd.listen": string;
  readonly "etcd.listen_hosts"?: string | undefined;
  readonly "etcd.metrics_hosts"?: string | undefined;
  readonly "etcd.version": string;
  readonly "etcd.max_txn_ops": number;
  readonly "etcd.metrics_listen": string;
  readonly "etcd.plain_http": string;
  readonly "etcd.client_cert": EtcdSetting["clientCert"];
  readonly "etcd.trust_authority": string;
  readonly "etcd.open_member_list": string;
  readonly "etcd.partial_auth": string;
  readonly "etcd.advertise"?: string | undefined;
}

const PLAIN_RULE =
  "without encryption the etcd API listens only on loopback (127.0.0.1 or ::1), because every client has full " +
  "access; kvadm cluster new --out creates an encrypted cluster";

/** Undefined when the etcd listener is off. */
export function etcdSetting(settings: EtcdSettings): EtcdSetting | undefined {
  const addressOf = (text = "off"): Address | undefined => (text === "off" ? undefined : parseEndpoint(text));
  const listen = addressOf(settings["etcd.listen"]);
  return (
    listen && {
      listen,
      hosts: hostsIn(settings["etcd.listen_hosts"]),
      metricsHosts: hostsIn(settings["etcd.metrics_hosts"]),
      advertise: addressOf(settings["etcd.advertise"]),
      version: settings["etcd.version"],
      txnOperationsMax: settings["etcd.max_txn_ops"],
      metricsListen: addressOf(settings["etcd.metrics_listen"]),
      isPlain: settings["etcd.plain_http"] === "on",
      clientCert: settings["etcd.client_cert"],
      trustsAuthority: settings["etcd.trust_authority"] === "on",
      hasOpenMemberList: settings["etcd.open_member_list"] === "on",
      allowsPartialAuth: settings["etcd.partial_auth"] === "on",
    }
  );
}

export function etcdConflict(
  settings: EtcdSettings & { readonly security: string },
): { readonly key: keyof EtcdSettings; readonly rule: string } | undefined {
  const { listen, trustsAuthority, clientCert, isPlain } = etcdSetting(settings) ?? {};
  if (isPlain && clientCert !== "optional")
    return { key: "etcd.client_cert", rule: "with etcd.plain_http, a client cannot present a certificate" };
  if (trustsAuthority && clientCert === "optional")
    return { key: "etcd.client_cert", rule: "must be required or unnamed with etcd.trust_authority" };
  const isExposed = listen !== undefined && settings.security === "plain" && !isLoopback(listen);
  return isExposed ? { key: "etcd.listen", rule: PLAIN_RULE } : undefined;
}

/**
 * On non-loopback addresses the etcd listener requires principals, and TLS unless the operator disables it. Whether the node
 * has them is known only from the data directory.
 */
export function etcdOf(
  setting: EtcdSetting | undefined,
  hasKeys: boolean,
  tls: TlsPaths | undefined,
): EtcdConfig | undefined {
  if (setting === undefined) return undefined;
  if (setting.clientCert !== "optional" && tls?.ca === undefined)
    throw problem(
      "etcd.client_cert: the node has no CA for client certificates; set tls.cert, tls.key and tls.ca",
    );
  if (setting.isPlain && (hasKeys || isLoopback(setting.listen))) return { ...setting, tls: undefined };
  if (isLoopback(setting.listen) || (hasKeys && tls !== undefined)) return { ...setting, tls };
  const rule = hasKeys
    ? `the etcd API needs TLS on a non-loopback address; ${NO_CERTIFICATE_ADVICE}`
    : PLAIN_RULE;
  throw problem(`etcd.listen: ${rule}`);
}

function problem(message: string): ProgramError {
  return new ProgramError(message, { reason: "usage", code: "config" });
}

/** Replaces `OWN_HOST` with the host of `member`. */
export function withOwnHost(config: EtcdConfig, member: Address): EtcdConfig {
  const [hosts, metricsHosts] = [config.hosts, config.metricsHosts].map((list) =>
    list?.map((host) => (host === OWN_HOST ? member.host : host)),
  );
  return { ...config, hosts, metricsHosts };
}

/** The URL advertised to etcd clients. A listener on a wildcard address uses the host of `member`. */
export function etcdUrlOf({ listen, advertise, tls }: EtcdConfig, member: Address): string {
  const host = ["0.0.0.0", "::"].includes(listen.host) ? member.host : listen.host;
  return `${tls === undefined ? "http" : "https"}://${formatEndpoint(advertise ?? { host, port: listen.port })}`;
}
