import { once } from "node:events";
import { existsSync, rmSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { dirname, join } from "node:path";
import { localError, ProgramError } from "../../../core/base/program-error.ts";
import type { Address } from "../../../core/base/seams.ts";
import { formatEndpoint, isLoopback } from "../../../core/base/text/endpoint-text.ts";
import type { Config } from "../../../node/settings/config.ts";
import { hostsIn, OWN_HOST } from "../../../node/settings/etcd-config.ts";
import type { NodePlan } from "../../../node/settings/node-file.ts";
import { formatNodeKeys } from "../../../node/settings/node-keys-text.ts";
import { initDataDirectory } from "../../../node/storage/data-directory.ts";
import { dataDirectoryProblem } from "../../../node/storage/directory/data-directory-problem.ts";
import { SnapshotFileError } from "../../../node/storage/snapshots/snapshot-file.ts";
import { restoredClusterId } from "../../../node/storage/state/initial-state.ts";
import type { AuthStore } from "../../../system/etcd-protocol/auth-store.ts";
import { asOwner } from "../../../system/files/owner.ts";
import { nearestDirectory } from "../../../system/files/whole-file.ts";
import { diskSpace } from "../../../system/io/disk-space.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { SystemRandom } from "../../../system/io/system-random.ts";
import { formatBytes } from "../../monitor/status-table.ts";
import { accessDigest, etcdAccessOf } from "../snapshot/etcd-access.ts";
import type { EtcdFile } from "../snapshot/etcd-file.ts";
import type { LogEntry } from "../snapshot/etcd-log.ts";
import { type EtcdStore, readEtcdStore } from "../snapshot/etcd-store.ts";
import { stateFromEtcd } from "../snapshot/etcd-to-kvd.ts";
import { ScratchFile } from "../snapshot/scratch-file.ts";
import { listeningSockets, type Observed, overlap } from "./etcd-process.ts";
import { type Journal, type Migration, namesIn, type Origin, setAsideWithin, unsafe } from "./machine.ts";
import { databasePath, isStopped, lockDatabase } from "./member-file.ts";
import { endpointOf, type PlannedMember, readNodeFile } from "./plan-file.ts";
import { digestOf } from "./serving.ts";
import { propertiesOf } from "./systemd.ts";
import { type TlsSetup, tlsSetupOf } from "./tls-setup.ts";
import { HOSTS_SETTINGS, isEverywhere } from "./verdicts.ts";

// The steps that turn an etcd member into a kvd node, shared by the migration and its dry run.

/** Required space as a multiple of etcd's database: a fetched copy, a key index, and a data directory twice its size. */
const SPACE_FACTOR = 4;
const INCARNATION_BYTES = 16;
const BACKUP_DIRECTORY = /^\d{6,}-/;

/** A machine that has passed its checks. */
export interface Prepared {
  readonly member: PlannedMember;
  readonly node: NodePlan;
  readonly tls: TlsSetup;
  readonly settings: string;
  readonly settingsBefore: string | null;
  readonly config: Config;
}

/** etcd's data: the database of member `from`, plus the subsequent log entries. */
interface Data {
  readonly from: string;
  readonly file: EtcdFile;
  readonly entries: readonly LogEntry[];
}

/** Runs read-only preflight checks. Rejects with a ProgramError. */
export async function prepare(
  { plan, machine }: Migration,
  member: PlannedMember,
  begun: Journal | undefined,
): Promise<Prepared> {
  const { backupKey } = machine.services;
  const node = readNodeFile(plan, member);
  const directory = machine.dataDirectory();
  if (begun === undefined ? namesIn(directory).length > 0 : await machine.hasAccepted())
    throw unsafe(
      "not_empty",
      `kvd has run on this machine: stop it, and move everything out of '${directory}'`,
    );
  if (machine.services.isConfined && directory !== machine.services.dataDirectory)
    await demandWritable(directory);
  lockDatabase(member)?.[Symbol.dispose]();
  const neededBytes = SPACE_FACTOR * statSync(databasePath(member)).size;
  if (diskSpace(nearestDirectory(directory)).freeBytes < neededBytes) {
    const message = `the migration needs ${formatBytes(neededBytes)} of free space for '${directory}': free up space, or defragment etcd`;
    throw localError("no_space", message);
  }
  const tls = await tlsSetupOf(settingsHere(member), machine.services);
  const isAlone = plan.members.every((one) => one.name === member.name || !sharesLoopback(one, member));
  const settingsBefore = begun === undefined ? machine.settingsText() : begun.settingsBefore;
  // `etcd.plain_http` only allows running without TLS. A member whose etcd uses TLS keeps it.
  const { "etcd.plain_http": _, ...common } = plan.settings;
  const settings = machine.settingsWith(settingsBefore, {
    ...(plan.is_encrypted ? { security: "encrypted", backup_key: backupKey } : { security: "plain" }),
    ...(!isAlone && { "http.listen": "off" }),
    ...common,
    ...tls.settings,
  });
  return { member, node, tls, settings, settingsBefore, config: machine.configOf(settings) };
}

/** A dry run runs outside the unit's sandbox, so it would not notice this. */
async function demandWritable(directory: string): Promise<void> {
  const property = await propertiesOf("kvd.service");
  // ReadWritePaths does not override this.
  if (property("ProtectHome").includes("yes") && /^\/(?:home|root)\//.test(directory))
    throw localError(
      "file",
      `kvd.service cannot access '${directory}': set a data_dir outside /home and /root in kvd.yaml`,
    );
  const listed = (name: string) => property(name).flatMap((paths) => paths.split(" "));
  const writable = [
    ...listed("StateDirectory").map((name) => join("/var/lib", name)),
    ...listed("ReadWritePaths"),
  ];
  if (writable.some((allowed) => join(directory, "/").startsWith(join(allowed.replace(/^[-+]+/, ""), "/"))))
    return;
  const remedy = `run systemctl edit kvd, and add the lines [Service] and ReadWritePaths=${directory}`;
  throw localError("file", `kvd.service is not allowed to write to '${directory}': ${remedy}`);
}

/** Omits the node's own address, so that the etcd listener follows address changes. */
function settingsHere({ settings, endpoint }: PlannedMember): PlannedMember["settings"] {
  const hasIpv6 = Object.values(networkInterfaces()).some((list) =>
    list?.some(({ family }) => family === "IPv6"),
  );
  const { "etcd.advertise": advertised, ...rest } = settings;
  const listener = endpointOf(settings["etcd.listen"] ?? endpoint);
  const host = isEverywhere(listener) ? endpointOf(endpoint).host : listener.host;
  const needed = Object.entries(advertised === formatEndpoint({ ...listener, host }) ? rest : settings);
  const own = endpointOf(endpoint);
  const here = (name: string, value: string): string => {
    if (Object.values(HOSTS_SETTINGS).includes(name) && !isLoopback(own))
      return `${hostsIn(value)?.map((one) => (one === own.host ? OWN_HOST : one))}`;
    return hasIpv6 ? value : value.replace(/^\[::\]:/, "0.0.0.0:");
  };
  return Object.fromEntries(needed.map(([name, value]) => [name, here(name, value)]));
}

/** Members on the same machine cannot share the default HTTP port. */
function sharesLoopback(one: PlannedMember, other: PlannedMember): boolean {
  const hostOf = ({ endpoint }: PlannedMember): string =>
    endpointOf(endpoint).host.replace(/^127\..*/, "127");
  return hostOf(one) === hostOf(other);
}

/** The node's TCP ports, keyed by setting. Disabled ports have no address. */
export function listenersOf({ etcd, http }: Config): readonly (readonly [string, Address | undefined])[] {
  return Object.entries({
    "etcd.listen": etcd?.listen,
    "etcd.metrics_listen": etcd?.metricsListen,
    "http.listen": http?.listen,
  });
}

/** Rejects with a ProgramError unless each of these ports is free, or will be once etcd has stopped. */
export async function demandPorts(
  { member, config }: Prepared,
  running: Observed | undefined,
): Promise<void> {
  // A container's published ports are held by other processes on its behalf.
  const known = running?.process.hasOwnNetwork === false ? running.sockets : undefined;
  const others = listeningSockets("self", "others").filter(
    (one) => known?.some(({ host, port }) => host === one.host && port === one.port) === false,
  );
  for (const [setting, address] of listenersOf(config)) {
    if (address === undefined) continue;
    const meets = (one: Address) => overlap(one, address);
    const isEtcds = !isStopped(member) && (known?.some(meets) ?? setting !== "http.listen");
    const code =
      isEtcds && others.some(meets)
        ? "EADDRINUSE"
        : await bindFailure(isEtcds ? { ...address, port: 0 } : address);
    if (code === undefined) continue;
    const remedy =
      setting === "http.listen" ? "or set another http.listen in kvd.yaml" : "or change etcd's URLs";
    throw localError(
      "port",
      `kvd cannot listen on ${formatEndpoint(address)} for ${setting}: ${code}; free that address, ${remedy}`,
    );
  }
}

/** The system error code, if listening on the address fails. */
async function bindFailure(address: Address): Promise<string | undefined> {
  const server = createServer((socket) => socket.destroy());
  try {
    await once(server.listen(address), "listening");
    await once(server.close(), "close");
    return undefined;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code;
  }
}

/** Writes the node's directory and settings. Rejects with a ProgramError. */
export function createNode(
  migration: Migration,
  prepared: Prepared,
  { from, file, entries }: Data,
): Promise<{ readonly origin: Origin; readonly auth: AuthStore }> {
  const { plan, machine, job } = migration;
  return ScratchFile.during(scratchDirectoryOf(migration), async (scratch) => {
    const store = await readEtcdStore(file, scratch, job, entries);
    store.census.demandFit();
    if (store.keys.revision < plan.etcd_revision)
      throw unsafe(
        "old_file",
        `the newest file (on ${from}) ends at revision ${store.keys.revision}, but etcd had ${plan.etcd_revision} ` +
          "when the plan was made: these are old copies of its directories",
      );
    const { member, settingsBefore } = prepared;
    await machine.record({ plan: plan.cluster_id, member, settingsBefore, stage: "restoring" });
    return { origin: { from, ...(await writeNode(migration, prepared, store)) }, auth: store.auth };
  });
}

export const scratchDirectoryOf = ({ machine }: Migration): string =>
  nearestDirectory(dirname(machine.dataDirectory()));

async function writeNode(
  { machine, say }: Migration,
  prepared: Prepared,
  store: EtcdStore,
): Promise<Omit<Origin, "from">> {
  const { keys, genesis, node } = prepared.node;
  const crypto = new SystemCrypto();
  const directory = machine.dataDirectory();
  const clusterId = restoredClusterId(crypto, prepared.node.clusterId, store);
  const initialState = stateFromEtcd(store, genesis, crypto, keys?.founder?.id);
  // The node must own any newly created parent directories in order to traverse them.
  let topmost = directory;
  while (!existsSync(dirname(topmost))) topmost = dirname(topmost);
  const create = async (path: string): Promise<void> => {
    // These can only be left over from an earlier attempt whose node never started.
    for (const name of namesIn(path)) rmSync(join(path, name), { recursive: true });
    await initDataDirectory(
      path,
      { genesis, node, clusterId, incarnation: new SystemRandom().bytes(INCARNATION_BYTES) },
      crypto,
      { initialState, secrets: keys && formatNodeKeys(keys), tls: prepared.tls.pem },
    ).catch((error: unknown) => Promise.reject(dataDirectoryProblem(error)));
  };
  await asOwner(directory, create, "packaged");
  await machine.handOver(topmost);
  const { copies, pem } = prepared.tls;
  for (const [path, { content }] of copies) await machine.write(path, content);
  const originals = new Map([...copies].map(([path, { original }]) => [path, original]));
  if (originals.size > 0 && !machine.services.follow(originals))
    for (const [path, original] of originals)
      say(`the node gets a copy of '${original}'; whenever that changes, copy it to '${path}'`);
  if (pem !== undefined) {
    say(
      "kubeadm no longer renews the etcd listener's certificate: kvadm cert renew does; to schedule it, see docs/guides/kubeadm.md, Renew certificates",
    );
    say(
      "the etcd Pod no longer exists, so a backup job that uses kubectl exec on it will fail: see docs/guides/kubeadm.md, Update backup jobs",
    );
  }
  await machine.writeSettings(prepared.settings);
  await setAsideBackup(machine.services.backupDirectory);
  return {
    hash: store.hash.toHex(),
    clusterId: clusterId.toHex(),
    revision: store.keys.revision,
    keys: store.census.keys,
    digest: await digestOf(store.keys.current("hashed")),
    access: accessDigest({
      ...etcdAccessOf(store.principals, []),
      keyed: keys?.founder ? [keys.founder.id] : [],
    }),
  };
}

/** An existing backup cannot be reused for a different cluster. The directory itself may be a mounted disk. */
async function setAsideBackup(directory: string): Promise<void> {
  const writable = namesIn(directory).filter((name) => BACKUP_DIRECTORY.test(name));
  if (writable.length > 0) await setAsideWithin(directory, writable);
}

/** Names the corrupt file in the error. */
export async function naming<Value>(file: string, read: () => Promise<Value>): Promise<Value> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof SnapshotFileError)) throw error;
    throw new ProgramError(`${file}: ${error.message}`, {
      reason: "unhealthy",
      code: error.code,
      cause: error,
    });
  }
}
