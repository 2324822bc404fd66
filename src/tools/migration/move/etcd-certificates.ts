// Nobody uses etcd's certificates while kvd serves, so nobody notices when they expire or their CA is replaced. The
// trial etcd does not show it either: it has no peers, and it runs at another address. So they are checked here.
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

/** Says why clients or peers would refuse an etcd with these flags, and what to do. */
export async function certificateProblems(flags: EtcdFlags, hasPeers: boolean): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const side of SIDES) {
    const path = flags.get(`${side.prefix}cert-file`);
    if (path === undefined || flags.get(side.urlsFlag)?.includes("https:") === false) continue;
    // Only etcd's container may have this file, because kvd has never needed it.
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
