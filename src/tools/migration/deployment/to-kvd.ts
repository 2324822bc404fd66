import { existsSync } from "node:fs";
import { basename, dirname } from "node:path";
import { buffer } from "node:stream/consumers";
import { hinted, ProgramError } from "../../../core/base/program-error.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { openEtcdFile, receiveEtcdFile } from "../snapshot/etcd-file.ts";
import { type DryRunResult, dryRunText, endDryRun, rehearse } from "./dry-run.ts";
import { demandLastProcess, keepRecord } from "./etcd-record.ts";
import { fence } from "./fence.ts";
import {
  BlockedError,
  demandNone,
  type Journal,
  type Migration,
  type Origin,
  ownMember,
  unsafe,
  withAdvice,
} from "./machine.ts";
import { withMachineLock } from "./machine-lock.ts";
import { Meeting, meetingOf } from "./meeting.ts";
import {
  choiceOf,
  databasePath,
  entriesOf,
  isStopped,
  lockDatabase,
  type Offer,
  offerOf,
} from "./member-file.ts";
import { createNode, demandPorts, naming, type Prepared, prepare, scratchDirectoryOf } from "./node-setup.ts";
import { type OwnEtcd, ownEtcd, unclearError } from "./own-etcd.ts";
import type { PlannedMember } from "./plan-file.ts";
import { RollCall } from "./roll-call.ts";
import { startBackup, startVerified } from "./serving.ts";
import { isEnabled, USUAL_UNIT } from "./systemd.ts";

// The migration replaces each etcd member with a kvd node on the same machine. One command runs on every machine, and
// the commands meet at etcd's peer port. Each offers the raft index of its member's file, and all restore the newest
// file. No node starts before all have restored a file with the same hash, and the cluster takes no write before all
// have started. Each machine records its stage in a journal, so a repeated command continues where it stopped. etcd's files
// are only read, so an aborted migration loses none of etcd's data. Before a node starts, a fence keeps etcd
// from serving them (fence.ts).

const LOOK_EVERY_MS = 100;
const CALL_EVERY_MS = 300;

export interface Migrated {
  readonly member: PlannedMember;
  /** Undefined after a dry run. */
  readonly origin?: Origin;
  /** Set only after a dry run, if the node has not been created yet. */
  readonly rehearsed?: DryRunResult;
}

type Mode = "now" | "wait" | "dry-run";
type Started = Extract<Journal, { stage: "started" | "moved" }>;
type Place = Pick<OwnEtcd, "member" | "unit">;

/**
 * Runs the migration on this machine. A `dry-run` only tests it. `wait` does that first if etcd still runs, and then
 * waits for etcd to stop. Rejects with a ProgramError.
 */
export async function migrateToKvd(migration: Migration, mode: Mode): Promise<Migrated> {
  await migration.machine.services.demandUsable();
  return withMachineLock(migration, () => migrate(migration, mode));
}

async function migrate(migration: Migration, mode: Mode): Promise<Migrated> {
  const { plan, machine } = migration;
  const journal = resumable(migration);
  if (journal !== undefined && journal.stage !== "restoring") {
    const { member } = journal;
    if (mode === "dry-run") return { member };
    if (journal.stage === "moved") return finish(migration, journal);
    using _lock = await lockStopped(migration, { member, unit: plan.unit }, mode === "wait");
    return await meet(migration, journal);
  }
  const check = async () => {
    const own = await ownOf(migration);
    const prepared = await prepare(migration, own.member, journal);
    await demandPorts(prepared, own.running);
    return [own, prepared] as const;
  };
  let [own, prepared] = await check();
  const { member } = own;
  const isRehearsing = mode === "wait" && !isStopped(member);
  let wasWatched = false;
  const rehearsed = await RollCall.during(plan, member, async (call) => {
    await endDryRun(machine);
    if (isRehearsing) wasWatched = await rehearseUntilStop(migration, own, prepared, call);
    if (mode !== "dry-run") return undefined;
    if (isStopped(member)) await demandLastProcess(migration, own, false);
    return recordedDryRun(migration, own, prepared, call);
  });
  if (rehearsed !== undefined) return { member, rehearsed };
  // The wait may have been long.
  if (isRehearsing) [own, prepared] = await check();
  using _lock = await lockStopped(migration, own, mode === "wait");
  await demandLastProcess(migration, own, wasWatched);
  return await meet(migration, prepared);
}

async function recordedDryRun(
  migration: Migration,
  own: OwnEtcd,
  prepared: Prepared,
  call: RollCall,
): Promise<DryRunResult> {
  const rehearsed = await rehearse(migration, own, prepared, call).catch(async (error: unknown) => {
    if (error instanceof BlockedError) await keepRecord(migration, own, error.obstacles);
    throw error;
  });
  if (rehearsed.callers > 0) await keepRecord(migration, own, "passed");
  return rehearsed;
}

/** Reports when all machines are ready, and returns as soon as etcd has stopped: true if the dry run passed first. */
async function rehearseUntilStop(
  migration: Migration,
  own: OwnEtcd,
  prepared: Prepared,
  call: RollCall,
): Promise<boolean> {
  const { job, say } = migration;
  const stop = new AbortController();
  const signal = AbortSignal.any([job.signal, stop.signal]);
  // While root acts as the node's user, it cannot open etcd's file.
  const isItself = (): boolean => process.geteuid?.() === process.getuid?.();
  using _looking = setInterval(() => isItself() && isStopped(own.member) && stop.abort(), LOOK_EVERY_MS);
  try {
    const rehearsed = await recordedDryRun({ ...migration, job: { ...job, signal } }, own, prepared, call);
    call.isReady = true;
    say(dryRunText(own.member, rehearsed));
    for (let told = ""; ; await pause(CALL_EVERY_MS, signal)) {
      const missing = [...(await call.others(signal))].flatMap(([{ name }, state]) =>
        state === "ready" ? [] : name,
      );
      const text = `do not stop etcd yet: the dry run has not completed on ${missing.join(", ")}, or a firewall blocks kvd's UDP port`;
      if (missing.length === 0) break;
      if (text !== told) say(text);
      told = text;
    }
    say(
      `all machines are ready: stop etcd on each now, here with ${(await starterOf(migration, own))?.remedy ?? "SIGTERM"}`,
    );
    // A firewall may block only inbound connections, which only the other machines can detect.
    say("first make sure that every machine has printed that line");
    for (;;) await pause(LOOK_EVERY_MS, signal);
  } catch (error) {
    const isGone = error instanceof ProgramError && error.code === "etcd_unavailable";
    if (job.signal.aborted || !(isGone || stop.signal.aborted)) throw error;
    if (!call.isReady)
      job.onNote(`the dry run was aborted, because ${isGone ? error.message : "etcd has stopped"}`);
    job.onProgress(undefined, "waiting for etcd to stop");
    while (!stop.signal.aborted) await pause(LOOK_EVERY_MS, job.signal);
    return call.isReady;
  }
}

/** The caller holds the lock of the member's file. */
async function meet(migration: Migration, next: Prepared | Started): Promise<Migrated> {
  const { plan, machine } = migration;
  const { member } = next;
  try {
    return await Meeting.during(meetingOf(migration, plan.members, member, "to kvd"), async (meeting) => {
      const { offer, log } = await naming(databasePath(member), () => offerOf(plan, member));
      if (
        "stage" in next &&
        (offer.raftIndex !== next.offer.raftIndex || offer.logIndex > next.offer.logIndex)
      )
        throw unsafe(
          "old_file",
          "etcd has run on this machine since its node was created, so the node's data is outdated",
        );
      await meeting.serve(databasePath(member), log);
      meeting.tell({ offer, ...("stage" in next && { restored: next.origin.hash }) });
      return finish(
        migration,
        "stage" in next ? next : await restoreTogether(migration, meeting, next, { offer, log }),
      );
    });
  } catch (error) {
    const advice =
      machine.journal() === undefined
        ? "nothing was changed here; etcd can start again, unless a machine needs kvadm migrate abort"
        : "repeat this command on all machines, or run kvadm migrate abort on all and start etcd again";
    throw withAdvice(error, advice);
  }
}

async function ownOf(migration: Migration): Promise<OwnEtcd> {
  const own = await ownEtcd(migration, await ownMember(migration.plan.members, migration.node), "to kvd");
  const obstacles = own.blocking.map(({ flag, note, isFinal }) => ({
    name: isFinal ? undefined : flag,
    text: `--${flag}: ${note}`,
  }));
  const all = [...own.unclear.map((text) => ({ text })), ...obstacles];
  await keepRecord(migration, own, all.length > 0 ? all : undefined);
  if (own.unclear.length > 0) throw unclearError(own);
  demandNone(obstacles, migration.plan);
  if (own.member.is_assumed)
    migration.job.onNote(
      `no configuration of ${own.member.etcd_name} was found here, so it gets another member's client authentication settings; if its own differ, specify its configuration`,
      "etcdConfig",
    );
  return own;
}

function resumable({
  plan,
  machine,
}: Migration): Extract<Journal, { stage: "restoring" }> | Started | undefined {
  const journal = machine.journal();
  if (journal === undefined || journal.stage === "returned") return undefined;
  if ("open" in journal)
    throw unsafe(
      "other_move",
      "this machine is being rolled back to etcd: finish with kvadm migrate rollback, or run kvadm migrate abort",
    );
  if (journal.plan === plan.cluster_id) return journal;
  throw unsafe(
    "other_move",
    "this machine has started a migration with another plan: specify that plan, or cancel it with kvadm migrate abort",
  );
}

/** Locks the member's file once etcd has exited and will not be restarted. */
async function lockStopped(migration: Migration, place: Place, waits: boolean): Promise<Disposable> {
  for (; ; await pause(LOOK_EVERY_MS, migration.job.signal)) {
    const starter = await starterOf(migration, place);
    const lock = starter === undefined ? lockDatabase(place.member) : undefined;
    if (lock !== undefined) return lock;
    const why = starter
      ? `${starter.what}: ${starter.remedy}`
      : "etcd is running on this machine: stop it with SIGTERM";
    if (!waits) throw hinted("wait", unsafe("etcd_runs", `${why}; then repeat the command`));
    migration.job.onProgress(undefined, `waiting, because ${why}`);
  }
}

/** The mechanism that would restart etcd, and the command to disable it. */
async function starterOf(
  { plan: { source = "" }, machine }: Migration,
  { unit = machine.services.owner && USUAL_UNIT }: Place,
) {
  if (basename(dirname(source)) === "manifests" && existsSync(source))
    return { what: "the kubelet runs etcd", remedy: `mv ${source} ${dirname(dirname(source))}/` };
  if (unit === undefined || !(await isEnabled(unit))) return undefined;
  return { what: "etcd starts at boot", remedy: `systemctl disable --now ${unit}` };
}

async function restoreTogether(
  migration: Migration,
  meeting: Meeting,
  prepared: Prepared,
  { offer, log }: { readonly offer: Offer; readonly log: Buffer },
): Promise<Started> {
  const { plan, machine } = migration;
  const { member, settingsBefore } = prepared;
  const choice = choiceOf(
    await meeting.gather("stopped etcd and started the migration", (note) => note.offer),
  );
  const from = choice.file;
  const entries = entriesOf(
    choice.log === member.name ? log : await buffer(meeting.fetch(choice.log, "log")),
    choice,
  );
  const { origin } = await naming(`the file of ${from}`, async () => {
    const file = await (from === member.name
      ? openEtcdFile(databasePath(member))
      : receiveEtcdFile(meeting.fetch(from), scratchDirectoryOf(migration)));
    return createNode(migration, prepared, { from, file, entries }).finally(() => file.close());
  });
  meeting.tell({ restored: origin.hash });
  const hashes = await meeting.gather("restored the file", (note) => note.restored);
  const others = [...hashes].flatMap(([name, hash]) => (hash === origin.hash ? [] : name));
  if (others.length > 0)
    throw unsafe(
      "other_file",
      `${others.join(", ")} restored a file other than the newest one, which is on ${from}`,
    );
  const started = { plan: plan.cluster_id, member, settingsBefore, stage: "started", offer, origin } as const;
  await machine.record(started);
  return started;
}

async function finish(migration: Migration, journal: Started): Promise<Migrated> {
  const { member, origin } = journal;
  await fence(member);
  await startVerified(migration, member, origin);
  await startBackup(migration, member);
  await migration.machine.record({ ...journal, stage: "moved" });
  return { member, origin };
}
