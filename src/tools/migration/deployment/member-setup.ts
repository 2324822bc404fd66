import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { resolve } from "node:path";
import type { Address } from "../../../core/base/seams.ts";
import { formatEndpoint, isLoopback } from "../../../core/base/text/endpoint-text.ts";
import type { Member } from "../../../system/etcd-protocol/messages.generated.ts";
import type { EtcdFlags } from "./etcd-flags.ts";
import type { PlannedMember } from "./plan-file.ts";
import { addressOfUrl, DEFAULT_CLIENT_URL, type Verdict } from "./verdicts.ts";

/** Debian sets this in the unit rather than in the environment file. */
const DEBIAN_DATA = "/var/lib/etcd/default";

export type EtcdMember = Pick<Member, "name" | "peerURLs" | "clientURLs">;
export type Setup = Pick<PlannedMember, "data_dir" | "wal_dir" | "settings">;

/** The machine setup derived from a member's flags. */
export function setupOf(flags: EtcdFlags, verdicts: readonly Verdict[]): Setup {
  const own = resolve(`${flags.get("name") ?? "default"}.etcd`);
  const wal_dir = flags.get("wal-dir");
  return {
    data_dir: flags.get("data-dir") ?? (existsSync(own) ? own : DEBIAN_DATA),
    ...(wal_dir !== undefined && { wal_dir }),
    settings: Object.assign({}, ...verdicts.map(({ settings }) => settings)),
  };
}

/** The etcd flags for serving and authenticating clients that match the member's settings. */
export function flagsOf({ settings }: PlannedMember): EtcdFlags {
  const scheme = settings["tls.cert"] === undefined ? "http" : "https";
  const flags = {
    "listen-client-urls": settings["etcd.listen"] && `${scheme}://${settings["etcd.listen"]}`,
    "cert-file": settings["tls.cert"],
    "key-file": settings["tls.key"],
    "trusted-ca-file": settings["tls.ca"],
    "client-cert-auth": `${settings["etcd.client_cert"] === "required"}`,
    "client-crl-file": settings["tls.crl"],
    "client-cert-allowed-hostname": settings["tls.allowed_hosts"],
  };
  return new Map(
    Object.entries(flags).flatMap(([flag, value]) => (value === undefined ? [] : [[flag, value]])),
  );
}

/** Infers the flags of `other` from `known` by substituting the name and addresses. */
export function assumedFlags(flags: EtcdFlags, known: EtcdMember, other: EtcdMember): EtcdFlags {
  const [from, to] = [known, other].map(({ peerURLs, clientURLs }) =>
    [peerURLs, clientURLs].map((urls) => addressOfUrl(urls[0] ?? "")),
  );
  const counterpart = <Part extends keyof Address>(part: Part, value: Address[Part]) =>
    to?.[from?.findIndex((address) => address?.[part] === value) ?? -1]?.[part];
  const ownUrl = (url: string): string => {
    const address = addressOfUrl(url);
    if (address === undefined) return url;
    const host = counterpart("host", address.host) ?? (isLoopback(address) ? address.host : "");
    const port = counterpart("port", address.port) ?? address.port;
    return `${url.split(":")[0]}://${formatEndpoint({ host: isIP(host) === 0 ? "0.0.0.0" : host, port })}`;
  };
  const assumed = (name: string, value: string): string => {
    if (name.startsWith("listen-")) return value.split(",").map(ownUrl).join(",");
    return /-(?:file|dir)$/.test(name) ? renamed(value, known.name, other.name) : value;
  };
  const all = new Map([["listen-client-urls", DEFAULT_CLIENT_URL], ...flags]);
  return new Map([...all].map(([name, value]) => [name, assumed(name, value)] as const))
    .set("name", other.name)
    .set("initial-advertise-peer-urls", other.peerURLs.join(","))
    .set("advertise-client-urls", other.clientURLs.join(","));
}

/** Replaces a member's name in a path wherever it appears as a whole word. */
export function renamed(path: string, from: string, to: string): string {
  const escaped = RegExp.escape(from);
  return path.replaceAll(new RegExp(`(?<![A-Za-z0-9])${escaped}(?![A-Za-z0-9])`, "g"), () => to);
}
