import type { X509Certificate } from "node:crypto";
import { networkInterfaces } from "node:os";
import { present } from "../../core/base/assert.ts";
import { parseEndpoint } from "../../core/base/text/endpoint-text.ts";
import type { EtcdConfig } from "../../node/settings/etcd-config.ts";
import { isIssuedByKvadm } from "../../node/settings/tls-config.ts";
import type { TlsPair } from "../../system/certificates/trust.ts";
import {
  certificatesIn,
  expiryDayOf,
  expiryMsOf,
  fitsHost,
  hostsOf,
  isSignedBy,
} from "../../system/io/certificates.ts";

export type ListenerConfig = Pick<EtcdConfig, "listen" | "tls"> &
  Partial<Pick<EtcdConfig, "advertise" | "clientCert">>;

/** The extended key usages serverAuth and anyExtendedKeyUsage. */
const SERVER_PURPOSES = ["1.3.6.1.5.5.7.3.1", "2.5.29.37.0"];
/** As certificates spell them. */
const LOOPBACK = /^(?:localhost|127\.0\.0\.1|0:0:0:0:0:0:0:1)$/;

/** Predicts whether TLS clients can use a listener, from the certificates that it has loaded. */
export class ListenerCertificate {
  readonly #own: X509Certificate;
  readonly #config: ListenerConfig;
  readonly #isFromKvadm: boolean;
  /** One certificate of each set must be valid. A set has several while a CA is being renewed. */
  readonly #needed: readonly (readonly [what: string, alternatives: readonly X509Certificate[]])[];

  constructor({ cert, ca = "" }: TlsPair, config: ListenerConfig, dataDirectory: string) {
    const { tls, clientCert = "optional" } = config;
    this.#config = config;
    this.#isFromKvadm = isIssuedByKvadm(tls, dataDirectory);
    const [own, ...chain] = certificatesIn(cert);
    this.#own = present(own, "a listener has a certificate");
    const clientAuthorities = certificatesIn(ca).filter((one) => one.ca || one.subject === one.issuer);
    this.#needed = [
      ["its certificate", [this.#own]],
      ...issuersOf([this.#own], [...chain, ...clientAuthorities]).map((some) => ["its CA", some] as const),
      ["its client CA", clientCert === "optional" ? [] : clientAuthorities],
    ];
  }

  /** Why no client can connect at this time, whatever address it uses. */
  flaw(nowMs = Date.now()): string | undefined {
    if (this.#own.keyUsage?.some((purpose) => SERVER_PURPOSES.includes(purpose)) === false)
      return "its certificate is not valid for servers";
    for (const [what, alternatives] of this.#needed) {
      const lapses = alternatives.map((one) => lapseOf(one, nowMs));
      if (lapses.length > 0 && !lapses.includes(undefined)) return `${what} ${lapses[0]}`;
    }
    return undefined;
  }

  /** Reports a certificate that is valid for none of the addresses at which clients may reach the listener. */
  addressFlaw(memberEndpoint: string): string | undefined {
    const { listen, advertise } = this.#config;
    const fits = (host: string) => fitsHost(this.#own, host, this.#isFromKvadm);
    const member = parseEndpoint(memberEndpoint);
    if (member === undefined || fits(member.host) !== false) return undefined;
    const isEverywhere = ["0.0.0.0", "::"].includes(listen.host);
    const { host } = advertise ?? (isEverywhere ? member : listen);
    const hosts = [host, ...(isEverywhere ? externalAddresses() : [listen.host])];
    if (["127.0.0.1", "::1"].includes(host)) hosts.push("localhost");
    return hosts.some(fits) ? undefined : `its certificate is not valid for ${host}`;
  }

  /** Why a load balancer should drop the listener. Its clients may use a shared name or address instead of the node's. */
  readinessFlaw(memberEndpoint: string | undefined): string | undefined {
    const remote = hostsOf(this.#own).filter((host) => !LOOPBACK.test(host));
    const mayBeShared = !this.#isFromKvadm || remote.length > 1;
    return (
      this.flaw() ??
      (mayBeShared || memberEndpoint === undefined ? undefined : this.addressFlaw(memberEndpoint))
    );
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

function externalAddresses(): string[] {
  try {
    const all = Object.values(networkInterfaces()).flatMap((some) => some ?? []);
    return all.filter(({ internal }) => !internal).map(({ address }) => address);
  } catch {
    // A sandbox may forbid netlink sockets.
    return [];
  }
}
