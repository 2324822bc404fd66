import type { X509Certificate } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { shortCrc32 } from "../../core/base/crc32.ts";
import { knownMetrics, type MetricEntry, type MetricName, type Metrics } from "../../core/base/metrics.ts";
import { isLoopback } from "../../core/base/text/endpoint-text.ts";
import {
  filesOf,
  flawOf,
  marksOf,
  publicTextOf,
  revocationListsIn,
} from "../../system/certificates/files.ts";
import {
  certificatesIn,
  expiryDayOf,
  expiryMsOf,
  fitsHost,
  isExpired,
  isSignedBy,
} from "../../system/io/certificates.ts";
import type { Log } from "../runtime/base/log.ts";
import type { CertificateFile } from "../runtime/base/node-deps.ts";
import type { Config } from "../settings/config.ts";
import { type ClientTrust, trustText } from "../settings/inherited.ts";
import { TLS_MARKER_FILE, type TlsPaths, tlsOf } from "../settings/tls-config.ts";
import { replaceFile } from "../storage/directory/text-files.ts";
import { CERTIFICATE_FILE } from "../storage/format/schema.ts";

type Settings = Pick<Config, "data_dir" | "tls" | "http">;

/** Longer revocation lists are not sent to a new member, because they would not fit in its CA file. */
const SENT_LISTS_BYTES_MAX = 512 * 1024;
/** Members compare only the end of a longer list, which has its signature. */
const COMPARED_BYTES = 1024 * 1024;

/** The CA certificate that a renewal replaced. The operator may delete it to dismiss the warning. */
const PREVIOUS_CA_FILE = "previous-ca.crt";

/** The cached file contents, valid while the files' marks are unchanged. */
interface Known {
  readonly marks: string;
  readonly own: X509Certificate | undefined;
  /** From `http.tls.cert`. */
  readonly https: X509Certificate | undefined;
  readonly metrics: Metrics;
}

/** Lets operators inspect and renew a node's certificates. The listeners load the files themselves. */
export class NodeCertificates implements CertificateFile {
  readonly #config: Settings;
  readonly #log: Log;
  #known: Known | undefined;

  /** An expired certificate is only logged: the cluster needs the node, and only a running node can be renewed. */
  constructor(config: Settings, log: Log) {
    this.#config = config;
    this.#log = log;
    for (const paths of this.#allPaths()) {
      const [own] = chainOf(paths);
      if (own !== undefined && isExpired(own))
        log("error", "certificate_expired", { cert: paths.cert, on: expiryDayOf(own) });
    }
  }

  /** Records that the node has a certificate from kvadm. Call once the data directory is open. */
  remember(): void {
    const { data_dir: directory } = this.#config;
    try {
      if (existsSync(join(directory, CERTIFICATE_FILE)))
        writeFileSync(join(directory, TLS_MARKER_FILE), "", { mode: 0o600 });
    } catch {
      // A full disk must not stop the node. The next start tries again.
    }
  }

  read(): string {
    const paths = tlsOf(this.#config);
    return paths === undefined ? "" : chainOf(paths).join("") + trustText(trustOf(paths));
  }

  install(text: string): string | undefined {
    const { data_dir: directory, tls } = this.#config;
    if (tls.cert !== undefined)
      return `its tls.cert setting points to '${tls.cert}': replace that file instead`;
    const flaw = flawOf({ cert: text, key: text });
    if (flaw !== undefined) return `it keeps its certificate, because the new one is unusable: ${flaw}`;
    this.#keepReplacedAuthority(text);
    replaceFile(directory, CERTIFICATE_FILE, text);
    this.#log("info", "certificate_installed", {});
    return undefined;
  }

  /** Client certificates and the clients' copies of `ca.crt` still expire with the old CA certificate. */
  #keepReplacedAuthority(text: string): void {
    const { data_dir: directory } = this.#config;
    const path = join(directory, CERTIFICATE_FILE);
    const [, old] = chainOf({ cert: path, key: path });
    const isOutlasted =
      old && certificatesIn(text).some((one) => one.ca && expiryMsOf(one) > expiryMsOf(old));
    const kept = this.#previousAuthority();
    if (isOutlasted && (kept === undefined || isExpired(kept) || expiryMsOf(old) < expiryMsOf(kept)))
      replaceFile(directory, PREVIOUS_CA_FILE, old.toString());
  }

  /** Undefined once a rotation has removed that CA's key, because no working client depends on it then. */
  #previousAuthority(): X509Certificate | undefined {
    const trusted = authoritiesOf(tlsOf(this.#config)?.cert);
    return authoritiesOf(join(this.#config.data_dir, PREVIOUS_CA_FILE)).find(({ publicKey }) =>
      trusted.some((one) => one.publicKey.equals(publicKey)),
    );
  }

  metrics(host: string | undefined): Metrics {
    const { metrics, ...certificates } = this.#current();
    const fits = host === undefined ? undefined : this.#fits(certificates, host);
    return fits === undefined ? metrics : new Map(metrics).set("certificate_fits_address", Number(fits));
  }

  /** Undefined if the node has no certificate, or if clients may connect using another name in it. */
  #fits({ own, https }: Pick<Known, "own" | "https">, host: string): boolean | undefined {
    const listen = this.#config.http?.listen;
    const isRemote = https !== undefined && listen !== undefined && !isLoopback(listen);
    if (isRemote && [host, listen.host].every((one) => fitsHost(https, one, false) === false)) return false;
    if (own === undefined) return tlsOf(this.#config) === undefined ? undefined : false;
    return fitsHost(own, host, this.#config.tls.cert === undefined);
  }

  /** Files are read only after a change. */
  #current(): Known {
    const all = this.#allPaths();
    const marks = marksOf([...all.flatMap(filesOf), join(this.#config.data_dir, PREVIOUS_CA_FILE)]);
    if (marks === this.#known?.marks) return this.#known;
    const paths = tlsOf(this.#config);
    const metrics = new Map(checksums(paths));
    const lower = (name: MetricName, one: X509Certificate | undefined): void => {
      if (one !== undefined) metrics.set(name, Math.min(expiryMsOf(one), metrics.get(name) ?? Infinity));
    };
    for (const [own, authority] of all.map(chainOf)) {
      lower("certificate_expiry_ms", own);
      lower("authority_expiry_ms", authority);
    }
    lower("previous_authority_expiry_ms", this.#previousAuthority());
    const [own, https] = [paths, this.#config.http?.tls].map((some) => some && chainOf(some)[0]);
    this.#known = { marks, metrics, own, https };
    return this.#known;
  }

  #allPaths(): readonly TlsPaths[] {
    return [tlsOf(this.#config), this.#config.http?.tls].filter((paths) => paths !== undefined);
  }
}

function trustOf({ cert, ca, crl }: TlsPaths): ClientTrust {
  const lists = listsOf(crl);
  const isShort = lists.reduce((bytes, list) => bytes + list.length, 0) <= SENT_LISTS_BYTES_MAX;
  return {
    ca: ca === cert ? undefined : authoritiesOf(ca).join(""),
    crl: crl && (isShort ? lists.map(pemOf).join("") : ""),
  };
}

/** An unusable file counts as empty, as in `chainOf`. */
function listsOf(path: string | undefined): readonly Buffer[] {
  return path === undefined ? [] : orNone(() => revocationListsIn(path));
}

function pemOf(list: Buffer): string {
  return `-----BEGIN X509 CRL-----\n${list.toString("base64")}\n-----END X509 CRL-----\n`;
}

/** The values that must match across members, normalized to be independent of file formatting. */
function checksums(paths: TlsPaths | undefined): readonly MetricEntry[] {
  const of = (text: string): number => (text === "" ? 0 : shortCrc32(Buffer.from(text), 0));
  const lists = listsOf(paths?.crl).map((list) => pemOf(list.subarray(-COMPARED_BYTES)));
  const [own, authority] = paths === undefined ? [] : chainOf(paths);
  const signer = own && authority && isSignedBy(own, authority) ? authority.publicKey : undefined;
  return knownMetrics({
    issuer_checksum: of(own?.issuer ?? ""),
    authority_checksum: signer && of(signer.export({ type: "spki", format: "pem" }).toString()),
    client_authorities_checksum: of([...new Set(authoritiesOf(paths?.ca).map(String))].sort().join("")),
    revocations_checksum: of(lists.join("")),
  });
}

function authoritiesOf(path: string | undefined): readonly X509Certificate[] {
  const all = path === undefined ? [] : orNone(() => certificatesIn(publicTextOf(path)));
  return all.filter((one) => one.ca || one.subject === one.issuer);
}

function orNone<Item>(read: () => readonly Item[]): readonly Item[] {
  try {
    return read();
  } catch {
    return [];
  }
}

/** The node's certificate, then its CA's. Empty if a file is unusable, which the port that needs it reports. */
function chainOf({ cert, ca = cert }: TlsPaths): readonly X509Certificate[] {
  try {
    const [own, ...chain] = certificatesIn(publicTextOf(cert));
    const trusted = ca === cert ? [] : certificatesIn(publicTextOf(ca));
    if (own === undefined) return [];
    const latestFirst = [...chain, ...trusted]
      .filter((one) => one.ca)
      .sort((a, b) => expiryMsOf(b) - expiryMsOf(a));
    const authority = latestFirst.find((one) => isSignedBy(own, one)) ?? latestFirst[0];
    return authority === undefined ? [own] : [own, authority];
  } catch {
    return [];
  }
}
