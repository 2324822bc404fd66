import { existsSync } from "node:fs";
import { join } from "node:path";
import { CERTIFICATE_FILE, LOG_DIRECTORY, SECRETS_FILE } from "../storage/format/schema.ts";

/** PEM file paths, which may all refer to the same file. */
export interface TlsPaths {
  readonly cert: string;
  readonly key: string;
  /** The client CAs. If unset, no client certificate is requested. */
  readonly ca?: string | undefined;
  /** Whether every listed CA may issue client certificates, even one that signed another CA. */
  readonly trustsRoots?: boolean | undefined;
  /** A list of revoked client certificates, which may also be DER. */
  readonly crl?: string | undefined;
  /** If set, a client certificate must be valid for one of these names or addresses. */
  readonly allowedHosts?: readonly string[] | undefined;
  /** A listener is ready only if its own certificate is valid for all of these. */
  readonly requiredHosts?: readonly string[] | undefined;
}

/** The `tls.*` settings. `cert` and `key` are set together. */
export type TlsSetting = { readonly [Name in keyof TlsPaths]?: TlsPaths[Name] | undefined };

export const NO_CERTIFICATE_ADVICE =
  "issue a certificate to the running node with kvadm cert renew first, or set tls.cert and tls.key";

/** An empty file that shows that the node has had a certificate, so that losing it does not turn TLS off. */
export const TLS_MARKER_FILE = "tls-enabled";

/** The node's TLS files: the configured ones, or else the file issued by kvadm. Undefined if it never had or needs any. */
export function tlsOf(
  config: { readonly data_dir: string; readonly tls: TlsSetting },
  isNeeded = false,
): TlsPaths | undefined {
  const { cert, key, ca } = config.tls;
  if (cert !== undefined && key !== undefined) return { ...config.tls, cert, key };
  const path = join(config.data_dir, CERTIFICATE_FILE);
  const isExpected = isNeeded || existsSync(path) || existsSync(join(config.data_dir, TLS_MARKER_FILE));
  return isExpected ? { ...config.tls, cert: path, key: path, ca: ca ?? path } : undefined;
}

/** Whether a data directory has a certificate from kvadm, or may still get one from `kvd init` or `kvadm cert renew`. */
export function mayHaveCertificate(directory: string): boolean {
  const has = (name: string): boolean => existsSync(join(directory, name));
  return has(CERTIFICATE_FILE) || has(SECRETS_FILE) || !has(LOG_DIRECTORY);
}
