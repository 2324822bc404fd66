import type { Job } from "../../../../core/base/job.ts";
import { usageError } from "../../../../core/base/program-error.ts";
import { refuseExisting, WholeFile } from "../../../../system/files/whole-file.ts";
import { showDuration } from "../../../../system/text/duration.ts";
import { printable } from "../../../../system/text/key-text.ts";
import type { BackupDamage, BackupDirectory } from "../../../../tools/backup/format/backup-directory.ts";
import { isSameHistory, newestOf } from "../../../../tools/backup/format/histories.ts";
import type { Series } from "../../../../tools/backup/format/series.ts";
import {
  contentsOf,
  type Span,
  showSpan,
  showUncertainty,
} from "../../../../tools/backup/restore/contents.ts";
import {
  setAsideCommand,
  showSeries,
  unreadableRivals,
} from "../../../../tools/backup/restore/history-choice.ts";
import { restorePointMsOf } from "../../../../tools/backup/restore/restore-plan.ts";
import { verifyDirectory } from "../../../../tools/backup/restore/verification.ts";
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { runJob } from "../../../shared/program/job.ts";
import { tableText, warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeLimited } from "../../../shared/session/time-limit.ts";
import {
  BACKUP_POSITIONAL,
  GENERATION_OPTION,
  IDENTITY_OPTION,
  identitiesOf,
  readBackup,
  refuseRemote,
  restoredBackup,
} from "../../../shared/syntax/backup-options.ts";
import { AT_OPTION } from "../../../shared/syntax/time-option.ts";
import { backupChanges } from "./backup-changes.ts";
import { runBackup } from "./backup-run.ts";
import { backupStatus, retireBackup } from "./backup-status.ts";

const listBackup: Command = {
  usage: "ls <directory>",
  aliases: ["list"],
  describe: "list full backups and restorable time ranges",
  details:
    "No decryption key is needed. If several jobs wrote the generations, it shows which history a restore uses, and exits with code 7 if that is ambiguous.",
  positionals: BACKUP_POSITIONAL,
  examples: [["$0 backup ls /srv/kvd-backup", "exit with code 7 if a file is missing or truncated"]],
  run: timeLimited((run) => readBackup(run, (directory) => list(run, directory))),
};

const verifyBackup: Command = {
  usage: "verify <directory>",
  describe: "verify the integrity of a backup",
  details:
    "Checks every file, restores into TMPDIR, and compares the replayed changes with the next full backup.",
  positionals: BACKUP_POSITIONAL,
  options: {
    ...IDENTITY_OPTION,
    "hashes-only": {
      type: "boolean",
      describe: "only check that files exist and match their hashes; needs no key",
    },
  },
  examples: [["$0 backup verify /srv/kvd-backup", "exit with code 7 if a file is damaged or missing"]],
  run: timeLimited((run) => readBackup(run, (directory, job) => verify(run, directory, job))),
};

const restoreBackup: Command = {
  usage: "restore <directory>",
  describe: "restore a point in time to a snapshot file",
  details: "Create the nodes from that file with kvadm snapshot restore.",
  positionals: BACKUP_POSITIONAL,
  options: {
    ...AT_OPTION,
    ...GENERATION_OPTION,
    ...IDENTITY_OPTION,
    "without-revoked": {
      type: "boolean",
      default: true,
      describe:
        "omit principals that were later revoked, lost permissions, or got another key, password, role or prefix; " +
        "--no-without-revoked restores their old access",
    },
    out: { type: "string", describe: "the snapshot file to write" },
    force: { type: "boolean", describe: "overwrite an existing file" },
  },
  examples: [
    ["$0 backup restore /srv/kvd-backup --out kvd.snap", "restore the latest state"],
    ["$0 backup restore /srv/kvd-backup --at 14:05 --out kvd.snap", "restore the state as of 14:05"],
    ["$0 backup restore s3:bucket/kvd --identity key.txt --out kvd.snap", "restore from the off-site copy"],
  ],
  run: timeLimited(restore),
};

/** `kvadm backup run|status|ls|changes|verify|restore|retire`. */
export const backupCommand: Command = {
  usage: "backup",
  describe: "manage continuous backups and point-in-time recovery",
  commands: [runBackup, backupStatus, listBackup, backupChanges, verifyBackup, restoreBackup, retireBackup],
};

async function list(run: Run, listed: BackupDirectory): Promise<Result> {
  const { chains, spans, uncertainties, damages, directory } = await listed.despitePruning(async (one) =>
    contentsOf(one),
  );
  const generations = chains.map(({ full, last }) => {
    return {
      folder: full.folder,
      ...spanJson({ fromMs: full.until_ms, untilMs: last.until_ms, isExact: last.index > 0 }),
      cluster_id: full.cluster_id,
      keys: full.keys,
      latest_keys: last.keys ?? null,
      changes: last.folder_changes,
      bytes: last.folder_bytes,
      encrypted: full.recipients.length > 0,
      reason: full.reason,
    };
  });
  const rows = generations.map(
    ({ folder: generation, keys, latest_keys, changes, bytes, encrypted, reason = "" }) => {
      // Not every incremental backup has a key count, and an empty full backup says nothing about later ones.
      const count = latest_keys ?? (keys || "-");
      return [
        generation,
        `${count}`,
        `${changes}`,
        formatBytes(bytes),
        encrypted ? "yes" : "no",
        printable(reason),
      ];
    },
  );
  const histories = historiesOf(directory);
  return {
    kind: "backup_list",
    json: {
      folders: generations,
      spans: spans.map(spanJson),
      uncertain: uncertainties.map((uncertainty) => spanJson({ ...uncertainty, isExact: false })),
      damaged: damages.map(damageJson),
      removed: directory.removed,
      histories: histories.json,
      unreadable: [...directory.unreadable.keys()],
    },
    text: [
      tableText(run, ["FULL BACKUP", "KEYS", "CHANGES", "SIZE", "ENCRYPTED", "MADE BECAUSE"], rows),
      "\n",
      ...directory.removed.map(removedLine),
      ...spans.map(spanLine),
      ...histories.lines,
      ...uncertainties.map((uncertainty) => `${showUncertainty(uncertainty)}\n`),
      ...damages.map((damage) => damageLine(damage)),
    ],
    status:
      damages.length > 0 || histories.isAmbiguous || unreadableRivals(directory).length > 0
        ? EXIT_CODES.unhealthy
        : EXIT_CODES.done,
  };
}

async function verify(run: Run, listed: BackupDirectory, job: Job): Promise<Result> {
  const identities = await identitiesOf(run);
  // Another cluster's generations may need another key, and that error would hide the list of choices.
  const restores = !run.args.flag("hashes-only") && !historiesOf(listed).isAmbiguous;
  const { damages, reachedMs, files, comparisons, restoredKeys, directory } = await verifyDirectory(
    { directory: listed, identities, job },
    restores,
  );
  const histories = historiesOf(directory);
  const spans = damages.length > 0 ? [] : contentsOf(directory).spans;
  const restored =
    restoredKeys === undefined
      ? "the latest state was not restored"
      : `the latest state was restored with ${restoredKeys} keys`;
  return {
    kind: "backup_verify",
    json: {
      files,
      comparisons,
      restored_keys: restoredKeys ?? null,
      spans: spans.map(spanJson),
      damaged: damages.map(damageJson),
      removed: directory.removed,
      histories: histories.json,
      unreadable: [...directory.unreadable.keys()],
    },
    text: [
      ...damages.map((damage) => damageLine(damage, reachedMs.get(damage))),
      `${files} files are intact, ${comparisons} states were compared, and ${restored}\n`,
      ...directory.removed.map(removedLine),
      ...spans.map(spanLine),
      ...histories.lines,
    ],
    status:
      damages.length > 0 || histories.isAmbiguous || directory.unreadable.size > 0
        ? EXIT_CODES.unhealthy
        : EXIT_CODES.done,
  };
}

async function restore(run: Run): Promise<Result> {
  const file = run.args.optionalPath("out");
  if (file === undefined) throw usageError("--out is missing: specify the snapshot file to write");
  refuseRemote(file, "--out");
  const mayReplace = run.args.flag("force");
  if (!mayReplace) refuseExisting(file);
  const { at, manifest, revoked, hasRevoked, lacking } = await runJob(
    run,
    "no snapshot was written",
    async (job) => {
      const { state, plan, reduced } = await restoredBackup(run, {
        path: run.args.text("directory"),
        beside: file,
        comparesPermissions: true,
        job,
      });
      await using _ = state;
      const withoutRevoked = run.args.flag("without-revoked");
      const snapshot = await state.snapshot(plan, { withoutRevoked, reduced });
      const manifest = await snapshot.writeTo(await WholeFile.create(file, mayReplace));
      return { ...snapshot, manifest, at: new Date(restorePointMsOf(plan)).toISOString() };
    },
  );
  const keys = manifest.machine.keyCount;
  const ageMs = Date.now() - Date.parse(at);
  const names = printable(revoked.join(", "));
  if (hasRevoked && revoked.length > 0)
    warn(
      run,
      `these principals have their old access again, although it was revoked or changed later: ${names}`,
    );
  else if (revoked.length > 0)
    warn(
      run,
      `omitted because they were revoked or changed later: ${names}; --no-without-revoked restores their old access`,
    );
  if (lacking > 0)
    warn(
      run,
      `principals whose last key is newer than this state: ${lacking}; create them again with kvadm key create`,
    );
  return {
    kind: "backup_restore",
    json: {
      file,
      at,
      keys,
      revoked_principals: hasRevoked ? [] : revoked,
      revived_principals: hasRevoked ? revoked : [],
      lacking_principals: lacking,
    },
    text: [
      `${file}: ${keys} keys as of ${at}\n`,
      ageMs < 0
        ? "that time is ahead of this machine's clock\n"
        : `this state is ${showDuration(ageMs)} old\n`,
      "generate node files: kvadm cluster new ... --out DIR\n",
      "  if you still have the old cluster's admin.key and CA, add --replaces OLD-DIR to keep them valid\n",
      `create each node of the new cluster from this file with: kvadm snapshot restore ${file} ...\n`,
    ],
  };
}

/** What `ls` and `verify` report about the jobs that wrote a directory. */
function historiesOf(directory: BackupDirectory) {
  const { series } = directory;
  const newest = newestOf(series);
  const isAmbiguous = newest.length > 1;
  const stateOf = (one: Series) =>
    !newest.includes(one) ? "superseded" : isAmbiguous ? "ambiguous" : "newest";
  const labelOf = (one: Series) =>
    !newest.includes(one) && newest.some((other) => isSameHistory(one, other)) ? "copy" : stateOf(one);
  const namesOf = ({ generations }: Series) => generations.map(({ name }) => name);
  const lines = [
    isAmbiguous
      ? "\nthese histories are unrelated or have diverged, so a restore needs --folder:\n"
      : "\nseveral jobs wrote these generations; a restore uses the newest history:\n",
    ...series.flatMap((one) => [
      `  ${labelOf(one).padEnd(10)}  ${printable(showSeries(one))}\n`,
      ...namesOf(one)
        .reverse()
        .slice(1)
        .map((name) => `${" ".repeat(14)}${name}\n`),
    ]),
    isAmbiguous ? `set each unwanted generation aside: ${setAsideCommand(directory)}\n` : "",
  ];
  const json = series.map((one) => ({
    cluster_id: one.first?.cluster_id ?? null,
    state: stateOf(one),
    job: one.newest.first?.job ?? null,
    folders: namesOf(one),
  }));
  return { isAmbiguous, json, lines: series.length > 1 ? lines : [] };
}

function spanJson({ fromMs, untilMs, isExact }: Span) {
  return { from: new Date(fromMs).toISOString(), until: new Date(untilMs).toISOString(), exact: isExact };
}

function spanLine(span: Span): string {
  return `can restore ${showSpan(span)}\n`;
}

function removedLine(generation: string): string {
  return `the old generation ${generation} was removed; later restore points do not need it\n`;
}

function damageJson({ file, flaw }: BackupDamage) {
  return { file, flaw };
}

function damageLine({ file, flaw }: BackupDamage, reachedMs?: number): string {
  const reach =
    reachedMs === undefined
      ? ""
      : `; the preceding files cover changes up to ${new Date(reachedMs).toISOString()}`;
  return `${printable(`'${file}' ${flaw}`)}${reach}\n`;
}
