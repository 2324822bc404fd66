import type { X509Certificate } from "node:crypto";
import { present } from "../../core/base/assert.ts";
import type { EtcdConfig } from "../../node/settings/etcd-config.ts";
import type { TlsPair } from "../../system/certificates/trust.ts";
import {
  certificatesIn,
  expiryDayOf,
  expiryMsOf,
  isSignedBy,
  isValidFor,
} from "../../system/io/certificates.ts";

export type ListenerConfig = Pick<EtcdConfig, "listen" | "tls"> & Partial<Pick<EtcdConfig, "clientCert">>;

/** The extended key usages serverAuth and anyExtendedKeyUsage. */
const SERVER_PURPOSES = ["1.3.6.1.5.5.7.3.1", "2.5.29.37.0"];

/** Predicts whether TLS clients can use a listener, from the certificates that it has loaded. */
export class ListenerCertificate {
  readonly #own: X509Certificate;
  readonly #requiredHosts: readonly string[];
  /** One certificate of each set must be valid. A set has several while a CA is being renewed. */
  readonly #needed: readonly (readonly [what: string, alternatives: readonly X509Certificate[]])[];

  constructor({ cert, ca = "" }: TlsPair, { tls, clientCert = "optional" }: ListenerConfig) {
    this.#requiredHosts = tls?.requiredHosts ?? [];
    const [own, ...chain] = certificatesIn(cert);
    this.#own = present(own, "a listener has a certificate");
    const clientAuthorities = certificatesIn(ca).filter((one) => one.ca || one.subject === one.issuer);
    const issuers = issuersOf([this.#own], [...chain, ...clientAuthorities]);
    this.#needed = [
      ["its certificate", [this.#own]],
      ...issuers.map((some) => ["its CA", some] as const),
      ["its client CA", clientCert === "optional" ? [] : clientAuthorities],
    ];
  }

  /** Why clients cannot connect at this time. Only the operator knows which names they use, so only declared names count. */
  flaw(nowMs = Date.now()): string | undefined {
    if (this.#own.keyUsage?.some((purpose) => SERVER_PURPOSES.includes(purpose)) === false)
      return "its certificate is not valid for servers";
    for (const [what, alternatives] of this.#needed) {
      const lapses = alternatives.map((one) => lapseOf(one, nowMs));
      if (lapses.length === 0 || lapses.includes(undefined)) continue;
      const advice = what === "its CA" ? "; put the current CA certificate into the chain" : "";
      return `${what} ${lapses[0]}${advice}`;
    }
    const missing = this.#requiredHosts.filter((host) => !isValidFor(this.#own, host));
    if (missing.length === 0) return undefined;
    return `its certificate is not valid for ${missing.join(", ")}, which tls.required_hosts lists`;
  }
}

/** The chain above these certificates, level by level. It ends at the first root, even if that is also cross-signed. */
function issuersOf(
  signed: readonly X509Certificate[],
  known: readonly X509Certificate[],
): readonly (readonly X509Certificate[])[] {
  if (signed.some(({ subject, issuer }) => subject === issuer)) return [];
  const issuers = known.filter((one) => signed.some((lower) => isSignedBy(lower, one)));
  const rest = known.filter((one) => !issuers.includes(one));
  return issuers.length === 0 ? [] : [issuers, ...issuersOf(issuers, rest)];
}

function lapseOf(certificate: X509Certificate, nowMs: number): string | undefined {
  const start = new Date(certificate.validFrom);
  if (nowMs < start.getTime()) return `is not valid before ${start.toISOString()}`;
  return nowMs > expiryMsOf(certificate) ? `expired on ${expiryDayOf(certificate)}` : undefined;
}
