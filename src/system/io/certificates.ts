import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";

const PEM_BLOCK = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;

/** Parses the certificates in a PEM string, in order. Throws if one is malformed. */
export function certificatesIn(text: string): readonly X509Certificate[] {
  return (text.match(PEM_BLOCK) ?? []).map((block) => new X509Certificate(block));
}

/** Milliseconds since 1970. */
export function expiryMsOf(certificate: X509Certificate): number {
  return Date.parse(certificate.validTo);
}

/** The day in UTC, such as `2031-05-17`. */
export function expiryDayOf(certificate: X509Certificate): string {
  return new Date(expiryMsOf(certificate)).toISOString().slice(0, 10);
}

export function isExpired(certificate: X509Certificate): boolean {
  return expiryMsOf(certificate) < Date.now();
}

export function isSignedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
  return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
}

/** The host names and IP addresses that a certificate is valid for. */
export function hostsOf({ subjectAltName = "" }: X509Certificate): readonly string[] {
  return subjectAltName.split(", ").flatMap((entry) => /^(?:DNS|IP Address):(.+)$/.exec(entry)?.[1] ?? []);
}

export function isValidFor(certificate: X509Certificate, host: string): boolean {
  const bare = host.replace(/%.*|\.$/, "");
  return (isIP(bare) === 0 ? certificate.checkHost(bare) : certificate.checkIP(bare)) !== undefined;
}

/** Whether the certificate is valid for the host. Undefined if clients may connect using another name in it. */
export function fitsHost(own: X509Certificate, host: string, isFromKvadm: boolean): boolean | undefined {
  if (isValidFor(own, host)) return true;
  // kvadm always certifies the address. Another tool may certify only the name that clients use.
  const hasName = hostsOf(own).some((one) => isIP(one) === 0 && one !== "localhost");
  return !isFromKvadm && (hasName || isIP(host) === 0) ? undefined : false;
}

/** kvadm backdates its certificates by one day, to allow for clock skew. */
export const BACKDATED_MS = 24 * 3_600_000;
