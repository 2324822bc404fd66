import { createPrivateKey, type X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { usageError } from "../../../core/base/program-error.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import { certificatesIn, expiryDayOf, isExpired, isSignedBy } from "../../../system/io/certificates.ts";
import { readPrivateFile, readSavedText } from "../../../system/io/private-file.ts";
import type { Run } from "../../shared/program/command.ts";
import { certifiedHost, furtherHostsOf, optionalAuthorityOf } from "../secrets/certificate-options.ts";
import { keptLifetimeMs } from "../secrets/due-certificate.ts";

export const PAIR_OPTIONS = {
  cert: { type: "string", describe: "the new node's certificate, if another tool issues them" },
  key: { type: "string", describe: "the private key of that certificate" },
} as const;

export type Joiner = Pick<Member, "name" | "address">;

export interface JoinerCertificate {
  /** The private key and the certificate, in PEM format. */
  readonly tls?: string;
  /** Why there is none, or why the clients of the other members may refuse it. */
  readonly flaw?: string;
}

type SharedHosts = (issuers?: readonly X509Certificate[]) => Promise<readonly string[]>;

const FOREIGN = {
  flaw: "its certificate is from a different CA than the other members', so their TLS clients may refuse it",
};

/** There is no `tls` if the operator has no CA, or only one that the clients of another member's `chain` would refuse. */
export function certificateFor(
  run: Run,
  joiner: Joiner,
  chain: readonly X509Certificate[],
  sharedHosts: SharedHosts,
): Promise<JoinerCertificate> {
  const isNamed = run.args.has("cert") || run.args.has("key");
  return isNamed ? named(run, chain, sharedHosts) : issued(run, joiner, chain, sharedHosts);
}

async function named(
  run: Run,
  [theirs]: readonly X509Certificate[],
  sharedHosts: SharedHosts,
): Promise<JoinerCertificate> {
  const tls = namedPair(run);
  const [own] = certificatesIn(tls);
  if (own !== undefined && isExpired(own))
    throw usageError(
      `--cert: the certificate expired on ${expiryDayOf(own)}, so TLS clients would refuse it: renew it`,
    );
  if (theirs !== undefined && own?.issuer !== theirs.issuer) return { tls, ...FOREIGN };
  const missing = (await sharedHosts()).filter(
    (host) => !(isIP(host) ? own?.checkIP(host) : own?.checkHost(host)),
  );
  const flaw = `its certificate lacks ${missing.join(", ")}, unlike the other members', so their TLS clients may refuse it`;
  return { tls, ...(missing.length > 0 && { flaw }) };
}

async function issued(
  run: Run,
  { name, address }: Joiner,
  chain: readonly X509Certificate[],
  sharedHosts: SharedHosts,
): Promise<JoinerCertificate> {
  const [theirs] = chain;
  const hosts = [certifiedHost(address.host), ...(furtherHostsOf(run) ?? [])];
  const authority = await optionalAuthorityOf(run);
  const isForeign = theirs !== undefined && !authority?.trusted.some((one) => isSignedBy(theirs, one));
  if (authority !== undefined && (!isForeign || run.args.has("ca")))
    return {
      tls: await authority.forNode(
        name,
        [...hosts, ...(await sharedHosts(authority.trusted))],
        keptLifetimeMs(chain),
      ),
      ...(isForeign && FOREIGN),
    };
  const why =
    authority === undefined
      ? "there is no ca.key next to your key file"
      : "the CA next to your key file did not sign the other members' certificates";
  const remedy = `start ${name} without HTTPS, run kvadm cert renew ${name} --ca DIR on the machine with the cluster's CA, and then enable HTTPS`;
  return { flaw: `${name} gets no certificate, because ${why}; for TLS, ${remedy}` };
}

function namedPair({ args }: Run): string {
  const [certPath, keyPath] = [args.optionalPath("cert"), args.optionalPath("key")];
  if (certPath === undefined || keyPath === undefined)
    throw usageError("--cert and --key must be given together");
  const [cert, key] = [readSavedText(certPath).text, readPrivateFile(keyPath)];
  try {
    if (certificatesIn(cert)[0]?.checkPrivateKey(createPrivateKey(key))) return `${key}\n${cert}`;
  } catch {
    // The message below also covers a corrupt file.
  }
  throw usageError(`'${certPath}' and '${keyPath}' are not a certificate and its key in PEM format`);
}
