import { ROOT_GROUP } from "../../core/base/ids.ts";
import type { MetricEntry, Metrics } from "../../core/base/metrics.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Address, Fatal, Random } from "../../core/base/seams.ts";
import { formatEndpoint, isLoopback } from "../../core/base/text/endpoint-text.ts";
import { VERSION } from "../../core/base/version.ts";
import type { Member } from "../../core/paxos/membership/membership.ts";
import { memberOf } from "../../core/paxos/membership/membership-step.ts";
import { Endpoint } from "../../core/transport/endpoint.ts";
import { watchDiskReads } from "../../system/io/disk-reads.ts";
import { diskGauge, diskIdMetrics } from "../../system/io/disk-space.ts";
import { openSdNotify } from "../../system/io/kernel/sd-notify.ts";
import { requireEngine } from "../../system/io/lmdb-engine.ts";
import { LoopDelays } from "../../system/io/loop-delays.ts";
import { heapBytesMax } from "../../system/io/memory-usage.ts";
import { formatToken, newToken, verifierOf } from "../../system/io/principal-token.ts";
import { SystemClock } from "../../system/io/system-clock.ts";
import { SystemCrypto } from "../../system/io/system-crypto.ts";
import { systemLookup } from "../../system/io/system-lookup.ts";
import { SystemRandom } from "../../system/io/system-random.ts";
import { SystemTimers } from "../../system/io/system-timers.ts";
import {
  BindError,
  EVERYWHERE,
  openUdpNetwork,
  probeUdp,
  type UdpNetwork,
} from "../../system/io/udp-network.ts";
import { fragmentedPackets, unfragmentedBytes } from "../../system/io/unfragmented-bytes.ts";
import { withoutLocalhost } from "../../system/text/listen-address.ts";
import type { Log } from "../runtime/base/log.ts";
import type { NodeDeps } from "../runtime/base/node-deps.ts";
import type { LocalPrincipal } from "../runtime/base/node-keys.ts";
import { type MovedMember, ownMember, placeOf } from "../runtime/base/roster.ts";
import { KvdNode } from "../runtime/node.ts";
import { RESULTS_BYTES_MAX } from "../runtime/requests/result-budget.ts";
import type { Config } from "../settings/config.ts";
import { writeContact } from "../settings/contact.ts";
import { keysOf, refuseLostKeys } from "../settings/directory-security.ts";
import { etcdOf, etcdUrlOf, withOwnHost } from "../settings/etcd-config.ts";
import { httpOf } from "../settings/http-config.ts";
import { parseMoved } from "../settings/moved-text.ts";
import { tlsOf } from "../settings/tls-config.ts";
import { openDataDirectory } from "../storage/data-directory.ts";
import type { StorageDeps } from "../storage/deps.ts";
import { dataDirectoryProblem } from "../storage/directory/data-directory-problem.ts";
import { openMarks } from "../storage/directory/directory-contents.ts";
import { SYSTEM_FILES } from "../storage/directory/files.ts";
import { readMovedMembers } from "../storage/directory/text-files.ts";
import { oldestReaderOf } from "../storage/format/schema.ts";
import { COMMIT_FAILED } from "../storage/lmdb/failed-commits.ts";
import type { Storage } from "../storage/storage.ts";
import { backupKeyRevoker, provideBackupKey } from "./backup-key.ts";
import { keepingBallast, releaseBallast } from "./ballast.ts";
import { findPageDamage } from "./census-thread.ts";
import { DirectorySize, directoryBytes } from "./directory-size.ts";
import type { GatewayProcessSetup } from "./gateway-messages.ts";
import { GatewaySupervisor, NO_LISTENERS } from "./gateway-supervisor.ts";
import { keyLogger } from "./key-log.ts";
import { machineMetrics, processorMs } from "./machine-metrics.ts";
import { holdYoungGeneration, warnOfMemoryLimit } from "./memory.ts";
import { NodeCertificates } from "./node-certificates.ts";
import {
  type Diagnostics,
  type Exit,
  endOnBugs,
  failStop,
  finish,
  logFatal,
  openDiagnostics,
  quarantining,
  retirement,
  type Surroundings,
} from "./node-exit.ts";
import { ignoreRotation, stopSignal } from "./node-signals.ts";
import { OwnFiles } from "./own-files.ts";
import { principalsFile } from "./principals-file.ts";
import { processReporter } from "./process-report.ts";
import { ServiceReport } from "./service-report.ts";
import { listenerPorts, sharedSettings } from "./shared-settings.ts";
import { openStateThread } from "./state-thread.ts";
import { userSealFile } from "./user-seal-file.ts";
import { tuneV8 } from "./v8-tuning.ts";

/** Local knowledge about the network path to an address. */
const PATHS: Pick<NodeDeps, "isSameHost" | "unfragmentedBytes"> = {
  isSameHost: isLoopback,
  unfragmentedBytes,
};

function transportOf({ keyLog, datagramBytesMax }: Config, log: Log): NodeDeps["openTransport"] {
  const system = { probe: probeUdp, fragmentedPackets, onSecret: secretLogger(keyLog, log) };
  return (options, deps) => new Endpoint({ ...options, datagramBytesMax }, { ...deps, ...system });
}

const OF_PROCESS = { version: VERSION, resultsBytesMax: Math.min(RESULTS_BYTES_MAX, heapBytesMax() / 2) };

/** Assembles a node and runs it until a signal ends the process. Rejects with a ProgramError if it cannot start. */
export async function runNode(
  config: Config,
  terminal: Surroundings,
  exit: Exit,
  ofStart: () => Iterable<MetricEntry>,
): Promise<never> {
  requireEngine();
  const clock = new SystemClock();
  const timers = new SystemTimers();
  const loop = new LoopDelays(timers, clock);
  const diagnostics = openDiagnostics(terminal, config, { clock, timers });
  const { log, records } = diagnostics;
  const fatal = failStop(diagnostics);
  const hangups = ignoreRotation(log);
  logWarnings(log);
  const [random, crypto] = [new SystemRandom(), new SystemCrypto()];
  endOnBugs(records, fatal);
  const report = serviceReport(terminal, { clock, timers, diskTimeoutMs: config.diskTimeoutMs });
  const keys = keysOf(config);
  const { http, etcd } = listenersOf(config, keys !== undefined);
  const certificates = new NodeCertificates(config, log);
  holdYoungGeneration();
  const ownFiles = new OwnFiles(config.data_dir, keys);
  const storage = await openDirectory(config, { timers, crypto, fatal, ownFiles }, diagnostics, exit);
  certificates.remember();
  warnOfDamage(log, storage);
  warnOfMemoryLimit(log);
  const moved = parseMoved(readMovedMembers(config.data_dir));
  const member = memberNow(storage, moved);
  const network = await bind(config, { storage, member, keys, log });
  const leaveContact = contactWriter(config.data_dir, member, { storage, network, log });
  const localPrincipal = newLocalPrincipal(random);
  const ofNode = { node: member.name, address: reachable(network.local), dataDirectory: config.data_dir };
  const gateway = await openGateway(
    { ...ofNode, http, etcd: etcd && withOwnHost(etcd, member.address), key: keys && localPrincipal.key },
    { storage, network, log },
  );
  const machine = machineMetrics(network, loop);
  const metrics = () =>
    new Map([...machine(), ...ofStart(), ...listenerPorts(etcd, http), ...(gateway?.metrics ?? [])]);
  const settings = sharedSettings(config, { keys, http });
  const node = new KvdNode(
    { ...config, ...OF_PROCESS, moved, settings, doorUrl: etcd && etcdUrlOf(etcd, member.address) },
    {
      storage,
      ...directoryFiles(config.data_dir, ownFiles, { keys, log }),
      network,
      gatewayStream: gateway?.stream,
      onNews: () => onNews(),
      lookup: systemLookup(network.families),
      openTransport: transportOf(config, log),
      clock,
      timers: loop,
      random,
      crypto,
      ...records.open(storage.identity, { clock, crypto, log }),
      ...PATHS,
      ...gauges(config.data_dir, metrics, log),
      certificates,
      keys,
      localPrincipal,
      listeners: () => gateway?.listeners ?? NO_LISTENERS,
      retire: retirement(diagnostics, config.data_dir, exit),
      quarantine: quarantining(diagnostics, config.data_dir),
    },
  );
  const onNews = newsHandler(node, gateway, leaveContact);
  leaveContact(node.membersToSave);
  // Install the handlers before announcing the start.
  const stop = Promise.race([stopSignal(), hangups]);
  tuneV8();
  node.start();
  gateway?.attach({ node, reportProcess: processReporter(loop.histogram) });
  report?.listening(() => node.status());
  tellStart(log, ownMember(storage.identity), network.local);
  if (keys !== undefined) void provideBackupKey(config, storage.identity, { node, log });
  log("info", "stopping", { signal: await stop });
  report?.stopping();
  await gateway?.close();
  await node.stop();
  return finish(diagnostics);
}

/** A listener that cannot work without TLS waits for a missing certificate, which only a running node can be issued. */
function listenersOf(config: Config, hasKeys: boolean): Pick<GatewayProcessSetup, "http" | "etcd"> {
  const { http, etcd } = config;
  const tls = (isNeeded: boolean) => tlsOf(config, hasKeys && isNeeded);
  return {
    http: http && httpOf(http, hasKeys, tls(http.tls === undefined)),
    etcd: etcd && etcdOf(etcd, hasKeys, tls(!isLoopback(etcd.listen) || etcd.clientCert !== "optional")),
  };
}

function directoryFiles(
  directory: string,
  ownFiles: OwnFiles,
  { keys, log }: Pick<NodeDeps, "keys" | "log">,
): Pick<NodeDeps, "marks" | "ownFiles" | "saveKeys" | "principalsFile" | "userSeal"> {
  return {
    marks: openMarks(directory),
    ownFiles,
    saveKeys: (changed) => ownFiles.saveKeys(changed),
    userSeal: keys === undefined ? userSealFile(directory) : undefined,
    principalsFile: keys && principalsFile(directory, log),
  };
}

function newsHandler(
  node: KvdNode,
  gateway: GatewaySupervisor | undefined,
  leaveContact: ReturnType<typeof contactWriter>,
): () => void {
  const revokeBackupKeys = backupKeyRevoker(node);
  return () => {
    gateway?.tellNews();
    leaveContact(node.membersToSave);
    void revokeBackupKeys();
  };
}

function serviceReport(
  { environment }: Surroundings,
  deps: Omit<ConstructorParameters<typeof ServiceReport>[0], "manager">,
): ServiceReport | undefined {
  const manager = openSdNotify(environment, process.pid);
  return manager && new ServiceReport({ ...deps, manager });
}

/** The disk and machine metrics that the node polls from files. If a read fails, the node uses the previous value. */
function gauges(
  directory: string,
  machine: () => Metrics,
  log: Log,
): Pick<NodeDeps, "disk" | "machine" | "directorySize" | "processorMs"> {
  const disk = keepingBallast(directory, diskGauge(directory));
  const ids = diskIdMetrics(directory);
  const directorySize = new DirectorySize(
    () => directoryBytes(directory),
    new SystemClock(),
    new SystemTimers(),
  );
  // The first status then has a size to fall back on.
  void directorySize.bytes("starting");
  return {
    disk: survivable(disk, disk(), { log, event: "disk_not_measured" }),
    directorySize,
    processorMs,
    machine: survivable(() => new Map([...machine(), ...ids]), new Map(ids), {
      log,
      event: "machine_not_measured",
    }),
  };
}

function secretLogger(path: string | undefined, log: Log): ReturnType<typeof keyLogger> | undefined {
  if (path === undefined) return undefined;
  return survivable(keyLogger(path), undefined, { log, event: "key_log_not_written" });
}

/** While `act` throws, the returned function falls back to the last result, or `first`. It logs once per outage. */
function survivable<Given extends readonly unknown[], Result>(
  act: (...given: Given) => Result,
  first: Result,
  { log, event }: { readonly log: Log; readonly event: string },
): (...given: Given) => Result {
  let last = first;
  let isFailing = false;
  return (...given) => {
    try {
      last = act(...given);
      isFailing = false;
    } catch (error) {
      if (!isFailing)
        log("warning", event, { reason: error instanceof Error ? error.message : String(error) });
      isFailing = true;
    }
    return last;
  };
}

/** Logs damaged records. Other members normally repair them; a single node would stall with nothing in its log. */
function storageNotices(log: Log): Pick<StorageDeps, "onStateLost" | "onRepair" | "onFormatRaised"> {
  return {
    onStateLost: (reason, remedy) =>
      log("warning", remedy === "rebuilt" ? "state_rebuilt" : "state_lost", { reason }),
    onRepair: (reason) => log("warning", "repairing_free_pages", { reason }),
    onFormatRaised: (from, to) =>
      log("info", "format_raised", { from, to, oldest_release: oldestReaderOf(to) }),
  };
}

function warnOfDamage(log: Log, storage: Storage): void {
  for (const group of [ROOT_GROUP, ...storage.groups]) {
    const { damaged } = storage.recoverLog(group);
    const advice = "check the disk; if no other member has these slots, see kvadm recover";
    const [first] = damaged;
    if (first !== undefined) log("warning", "log_damaged", { group, slots: damaged.length, first, advice });
  }
}

function contactWriter(
  directory: string,
  { name, address }: Member,
  { storage, network, log }: Pick<NodeDeps, "storage" | "log"> & { readonly network: UdpNetwork },
): (members: readonly Member[] | undefined) => void {
  const local = reachable(network.local);
  const isEverywhere = local.host !== network.local.host && local.port === address.port;
  const write = survivable(writeContact, undefined, { log, event: "contact_not_written" });
  let written: readonly Member[] | undefined;
  return (members) => {
    if (members === undefined || members === written) return;
    written = members;
    write(directory, {
      name,
      endpoint: formatEndpoint(local),
      clusterId: storage.identity.clusterId.toHex(),
      address: formatEndpoint(isEverywhere ? address : local),
      others: members.filter((one) => one.name !== name).map((one) => formatEndpoint(one.address)),
    });
  };
}

function tellStart(log: Log, { name: node }: Member, local: Address): void {
  log("info", "started", { node, listen: formatEndpoint(local), version: VERSION });
}

/** The identity with which the gateway authenticates to its node. Only the gateway and its children get the key. */
function newLocalPrincipal(random: Random): LocalPrincipal & { readonly key: string } {
  const token = newToken(`http-${random.bytes(8).toHex()}`);
  return { id: token.id, verifier: verifierOf(token), key: formatToken(token) };
}

async function openDirectory(
  { data_dir: path, diskTimeoutMs }: Config,
  { ownFiles, ...deps }: StorageDeps & { readonly ownFiles: OwnFiles },
  diagnostics: Diagnostics,
  exit: Exit,
): Promise<Storage> {
  let isOpening = true;
  // A start that fails for lack of space has an exit code, unlike a failed write of a running node.
  const fatal: Fatal = (reason, cause) => {
    if (!isOpening || !reason.includes(COMMIT_FAILED) || !SYSTEM_FILES.isFull(path))
      return deps.fatal(reason, cause);
    logFatal(diagnostics, reason, cause);
    return exit("local");
  };
  releaseBallast(path);
  try {
    const storage = await openDataDirectory(path, {
      ...deps,
      ...storageNotices(diagnostics.log),
      fatal,
      diskTimeoutMs,
      // The thread opens a state by its path, which may now lead to another file.
      openStateThread: async (options) =>
        ownFiles.loss() === undefined ? openStateThread(options) : undefined,
      findPageDamage,
      watchDiskReads,
    });
    ownFiles.watch(storage);
    return storage;
  } catch (error) {
    throw dataDirectoryProblem(error);
  } finally {
    isOpening = false;
  }
}

/** This node's current membership entry. It may have moved since its directory was created. */
function memberNow(storage: Storage, moved: readonly MovedMember[]): Member {
  const made = ownMember(storage.identity);
  const member = memberOf(storage.recoverLog(ROOT_GROUP).membership.membership, made.id) ?? made;
  return { ...member, address: placeOf(member, moved) };
}

interface Binding extends Pick<NodeDeps, "storage" | "log" | "keys"> {
  readonly member: Member;
}

/** Opens the node's port. Any failure occurs before the node has sent a message. */
async function bind(config: Config, { storage, member, keys, log }: Binding): Promise<UdpNetwork> {
  try {
    refuseLostKeys(config.data_dir, member, keys);
    if (config.name !== undefined && config.name !== member.name) {
      const message = `${config.data_dir} belongs to node ${member.name}, not to ${config.name}: specify the correct directory`;
      throw new ProgramError(message, { reason: "unsafe", code: "foreign" });
    }
    const address = config.listen ?? (keys === undefined ? member.address : everywhere(member));
    if (keys === undefined && !isLoopback(address)) {
      const message = `${address.host} is not a loopback address: with security: plain nothing is encrypted`;
      throw new ProgramError(`${message}; use 127.0.0.1 or ::1 in the cluster file`, {
        reason: "usage",
        code: "config",
      });
    }
    const network = await openUdpNetwork(address, { joinsPackets: true });
    if (config.listen !== undefined) warnOfOtherAddress(log, network.local, member);
    return network;
  } catch (error) {
    await storage.close();
    if (error instanceof BindError)
      throw new ProgramError(error.message, { reason: "local", code: "bind", cause: error });
    throw error;
  }
}

/** Listens on all interfaces, unless the member's address is loopback: then all members are local. */
function everywhere(member: Member): Address {
  const address = withoutLocalhost(member.address);
  return isLoopback(address) ? address : { host: EVERYWHERE, port: address.port };
}

/** Only a warning, because NAT or port forwarding may make the advertised address work. */
function warnOfOtherAddress(log: Log, local: Address, { name, address }: Member): void {
  const [listen, known] = [formatEndpoint(local), formatEndpoint(address)];
  if (listen !== known) log("warning", "listens_elsewhere", { node: name, listen, known_at: known });
}

/** The address at which this machine reaches the node's wildcard socket. */
function reachable({ host, port }: Address): Address {
  return { host: host === EVERYWHERE || host === "0.0.0.0" ? "127.0.0.1" : host, port };
}

/** Starts the gateway, unless all its ports are off. Any failure occurs before the node has sent a message. */
async function openGateway(
  setup: GatewayProcessSetup,
  { storage, network, log }: Pick<NodeDeps, "storage" | "network" | "log">,
): Promise<GatewaySupervisor | undefined> {
  if (setup.http === undefined && setup.etcd === undefined) return undefined;
  const gateway = new GatewaySupervisor(setup, new SystemTimers(), log);
  try {
    await gateway.open();
    return gateway;
  } catch (error) {
    network.close();
    await storage.close();
    throw error;
  }
}

/** Turns runtime warnings into log events. Node would otherwise print them raw between the log's lines. */
function logWarnings(log: Log): void {
  process.removeAllListeners("warning");
  process.on("warning", ({ name, message }) => log("warning", "runtime_warning", { name, message }));
}
