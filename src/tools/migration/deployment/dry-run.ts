import { createReadStream } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import { present } from "../../../core/base/assert.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import type { Address } from "../../../core/base/seams.ts";
import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import type { Config } from "../../../node/settings/config.ts";
import { removeTree } from "../../../system/files/descriptors.ts";
import { WholeFile } from "../../../system/files/whole-file.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { showDuration } from "../../../system/text/duration.ts";
import { freePorts } from "../../dev/ports.ts";
import { type EtcdFile, openEtcdFile, receiveEtcdFile } from "../snapshot/etcd-file.ts";
import { entriesAbove } from "../snapshot/etcd-log.ts";
import type { EtcdFlags } from "./etcd-flags.ts";
import { loginOf, sourceOf } from "./live-etcd.ts";
import { demandNone, inTemporary, Machine, type Migration } from "./machine.ts";
import { databasePath, demandPlanned, isStopped, logPath, raftIndexOf } from "./member-file.ts";
import { flagsOf } from "./member-setup.ts";
import { createNode, listenersOf, naming, type Prepared, prepare } from "./node-setup.ts";
import type { OwnEtcd } from "./own-etcd.ts";
import { clusterFiles, type PlannedMember } from "./plan-file.ts";
import { accepts, callersOf, type Difference, differencesOf, notServing } from "./questions.ts";
import type { RollCall } from "./roll-call.ts";
import { directoryServices } from "./services.ts";
import { startVerified } from "./serving.ts";
import { addressOfUrl, DEFAULT_CLIENT_URL, isEverywhere } from "./verdicts.ts";

// A dry run performs the migration while etcd is serving: the same code restores a live snapshot and starts a real node
// with the final settings and user, but as a single-node cluster with its own directory and ports. Both stores then
// receive the same requests (questions.ts).

export interface DryRunResult {
  /** The time from stopping etcd until kvd would be serving. */
  readonly pauseMs: number;
  /** The number of callers that received the same responses from both stores. */
  readonly callers: number;
}

const ETCD_MS = 10_000;
const ATTEMPTS = 6;
const RETRY_MS = 200;
const ROLE_KEYS_MAX = 4;
/** A busy etcd keeps writing, and replaying more of its entries would reveal nothing new. */
const ENTRIES_MAX = 200;

/** Cleans up after itself. Rejects with a ProgramError that names each difference. */
export async function rehearse(
  migration: Migration,
  own: OwnEtcd,
  prepared: Prepared,
  call: RollCall,
): Promise<DryRunResult> {
  const { plan, machine, job } = migration;
  const { member } = own;
  const flags = own.running?.flags ?? flagsOf(member);
  const login = loginOf(migration.login, own.running?.variables);
  // An etcd that is stopping has closed its port, and a dry run would then only lengthen the outage.
  if (!isStopped(member)) await portsOf(own, flags, prepared.config);
  const directory = dryRunDirectory(machine);
  return inTemporary(directory, async (made) => {
    const trial = await trialOf(migration, prepared, directory);
    const node = await prepare(trial, present(trial.plan.members[0], "it has one member"), undefined);
    const file = await liveFile({ ...migration, login }, own, flags, directory);
    const startMs = performance.now();
    const { origin, auth } = await naming(databasePath(member), async () => {
      demandPlanned(plan, member, file);
      const later = async () => entriesAbove(raftIndexOf(file), logPath(member)).slice(0, ENTRIES_MAX);
      // etcd may be partway through writing a record.
      return createNode(trial, node, { from: member.name, file, entries: await later().catch(later) });
    }).finally(() => file.close());
    await trial.machine.handOver(made);
    try {
      const pauseMs = (await startVerified(trial, node.member, origin)) - startMs;
      const keys = auth.isEnabled ? auth.roles.flatMap(({ permissions }) => permissions[0]?.key ?? []) : [];
      const callers = isStopped(member) ? [] : callersOf(flags, login);
      if (callers.length === 0)
        job.onNote("etcd is not running here, so its responses were not compared with kvd's");
      const differences = await unreached(call, migration);
      if (callers.length > 0) {
        const { ports, closed } = await portsOf(own, flags, node.config);
        const asked = keys.filter(({ length }) => length > 0).slice(0, ROLE_KEYS_MAX);
        differences.push(...closed, ...(await differencesOf(ports, callers, asked, job)));
      }
      const isAccepted = ({ name }: Difference) => plan.ignored_flags.includes(name);
      for (const { text } of differences.filter(isAccepted)) job.onNote(text);
      demandNone(
        differences.filter((one) => !isAccepted(one)),
        plan,
      );
      return { pauseMs, callers: callers.length };
    } finally {
      await trial.machine.services.stopNode();
    }
  });
}

export function dryRunText({ name }: PlannedMember, { pauseMs, callers }: DryRunResult): string {
  const compared =
    callers === 0
      ? ""
      : `, and matched etcd's responses for ${callers === 1 ? "one kind" : `${callers} kinds`} of client`;
  return `${name} has completed the dry run${compared}; once etcd has stopped, kvd will serve in about ${showDuration(Math.ceil(pauseMs / 1000) * 1000)}`;
}

const dryRunDirectory = (machine: Machine): string => `${machine.dataDirectory()}.rehearsal`;

/** Cleans up after a killed dry run. */
export async function endDryRun(machine: Machine): Promise<void> {
  const directory = dryRunDirectory(machine);
  await directoryServices(directory).stopNode();
  await removeTree(directory);
}

/** The same migration with a separate machine and plan, both in `directory`. */
async function trialOf(
  migration: Migration,
  { member, node, config, settingsBefore }: Prepared,
  directory: string,
): Promise<Migration> {
  const [[udp = 0], spare] = await Promise.all([freePorts(1), freePorts(3, "tcp")]);
  const endpoint = formatEndpoint({ host: "127.0.0.1", port: udp });
  const elsewhere = listenersOf(config).map(([setting, address], index) => [
    setting,
    address === undefined ? "off" : formatEndpoint({ host: address.host, port: spare[index] ?? 0 }),
  ]);
  const own = { ...Object.fromEntries(elsewhere), listen: endpoint, trace: "off", key_log: "off" };
  const members = [{ ...member, endpoint, settings: { ...member.settings, ...own } }];
  const { clusterId, files } = clusterFiles(members, node.keys?.founder?.id);
  for (const [name, text] of files) await WholeFile.save(join(directory, name), Buffer.from(text), "afresh");
  const machine = new Machine(directoryServices(directory, migration.machine.services.owner));
  await machine.writeSettings(machine.settingsWith(settingsBefore, { security: config.security }));
  const plan = { ...migration.plan, directory, members, cluster_id: clusterId.toHex() };
  return {
    ...migration,
    plan,
    machine,
    say: () => undefined,
    job: { ...migration.job, onNote: () => undefined },
  };
}

/** Takes a snapshot or, if that is not permitted, copies the member's database between two writes. */
async function liveFile(
  { login, job }: Migration,
  { member }: OwnEtcd,
  flags: EtcdFlags,
  directory: string,
): Promise<EtcdFile> {
  const path = databasePath(member);
  let refusal: unknown;
  if (!isStopped(member)) {
    using source = await sourceOf(flags, login, { timeoutMs: ETCD_MS, signal: job.signal });
    try {
      await source.cluster();
      return await receiveEtcdFile(source.snapshot(job), directory);
    } catch (error) {
      if (!(error instanceof ProgramError && error.code.startsWith("etcd_"))) throw error;
      refusal = error;
    }
  }
  for (let attempts = 1; ; attempts++) {
    await using original = await openEtcdFile(path);
    const copy = await receiveEtcdFile(createReadStream(path, { signal: job.signal }), directory);
    try {
      await original.demandUnchanged?.();
      return copy;
    } catch (error) {
      await copy.close();
      if (attempts === ATTEMPTS) throw refusal ?? error;
    }
    await pause(RETRY_MS * Math.random(), job.signal);
  }
}

/** The addresses for querying both stores, and those at which only etcd responds. Rejects if etcd responds at none. */
async function portsOf({ running }: OwnEtcd, flags: EtcdFlags, { etcd: listener }: Config) {
  const { listen, hosts, isPlain } = present(listener, "a migration opens the etcd listener");
  const isPublished = running?.process.hasOwnNetwork === true;
  const urls = (
    flags.get(isPublished ? "advertise-client-urls" : "listen-client-urls") ?? DEFAULT_CLIENT_URL
  ).split(",");
  const isTls = !isPlain && urls.some((url) => /https:/i.test(url));
  const addresses = urls
    .flatMap((url) => (/https:/i.test(url) === isTls && addressOfUrl(url)) || [])
    .flatMap((one) => (isEverywhere(one) ? ["127.0.0.1", "::1"].map((host) => ({ ...one, host })) : one));
  const open: Address[] = [];
  const closed: Difference[] = [];
  for (const address of addresses) {
    if (!(await accepts(address))) continue;
    open.push(address);
    if (!(await accepts({ ...address, port: listen.port })))
      closed.push({ name: "listen-client-urls", text: `etcd responds at ${address.host}, but kvd does not` });
  }
  const [first] = open;
  if (first === undefined) throw notServing("etcd", `no response from ${urls}`);
  return {
    ports: {
      etcd: { ...first, isTls },
      kvd: {
        host: isEverywhere(listen) ? (hosts?.find((host) => isIP(host) !== 0) ?? "127.0.0.1") : listen.host,
        port: listen.port,
        isTls,
      },
    },
    closed,
  };
}

/** A firewall may also drop the refusals, and the kernel sends only one a second. */
async function unreached(call: RollCall, { job }: Migration): Promise<Difference[]> {
  let silent = [...(await call.others(job.signal))].flatMap(([member, presence]) =>
    presence === "unreached" ? member : [],
  );
  for (let attempts = 1; attempts < ATTEMPTS && silent.length > 0; attempts++) {
    const answers = await call.others(job.signal);
    silent = silent.filter((member) => answers.get(member) === "unreached");
  }
  return silent.map(({ name, endpoint }) => ({
    name: "udp",
    text: `no UDP reply from ${name} at ${endpoint}: open that UDP port in the firewalls, and start the dry run on both machines at once`,
  }));
}
