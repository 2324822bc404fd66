import { constants, type X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import type { TlsOptions } from "node:tls";
import { certificatesIn, expiryMsOf, isSignedBy } from "../io/certificates.ts";
import type { Revocations } from "./revocations.ts";

/** A certificate with its chain, and its private key, both as PEM. */
export interface TlsPair {
  readonly cert: string;
  readonly key: string;
  /** The client CAs. */
  readonly ca?: string;
  /** Whether every listed CA may issue client certificates, as in etcd. */
  readonly trustsRoots?: boolean;
  readonly revoked?: Revocations;
  /** If set, a client certificate must be valid for one of these names or addresses. */
  readonly allowedHosts?: readonly string[];
}

/** Matches hosts the same way as Go, and therefore etcd. */
const SAN_ONLY = { subject: "never", partialWildcards: false } as const;
const CLIENT_PURPOSE = "1.3.6.1.5.5.7.3.2";
/** What `openssl x509` appends to a certificate for `-addtrust anyExtendedKeyUsage`, and for `-addreject clientAuth`. */
const TRUSTED = Buffer.from("300830060604551d2500", "hex");
const NOT_FOR_CLIENTS = Buffer.from("300ca00a06082b06010505070302", "hex");

/**
 * The CAs of a listener. A CA that has signed another one in the list only completes the chain, and accepts no clients,
 * because a company's root also signs CAs for other purposes. The signer of the listener's own certificate is exempt, and
 * with `trustsRoots` all are.
 */
export class Trust {
  readonly #pair: TlsPair;
  readonly #authorities: readonly X509Certificate[];
  /** The CAs that accept clients, each with the expiry of its chain. */
  readonly #accepting: ReadonlyMap<X509Certificate, number>;

  constructor(pair: TlsPair) {
    const [own] = certificatesIn(pair.cert);
    const all = certificatesIn(pair.ca ?? "").filter((one) => one.ca || one.subject === one.issuer);
    const linked = pair.trustsRoots ? [] : all;
    // OpenSSL does not check the purposes of a CA that is marked as trusted.
    const accepting = all
      .filter(({ keyUsage }) => keyUsage?.includes(CLIENT_PURPOSE) ?? true)
      .filter(
        (one) => (own !== undefined && isSignedBy(own, one)) || !linked.some((other) => isAbove(one, other)),
      );
    this.#pair = pair;
    this.#authorities = all;
    this.#accepting = new Map(accepting.map((one) => [one, chainExpiryMsOf(one, linked)]));
  }

  /** TLS options for a new server. Must be reapplied on each renewal. */
  get serverOptions(): TlsOptions {
    const { cert, key, ca } = this.#pair;
    const requestCert = ca !== undefined;
    return {
      cert,
      key,
      ca: this.#authorities.map((one) => marked(one, this.#accepting.has(one) ? TRUSTED : NOT_FOR_CLIENTS)),
      requestCert,
      // A client without a valid certificate may have a token. Otherwise it gets an error that explains the problem.
      rejectUnauthorized: false,
      // Each connection has one full handshake. Renegotiation could swap the certificate, and a resumed session does
      // not expose its chain.
      secureOptions: constants.SSL_OP_NO_RENEGOTIATION | (requestCert ? constants.SSL_OP_NO_TICKET : 0),
    };
  }

  /** Explains OpenSSL's error for a client certificate with these purposes. It reports a CA that accepts no clients as a wrong purpose. */
  explain(error: string, purposes: readonly string[] = [CLIENT_PURPOSE]): string {
    const isRoot = (one: X509Certificate): boolean =>
      !this.#accepting.has(one) && this.#authorities.some((other) => isAbove(one, other));
    const isAboutIssuer =
      /^(?:INVALID_PURPOSE|CERT_REJECTED)$/.test(error) && purposes.includes(CLIENT_PURPOSE);
    if (!isAboutIssuer || this.#pair.trustsRoots || !this.#authorities.some(isRoot)) return error;
    return "its issuer accepts no clients here, because a root in tls.ca only completes the chain of its intermediates: add the issuer to tls.ca, or set tls.trust_roots: on";
  }

  /** Returns the reason for rejecting a TLS-verified chain, regardless of its CA. */
  refusalOf(chain: readonly X509Certificate[]): string | undefined {
    const { revoked, allowedHosts } = this.#pair;
    if (revoked?.hasAnyOf(chain)) return "it is revoked in tls.crl";
    const isFor = (host: string): unknown =>
      isIP(host) === 0 ? chain[0]?.checkHost(host, SAN_ONLY) : chain[0]?.checkIP(host);
    return allowedHosts?.some(isFor) === false ? "it does not match any of tls.allowed_hosts" : undefined;
  }

  /** When a TLS-verified chain stops being accepted, in Unix milliseconds. Zero if no CA accepts it. */
  acceptsUntilMs([first, ...rest]: readonly X509Certificate[]): number {
    if (first === undefined) return 0;
    let untilMs = 0;
    for (const [authority, expiryMs] of this.#accepting)
      if (first.raw.equals(authority.raw) || isSignedBy(first, authority))
        untilMs = Math.max(untilMs, expiryMs);
    if (untilMs === 0 && rest[0]?.ca === true && isSignedBy(first, rest[0]))
      untilMs = this.acceptsUntilMs(rest);
    return Math.min(untilMs, expiryMsOf(first));
  }
}

/** Encodes a CA as a PEM trust anchor. Without the trust mark, OpenSSL would require a self-signed root. */
export function anchorOf(authority: X509Certificate): string {
  return marked(authority, TRUSTED);
}

function marked({ raw }: X509Certificate, mark: Buffer): string {
  const lines = Buffer.concat([raw, mark])
    .toString("base64")
    .replaceAll(/.{1,64}/g, "$&\n");
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}

/** A root does not count as an issuer of itself or of its renewal. */
function isAbove(upper: X509Certificate, lower: X509Certificate): boolean {
  return isSignedBy(lower, upper) && !isSignedBy(upper, lower);
}

function chainExpiryMsOf(authority: X509Certificate, all: readonly X509Certificate[]): number {
  const others = all.filter((one) => one !== authority);
  const above = others.filter((one) => isAbove(one, authority)).map((one) => chainExpiryMsOf(one, others));
  return Math.min(expiryMsOf(authority), above.length === 0 ? Infinity : Math.max(...above));
}
