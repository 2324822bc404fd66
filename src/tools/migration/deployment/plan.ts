import { existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { present } from "../../../core/base/assert.ts";
import type { Job } from "../../../core/base/job.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { formatEndpoint, isLoopback } from "../../../core/base/text/endpoint-text.ts";
import { freeId } from "../../../node/settings/cluster-secrets.ts";
import type { Member } from "../../../system/etcd-protocol/messages.generated.ts";
import { SystemRandom } from "../../../system/io/system-random.ts";
import { receiveEtcdFile } from "../snapshot/etcd-file.ts";
import { readEtcdStore } from "../snapshot/etcd-store.ts";
import { ScratchFile } from "../snapshot/scratch-file.ts";
import type { Configuration } from "./etcd-flags.ts";
import { isObserved, observe, processOfMember, runningEtcds } from "./etcd-process.ts";
import { formatRecord, recordName } from "./etcd-record.ts";
import { KUBEADM_MANIFEST } from "./kubeadm.ts";
import { type Login, loginOf, sourceOf } from "./live-etcd.ts";
import { corruptionProblems, listedIds } from "./member-file.ts";
import { assumedFlags, setupOf } from "./member-setup.ts";
import { confirmed, readSource } from "./own-etcd.ts";
import {
  clusterFiles,
  endpointOf,
  formatPlan,
  PLAN_FILE,
  type PlanBody,
  type PlannedMember,
  peerAddress,
} from "./plan-file.ts";
import { USUAL_UNIT } from "./systemd.ts";
import {
  addressOfUrl,
  type Choices,
  DEFAULT_CLIENT_URL,
  settingsOfVersion,
  type Verdict,
  verdictsOf,
} from "./verdicts.ts";

export interface PlanRequest {
  /** Files or PIDs, at most one per member, with the local one first. Auto-detected if empty. */
  readonly sources: readonly string[];
  readonly login: Login;
  readonly choices: Choices;
  /** kvd's UDP port. Additional members on the same host use consecutive ports. */
  readonly port: number;
  readonly timeoutMs: number;
}

/** An existing etcd deployment, and how it would run on kvd. */
export interface SiteReport {
  readonly configurations: readonly { readonly source: string; readonly verdicts: readonly Verdict[] }[];
  /** Undefined if etcd could not be queried, which is reported as a problem. */
  readonly etcd: LiveEtcd | undefined;
  readonly members: readonly PlannedMember[];
  /** Migration blockers other than flags. */
  readonly problems: readonly (string | ProgramError)[];
  /** The plan directory's files, keyed by name. Undefined if anything blocks the migration. */
  readonly files: ReadonlyMap<string, string> | undefined;
}

interface LiveEtcd {
  readonly version: string;
  /** Sorted by name. */
  readonly members: readonly Member[];
  /** The member that responded. */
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

/** A member's configuration, either specified explicitly or read from its local process. */
interface Judged {
  readonly named: Configuration;
  readonly own: Configuration;
  readonly source: string;
  readonly verdicts: readonly Verdict[];
}

/** Inspects the configurations and the running etcd without modifying them. Rejects with a ProgramError. */
export async function planMigration(request: PlanRequest, job: Job): Promise<SiteReport> {
  const judge = (named: Configuration, own = named): Judged => ({
    named,
    own,
    source: own.source,
    verdicts: verdictsOf(own, request.choices),
  });
  const sources = request.sources.length > 0 ? request.sources : await usualSources();
  let configurations = (await Promise.all(sources.map(readSource))).map((named) => judge(named));
  const unclear = () =>
    configurations.flatMap(({ named, own }) =>
      own.unclear.map(
        (line) =>
          `blocking: ${line}${isObserved(named) ? "" : "; omit the file so that kvd reads the running etcd"}`,
      ),
    );
  const blocked = (problems: SiteReport["problems"], etcd?: LiveEtcd): SiteReport => ({
    configurations,
    etcd,
    members: [],
    problems,
    files: undefined,
  });
  if (unclear().length > 0) return blocked(unclear());
  // Report the flags even if etcd is unreachable.
  const etcd = await askEtcd(present(configurations[0], "there is a source").own, request, job).catch(
    (error: unknown) => (error instanceof ProgramError ? error : Promise.reject(error)),
  );
  if (etcd instanceof ProgramError) return blocked([etcd]);
  const owners = ownersOf(
    configurations.map(({ named }) => named),
    etcd,
  );
  configurations = await Promise.all(
    configurations.map(async ({ named, verdicts }, index) => {
      const id = idText(owners[index]?.ID ?? 0n);
      const running = isObserved(named) ? undefined : processOfMember(id, setupOf(named.flags, verdicts));
      return judge(named, running && confirmed(await observe(`${running.identity.pid}`), named));
    }),
  );
  const doubles = doubleProblems(sources, owners);
  const problems = [...unclear(), ...doubles, ...etcd.problems, ...memberProblems(etcd.members)];
  if (problems.length > 0) return blocked(problems, etcd);
  const members = plannedMembers(configurations, owners, etcd, request);
  const isOpen = !etcd.isAuthOn && members.some(({ settings }) => settings["tls.ca"] === undefined);
  const isLocal = members.every(
    ({ peer_url, settings }) =>
      isLoopback(peerAddress(peer_url)) &&
      isLoopback(endpointOf(settings["etcd.listen"] ?? "127.0.0.1:1")) &&
      settings["tls.cert"] === undefined,
  );
  if (isOpen && !isLocal)
    problems.push(
      "etcd accepts unauthenticated clients, which kvd does only on loopback and without TLS: " +
        "require client certificates, or add the user root and users for the clients, and run etcdctl auth enable",
    );
  const isBlocked = configurations.some(({ verdicts }) =>
    verdicts.some(({ verdict }) => verdict === "blocking"),
  );
  if (isBlocked || problems.length > 0) return { ...blocked(problems, etcd), members };
  const known = {
    ...(await placeOf(present(configurations[0], "there is a source"))),
    ignored_flags: [...request.choices.ignored_flags],
    settings: { ...settingsOfVersion(etcd.version), ...request.choices.settings },
    members,
    is_encrypted: !isOpen,
  };
  const records = configurations.flatMap(({ own }, index) => {
    const member = members.find(({ peer_url }) => peer_url === owners[index]?.peerURLs[0]);
    return member !== undefined && isObserved(own)
      ? [[recordName(member), formatRecord(own, [])] as const]
      : [];
  });
  return { configurations, etcd, members, problems, files: new Map([...filesOf(known, etcd), ...records]) };
}

/** The local members of a single cluster. If there are several clusters, kubeadm's manifest selects one. */
async function usualSources(): Promise<readonly string[]> {
  const all = runningEtcds();
  const here = all.some(({ hasOwnNetwork }) => !hasOwnNetwork)
    ? all.filter(({ hasOwnNetwork }) => !hasOwnNetwork)
    : all;
  const pids = here.map(({ identity }) => `${identity.pid}`);
  const countOf = (id: "cluster" | "member") => new Set(here.map((one) => one[id])).size;
  // Two clusters may have the same ids.
  if (countOf("cluster") === 1 && countOf("member") === here.length) return pids;
  if (existsSync(KUBEADM_MANIFEST)) return [KUBEADM_MANIFEST];
  if (pids.length === 0)
    throw usageError("etcd is not running here: run this as root on a member's machine, while etcd runs");
  const lines = (await Promise.all(pids.map(observe))).map(
    ({ source, flags }) =>
      `  ${source}: ${flags.get("data-dir")} at ${flags.get("listen-client-urls") ?? DEFAULT_CLIENT_URL}`,
  );
  throw usageError(
    ["several etcd clusters are running here: specify one by its process id", ...lines].join("\n"),
  );
}

/** The likely configuration path on the other machines. */
async function placeOf({ named, own }: Judged): Promise<Pick<PlanBody, "source" | "unit">> {
  const manifest = existsSync(KUBEADM_MANIFEST)
    ? await readSource(KUBEADM_MANIFEST).catch(() => undefined)
    : undefined;
  const isPod = manifest !== undefined && manifest.flags.get("data-dir") === own.flags.get("data-dir");
  const file = isObserved(named) ? own.flags.get("config-file") : named.source;
  const source = isPod ? KUBEADM_MANIFEST : file;
  const { unit = USUAL_UNIT } = own;
  return {
    ...(source !== undefined && existsSync(source) && { source: resolve(source) }),
    ...(unit !== USUAL_UNIT && { unit }),
  };
}

/** The trial reads a snapshot as the migration will read the real file, so it fails for the same reasons. */
async function askEtcd(own: Configuration, { login, timeoutMs }: PlanRequest, job: Job): Promise<LiveEtcd> {
  using source = await sourceOf(own.flags, loginOf(login, isObserved(own) ? own.variables : undefined), {
    timeoutMs,
    signal: job.signal,
  });
  const cluster = await source.cluster();
  const file = await receiveEtcdFile(source.snapshot(job), tmpdir());
  const ids = listedIds(file);
  const problems = [...corruptionProblems(file)];
  const store = await ScratchFile.during(tmpdir(), (scratch) => readEtcdStore(file, scratch, job)).finally(
    () => file.close(),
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
}

function doubleProblems(sources: readonly string[], owners: readonly Member[]): readonly string[] {
  return owners.flatMap((owner, index) => {
    const first = owners.indexOf(owner);
    return first === index
      ? []
      : `blocking: ${sources[first]} and ${sources[index]} have the same member id: specify only one`;
  });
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

/** Matches each configuration to its member. */
function ownersOf(
  configurations: readonly Configuration[],
  { members, askedId }: LiveEtcd,
): readonly Member[] {
  return configurations.map((one, index) => {
    const urls = one.flags.get("initial-advertise-peer-urls")?.split(",") ?? [];
    const owner = isObserved(one)
      ? members.find(({ ID }) => idText(ID) === one.process.member)
      : (members.find(({ peerURLs }) => peerURLs.some((url) => urls.includes(url))) ??
        members.find(({ name, ID }) => (index === 0 ? ID === askedId : name === one.flags.get("name"))));
    if (owner !== undefined) return owner;
    const message = `'${one.source}' does not belong to any member of the etcd cluster in '${configurations[0]?.source}': specify only one cluster's configurations`;
    throw new ProgramError(message, { reason: "usage", code: "foreign" });
  });
}

function plannedMembers(
  configurations: readonly Judged[],
  owners: readonly Member[],
  { members }: LiveEtcd,
  { choices, port }: PlanRequest,
): PlannedMember[] {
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
    const own = configurations[owners.indexOf(member)]?.own;
    const flags = own?.flags ?? assumedFlags(first.own.flags, known, member);
    const [host = "", name = ""] = [hosts[index], names[index]];
    const before = hosts.slice(0, index).filter((one) => one === host).length;
    return {
      name: names.indexOf(name) === index ? name : `${name}-${index + 1}`,
      etcd_name: member.name,
      peer_url: member.peerURLs[0] ?? "",
      endpoint: formatEndpoint({ host, port: port + before }),
      is_assumed: own === undefined,
      ...setupOf(flags, verdictsOf({ flags, remarks: [] }, choices)),
    };
  });
}

function filesOf(
  known: Pick<PlanBody, "source" | "unit" | "ignored_flags" | "settings" | "members" | "is_encrypted">,
  etcd: LiveEtcd,
): ReadonlyMap<string, string> {
  const { clusterId, files } = clusterFiles(
    known.members,
    known.is_encrypted ? freeId(etcd.users) : undefined,
  );
  const ids = etcd.members.map(({ ID }) => idText(ID));
  const former = etcd.listedIds.filter((id) => !ids.includes(id));
  const plan = formatPlan({
    cluster_id: clusterId.toHex(),
    secret: new SystemRandom().bytes(32).toHex(),
    etcd_member_ids: ids,
    ...(former.length > 0 && { etcd_former_ids: former }),
    etcd_revision: etcd.revision,
    ...known,
  });
  return new Map([...files, [PLAN_FILE, plan]]);
}
