import { existsSync } from "node:fs";
import type { Options } from "yargs";
import type { Job } from "../../../core/base/job.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { SKEW_MS_MAX } from "../../../core/kv/history/revision-at.ts";
import type { KeyInterval } from "../../../core/kv/key-record.ts";
import { withScratch } from "../../../system/files/scratch.ts";
import { HAND_WRITTEN_BYTES_MAX, readTextOrInput } from "../../../system/files/text-file.ts";
import {
  asDamage,
  type BackupDamage,
  BackupDirectory,
} from "../../../tools/backup/format/backup-directory.ts";
import { identitiesIn } from "../../../tools/backup/format/encryption.ts";
import type { Reading } from "../../../tools/backup/format/file-content.ts";
import { Rclone } from "../../../tools/backup/remote/rclone.ts";
import { looksRemote } from "../../../tools/backup/remote/rclone-settings.ts";
import { withRemoteBackup } from "../../../tools/backup/remote/remote-backup.ts";
import { lastComplete } from "../../../tools/backup/restore/contents.ts";
import type { Selection } from "../../../tools/backup/restore/history-choice.ts";
import { reducedPrincipals } from "../../../tools/backup/restore/reduced-principals.ts";
import { ReplayedState } from "../../../tools/backup/restore/replayed-state.ts";
import { planRestore, type RestorePlan } from "../../../tools/backup/restore/restore-plan.ts";
import type { Run } from "../program/command.ts";
import { quoteWord, withOptions } from "../program/error-report.ts";
import { runJob } from "../program/job.ts";
import { timeOption } from "./time-option.ts";

export const BACKUP_POSITIONAL = {
  directory: { type: "string", describe: "the backup directory, or an rclone remote as NAME:PATH" },
} as const;

export const IDENTITY_OPTION: Readonly<Record<string, Options>> = {
  identity: {
    type: "string",
    describe: "the age-keygen private key file for an encrypted backup; - reads stdin",
  },
};

export const GENERATION_OPTION: Readonly<Record<string, Options>> = {
  folder: {
    type: "string",
    describe:
      "a generation from kvadm backup ls; uses its latest state, or --at in its history and by its clock",
  },
};

/** Throws a usage error if a path to write is meant as a remote. The message omits it, because it may have credentials. */
export function refuseRemote(path: string, argument: string): void {
  const hasTimeOfDay = /^[^:,]*\d\d:\d\d/.test(path);
  if (!looksRemote(path) || hasTimeOfDay || (!path.includes(":") && existsSync(path))) return;
  throw usageError(
    `${argument} must be a local path (if it is one, start it with ./); for an off-site copy, use kvadm backup run with --remote`,
  );
}

/** Reads the private keys from this file, which defaults to `--identity`. Empty without a file. */
export async function identitiesOf(
  run: Run,
  path = run.args.optionalText("identity"),
): Promise<readonly string[]> {
  if (path === undefined) return [];
  const kind = { name: "a key file", bytesMax: HAND_WRITTEN_BYTES_MAX };
  return identitiesIn(await readTextOrInput(run.terminal, path, kind), `--identity: '${path}'`);
}

export interface Restoring {
  /** The backup's directory or remote. */
  readonly path: string;
  readonly job: Job;
  /** The state is built next to this file, or in the temporary directory by default. */
  readonly beside?: string;
  readonly interval?: KeyInterval;
  /** The running cluster into which kvcli restores, in hex. */
  readonly clusterId?: string;
  /** Whether to look for principals that have lost permissions since. */
  readonly comparesPermissions?: boolean;
  /** Chooses the point in time if there is no `--at`. Defaults to the latest. */
  readonly defaultMs?: (reading: Reading) => Promise<number | undefined>;
}

/** Calls `use` with the backup in a directory or on a remote. An existing path is local even if it has a colon. */
export async function withBackup<Result>(
  { terminal }: Run,
  { path, job, beside }: Pick<Restoring, "path" | "job" | "beside">,
  use: (directory: BackupDirectory) => Promise<Result>,
): Promise<Result> {
  if (!looksRemote(path) || existsSync(path)) return use(BackupDirectory.existing(path));
  return withRemoteBackup(new Rclone(path, terminal.environment), job, use, beside);
}

/** Runs a job that reads the backup in BACKUP_POSITIONAL. */
export function readBackup<Result>(
  run: Run,
  use: (directory: BackupDirectory, job: Job) => Promise<Result>,
): Promise<Result> {
  const path = run.args.text("directory");
  return runJob(run, "nothing was changed", (job) =>
    withBackup(run, { path, job }, (directory) => use(directory, job)),
  );
}

/** Parses a time without a cluster. A backup that is ahead of this machine's clock shows that the cluster's was. */
export function backupTimeOption(
  run: Run,
  name: string,
  directory: BackupDirectory,
): Promise<Date | undefined> {
  return timeOption(run, name, () => {
    const [ownMs, reachedMs] = [Date.now(), directory.newestRecord(() => undefined)?.until_ms ?? 0];
    if (reachedMs <= ownMs + SKEW_MS_MAX) return new Date(Math.max(ownMs, reachedMs));
    throw new ProgramError(
      `--${name} ${run.args.text(name)} is ambiguous, because the backup extends to ${new Date(reachedMs).toISOString()}, ` +
        `but this machine's clock reads ${new Date(ownMs).toISOString()}: specify a date and time`,
      { reason: "usage", code: "ambiguous_time" },
    );
  });
}

interface Restored {
  readonly state: ReplayedState;
  readonly plan: RestorePlan;
  /** Empty without `comparesPermissions`. */
  readonly reduced: readonly string[];
}

/**
 * Builds the state at `--at`, decrypted with `--identity`, and verifies every file that it needs. The caller closes the
 * state. Its temporary files are already unlinked, so none are left behind when the process exits.
 */
export async function restoredBackup(run: Run, restoring: Restoring): Promise<Restored> {
  const { path, beside, defaultMs, clusterId, comparesPermissions, ...replaying } = restoring;
  const identities = await identitiesOf(run);
  return withBackup(run, restoring, async (directory) => {
    const at = await (clusterId === undefined ? backupTimeOption(run, "at", directory) : timeOption(run));
    const atMs = at?.getTime() ?? (await defaultMs?.({ directory, identities, job: replaying.job }));
    const selection = { atMs, generation: run.args.optionalText("folder"), clusterId };
    try {
      const plan = await planRestore(directory, selection, replaying.job);
      const state = await withScratch(beside, (scratch) =>
        ReplayedState.of(plan, { ...replaying, directory, identities, scratch }),
      );
      if (!comparesPermissions) return { state, plan, reduced: [] };
      const reduced = await withScratch(beside, (scratch) =>
        reducedPrincipals(
          state,
          plan,
          { ...replaying, directory, identities, scratch },
          !run.args.flag("without-revoked"),
        ),
      ).catch(async (error: unknown) => {
        await state.close();
        throw error;
      });
      return { state, plan, reduced };
    } catch (error) {
      // The address of a remote may contain credentials.
      const words = run.argv.map((word) => word.replace(path, () => directory.path));
      throw withFallback(asDamage(error), directory, selection, [
        clusterId === undefined ? "kvadm" : "kvcli",
        ...words,
      ]);
    }
  });
}

/** Adds the command that restores the last complete point. That loses writes, so it is left to the operator. */
function withFallback(
  damage: BackupDamage,
  directory: BackupDirectory,
  selection: Selection,
  words: readonly string[],
): Error {
  const last = lastComplete(directory, damage, selection);
  if (last === undefined) return damage;
  const { file, flaw, reason, code } = damage;
  const [at, generation] = [new Date(last.until_ms).toISOString(), last.folder];
  const command = withOptions(words, { at, folder: generation }).map(quoteWord).join(" ");
  const message = `'${file}' ${flaw}: replace the file from another copy of the backup, or restore the last complete point with: ${command}`;
  return new ProgramError(message, { reason, code, details: { file, at, folder: generation } });
}
