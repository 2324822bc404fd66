import { existsSync } from "node:fs";
import { join } from "node:path";
import { CERTIFICATE_FILE, LOG_DIRECTORY } from "../storage/format/schema.ts";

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
}

/** The `tls.*` settings. `cert` and `key` are set together. */
export type TlsSetting = { readonly [Name in keyof TlsPaths]?: TlsPaths[Name] | undefined };

export const NO_CERTIFICATE_ADVICE =
  "issue a certificate to the running node with kvadm cert renew first, or set tls.cert and tls.key";

/** The node's TLS files: the configured ones, or else the file issued by kvadm. Undefined if there are none. */
export function tlsOf(config: { readonly data_dir: string; readonly tls: TlsSetting }): TlsPaths | undefined {
  const { cert, key, ca } = config.tls;
  if (cert !== undefined && key !== undefined) return { ...config.tls, cert, key };
  const path = join(config.data_dir, CERTIFICATE_FILE);
  return existsSync(path) ? { ...config.tls, cert: path, key: path, ca: ca ?? path } : undefined;
}

/** Whether a data directory has a certificate from kvadm, or may still get one from `kvd init`. */
export function mayHaveCertificate(directory: string): boolean {
  return existsSync(join(directory, CERTIFICATE_FILE)) || !existsSync(join(directory, LOG_DIRECTORY));
}
