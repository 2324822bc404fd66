import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { basename, dirname, join, resolve } from "node:path";
import { EXIT_CODES } from "../../base/exit-codes.ts";
import { ProgramError } from "../../base/program-error.ts";
import type { Address } from "../../base/seams.ts";
import { isLoopback } from "../../client/calls/links.ts";
import { formatEndpoint } from "../../client/endpoint-text.ts";
import type { Member } from "../../etcd/protocol/messages.generated.ts";
import { type EtcdFlags, readEtcdFlags } from "./etcd-flags.ts";
import type { Plan, PlannedMember } from "./plan-file.ts";
import { addressOfUrl, DEFAULT_CLIENT_URL, type Verdict, verdictsOf } from "./verdicts.ts";

/** Debian's unit names it, so its environment file does not. */
const DEBIAN_DATA = "/var/lib/etcd/default";

export type EtcdMember = Pick<Member, "name" | "peerURLs" | "clientURLs">;
type Setup = Pick<PlannedMember, "data_dir" | "wal_dir" | "settings">;

/** What a member's flags mean for its machine. */
export function setupOf(flags: EtcdFlags, verdicts: readonly Verdict[]): Setup {
  const own = resolve(`${flags.get("name") ?? "default"}.etcd`);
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
 * Replaces what the plan has assumed of a member by this machine's own configuration: the one that is `named`, or else
 * the one at the plan's path. Rejects with a ProgramError if a flag there is blocking.
 */
export async function withOwnFlags(
  plan: Plan,
  member: PlannedMember,
  named: string | undefined,
): Promise<PlannedMember> {
  const { source = "" } = plan;
  // A manifest has been moved up, out of the kubelet's sight.
  const usual =
    member.is_assumed && source !== "" ? [source, join(dirname(source), "..", basename(source))] : [];
  const path = named ?? usual.find(existsSync);
  if (path === undefined) return member;
  const flags = await readEtcdFlags(path);
  if (named === undefined && (flags.get("name") ?? member.etcd_name) !== member.etcd_name) return member;
  const verdicts = verdictsOf(flags, plan.ignored_flags);
  const lines = verdicts.flatMap(({ flag, verdict, note }) =>
    verdict === "blocking" ? `${path}: --${flag}: ${note}` : [],
  );
  if (lines.length > 0) {
    const advice = "nothing was changed; mend that, or name a copy without it with --etcd-config";
    throw new ProgramError([...lines, advice].join("\n"), { exitCode: EXIT_CODES.refused, code: "blocked" });
  }
  const { wal_dir: _, ...rest } = member;
  return { ...rest, ...setupOf(flags, verdicts), is_assumed: false };
}
