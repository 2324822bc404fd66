import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { basename, dirname, join, resolve } from "node:path";
import { formatEndpoint, isLoopback } from "../../../client/endpoint-text.ts";
import type { Address } from "../../../core/base/seams.ts";
import type { Member } from "../../../front/etcd/protocol/messages.generated.ts";
import {
  defaultDataDirectory,
  type EtcdFlags,
  readEtcdFlags,
  runningEtcds,
  UNIT_FOLDERS,
} from "./etcd-flags.ts";
import { type Move, unsafe } from "./machine.ts";
import type { Plan, PlannedMember } from "./plan-file.ts";
import { addressOfUrl, DEFAULT_CLIENT_URL, type Verdict, verdictsOf } from "./verdicts.ts";

/** Debian's unit names it, so its environment file does not. */
const DEBIAN_DATA = "/var/lib/etcd/default";

export type EtcdMember = Pick<Member, "name" | "peerURLs" | "clientURLs">;
type Search = Pick<Move, "etcdConfig"> & {
  readonly plan: Pick<Plan, "source" | "members" | "ignored_flags">;
};
type Setup = Pick<PlannedMember, "data_dir" | "wal_dir" | "settings">;

/** What a member's flags mean for its machine. */
export function setupOf(flags: EtcdFlags, verdicts: readonly Verdict[]): Setup {
  const own = resolve(defaultDataDirectory(flags));
  const wal_dir = flags.get("wal-dir");
  return {
    data_dir: flags.get("data-dir") ?? (existsSync(own) ? own : DEBIAN_DATA),
    ...(wal_dir !== undefined && { wal_dir }),
    settings: Object.assign({}, ...verdicts.map(({ settings }) => settings)),
  };
}

/** Guesses the flags of `other` from those of `known`: the same, with its own name and addresses. */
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

/** A path in which a member's name, where it stands as a word, is replaced. */
export function renamed(path: string, from: string, to: string): string {
  const escaped = from.replaceAll(/[^\w]/g, "\\$&");
  return path.replaceAll(new RegExp(`(?<![A-Za-z0-9])${escaped}(?![A-Za-z0-9])`, "g"), () => to);
}

/**
 * Replaces what the plan says of a member by this machine's own configuration, which may differ from the one that the plan
 * was made from, or have changed since. `blocking` describes the flags there that kvd cannot carry over. Rejects with a ProgramError.
 */
export async function withOwnFlags(
  move: Search,
  member: PlannedMember,
): Promise<{ readonly member: PlannedMember; readonly blocking: readonly string[] }> {
  const { source, flags } = (await ownConfiguration(move, member)) ?? {};
  if (flags === undefined) return { member, blocking: [] };
  const verdicts = verdictsOf(flags, move.plan.ignored_flags);
  const { wal_dir: _, ...rest } = member;
  return {
    member: { ...rest, ...setupOf(flags, verdicts), is_assumed: false },
    blocking: verdicts.flatMap(({ flag, verdict, note }) =>
      verdict === "blocking" ? `${source}: --${flag}: ${note}` : [],
    ),
  };
}

/** The one that is named, or else the member's: at the plan's path, of its running process, or in its unit. */
async function ownConfiguration(
  { plan, etcdConfig }: Search,
  member: PlannedMember,
): Promise<{ readonly source: string; readonly flags: EtcdFlags } | undefined> {
  const ownerOf = (flags: EtcdFlags): PlannedMember | undefined => {
    const urls = flags.get("initial-advertise-peer-urls")?.split(",") ?? [];
    const all = [member, ...plan.members];
    return (
      all.find((one) => urls.includes(one.peer_url)) ?? all.find((one) => one.etcd_name === flags.get("name"))
    );
  };
  if (etcdConfig !== undefined) {
    const flags = await readEtcdFlags(etcdConfig);
    const owner = ownerOf(flags) ?? member;
    if (owner === member) return { source: etcdConfig, flags };
    throw unsafe(
      "foreign",
      `'${etcdConfig}' is the configuration of ${owner.etcd_name}: name that of ${member.etcd_name}`,
    );
  }
  // A manifest has been moved up, out of the kubelet's sight.
  const paths = plan.source ? [plan.source, join(dirname(plan.source), "..", basename(plan.source))] : [];
  for (const source of paths.filter(existsSync)) {
    const flags = await readEtcdFlags(source);
    const isNameless = !flags.has("name") && !flags.has("initial-advertise-peer-urls");
    if (isNameless || ownerOf(flags) === member) return { source, flags };
  }
  const unit = UNIT_FOLDERS.map((folder) => join(folder, "etcd.service")).find(existsSync) ?? [];
  for (const source of member.is_assumed ? runningEtcds().concat(unit) : []) {
    // These may belong to someone else.
    const flags = await readEtcdFlags(source).catch(() => undefined);
    if (flags?.get("initial-advertise-peer-urls")?.split(",").includes(member.peer_url))
      return { source, flags };
  }
  return undefined;
}
