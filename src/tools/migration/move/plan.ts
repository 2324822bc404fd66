import { existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { formatEndpoint, isLoopback } from "../../../client/endpoint-text.ts";
import { present } from "../../../core/base/assert.ts";
import { toHex } from "../../../core/base/bytes.ts";
import type { Job } from "../../../core/base/job.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import type { Member } from "../../../front/etcd/protocol/messages.generated.ts";
import { planCluster } from "../../../node/settings/cluster-file.ts";
import { freeId, newClusterSecrets, nodeFileName } from "../../../node/settings/cluster-secrets.ts";
import { formatNodeFile } from "../../../node/settings/node-file.ts";
import { certificatesIn } from "../../../system/io/certificates.ts";
import { newToken } from "../../../system/io/principal-token.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { SystemRandom } from "../../../system/io/system-random.ts";
import { type EtcdAccess, EtcdSource } from "../import/source.ts";
import { receiveEtcdFile } from "../snapshot/etcd-file.ts";
import { readEtcdStore } from "../snapshot/etcd-store.ts";
import { ScratchFile } from "../snapshot/scratch-file.ts";
import { type EtcdFlags, readEtcdFlags, runningEtcds } from "./etcd-flags.ts";
import { listedIds } from "./member-file.ts";
import { assumedFlags, setupOf } from "./member-setup.ts";
import {
  endpointOf,
  formatPlan,
  PLAN_FILE,
  type PlanBody,
  type PlannedMember,
  peerAddress,
} from "./plan-file.ts";
import { readPem } from "./tls-setup.ts";
import { addressOfUrl, DEFAULT_CLIENT_URL, settingsOfVersion, type Verdict, verdictsOf } from "./verdicts.ts";

const KUBEADM_MANIFEST = "/etc/kubernetes/manifests/etcd.yaml";

export interface PlanRequest {
  /** Files or process ids, at most one for each member. The first is this machine's. Empty: look for them. */
  readonly sources: readonly string[];
  /** What is missing here is looked for beside the configuration. */
  readonly login: Omit<EtcdAccess, "urls">;
  readonly ignored: readonly string[];
  /** kvd's UDP port. Further members on one host get the next ones. */
  readonly port: number;
  readonly timeoutMs: number;
}

/** What a site has, and how it would run on kvd. */
export interface SiteReport {
  readonly configurations: readonly { readonly source: string; readonly verdicts: readonly Verdict[] }[];
  /** Undefined if etcd could not be asked, which is then a problem. */
  readonly etcd: LiveEtcd | undefined;
  readonly members: readonly PlannedMember[];
  /** What blocks the move, besides flags. */
  readonly problems: readonly (string | ProgramError)[];
  /** The plan's directory, by name. Undefined if anything blocks the move. */
  readonly files: ReadonlyMap<string, string> | undefined;
}

interface LiveEtcd {
  readonly version: string;
  /** Ascending by name. */
  readonly members: readonly Member[];
  /** The member that has answered. */
  readonly askedId: bigint;
  readonly revision: number;
  readonly keys: number;
  readonly leases: number;
  readonly users: readonly string[];
  readonly isAuthOn: boolean;
  readonly bytes: number;
  readonly listedIds: readonly string[];
  readonly problems: readonly string[];
}

interface Configuration {
  readonly source: string;
  readonly flags: EtcdFlags;
  readonly verdicts: readonly Verdict[];
}

/** Reads the configurations and the running etcd, and changes nothing. Rejects with a ProgramError. */
export async function planMove(request: PlanRequest, job: Job): Promise<SiteReport> {
  const configurations: Configuration[] = [];
  for (const source of request.sources.length > 0 ? request.sources : usualSources()) {
    const flags = await readEtcdFlags(source);
    configurations.push({ source, flags, verdicts: verdictsOf(flags, request.ignored) });
  }
  const first = present(configurations[0], "there is a source");
  const isBlocked = configurations.some(({ verdicts }) =>
    verdicts.some(({ verdict }) => verdict === "blocking"),
  );
  let etcd: LiveEtcd;
  try {
    etcd = await askEtcd(first.flags, request, job);
  } catch (error) {
    // The flags are worth knowing even then.
    if (!(error instanceof ProgramError)) throw error;
    return { configurations, etcd: undefined, members: [], problems: [error], files: undefined };
  }
  const problems = [...etcd.problems, ...memberProblems(etcd.members)];
  if (problems.length > 0) return { configurations, etcd, members: [], problems, files: undefined };
  const members = plannedMembers(configurations, etcd, request);
  const isOpen = !etcd.isAuthOn && members.some(({ settings }) => settings["tls.ca"] === undefined);
  const isLocal = members.every(
    ({ peer_url, settings }) => isLoopback(peerAddress(peer_url)) && settings["tls.cert"] === undefined,
  );
  if (isOpen && !isLocal)
    problems.push(
      "etcd lets in everyone, which kvd does only on one machine without TLS: run etcdctl auth enable, or demand client certificates",
    );
  const source = existsSync(first.source) ? { source: resolve(first.source) } : {};
  const known = { ...source, ignored_flags: [...request.ignored], members, is_encrypted: !isOpen };
  const files = isBlocked || problems.length > 0 ? undefined : filesOf(known, etcd);
  return { configurations, etcd, members, problems, files };
}

function usualSources(): readonly string[] {
  const sources = existsSync(KUBEADM_MANIFEST) ? [KUBEADM_MANIFEST] : runningEtcds();
  if (sources.length > 0) return sources;
  throw usageError(
    `no etcd runs here, and there is no ${KUBEADM_MANIFEST}: run this on a member's machine while etcd runs`,
  );
}

/** The trial reads a snapshot as the move will read the real file, so it meets the same refusals. */
async function askEtcd(flags: EtcdFlags, { login, timeoutMs }: PlanRequest, job: Job): Promise<LiveEtcd> {
  const urls = ["advertise-client-urls", "listen-client-urls"]
    .flatMap((name) => flags.get(name)?.split(",") ?? [])
    .map((url) => url.trim().replace(/\/\/(?:0\.0\.0\.0|\[::\]):/, "//localhost:"))
    .filter((url) => addressOfUrl(url) !== undefined);
  const access = { ...login, urls: urls.length > 0 ? urls : [DEFAULT_CLIENT_URL] };
  const own = access.urls.some((url) => url.startsWith("https:")) ? flags.get("cert-file") : undefined;
  // The configuration need not name the authority of the member's own certificate.
  const secure = own && {
    tls: await clientTls(flags, login.tls),
    pinned: certificatesIn(await readPem(own))[0]?.raw,
  };
  const source = new EtcdSource({ ...access, ...secure }, { timeoutMs, signal: job.signal });
  try {
    const cluster = await source.cluster();
    const file = await receiveEtcdFile(source.snapshot(job), tmpdir());
    const ids = listedIds(file);
    const store = await ScratchFile.during(tmpdir(), (scratch) => readEtcdStore(file, scratch, job)).finally(
      () => file.close(),
    );
    const problems = cluster.corruptIds.map(
      (id) =>
        `etcd has the alarm CORRUPT for the member ${idText(id)}: replace that member, and run etcdctl alarm disarm`,
    );
    try {
      store.census.demandFit();
    } catch (error) {
      if (!(error instanceof ProgramError)) throw error;
      problems.push(...error.message.split("\n"));
    }
    return {
      ...cluster,
      members: cluster.members.toSorted((left, right) => left.name.localeCompare(right.name)),
      revision: store.keys.revision,
      keys: store.census.keys,
      leases: store.leases.size,
      users: store.auth.users.map(({ name }) => name),
      isAuthOn: store.auth.isEnabled,
      bytes: file.bytes,
      listedIds: ids,
      problems,
    };
  } finally {
    source.close();
  }
}

/** Presents kubeadm's certificate for health checks, or else one of the member's. */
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

function memberProblems(members: readonly Member[]): readonly string[] {
  return members.flatMap(({ ID, name, isLearner, peerURLs }) => {
    const remedy = `etcdctl member remove ${idText(ID)}`;
    if (name === "") return `the member at ${peerURLs} has never started: start it, or run ${remedy}`;
    if (isLearner) return `${name} is a learner: promote it, or run ${remedy}`;
    return addressOfUrl(peerURLs[0] ?? "")
      ? []
      : `${name} has no peer URL with a port: run etcdctl member update`;
  });
}

const idText = (id: bigint): string => BigInt.asUintN(64, id).toString(16);

function plannedMembers(
  configurations: readonly Configuration[],
  { members, askedId }: LiveEtcd,
  { ignored, port }: PlanRequest,
): PlannedMember[] {
  const owners = configurations.map(({ source, flags }, index) => {
    const urls = flags.get("initial-advertise-peer-urls")?.split(",") ?? [];
    const owner =
      members.find(({ peerURLs }) => peerURLs.some((url) => urls.includes(url))) ??
      members.find(({ name, ID }) => (index === 0 ? ID === askedId : name === flags.get("name")));
    if (owner !== undefined) return owner;
    const message = `'${source}' is of no member of the etcd in '${configurations[0]?.source}': name only one cluster's configurations`;
    throw new ProgramError(message, { reason: "usage", code: "foreign" });
  });
  const [first, known] = [
    present(configurations[0], "there is a source"),
    present(owners[0], "it has a member"),
  ];
  const hosts = members.map(({ peerURLs }) => peerAddress(peerURLs[0] ?? "").host);
  const names = members.map(({ name }) =>
    name
      .replaceAll(/[^A-Za-z0-9.-]/g, "-")
      .replace(/^(?![A-Za-z])/, "n")
      .slice(0, 60),
  );
  return members.map((member, index) => {
    const own = configurations[owners.indexOf(member)];
    const flags = own?.flags ?? assumedFlags(first.flags, known, member);
    const [host = "", name = ""] = [hosts[index], names[index]];
    const before = hosts.slice(0, index).filter((one) => one === host).length;
    return {
      name: names.indexOf(name) === index ? name : `${name}-${index + 1}`,
      etcd_name: member.name,
      peer_url: member.peerURLs[0] ?? "",
      endpoint: formatEndpoint({ host, port: port + before }),
      is_assumed: own === undefined,
      ...setupOf(flags, verdictsOf(flags, ignored)),
    };
  });
}

function filesOf(
  known: Pick<PlanBody, "source" | "ignored_flags" | "members" | "is_encrypted">,
  etcd: LiveEtcd,
): ReadonlyMap<string, string> {
  const [crypto, random] = [new SystemCrypto(), new SystemRandom()];
  const members = known.members.map(({ name, endpoint }) => ({ name, ...endpointOf(endpoint) }));
  const plain = () => {
    const { clusterId, genesis } = planCluster(members, random.bytes(32), crypto);
    const fileOf = ({ id }: (typeof genesis.members)[number]) =>
      formatNodeFile({ clusterId, genesis, node: id }, crypto);
    return {
      clusterId,
      files: new Map(genesis.members.map((member) => [nodeFileName(member), fileOf(member)])),
    };
  };
  const { clusterId, files } = known.is_encrypted
    ? newClusterSecrets(members, { crypto, random, founder: newToken(freeId(etcd.users)) })
    : plain();
  const ids = etcd.members.map(({ ID }) => idText(ID));
  const former = etcd.listedIds.filter((id) => !ids.includes(id));
  const plan = formatPlan({
    cluster_id: toHex(clusterId),
    secret: toHex(random.bytes(32)),
    etcd_member_ids: ids,
    ...(former.length > 0 && { etcd_former_ids: former }),
    etcd_revision: etcd.revision,
    settings: settingsOfVersion(etcd.version),
    ...known,
  });
  return new Map([...files, [PLAN_FILE, plan]]);
}
