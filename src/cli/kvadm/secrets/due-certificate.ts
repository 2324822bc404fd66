import type { X509Certificate } from "node:crypto";
import type { Authority } from "../../../system/certificates/authority.ts";
import { expiryDayOf, expiryMsOf, isExpired, isSignedBy } from "../../../system/io/certificates.ts";
import { showDuration } from "../../../system/text/duration.ts";

// The rules for unattended renewal, where nobody would notice a certificate that clients reject.

/** Half of the time by which certificates are backdated. */
const CLOCK_AHEAD_MS_MAX = 12 * 3_600_000;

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
