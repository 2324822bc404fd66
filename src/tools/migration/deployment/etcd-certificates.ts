// etcd's certificates are unused while kvd is serving, so expiry or CA rotation goes unnoticed. The trial etcd cannot
// detect this either, since it has no peers and uses a different address.
import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { refusalOf } from "../../../system/certificates/dry-run.ts";
import { certificatesIn, expiryDayOf, isExpired } from "../../../system/io/certificates.ts";
import type { EtcdFlags } from "./etcd-flags.ts";
import { isKubeadms, renewalOf } from "./kubeadm.ts";
import { readPem } from "./tls-setup.ts";
import { addressOfUrl } from "./verdicts.ts";

const SIDES = [
  { who: "clients", prefix: "", urlsFlag: "advertise-client-urls" },
  { who: "peers", prefix: "peer-", urlsFlag: "initial-advertise-peer-urls" },
] as const;

/** Explains why clients or peers would reject an etcd with these flags, and how to fix it. */
export async function certificateProblems(flags: EtcdFlags, hasPeers: boolean): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const side of SIDES) {
    const path = flags.get(`${side.prefix}cert-file`);
    if (path === undefined || flags.get(side.urlsFlag)?.includes("https:") === false) continue;
    // The file may exist only in etcd's container, since kvd never needed it.
    if (side.who === "peers" && !isKubeadms(path) && !existsSync(path)) continue;
    const flaw = await flawOf(flags, side, hasPeers).catch(({ message }: Error) => message);
    const remedy = isKubeadms(path) ? `run ${renewalOf(path)}` : "issue a new one";
    if (flaw !== undefined) problems.push(`etcd's ${side.who} would refuse '${path}': ${flaw}; ${remedy}`);
  }
  return problems;
}

async function flawOf(
  flags: EtcdFlags,
  { who, prefix, urlsFlag }: (typeof SIDES)[number],
  hasPeers: boolean,
): Promise<string | undefined> {
  const paths = ["cert-file", "key-file", "trusted-ca-file"].map((flag) => flags.get(prefix + flag));
  const [cert = "", key, ca] = await Promise.all(paths.map((path) => path && readPem(path)));
  const [own] = certificatesIn(cert);
  if (own === undefined) return "it has no certificate";
  if (who === "peers" && !hasPeers) return undefined;
  if (isExpired(own)) return `it expired on ${expiryDayOf(own)}`;
  // In other deployments the etcd listener serves this same file, and clients may trust a CA that etcd does not know.
  if (who === "clients" && !isKubeadms(paths[0])) return undefined;
  const host = addressOfUrl(flags.get(urlsFlag)?.split(",")[0] ?? "")?.host;
  if (host !== undefined && !(isIP(host) === 0 ? own.checkHost(host) : own.checkIP(host)))
    return `it is not valid for ${host}`;
  return ca === undefined ? undefined : refusalOf(`${key}\n${cert}`, "server", certificatesIn(ca));
}
