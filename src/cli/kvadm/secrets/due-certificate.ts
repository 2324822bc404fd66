import type { X509Certificate } from "node:crypto";
import type { Authority } from "../../../system/certificates/authority.ts";
import {
  BACKDATED_MS,
  expiryDayOf,
  expiryMsOf,
  isExpired,
  isSignedBy,
} from "../../../system/io/certificates.ts";
import { showDuration } from "../../../system/text/duration.ts";

// The rules for unattended renewal, where nobody would notice a certificate that clients reject.

const CLOCK_AHEAD_MS_MAX = BACKDATED_MS / 2;
const MINUTE_MS = 60_000;

/**
 * The lifetime that was chosen for the first certificate, which its replacement keeps. Undefined if another tool issued it, or
 * if it merely ends with one of the CAs that follow it.
 */
export function keptLifetimeMs([own, ...authorities]: readonly X509Certificate[]): number | undefined {
  if (own === undefined || !/^(?:CN=kvd node|CN=kvd authority|OU=kvd key) /m.test(own.subject))
    return undefined;
  if (authorities.some((one) => expiryMsOf(one) === expiryMsOf(own))) return undefined;
  const lifetimeMs = expiryMsOf(own) - Date.parse(own.validFrom) - BACKDATED_MS;
  // Dates have whole seconds, and each renewal would otherwise lose one.
  return Math.max(1, Math.round(lifetimeMs / MINUTE_MS)) * MINUTE_MS;
}

/**
 * Unlike a node's file, a client's lacks the CA certificate under which it was issued. Once that has been renewed, nothing
 * tells whether the client's certificate merely ended with it.
 */
export function keptClientLifetimeMs(
  own: X509Certificate,
  trusted: readonly X509Certificate[],
): number | undefined {
  const issuer = trusted.find(
    (one) => isSignedBy(own, one) && Date.parse(one.validFrom) <= Date.parse(own.validFrom),
  );
  return issuer && keptLifetimeMs([own, issuer]);
}

/** Another CA's certificate is never due, even if `ca.crt` lists that CA, because its clients may trust no other. */
export function isDue(held: X509Certificate, authority: Authority, withinMs: number): boolean {
  return isSignedBy(held, authority.certificate) && expiryMsOf(held) <= Date.now() + withinMs;
}

/** Why a new certificate would be no better than the one that is due. */
export function renewalObstacle(
  held: X509Certificate,
  { certificate: ca }: Authority,
  nodeWallMs: number | undefined,
): string | undefined {
  const aheadMs = Date.now() - (nodeWallMs ?? Date.now());
  if (aheadMs > CLOCK_AHEAD_MS_MAX)
    return `this machine's clock is ${showDuration(aheadMs)} ahead of the node's, so a new certificate might not be valid yet: correct the clocks`;
  if (isExpired(ca) || expiryMsOf(ca) <= expiryMsOf(held))
    return `its certificate cannot outlast the CA, which is valid until ${expiryDayOf(ca)}: run kvadm cert renew-authority`;
  return undefined;
}
