import { createHash } from "node:crypto";
import { existsSync, lstatSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { KvdError } from "../../../../core/base/errors.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { sizeBytes } from "../../../../core/base/text/size.ts";
import { HOLD_RENEWAL_MS } from "../../../../core/kv/backup-holds.ts";
import {
  BACKUP_NAME_CHARACTERS_MAX,
  invalidBackupNameReason,
  REMOTE_PREFIX,
} from "../../../../core/kv/watched-backups.ts";
import { refuseForeignLinks } from "../../../../system/files/output-file.ts";
import { diskIdOf, diskSpace } from "../../../../system/io/disk-space.ts";
import { IdleMemory } from "../../../../system/io/idle-memory.ts";
import { SystemClock } from "../../../../system/io/system-clock.ts";
import { pause, SystemTimers } from "../../../../system/io/system-timers.ts";
import { parseDuration } from "../../../../system/text/duration.ts";
import { refuseInvalidRecipients } from "../../../../tools/backup/format/encryption.ts";
import { rememberDirectory } from "../../../../tools/backup/known-directories.ts";
import { GenerationTaken } from "../../../../tools/backup/remote/generation-upload.ts";
import { Rclone, remoteName } from "../../../../tools/backup/remote/rclone.ts";
import type { BackupContext, BackupSettings } from "../../../../tools/backup/run/backup-context.ts";
import { BackupWriter } from "../../../../tools/backup/run/backup-writer.ts";
import { HistoryGap } from "../../../../tools/backup/run/change-feed.ts";
import { confinedDisk } from "../../../../tools/backup/run/confined-disk.ts";
import { type Cycle, Cycles, RecipientsNeeded } from "../../../../tools/backup/run/cycles.ts";
import { DiskRoom, NoRoom, type RoomGauge } from "../../../../tools/backup/run/disk-room.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { hintedMessage } from "../../../shared/program/hints.ts";
import { runJob } from "../../../shared/program/job.ts";
import { print, printResult } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeLimitOf } from "../../../shared/session/session.ts";
import { timeLimited } from "../../../shared/session/time-limit.ts";
import { inNodeDirectory } from "../../../shared/settings/denied-file.ts";
import { refuseRemote } from "../../../shared/syntax/backup-options.ts";
import { repeatDuring, Uploads } from "./backup-uploads.ts";
import { withSource } from "./snapshot-save.ts";

const TEN_YEARS = { msMax: 3650 * 24 * 3_600_000 };
/** How often free space is checked between incremental backups. */
const WATCH_MS = 1_000;
const NO_KEEP_RULE =
  "the directory has no retention policy, so nothing is removed now; the next full backup applies the defaults, unless a run sets --keep, --keep-daily or --keep-weekly";
/** Time allowed for the final incremental backup at shutdown, well within systemd's stop timeout. */
const LAST_CYCLE_MS = 30_000;
/** How long the last cycle may use the cluster after `--timeout`. */
const AFTER_TIMEOUT_MS = 5_000;
/** Releasing memory is not worthwhile before a pause shorter than this. */
const LONG_PAUSE_MS = 10_000;
const PERIODS_MAX = 10_000;
/** A timer starts no new run while this one is uploading, so this one takes the backups meanwhile. */
const WHILE_UPLOADING_MS = 60_000;

type RunContext = BackupContext & { readonly uploads?: Uploads | undefined };

export const runBackup: Command = {
  usage: "run",
  describe: "back up the cluster",
  details: "Saves the changes since the last run. Takes a full backup on the first run, and then once a day.",
  options: {
    to: { type: "string", describe: "the backup directory; created if its parent exists" },
    remote: {
      type: "string",
      describe: "also keep a copy on this rclone remote, NAME:PATH; or KVD_BACKUP_REMOTE",
    },
    "upload-unencrypted": {
      type: "boolean",
      describe: "upload to the remote without --encrypt-to; or KVD_BACKUP_UPLOAD_UNENCRYPTED=true",
    },
    name: {
      type: "string",
      describe: "the name under which the cluster monitors this backup [HOST:DIRECTORY]",
    },
    follow: { type: "boolean", describe: "keep running, and save the changes every few seconds" },
    every: { type: "string", describe: "with --follow: the interval between incremental backups [3s]" },
    "encrypt-to": { type: "string", describe: "encrypt the files to these age public keys: KEY[,KEY...]" },
    "full-every": { type: "string", describe: "the interval between full backups [1d]" },
    keep: {
      type: "string",
      describe: "the point-in-time recovery window; --keep options are saved in the directory [3d]",
    },
    "keep-daily": { type: "string", describe: "the number of daily full backups to keep [7]" },
    "keep-size": {
      type: "string",
      describe: "remove the oldest generations above this limit: a size, or a disk percentage such as 20%",
    },
    "keep-weekly": { type: "string", describe: "the number of weekly full backups to keep [4]" },
  },
  examples: [
    ["$0 backup run --to /srv/kvd-backup", "run every few minutes, before the cluster discards its history"],
    ["$0 backup run --to /srv/kvd-backup --follow", "back up continuously"],
    ["$0 backup run --to /srv/kvd-backup --encrypt-to age1...", "the private key is needed only to restore"],
    [
      "$0 backup run --to /srv/kvd-backup --remote s3:bucket/kvd --encrypt-to age1...",
      "keep an off-site copy",
    ],
  ],
  run: timeLimited(backUp),
};

async function backUp(run: Run): Promise<Result> {
  const { args } = run;
  const path = args.optionalPath("to");
  if (path === undefined) throw usageError("--to is missing: specify the backup's directory");
  refuseRemote(path, "--to");
  refuseForeignLinks(path);
  if (args.has("every") && !args.flag("follow")) throw usageError("--every requires --follow");
  const everyMs = parseDuration(args.optionalText("every") ?? "3s", "--every");
  const settings = { ...(await settingsOf(run)), name: nameOf(run, path) };
  const limit = sizeLimitOf(run);
  const address = remoteAddressOf(run);
  // Root's key is read outside this call, because the directory's owner may not have permission to read it.
  const owners =
    existsSync(path) && [statSync(path), lstatSync(resolve(path))].some(({ uid }) => uid !== 0)
      ? "anybody"
      : "packaged";
  const inDirectory = <T>(work: (reachable: string) => Promise<T>): Promise<T> =>
    inNodeDirectory(path, work, owners);
  using writer = await inDirectory((reachable) => BackupWriter.open(path, confinedDisk(path, reachable)));
  // The timeout ends a continuous backup like a signal does, so its client stays open a little longer for the last cycle.
  const closing = new AbortController();
  const limitMs = timeLimitOf(run);
  using _closer =
    limitMs === undefined
      ? undefined
      : new SystemTimers().after(limitMs + AFTER_TIMEOUT_MS, () => closing.abort());
  try {
    rememberDirectory(run.terminal.environment, path);
    return await runJob(run, "earlier backups are intact", (job) =>
      withSource(args.flag("follow") ? { ...run, timeUp: closing.signal } : run, (source) =>
        inDirectory((reachable) => {
          // A continuous backup would leave stale progress lines between its results.
          const shown = args.flag("follow") ? { ...job, onProgress: () => undefined } : job;
          const base = { ...source, job: shown, clock: new SystemClock(), writer, backupId: idOf(reachable) };
          const room = new DiskRoom(base, {
            diskId: diskIdOf(reachable),
            space: () => diskSpace(reachable),
            limit,
          });
          const context = { ...base, settings, room };
          const uploads =
            address === undefined
              ? undefined
              : uploadsTo(new Rclone(address, run.terminal.environment, reachable), run, context);
          return saveCycles(run, everyMs, { ...context, uploads });
        }),
      ),
    );
  } catch (error) {
    throw explained(error);
  }
}

function remoteAddressOf({ args, terminal }: Run): string | undefined {
  const address = args.optionalText("remote") ?? (terminal.environment["KVD_BACKUP_REMOTE"] || undefined);
  // This throws for a malformed address, before anything is written.
  if (address !== undefined) remoteName(address);
  return address;
}

function uploadsTo(remote: Rclone, run: Run, context: BackupContext): Uploads {
  const { settings, writer } = context;
  const isAccepted =
    run.args.flag("upload-unencrypted") ||
    ["true", "1"].includes(run.terminal.environment["KVD_BACKUP_UPLOAD_UNENCRYPTED"] ?? "");
  return new Uploads(context, {
    remote,
    needsEncryption: settings.recipients.length === 0 && !isAccepted,
    owner: `${settings.name} ${resolve(writer.path)}`,
    name: fittedName(`${REMOTE_PREFIX}${remote.name}@${settings.name}`),
    onCurrent: (untilMs) => print(run, { note: `kvadm: ${copiedLine(remote.name, untilMs)}` }),
  });
}

async function saveCycles(run: Run, everyMs: number, context: RunContext): Promise<Result> {
  const follows = run.args.flag("follow");
  const cycles = new Cycles(context);
  using _renewals = new SystemTimers().every(HOLD_RENEWAL_MS, () => void cycles.renewHolds());
  const cycle = await (follows ? nextWithRoom(run, cycles, everyMs, context) : cycles.next());
  if (cycle.lacksKeepRule) context.job.onNote(NO_KEEP_RULE);
  const first = resultOf(context.writer.path, cycle);
  if (!follows) return context.uploads ? await uploadOnce(run, cycle, context.uploads, context) : first;
  printResult(run, first);
  return await follow(run, cycles, everyMs, context).finally(() => saveLastCycle(run, cycles, context));
}

/** Uploads after a single backup. The directory is unlocked meanwhile, so that a slow remote holds up no other run. */
async function uploadOnce(run: Run, saved: Cycle, uploads: Uploads, context: BackupContext): Promise<Result> {
  const { writer, job } = context;
  const nextCycle = (): Promise<Cycle> =>
    writer.whileLocked(async () => {
      const cycles = new Cycles(context);
      await uploads.beforeCycle(cycles);
      return cycles.next();
    });
  const backUpMeanwhile = () => nextCycle().catch((error: Error) => job.onNote(hintedMessage(error)));
  writer.close();
  for (let cycle = saved; ; cycle = await nextCycle()) {
    try {
      await repeatDuring(uploads.once(job), WHILE_UPLOADING_MS, backUpMeanwhile);
      return resultOf(writer.path, cycle, uploads);
    } catch (error) {
      if (error instanceof GenerationTaken) continue;
      printResult(run, resultOf(writer.path, cycle));
      throw error;
    }
  }
}

function fittedName(place: string): string {
  const half = BACKUP_NAME_CHARACTERS_MAX / 2;
  const short = place.length <= 2 * half ? place : `${place.slice(0, half - 1)}…${place.slice(-half)}`;
  return short.replaceAll(/[\p{Cc}\p{Cs}]/gu, "?");
}

function nameOf({ args }: Run, path: string): string {
  const name = args.optionalText("name") ?? fittedName(`${hostname()}:${resolve(path)}`);
  const invalid = invalidBackupNameReason(name);
  if (invalid !== undefined) throw usageError(`--name: ${invalid.message}`);
  return name;
}

/** Identifies the directory. A copy counts as a separate backup, so the id cannot be derived from its files. */
function idOf(path: string): number {
  const { ino, birthtimeMs } = statSync(path);
  return 1 + createHash("sha256").update(`${hostname()} ${ino} ${birthtimeMs}`).digest().readUIntBE(0, 6);
}

/** After a signal, saves and uploads the changes since the last cycle, if the cluster is reachable. */
async function saveLastCycle(run: Run, cycles: Cycles, { job, writer, uploads }: RunContext): Promise<void> {
  await uploads?.stop();
  if (!job.signal.aborted) return;
  const limit = new AbortController();
  const { signal } = limit;
  using _timer = new SystemTimers().after(LAST_CYCLE_MS, () => limit.abort());
  const report =
    (what: string) =>
    (error: unknown): undefined => {
      if (!(error instanceof Error)) throw error;
      job.onNote(`${what}: ${signal.aborted ? "timed out" : hintedMessage(error)}`);
    };
  const cycle = await cycles
    .finish({ ...job, signal })
    .catch(report("the changes since the last incremental backup are not saved"));
  if (cycle !== undefined) printResult(run, resultOf(writer.path, cycle));
  await uploads?.once({ ...job, signal }).catch(report("the last upload did not finish"));
}

function explained(error: unknown): unknown {
  if (error instanceof RecipientsNeeded)
    return usageError(`${error.message}: pass --encrypt-to, or specify another directory`);
  if (!(error instanceof HistoryGap)) return error;
  const message = `a full backup was saved, but later changes were not, because ${error.message}: see the alert KvdBackupTooOld in docs/guides/respond-to-alerts.md`;
  return new ProgramError(message, { reason: "refused", code: "compacted" });
}

async function settingsOf({ args }: Run): Promise<BackupSettings> {
  const recipients = (args.optionalText("encrypt-to")?.split(",") ?? []).map((key) => key.trim()).sort();
  await refuseInvalidRecipients(recipients, "--encrypt-to");
  const [days, weeks] = ["keep-daily", "keep-weekly"].map((name) => args.integer(name, 0, PERIODS_MAX));
  return {
    recipients,
    fullEveryMs: parseDuration(args.optionalText("full-every") ?? "1d", "--full-every", TEN_YEARS),
    keep: {
      ...(args.has("keep") && { ms: Math.ceil(parseDuration(args.text("keep"), "--keep", TEN_YEARS)) }),
      ...(days !== undefined && { days }),
      ...(weeks !== undefined && { weeks }),
    },
  };
}

function sizeLimitOf({ args }: Run): RoomGauge["limit"] {
  const text = args.optionalText("keep-size");
  if (text === undefined) return undefined;
  const [percent, bytes] = [Number(/^(\d+(?:\.\d+)?) ?%$/.exec(text)?.[1]), sizeBytes(text)];
  const name = "--keep-size";
  if (percent > 0 && percent <= 100) return { name, bytes: (diskBytes) => (diskBytes * percent) / 100 };
  if (bytes) return { name, bytes: () => bytes };
  throw usageError(`--keep-size: '${text}' must be a size such as 10GiB or a percentage from 1% to 100%`);
}

/** Takes the next incremental backup once enough disk space is available. */
async function nextWithRoom(
  run: Run,
  cycles: Cycles,
  everyMs: number,
  context: BackupContext,
): Promise<Cycle> {
  for (let isPaused = false; ; isPaused = true) {
    try {
      const cycle = await cycles.next();
      if (isPaused) print(run, { note: "kvadm: disk space is available again; resuming the backup\n" });
      return cycle;
    } catch (error) {
      if (!(error instanceof NoRoom)) throw error;
      if (!isPaused) context.job.onNote(error.message);
    }
    await rest(everyMs, context);
  }
}

async function rest(ms: number, { job, room }: BackupContext): Promise<void> {
  let leftMs = ms;
  for (; room?.shared !== undefined && leftMs > WATCH_MS; leftMs -= WATCH_MS) {
    await pause(WATCH_MS, job.signal);
    await room.watch();
  }
  await pause(leftMs, job.signal);
}

/** Keeps running through cluster outages. It prints only full backups and outages, because incremental backups are frequent. */
async function follow(run: Run, cycles: Cycles, everyMs: number, context: RunContext): Promise<never> {
  const { job, writer, uploads } = context;
  const memory = new IdleMemory();
  for (let isFailing = false; ;) {
    uploads?.wake();
    if (everyMs >= LONG_PAUSE_MS) await memory.release();
    await rest(everyMs, context);
    await uploads?.beforeCycle(cycles);
    try {
      const cycle = await nextWithRoom(run, cycles, everyMs, context);
      if (cycle.full !== undefined || isFailing) printResult(run, resultOf(writer.path, cycle));
      isFailing = false;
    } catch (error) {
      if (job.signal.aborted || !isOutage(error)) throw error;
      if (!isFailing) job.onNote(`the backup is waiting for the cluster: ${hintedMessage(error)}`);
      isFailing = true;
    }
  }
}

function isOutage(error: unknown): error is Error {
  if (error instanceof KvdError) return error.failure.retryable;
  return error instanceof ProgramError && error.reason === "notApplied";
}

function copiedLine(remote: string, untilMs: number): string {
  return `${remote}: the remote copy is current as of ${new Date(untilMs).toISOString()}\n`;
}

function resultOf(
  directory: string,
  { full, last, changes, removed, thinned }: Cycle,
  uploads?: Uploads,
): Result {
  const uploadedMs = uploads?.untilMs ?? last.until_ms;
  const remote = uploads && { remote: uploads.remote.name, remote_until: new Date(uploadedMs).toISOString() };
  const until = new Date(last.until_ms).toISOString();
  const copy = full && { keys: full.keys, bytes: full.bytes, reason: full.reason };
  const copied =
    full &&
    `${directory}: a full backup of ${full.keys} keys, ${formatBytes(full.bytes)}, because ${full.reason}\n`;
  return {
    kind: "backup_run",
    json: {
      directory,
      folder: last.folder,
      full_copy: copy ?? null,
      changes,
      until,
      removed,
      thinned,
      ...remote,
    },
    text: [
      copied ?? "",
      ...removed.map((name) => `${directory}: removed ${name}, which is older than --keep\n`),
      ...thinned.map(
        (name) => `${directory}: kept only the full backup of ${name}, which is older than --keep\n`,
      ),
      `${directory}: ${changes} ${changes === 1 ? "change" : "changes"} saved; the backup is current as of ${until}\n`,
      uploads ? copiedLine(uploads.remote.name, uploadedMs) : "",
    ],
  };
}
