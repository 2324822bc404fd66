import { existsSync, lstatSync, statSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Client } from "../../../client/client.ts";
import { present } from "../../../core/base/assert.ts";
import { metricOf } from "../../../core/base/metrics.ts";
import { hinted, localError, ProgramError } from "../../../core/base/program-error.ts";
import type { Address } from "../../../core/base/seams.ts";
import { formatEndpoint } from "../../../core/base/text/endpoint-text.ts";
import { WholeFile } from "../../../system/files/whole-file.ts";
import { showKey } from "../../../system/text/key-text.ts";
import type { Sink } from "../../backup/snapshot/snapshot-job.ts";
import { formatBytes } from "../../monitor/status-table.ts";
import { openEtcdFile, verifiedHash } from "../snapshot/etcd-file.ts";
import { type SavedForEtcd, saveForEtcd } from "../snapshot/etcd-save.ts";
import { certificateProblems } from "./etcd-certificates.ts";
import { etcdImage, KUBEADM_MANIFEST, PARKED_MANIFEST } from "./kubeadm.ts";
import {
  asAdmin,
  inTemporary,
  type Journal,
  type Migration,
  ownMember,
  unsafe,
  withAdvice,
} from "./machine.ts";
import { withMachineLock } from "./machine-lock.ts";
import { Meeting, meetingOf } from "./meeting.ts";
import { replaceMemberData } from "./member-data.ts";
import { databasePath, isStopped } from "./member-file.ts";
import { flagsOf, renamed } from "./member-setup.ts";
import { type OwnEtcd, ownEtcd, unclearError } from "./own-etcd.ts";
import { endpointOf, type Plan, type PlannedMember, peerAddress } from "./plan-file.ts";
import { differencesFromEtcd, trialMember } from "./rollback-dry-run.ts";
import { execute } from "./services.ts";
import { untilServing } from "./serving.ts";
import { quotaBytesOf } from "./verdicts.ts";

// The rollback runs on every machine, with the meeting and the journal of the migration (to-kvd.ts). Each machine tests it
// first. Once all are ready, each closes its etcd listener. The first member then saves the cluster as an etcd snapshot,
// and each restores that with etcd's own tool. A machine stops its node only when etcd's directory is ready.
//
// A machine may fail after others have stopped their nodes, and kvd can then no longer save a file. So the first member offers
// its file only after it has restored it, and every machine keeps taking part until all have restored it.

const REQUEST_MS = 30_000;
/** Above this share of its quota, etcd would refuse writes soon after it starts. */
const QUOTA_SHARE_MAX = 0.9;

type Returning = Extract<Journal, { open: unknown }>;

export interface Returned {
  readonly member: PlannedMember;
  /** The new location of kvd's data directory; undefined after a dry run or if an earlier run moved it. */
  readonly kept: string | undefined;
  /** The time taken to build etcd's directory in a dry run. */
  readonly pauseMs?: number | undefined;
}

interface BackOptions {
  /** etcdutl, if it is not on the PATH. */
  readonly tool: string | undefined;
  readonly isDryRun: boolean;
  /** Continue even if etcd would admit a client that kvd rejects, or would exceed its quota. */
  readonly force: boolean;
}

/** Runs the rollback on this machine. Rejects with a ProgramError. */
export async function migrateToEtcd(migration: Migration, options: BackOptions): Promise<Returned> {
  await migration.machine.services.demandUsable();
  return withMachineLock(migration, () => rollBack(migration, options));
}

async function rollBack(migration: Migration, { tool, isDryRun, force }: BackOptions): Promise<Returned> {
  const { machine } = migration;
  const begun = machine.journal();
  const hasReturned = begun?.stage === "returned";
  // This machine has nothing left to restore, and its etcdutl may have been a temporary copy from an image.
  const restorer = hasReturned ? undefined : await restorerOf(tool);
  const journal = begun !== undefined && "open" in begun ? begun : await returningOf(migration, begun, force);
  const { member, members } = journal;
  if (journal.stage === "closed" && existsSync(databasePath(member)) && !isStopped(member))
    throw unsafe("etcd_runs", "etcd is running on this machine, with its old data: stop it first");
  const path = machine.fileForEtcd();
  const saver = present(members[0], "a cluster has a member").name;
  const saves = saver === member.name;
  const check = () =>
    restorer === undefined || journal === begun
      ? undefined
      : rehearse(migration, journal, { restorer, force });
  const meetingOptions = meetingOf(migration, members, member, "back to etcd");
  if (isDryRun) {
    await Meeting.tryPort(meetingOptions);
    return { member, kept: undefined, pauseMs: await check() };
  }
  if (hasReturned && !existsSync(path)) return { member, kept: undefined };
  try {
    return await Meeting.during(meetingOptions, async (meeting) => {
      let { revision } = journal;
      if (journal.stage === "closed") {
        await check();
        meeting.tell({ isReady: true });
        if (journal !== begun) await meeting.gather("started the rollback", (note) => note.isReady);
        await closeEtcdApi(migration, meeting, journal);
        revision = saves ? await save(migration, meeting, journal, path) : await fetch(meeting, saver, path);
        if (revision < journal.revision)
          throw unsafe(
            "old_file",
            `the file of ${saver} ends at revision ${revision}, but kvd has advanced to ${journal.revision}`,
          );
        await restore(migration, journal, {
          restorer: present(restorer, "it has not rolled back yet"),
          path,
        });
        await machine.record({ ...journal, stage: "returned", revision });
      }
      await meeting.serve(path);
      meeting.tell({ isReady: true, isClosed: true, isDone: true, fileRevision: revision });
      const kept = await machine.retire(journal);
      const silent = await awaitOthers(meeting, members, hasReturned);
      if (silent.length === 0) await rm(path);
      else
        migration.job.onNote(
          `no response from ${silent.join(", ")}; if etcd has the data there too, or that machine is lost, delete '${path}'`,
        );
      return { member, kept };
    });
  } catch (error) {
    // The others have resumed serving since the file was saved, and a rerun would only find the same file.
    if (error instanceof ProgramError && error.code === "old_file")
      throw withAdvice(
        error,
        `do not start etcd yet; on the machines other than ${saver}, run kvadm migrate abort, ` +
          `then kvadm member remove ${saver} once, and then kvadm migrate rollback`,
      );
    throw withAdvice(error, adviceAt(machine.journal()?.stage));
  }
}

/**
 * Waits until all machines have restored the file. On a rerun, others may have already finished, so unresponsive
 * machines are returned by name instead of causing a failure.
 */
async function awaitOthers(
  meeting: Meeting,
  members: Returning["members"],
  isRepeated: boolean,
): Promise<readonly string[]> {
  const gather = (names: readonly string[]) =>
    meeting.gather("restored the file", (note) => note.isDone, names);
  const all = members.map(({ name }) => name);
  if (!isRepeated) return gather(all).then(() => []);
  const waits = await Promise.allSettled(all.map((name) => gather([name])));
  for (const wait of waits)
    if (
      wait.status === "rejected" &&
      !(wait.reason instanceof ProgramError && wait.reason.code === "unreached")
    )
      throw wait.reason;
  return all.filter((_, index) => waits[index]?.status === "rejected");
}

function adviceAt(stage: Journal["stage"] | undefined): string {
  if (stage === "returned")
    return "etcd has the data here: repeat this command on all machines, and start etcd once it has the data on every remaining machine";
  if (stage === "closed")
    return "the etcd listener is closed: repeat this command on all machines; to stay on kvd, run kvadm migrate abort on all, but only if none has reported that etcd has the data";
  return "nothing was changed here; if a machine is permanently lost, run kvadm member remove first";
}

async function restorerOf(named: string | undefined): Promise<string> {
  // Before 3.5, etcdctl did this.
  for (const tool of named === undefined ? ["etcdutl", "etcdctl"] : [named]) {
    const help = await execute(tool, ["snapshot", "restore", "--help"], "").catch(() => "");
    if (help.includes("--initial-cluster")) return tool;
  }
  const image = etcdImage();
  const remedy = image
    ? `run mkdir -p /mnt/etcd && ctr -n k8s.io images mount ${image} /mnt/etcd, and add /mnt/etcd/usr/local/bin to the PATH`
    : "install the version that matches your etcd";
  const message = `${named ?? "etcdutl"} cannot be run, but is required to create etcd's data directory: ${remedy}`;
  throw hinted("etcdutl", localError("no_etcdutl", message));
}

/** Fetches the current membership, which may have changed since the plan was created. */
async function returningOf(
  migration: Migration,
  begun: Journal | undefined,
  force: boolean,
): Promise<Returning> {
  const { plan, machine, node, job } = migration;
  const settings = machine.settingsText();
  if (settings === null || (begun?.stage === "restoring" && !(await machine.hasAccepted())))
    throw unsafe(
      "not_moved",
      "kvd is not serving on this machine: to cancel an incomplete migration, run kvadm migrate abort",
    );
  const { members, revision } = await asAdmin(plan, plan.members, async (client) => {
    const { membership } = await client.operator.members({ signal: job.signal });
    const { revision } = await client.get("kvadm move", { signal: job.signal });
    const [sharded] = (await client.shards.view({ signal: job.signal })).map.prefixes;
    if (sharded !== undefined)
      throw unsafe(
        "sharded",
        `etcd does not support shards: first run kvadm shard merge ${showKey(sharded.prefix)}`,
      );
    const members = membership.members.map(({ name, address }) =>
      returningMember(plan, name, formatEndpoint(address)),
    );
    return { members, revision };
  });
  const own = await ownMember(members, node ?? begun?.member.name).catch(() => ownMember(members, node));
  // These identify the members to each other.
  const { name, endpoint, etcd_name, peer_url } = own;
  const known = { ...(begun?.member ?? own), name, endpoint, etcd_name, peer_url };
  const found = await ownEtcd(migration, known, "back to etcd");
  if (found.unclear.length > 0) throw unclearError(found);
  const { member } = found;
  demandSame(migration, await startProblems(plan, found, members.length > 1), force);
  return {
    stage: "closed",
    plan: plan.cluster_id,
    member,
    members,
    revision,
    settingsBefore: begun === undefined ? settings : begun.settingsBefore,
    open: { settings, journal: begun === undefined ? null : JSON.stringify(begun) },
  };
}

/** Problems that would keep this machine's etcd from serving even though the trial etcd works. */
async function startProblems(plan: Plan, own: OwnEtcd, hasPeers: boolean): Promise<readonly string[]> {
  if (plan.source === KUBEADM_MANIFEST && own.saved === undefined)
    return [
      `this machine has no '${PARKED_MANIFEST}' for ${own.member.etcd_name}, so nothing would start etcd: ` +
        "copy it from another machine, and change its name and addresses",
    ];
  return certificateProblems(own.flags ?? flagsOf(own.member), hasPeers);
}

/** Throws if etcd would differ from kvd in any of these ways. With `force`, only reports the differences. */
function demandSame({ job }: Migration, differences: readonly string[], force: boolean): void {
  if (differences.length > 0 && !force) throw hinted("looser", unsafe("looser", differences.join("\n")));
  for (const difference of differences) job.onNote(difference);
}

/** The etcd member that a node becomes: its original one, or one modeled on the first. */
function returningMember({ members }: Plan, name: string, endpoint: string): PlannedMember {
  const planned = members.find((one) => one.endpoint === endpoint);
  if (planned !== undefined) return { ...planned, name };
  const like = present(members[0], "a plan has a member");
  const peer = formatEndpoint({ host: endpointOf(endpoint).host, port: peerAddress(like.peer_url).port });
  return {
    ...like,
    name,
    etcd_name: name,
    endpoint,
    peer_url: `${like.peer_url.split(":")[0]}://${peer}`,
    is_assumed: true,
    data_dir: renamed(like.data_dir, like.etcd_name, name),
    wal_dir: like.wal_dir && renamed(like.wal_dir, like.etcd_name, name),
  };
}

/**
 * Performs the rollback in a temporary directory while kvd serves, and returns how long that took. Without `force`, it rejects
 * if etcd would treat a client differently.
 */
async function rehearse(
  migration: Migration,
  journal: Returning,
  { restorer, force }: { readonly restorer: string; readonly force: boolean },
): Promise<number> {
  const { member } = journal;
  const log = member.wal_dir;
  // Unmounting does not help: once the disk is mounted again, etcd would replay its log from before the migration.
  if (log && existsSync(log) && lstatSync(log).dev !== statSync(dirname(log)).dev)
    throw localError(
      "file",
      `etcd's --wal-dir '${log}' is a mount point, so it cannot be replaced: ` +
        `change that flag to '${log}/log', and specify that configuration with --etcd-config`,
    );
  const directory = join(member.data_dir, "rehearsal");
  return inTemporary(directory, async () => {
    const [path, trial, startMs] = [
      join(directory, "etcd.db"),
      await trialMember(member, directory),
      performance.now(),
    ];
    await using sink = await WholeFile.create(path, "afresh");
    const reasons = await saveChecked(migration, journal, sink);
    await restore(migration, { member: trial, members: [trial] }, { restorer, path });
    const pauseMs = performance.now() - startMs;
    reasons.push(...(await quotaProblems(migration, member, statSync(path).size)));
    const ofFailure = (error: unknown) =>
      force && error instanceof ProgramError ? [error.message] : Promise.reject(error);
    reasons.push(...(await differencesFromEtcd(migration, trial, restorer).catch(ofFailure)));
    demandSame(migration, reasons, force);
    return pauseMs;
  });
}

/** kvd's quota is larger than etcd's, or absent, so the data may have outgrown etcd. */
async function quotaProblems(migration: Migration, member: PlannedMember, bytes: number): Promise<string[]> {
  const quotaBytes = quotaBytesOf((await ownEtcd(migration, member, "back to etcd")).flags);
  if (bytes < QUOTA_SHARE_MAX * quotaBytes) return [];
  return [
    `etcd's database will take ${formatBytes(bytes)}, and etcd refuses writes above ${formatBytes(quotaBytes)}: ` +
      "raise its --quota-backend-bytes, and specify that configuration with --etcd-config",
  ];
}

/** Saves the cluster, and returns the ways in which etcd would admit a client that kvd rejects. */
async function saveChecked(
  migration: Migration,
  { member, members }: Returning,
  sink: Sink,
): Promise<string[]> {
  const reasons: string[] = [];
  await asAdmin(migration.plan, members, async (client) => {
    const { measures } = await client.status(endpointOf(member.endpoint));
    const checks = [
      ["tls.crl", "--client-crl-file", Boolean(metricOf(measures, "revocations_checksum"))],
      [
        "tls.allowed_hosts",
        "--client-cert-allowed-hostname",
        (measures?.settings.get("tls.allowed_hosts") ?? "none") !== "none",
      ],
      [
        "etcd.client_cert",
        "--client-cert-auth",
        (measures?.settings.get("etcd.client_cert") ?? "optional") !== "optional",
      ],
    ] as const;
    for (const [setting, flag, isOn] of checks)
      if (isOn && member.settings[setting] === undefined)
        reasons.push(
          `kvd has ${setting}, and etcd has no ${flag}: add it to etcd's flags (a config file overrides them all), and specify that configuration with --etcd-config`,
        );
    const isChecking =
      measures?.settings.get("etcd.trust_authority") === "off" && migration.plan.is_encrypted;
    // All machines may do a dry run at once, and a node keeps only its newest snapshot.
    const { access } = await saveTo(sink, client, migration, endpointOf(member.endpoint));
    for (const { kind, text } of access.findings) {
      if (kind === "withdrawn")
        reasons.push(`${text}; kvd cannot check that, so afterward run kvadm migrate rollback with --force`);
      else if (kind === "unchecked" && isChecking) reasons.push(text);
      else if (kind === "advice") migration.say(text);
      else migration.job.onNote(text);
    }
  });
  return reasons;
}

/** Saves the current cluster state as an etcd snapshot. */
export function saveTo(
  sink: Sink,
  client: Client,
  { machine, job }: Migration,
  sender?: Address,
): Promise<SavedForEtcd> {
  const limits = { timeoutMs: REQUEST_MS, chunkTimeoutMs: undefined, maxAgeMs: 0 };
  const fetching = { client, sender, ...limits, needsQuorum: true, job };
  return saveForEtcd(sink, dirname(machine.fileForEtcd()), fetching);
}

async function closeEtcdApi({ machine }: Migration, meeting: Meeting, journal: Returning): Promise<void> {
  await machine.record(journal);
  await machine.services.stopBackup();
  await machine.writeSettings(
    machine.settingsWith(journal.open.settings, { "etcd.listen": "off", "http.listen": "off" }),
  );
  await machine.services.restartNode();
  meeting.tell({ isClosed: true });
}

/** Returns the file's revision. */
async function save(
  migration: Migration,
  meeting: Meeting,
  { members }: Returning,
  path: string,
): Promise<number> {
  await meeting.gather("closed the etcd listener", (note) => note.isClosed);
  await using sink = await WholeFile.create(path, "afresh");
  const { manifest } = await asAdmin(migration.plan, members, async (client) => {
    await untilServing(migration, client);
    return saveTo(sink, client, migration);
  });
  return manifest.machine.revision;
}

/** Returns the file's revision. */
async function fetch(meeting: Meeting, saver: string, path: string): Promise<number> {
  const revisions = await meeting.gather("saved the data for etcd", (note) => note.fileRevision, [saver]);
  await using file = await WholeFile.create(path, "afresh");
  for await (const piece of meeting.fetch(saver)) await file.write(piece);
  await file.finish();
  return present(revisions.get(saver), "it has answered");
}

/** Replaces the member's data with the snapshot at `path`. */
async function restore(
  { job }: Migration,
  { member, members }: Pick<Returning, "member" | "members">,
  { restorer, path }: { readonly restorer: string; readonly path: string },
): Promise<void> {
  await using file = await openEtcdFile(path);
  const hash = await verifiedHash(file, job);
  job.onProgress(undefined, "creating etcd's data directory");
  await replaceMemberData(member, (fresh) =>
    execute(
      restorer,
      [
        ...["snapshot", "restore", path, `--name=${member.etcd_name}`, `--data-dir=${fresh.data_dir}`],
        ...(fresh.wal_dir ? [`--wal-dir=${fresh.wal_dir}`] : []),
        `--initial-advertise-peer-urls=${member.peer_url}`,
        `--initial-cluster=${members.map(({ etcd_name, peer_url }) => `${etcd_name}=${peer_url}`)}`,
        // Members restored from a different file, and those with data from before the migration, then belong to another cluster.
        `--initial-cluster-token=kvd-${hash.toHex().slice(0, 16)}`,
      ],
      "check the free disk space",
    ),
  );
}
