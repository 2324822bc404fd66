import { existsSync, statfsSync, statSync } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { networkInterfaces } from "node:os";
import { basename, dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { formatEndpoint } from "../../../client/endpoint-text.ts";
import { toHex } from "../../../core/base/bytes.ts";
import { hinted, localError, ProgramError } from "../../../core/base/program-error.ts";
import type { NodePlan } from "../../../node/settings/node-file.ts";
import { formatNodeKeys } from "../../../node/settings/node-keys-text.ts";
import { initDataDirectory } from "../../../node/storage/data-directory.ts";
import { dataDirectoryProblem } from "../../../node/storage/directory/data-directory-problem.ts";
import { SnapshotFileError } from "../../../node/storage/snapshots/snapshot-file.ts";
import { restoredClusterId } from "../../../node/storage/state/founding-state.ts";
import { local, nearestDirectory } from "../../../system/files/whole-file.ts";
import { SystemCrypto } from "../../../system/io/system-crypto.ts";
import { SystemRandom } from "../../../system/io/system-random.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { formatBytes } from "../../monitor/status-table.ts";
import { openEtcdFile, receiveEtcdFile } from "../snapshot/etcd-file.ts";
import { type EtcdStore, readEtcdStore } from "../snapshot/etcd-store.ts";
import { stateFromEtcd } from "../snapshot/etcd-to-kvd.ts";
import { ScratchFile } from "../snapshot/scratch-file.ts";
import {
  asAdmin,
  type Journal,
  type Move,
  namesIn,
  type Origin,
  ownMember,
  timeStamp,
  unsafe,
  withAdvice,
} from "./machine.ts";
import { Meeting, meetingOf } from "./meeting.ts";
import { choiceOf, databasePath, entriesOf, lockDatabase, type Offer, offerOf } from "./member-file.ts";
import { keepRecord, type OwnEtcd, ownEtcd } from "./own-etcd.ts";
import { endpointOf, type PlannedMember, readNodeFile } from "./plan-file.ts";
import { digestOf, startBackup, verify } from "./serving.ts";
import { isEnabled, USUAL_UNIT } from "./systemd.ts";
import { type TlsSetup, tlsSetupOf } from "./tls-setup.ts";
import { isEverywhere } from "./verdicts.ts";

// The move replaces each member of etcd by a node of kvd on the same machine. One command runs on every machine, and
// the commands meet at etcd's peer port. Each offers the raft index of its member's file, and all restore the newest
// file. No node starts before all have restored a file with the same hash, and the cluster takes no write before all
// have started. Each machine records its stage in a journal, so a repeated command goes on where it stopped. etcd's files
// are only read, so a move that is given up loses none of etcd's data.

/** Of etcd's file: a fetched copy, the index of its keys, and a data directory of twice its size. */
const SPACE_FACTOR = 4;
const INCARNATION_BYTES = 16;
const BACKUP_FOLDER = /^\d{6,}-/;

export interface Moved {
  readonly member: PlannedMember;
  /** Undefined after a dry run. */
  readonly origin: Origin | undefined;
}

/** A machine that has passed its checks. */
interface Prepared {
  readonly member: PlannedMember;
  readonly node: NodePlan;
  readonly tls: TlsSetup;
  readonly settings: string;
  readonly settingsBefore: string | null;
}

type Started = Extract<Journal, { stage: "started" | "moved" }>;

/** This machine's part in the move. A `dry-run` only checks it; `wait` first waits for etcd to stop. Rejects with a ProgramError. */
export async function moveToKvd(move: Move, mode: "now" | "wait" | "dry-run"): Promise<Moved> {
  const { plan, machine } = move;
  await machine.services.demandUsable();
  const journal = resumable(move);
  const { member, unit } =
    journal !== undefined && journal.stage !== "restoring"
      ? { member: journal.member, unit: plan.unit }
      : await ownOf(move, mode === "dry-run");
  if (journal?.stage === "moved")
    return mode === "dry-run" ? { member, origin: undefined } : finish(move, journal);
  const next = journal?.stage === "started" ? journal : await prepare(move, member, journal);
  if (mode === "dry-run") return { member, origin: undefined };
  const unlock = await lockStopped(move, { member, unit }, mode === "wait");
  try {
    return await Meeting.during(meetingOf(move, plan.members, member, "to kvd"), async (meeting) => {
      const { offer, log } = await naming(databasePath(member), () => offerOf(plan, member));
      if (
        "stage" in next &&
        (offer.raftIndex !== next.offer.raftIndex || offer.logIndex > next.offer.logIndex)
      )
        throw unsafe(
          "old_file",
          "etcd has run on this machine since its node was made, so the node's data are old",
        );
      meeting.tell(
        { offer, ...("stage" in next && { restored: next.origin.hash }) },
        { file: databasePath(member), log },
      );
      return finish(
        move,
        "stage" in next ? next : await restoreTogether(move, meeting, next, { offer, log }),
      );
    });
  } catch (error) {
    const advice =
      machine.journal() === undefined
        ? "nothing was changed here; etcd can start again, unless a machine needs kvadm move abort"
        : "repeat this command on all machines, or run kvadm move abort on all and start etcd again";
    throw withAdvice(error, advice);
  } finally {
    unlock();
  }
}

async function ownOf(move: Move, isLooking: boolean): Promise<OwnEtcd> {
  const own = await ownEtcd(
    move,
    await ownMember(move.plan.members, move.node),
    isLooking ? "running" : "to kvd",
  );
  if (own.blocking.length > 0) {
    const message = [...own.blocking, "nothing was changed"].join("\n");
    throw new ProgramError(message, { reason: "refused", code: "blocked" });
  }
  if (own.member.is_assumed)
    move.job.onNote(
      `no configuration of ${own.member.etcd_name} was found here, so it gets another member's checks of clients; if its own differ, name them`,
      "etcdConfig",
    );
  await keepRecord(move.plan, own);
  return own;
}

function resumable({ plan, machine }: Move): Extract<Journal, { stage: "restoring" }> | Started | undefined {
  const journal = machine.journal();
  if (journal === undefined || journal.stage === "returned") return undefined;
  if ("open" in journal)
    throw unsafe(
      "other_move",
      "this machine is on its way back to etcd: finish with kvadm move back, or run kvadm move abort",
    );
  if (journal.plan === plan.cluster_id) return journal;
  throw unsafe(
    "other_move",
    "this machine has begun a move with another plan: name that plan, or give it up with kvadm move abort",
  );
}

/** Checks all that can be checked while etcd runs, and changes nothing. */
async function prepare(
  { plan, machine }: Move,
  member: PlannedMember,
  begun: Journal | undefined,
): Promise<Prepared> {
  const { backupKey } = machine.services;
  const node = readNodeFile(plan, member);
  const directory = machine.dataDirectory();
  if (begun === undefined ? namesIn(directory).length > 0 : await machine.hasAccepted())
    throw unsafe("not_empty", `kvd has run on this machine: stop it, and move '${directory}' away`);
  lockDatabase(member)?.();
  const neededBytes = SPACE_FACTOR * statSync(databasePath(member)).size;
  const { bavail, bsize } = statfsSync(nearestDirectory(directory));
  if (bavail * bsize < neededBytes) {
    const message = `the move needs ${formatBytes(neededBytes)} of free space for '${directory}': free some, or defragment etcd`;
    throw localError("no_space", message);
  }
  const tls = await tlsSetupOf(settingsHere(member), machine.services);
  const isAlone = plan.members.every((one) => one.name === member.name || !sharesLoopback(one, member));
  const settingsBefore = begun === undefined ? machine.settingsText() : begun.settingsBefore;
  const settings = machine.settingsWith(settingsBefore, {
    ...(plan.is_encrypted ? { security: "encrypted", backup_key: backupKey } : { security: "plain" }),
    ...(!isAlone && { "http.listen": "off" }),
    ...plan.settings,
    ...tls.settings,
  });
  return { member, node, tls, settings, settingsBefore };
}

/** Leaves out an advertised address that the node finds by itself, so that it follows a change of the node's address. */
function settingsHere({ settings, endpoint }: PlannedMember): PlannedMember["settings"] {
  const hasIpv6 = Object.values(networkInterfaces()).some((list) =>
    list?.some(({ family }) => family === "IPv6"),
  );
  const { "etcd.advertise": advertised, ...rest } = settings;
  const door = endpointOf(settings["etcd.listen"] ?? endpoint);
  const host = isEverywhere(door) ? endpointOf(endpoint).host : door.host;
  const needed = Object.entries(advertised === formatEndpoint({ ...door, host }) ? rest : settings);
  return Object.fromEntries(
    needed.map(([name, value]) => [name, hasIpv6 ? value : value.replace(/^\[::\]:/, "0.0.0.0:")]),
  );
}

/** Members on one machine cannot all have the usual port for HTTP. */
function sharesLoopback(one: PlannedMember, other: PlannedMember): boolean {
  const hostOf = ({ endpoint }: PlannedMember): string =>
    endpointOf(endpoint).host.replace(/^127\..*/, "127");
  return hostOf(one) === hostOf(other);
}

/** Locks the member's file once etcd has ended, and nothing would start it again. */
async function lockStopped(
  { plan, machine, job }: Move,
  { member, unit = machine.services.owner && USUAL_UNIT }: Pick<OwnEtcd, "member" | "unit">,
  waits: boolean,
): Promise<() => void> {
  const { source = "" } = plan;
  const obstacle = async (): Promise<string | undefined> => {
    if (basename(dirname(source)) === "manifests" && existsSync(source))
      return `the kubelet runs etcd: mv ${source} ${dirname(dirname(source))}/`;
    const isStarting = unit !== undefined && (await isEnabled(unit));
    return isStarting ? `etcd starts with this machine: systemctl disable --now ${unit}` : undefined;
  };
  for (; ; await pause(100, job.signal)) {
    const reason = await obstacle();
    const unlock = reason === undefined ? lockDatabase(member) : undefined;
    if (unlock !== undefined) return unlock;
    const why = reason ?? "etcd runs on this machine: stop it with SIGTERM";
    if (!waits) throw hinted("wait", unsafe("etcd_runs", `${why}; then repeat the command`));
    job.onProgress(undefined, `waiting, because ${why}`);
  }
}

async function restoreTogether(
  move: Move,
  meeting: Meeting,
  prepared: Prepared,
  { offer, log }: { readonly offer: Offer; readonly log: Buffer },
): Promise<Started> {
  const { plan, machine, job } = move;
  const { member, settingsBefore } = prepared;
  const choice = choiceOf(await meeting.gather("stopped etcd and begun the move", (note) => note.offer));
  const from = choice.file;
  const entries = entriesOf(
    choice.log === member.name ? log : await buffer(meeting.fetch(choice.log, "log")),
    choice,
  );
  const scratchDirectory = nearestDirectory(dirname(machine.dataDirectory()));
  const begun = { plan: plan.cluster_id, member, settingsBefore };
  const origin = await naming(`the file of ${from}`, async () => {
    const file = await (from === member.name
      ? openEtcdFile(databasePath(member))
      : receiveEtcdFile(meeting.fetch(from), scratchDirectory));
    return ScratchFile.during(scratchDirectory, async (scratch) => {
      const store = await readEtcdStore(file, scratch, job, entries);
      store.census.demandFit();
      if (store.keys.revision < plan.etcd_revision)
        throw unsafe(
          "old_file",
          `the newest file, that of ${from}, ends at revision ${store.keys.revision}, but etcd had ${plan.etcd_revision} ` +
            "when the plan was made: these are old copies of its directories",
        );
      await machine.record({ ...begun, stage: "restoring" });
      return { from, ...(await createNode(move, prepared, store)) };
    }).finally(() => file.close());
  });
  meeting.tell({ restored: origin.hash });
  const hashes = await meeting.gather("restored the file", (note) => note.restored);
  const others = [...hashes].flatMap(([name, hash]) => (hash === origin.hash ? [] : name));
  if (others.length > 0)
    throw unsafe("other_file", `${others.join(", ")} restored another file than the newest, that of ${from}`);
  const started = { ...begun, stage: "started", offer, origin } as const;
  await machine.record(started);
  return started;
}

async function createNode(
  { machine, job }: Move,
  prepared: Prepared,
  store: EtcdStore,
): Promise<Omit<Origin, "from">> {
  const { keys, genesis, node } = prepared.node;
  const crypto = new SystemCrypto();
  const directory = machine.dataDirectory();
  const clusterId = restoredClusterId(crypto, prepared.node.clusterId, store);
  const founding = stateFromEtcd(store, genesis, crypto, keys?.founder?.id);
  // Only an earlier attempt can have left these, and its node has never run.
  for (const name of namesIn(directory)) await rm(join(directory, name), { recursive: true });
  await initDataDirectory(
    directory,
    { genesis, node, clusterId, incarnation: new SystemRandom().bytes(INCARNATION_BYTES) },
    crypto,
    { founding, secrets: keys && formatNodeKeys(keys), tls: prepared.tls.pem },
  ).catch((error: unknown) => Promise.reject(dataDirectoryProblem(error)));
  await machine.handOver(directory);
  const { copies, pem } = prepared.tls;
  for (const [path, { content }] of copies) await machine.write(path, content);
  const originals = new Map([...copies].map(([path, { original }]) => [path, original]));
  if (originals.size > 0 && !machine.services.follow(originals))
    for (const [path, original] of originals)
      job.onNote(`the node gets a copy of '${original}'; whenever that changes, copy it to '${path}'`);
  if (pem !== undefined) job.onNote("kubeadm no longer renews the door's certificate: kvadm cert renew does");
  await machine.writeSettings(prepared.settings);
  await setAsideBackup(machine.services.backupDirectory);
  return {
    hash: toHex(store.hash),
    clusterId: toHex(clusterId),
    revision: store.keys.revision,
    keys: store.census.keys,
    digest: await digestOf(store.keys.current("hashed")),
  };
}

/** A backup continues only its own cluster. The directory itself may be a mounted disk. */
async function setAsideBackup(directory: string): Promise<void> {
  const earlier = join(directory, `before-${timeStamp()}`);
  for (const name of namesIn(directory).filter((one) => BACKUP_FOLDER.test(one)))
    await local(earlier, async () => {
      await mkdir(earlier, { recursive: true });
      await rename(join(directory, name), join(earlier, name));
    });
}

async function finish(move: Move, journal: Started): Promise<Moved> {
  const { member, origin } = journal;
  await move.machine.services.startNode();
  await asAdmin(move.plan, [member], (client) => verify(move, client, member, origin));
  await startBackup(move, member);
  await move.machine.record({ ...journal, stage: "moved" });
  return { member, origin };
}

/** Says which file a damage is in. */
async function naming<Value>(file: string, read: () => Promise<Value>): Promise<Value> {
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
