import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import type { GrpcOptions } from "../../../system/etcd-protocol/grpc-client.ts";
import { certificatesIn } from "../../../system/io/certificates.ts";
import { type EtcdAccess, EtcdSource } from "../import/source.ts";
import type { EtcdFlags } from "./etcd-flags.ts";
import { readPem } from "./tls-setup.ts";
import { addressOfUrl, DEFAULT_CLIENT_URL } from "./verdicts.ts";

/** Values specified by the operator. The rest are looked up next to the configuration. */
export type Login = Omit<EtcdAccess, "urls">;

/** Adds the password that some installations store in etcd's environment. */
export function loginOf(given: Login, variables: ReadonlyMap<string, string> = new Map()): Login {
  const root = variables.get("ETCD_ROOT_PASSWORD");
  const [name, password] = variables.get("ETCDCTL_USER")?.split(/:(.*)/s) ?? (root ? ["root", root] : []);
  return { ...given, user: given.user ?? (name && password ? { name, password } : undefined) };
}

/** Creates a client for the member with these flags. Rejects with a ProgramError. */
export async function sourceOf(flags: EtcdFlags, login: Login, options: GrpcOptions): Promise<EtcdSource> {
  const urls = ["advertise-client-urls", "listen-client-urls"]
    .flatMap((name) => flags.get(name)?.toLowerCase().split(",") ?? [])
    .map((url) => url.trim().replace(/\/\/(?:0\.0\.0\.0|\[::\])?:/, "//127.0.0.1:"))
    .filter((url) => addressOfUrl(url) !== undefined);
  const access = { ...login, urls: urls.length > 0 ? urls : [DEFAULT_CLIENT_URL] };
  const own = access.urls.some((url) => url.startsWith("https:")) ? flags.get("cert-file") : undefined;
  // The configuration need not name the CA of the member's own certificate.
  const secure = own && {
    tls: await clientTls(flags, login.tls),
    pinned: certificatesIn(await readPem(own))[0]?.raw,
  };
  return new EtcdSource({ ...access, ...secure }, options);
}

/** Uses kubeadm's health check certificate, falling back to one of the member's. */
async function clientTls(flags: EtcdFlags, given: EtcdAccess["tls"]): Promise<EtcdAccess["tls"]> {
  const [cert, key, authority] = ["cert-file", "key-file", "trusted-ca-file"].map((name) => flags.get(name));
  const ca = given.ca ?? (authority === undefined ? "" : await readPem(authority));
  if (given.cert !== undefined || authority === undefined) return { ...given, ca };
  const beside = (name: string): string => join(dirname(cert ?? authority), `healthcheck-client.${name}`);
  const isSameAuthority = flags.get("peer-trusted-ca-file") === authority;
  const pairs = [
    [beside("crt"), beside("key")],
    [flags.get("client-cert-file"), flags.get("client-key-file")],
    isSameAuthority ? [flags.get("peer-cert-file"), flags.get("peer-key-file")] : [],
    [cert, key],
  ];
  const [ownCert, ownKey] = pairs.find(([path]) => path !== undefined && existsSync(path)) ?? [];
  return ownCert && ownKey ? { ca, cert: await readPem(ownCert), key: await readPem(ownKey) } : { ca };
}
