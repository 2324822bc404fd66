import type { X509Certificate } from "node:crypto";
import type { Client } from "../../../client/client.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import { LOOPBACK_HOSTS } from "../../../system/certificates/authority.ts";
import { certificatesIn, hostsOf, isSignedBy } from "../../../system/io/certificates.ts";
import { certifiedHost } from "./certificate-options.ts";

/**
 * The hosts under which clients reach the cluster as a whole, such as a load balancer's: those in the certificates of at least
 * two of `members`, or of the only one. Given `issuers`, other certificates do not count, so that no node can make up a name.
 */
export async function sharedHostsOf(
  client: Client,
  members: readonly Pick<Member, "name" | "address">[],
  issuers?: readonly X509Certificate[],
): Promise<readonly string[]> {
  const asked = members.map(async ({ name, address }) => {
    const [held] = certificatesIn(await client.operator.certificates(address));
    if (held === undefined || issuers?.some((one) => isSignedBy(held, one)) === false) return undefined;
    return addedHostsOf(held, { name, address });
  });
  const lists = (await Promise.allSettled(asked)).flatMap((one) =>
    one.status === "fulfilled" && one.value ? [one.value] : [],
  );
  const holdersMin = Math.min(2, lists.length);
  return [...new Set(lists.flat())].filter(
    (host) => lists.filter((list) => list.includes(host)).length >= holdersMin,
  );
}

/** The hosts in a member's certificate besides its own. */
export function addedHostsOf(
  certificate: X509Certificate,
  { name, address }: Pick<Member, "name" | "address">,
): readonly string[] {
  const own = [name, address.host, ...LOOPBACK_HOSTS].map(certifiedHost);
  return hostsOf(certificate)
    .map(certifiedHost)
    .filter((host) => !own.includes(host));
}
