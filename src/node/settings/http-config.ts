import { ProgramError } from "../../core/base/program-error.ts";
import type { Address } from "../../core/base/seams.ts";
import { isLoopback, parseEndpoint } from "../../core/base/text/endpoint-text.ts";
import { NO_CERTIFICATE_ADVICE, type TlsPaths } from "./tls-config.ts";

/** Settings of the HTTP interface. */
export interface HttpConfig {
  readonly listen: Address;
  readonly auth: "off" | "token";
  /** The TLS files. Undefined means unencrypted HTTP. */
  readonly tls: TlsPaths | undefined;
}

/** `HttpConfig` before the default of `auth` is applied, which depends on whether the node has keys. */
export type HttpSetting = Omit<HttpConfig, "auth"> & {
  readonly auth: HttpConfig["auth"] | undefined;
  /** Set if client certificates do not identify users in the etcd API, in which case they do not here either. */
  readonly ignoresCertificates?: true;
};

/** The individually validated `http.*` settings. */
export interface HttpSettings {
  readonly "http.listen": string;
  readonly "http.auth"?: HttpConfig["auth"] | undefined;
  readonly "http.tls.cert"?: string | undefined;
  readonly "http.tls.key"?: string | undefined;
  readonly "etcd.client_cert"?: string;
}

const OPEN_RULE =
  "with http.auth: off the HTTP interface listens only on loopback (127.0.0.1 or ::1), because every client " +
  "has full access; for other addresses set http.auth: token";

const TLS_RULE = `tokens must not be sent to another host over plain HTTP: ${NO_CERTIFICATE_ADVICE}`;

/** Finds a setting that contradicts another one, or the default of `http.auth`. `hasCertificate`: apart from `http.tls`. */
export function httpConflict(
  settings: HttpSettings & { readonly security?: string },
  hasCertificate = false,
): { readonly key: keyof HttpSettings; readonly rule: string } | undefined {
  const address = addressOf(settings);
  if (address === undefined) return undefined;
  const { "http.tls.cert": cert, "http.tls.key": key } = settings;
  const auth = settings["http.auth"] ?? (settings.security === "plain" ? "off" : "token");
  if ((cert === undefined) !== (key === undefined)) {
    const missing = cert === undefined ? "http.tls.cert" : "http.tls.key";
    return { key: missing, rule: "http.tls.cert and http.tls.key must be set together" };
  }
  if (auth === "token" && cert === undefined && !hasCertificate && !isLoopback(address))
    return { key: settings["http.auth"] === undefined ? "http.listen" : "http.auth", rule: TLS_RULE };
  if (auth === "off" && !isLoopback(address)) return { key: "http.listen", rule: OPEN_RULE };
  return undefined;
}

/** Undefined when the HTTP interface is off. */
export function httpConfig(
  settings: HttpSettings,
  requiredHosts?: readonly string[],
): HttpSetting | undefined {
  const listen = addressOf(settings);
  if (listen === undefined) return undefined;
  const { "http.auth": auth, "http.tls.cert": cert, "http.tls.key": key } = settings;
  const tls =
    cert === undefined || key === undefined
      ? undefined
      : { cert, key, ...(requiredHosts && { requiredHosts }) };
  return {
    listen,
    auth,
    tls,
    ...(settings["etcd.client_cert"] === "unnamed" && { ignoresCertificates: true }),
  };
}

function addressOf({ "http.listen": listen }: HttpSettings): Address | undefined {
  return listen === "off" ? undefined : parseEndpoint(listen);
}

/**
 * A node with keys also requires HTTP tokens by default. With `security: auto`, only now can that default be checked. The
 * node's certificate, `ofNode`, is used only on non-loopback addresses, because local scripts and probes expect plain HTTP.
 */
export function httpOf(
  setting: HttpSetting | undefined,
  hasKeys: boolean,
  ofNode?: TlsPaths,
): HttpConfig | undefined {
  if (setting === undefined) return undefined;
  const auth = setting.auth ?? (hasKeys ? "token" : "off");
  const shared = ofNode && setting.ignoresCertificates ? { ...ofNode, ca: undefined } : ofNode;
  const own = setting.tls && { ...shared, ...setting.tls };
  if (isLoopback(setting.listen)) return { ...setting, auth, tls: own };
  if (auth === "off") throw listenProblem(`this node has no keys, so http.auth is off; ${OPEN_RULE}`);
  const tls = own ?? shared;
  if (tls === undefined) throw listenProblem(TLS_RULE);
  return { ...setting, auth, tls };
}

function listenProblem(rule: string): ProgramError {
  return new ProgramError(`http.listen: ${rule}`, { reason: "usage", code: "config" });
}
