import type { Client } from "../../../client/client.ts";
import type { KeysOptions, PastPoint, RestoreOptions } from "../../../client/options.ts";
import { refuseKubernetesStep } from "../../../client/past/kubernetes-keys.ts";
import type { Restore } from "../../../client/past/restore.ts";
import { formatRevisions, parseRevisions } from "../../../client/past/revisions.ts";
import type { LeaveReason, RestoreStep } from "../../../client/replies.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { showKey } from "../../../system/text/key-text.ts";
import type { Arguments, Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { print, printResult } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { timeLimited } from "../../shared/session/time-limit.ts";
import { GENERATION_OPTION, IDENTITY_OPTION } from "../../shared/syntax/backup-options.ts";
import { KEY_OPTIONS } from "../../shared/syntax/key-options.ts";
import { AT_OPTION } from "../../shared/syntax/time-option.ts";
import { stampWords } from "../data/change-lines.ts";
import { keyOf, newTtlOf } from "../data/data-options.ts";
import { withPrefixClient } from "../data/prefix-client.ts";
import { differenceFields } from "../past/difference-lines.ts";
import { KeyReport } from "../past/key-report.ts";
import { atOf, tellRevision } from "../past/points.ts";
import { confirmChange, restoreCommandLine, revisionFields } from "../past/restore-command.ts";
import { intervalOf, intervalOptions, namesRange } from "./del-range.ts";

/** The number of keys listed per action, except in a dry run. */
const NAMED_KEYS_MAX = 10;
/** A smaller restore finishes too quickly to be interrupted. */
const LONG_KEYS_MIN = 1_000;

const REASONS: Readonly<Record<LeaveReason, string>> = {
  changed: "it has changed since the plan",
  kept: "it exists",
  expired: "its TTL has expired",
  ttl_unknown: "the history lacks its TTL",
  lease_ended: "its lease has ended, or it is a released lock",
  leased: "it belongs to a lease now",
};

/** `kvcli restore KEY` or `--prefix P`: shows a plan and applies it once confirmed. Exit code 1 on a conflict. */
export const restoreCommand: Command = {
  usage: "restore [key]",
  data: ["key"],
  describe: "restore keys to an earlier time or revision",
  details: "The restored values are written as new changes.",
  positionals: { key: { type: "string", describe: "the key" } },
  options: {
    ...KEY_OPTIONS,
    ...intervalOptions("restore"),
    ...AT_OPTION,
    rev: { type: "string", describe: "as of this revision" },
    only: {
      type: "string",
      describe: "restore only keys last modified at one of these revisions, such as 42-45,47",
    },
    from: {
      type: "string",
      describe: "restore from this backup directory or rclone remote; without --at, from its latest state",
    },
    ...GENERATION_OPTION,
    ...IDENTITY_OPTION,
    "keep-new": {
      type: "boolean",
      describe: "keep keys created after the restore point; by default they are deleted",
    },
    "if-absent": {
      type: "boolean",
      describe: "restore only deleted keys, and leave existing ones unchanged",
    },
    ttl: { type: "string", describe: "the TTL of recreated keys; by default each gets the rest of its own" },
    "assume-no-ttl": {
      type: "boolean",
      describe: "recreate a key as permanent if the history lacks its TTL",
    },
    force: { type: "boolean", describe: "also restore Kubernetes objects that need kvcli kube restore" },
    "dry-run": { type: "boolean", describe: "show the full plan without applying it" },
    yes: { type: "boolean", alias: "y", describe: "restore without confirmation" },
  },
  examples: [
    ["$0 restore --prefix app/ --at 10m", "restore app/ as of ten minutes ago, after confirmation"],
    ["$0 restore --prefix app/ --at 14:05 --if-absent", "undo a delete and keep subsequent writes"],
    ["$0 restore app/cfg --rev 41 --yes", "restore one key to revision 41"],
    [
      "$0 restore --prefix app/ --from /srv/kvd --at 2d",
      "restore from a backup if the history has been compacted",
    ],
  ],
  run: timeLimited(restore),
};

type Counts = Record<RestoreStep["action"], number>;
type Applied = Counts & { readonly changed: number };

/** The state to restore the keys to. */
interface Wanted {
  readonly from: RestoreOptions["from"];
  /** The point in time of the backup records. */
  readonly pointInTime?: Date;
}

async function restore(run: Run): Promise<ExitCode> {
  const { args } = run;
  const keys = keysOf(args);
  const path = args.optionalPath("from");
  if (path === undefined) {
    const from = await pointOf(run);
    return withPrefixClient(run, (client) => restoreKeys(run, client, keys, { from }));
  }
  if (args.has("rev")) throw usageError("--from and --rev are mutually exclusive; specify a time with --at");
  // Loaded on demand, because it pulls in LMDB.
  const { withBackupRecords } = await import("../past/backup-records.ts");
  return withPrefixClient(run, (client) =>
    withBackupRecords(run, { client, keys, path }, (from, pointInTime) =>
      restoreKeys(run, client, keys, { from, pointInTime }),
    ),
  );
}

async function restoreKeys(run: Run, client: Client, keys: KeysOptions, wanted: Wanted): Promise<ExitCode> {
  const { args } = run;
  const { from, pointInTime } = wanted;
  const report = new KeyReport(run);
  const how = {
    keepNew: args.flag("keep-new"),
    ifAbsent: args.flag("if-absent"),
    assumeNoTtl: args.flag("assume-no-ttl"),
    ...newTtlOf(args),
    ...(args.has("only") && { only: args.text("only") }),
    ...(pointInTime && { savedAt: pointInTime }),
  };
  const job = await client.restore({ ...keys, from, ...how, onProgress: (key) => report.onProgress(key) });
  tellRevision(run, from, job.from);
  const planned = await showPlan(run, job, report, { ...keys, ...how });
  const writes = planned.put + planned.delete;
  if (args.flag("dry-run") || writes === 0) return EXIT_CODES.done;
  await confirmChange(run, "restore these keys?");
  const again = writes >= LONG_KEYS_MIN ? repeatOption(wanted, job) : undefined;
  if (again !== undefined) print(run, { note: `kvcli: if this is interrupted, repeat it with ${again}\n` });
  const counts = await apply(job, report, writes + planned.leave);
  const result = appliedResult(job, counts);
  printResult(run, result);
  if (counts.put + counts.delete > 0) tellUndo(run, keys, job);
  return result.status ?? EXIT_CODES.done;
}

function tellUndo(run: Run, keys: KeysOptions, { seen, written }: Restore): void {
  const what = written === undefined ? "this, and all other changes of these keys since the plan" : "this";
  const only = written === undefined ? [] : ["--only", written];
  const force = run.args.flag("force") ? ["--force"] : [];
  print(run, { note: `kvcli: to undo ${what}: ${restoreCommandLine(run, keys, seen, ...only, ...force)}\n` });
}

/** A relative time or a backup's latest state would resolve to a later time on retry. */
function repeatOption({ from, pointInTime }: Wanted, job: Restore): string | undefined {
  if (pointInTime !== undefined) return `--at ${pointInTime.toISOString()}`;
  if (!(from instanceof Date) || job.from === undefined) return undefined;
  return `--rev ${formatRevisions(job.from)} in place of --at`;
}

function keysOf(args: Arguments): KeysOptions {
  const key = args.optionalText("key");
  if ((key !== undefined) === namesRange(args))
    throw usageError("specify either a key, or --prefix P, or --range A B, or --all");
  return key === undefined ? intervalOf(args) : { key: keyOf(args, key) };
}

async function pointOf(run: Run): Promise<PastPoint> {
  const { args } = run;
  const needless = ["identity", "folder"].find((name) => args.has(name));
  if (needless !== undefined) throw usageError(`--${needless} requires --from`);
  const { at } = await atOf(run, "rev");
  if (at !== undefined) return at;
  const text = args.optionalText("rev");
  if (text === undefined)
    throw usageError("specify the state to restore with --at TIME, --rev REVISION or --from BACKUP");
  const revisions = parseRevisions(text);
  if (revisions !== undefined) return revisions;
  throw usageError(`--rev: '${text}' is not a revision; specify a time with --at`);
}

async function showPlan(
  run: Run,
  job: Restore,
  report: KeyReport,
  options: Omit<RestoreOptions, "from">,
): Promise<Counts> {
  const isDry = run.args.flag("dry-run");
  const counts = { put: 0, delete: 0, leave: 0 };
  await report.each(job.plan(), (step) => {
    if (!run.args.flag("force")) refuseKubernetesStep(step, options, "--force");
    if (step.action === "leave" && step.reason === "ttl_unknown")
      throw usageError(
        `nothing was restored: ${showKey(step.difference.key)} was deleted before the upgrade to 0.13.0 was finished, ` +
          "so the history lacks its TTL; add --assume-no-ttl, or --ttl for keys that must expire",
      );
    return ++counts[step.action] <= NAMED_KEYS_MAX || isDry ? stepResult(step) : undefined;
  });
  const isCut = !isDry && Object.values(counts).some((count) => count > NAMED_KEYS_MAX);
  const sums = `${counts.put} to put, ${counts.delete} to delete, ${counts.leave} to leave`;
  printResult(run, {
    kind: "restore-plan",
    json: { ...revisionFields(job), ...counts, dry_run: isDry },
    text: [
      isCut ? "... and more; --dry-run lists every key\n" : "",
      `${counts.put + counts.delete === 0 ? "nothing to restore" : "plan"}: ${sums}\n`,
    ],
    value: "",
  });
  return counts;
}

async function apply(job: Restore, report: KeyReport, total: number): Promise<Applied> {
  const counts = { put: 0, delete: 0, leave: 0, changed: 0 };
  const resultOf = (step: RestoreStep): Result | undefined => {
    counts[step.action]++;
    if (step.action !== "leave" || step.reason !== "changed") return undefined;
    counts.changed++;
    return stepResult(step);
  };
  await report.each(job.apply(), resultOf, total);
  return counts;
}

function appliedResult(job: Restore, counts: Applied): Result {
  const changed = counts.changed === 0 ? "" : ` (${counts.changed} changed since the plan)`;
  return {
    kind: "restore",
    json: { ...revisionFields(job), written: job.written ?? null, ...counts },
    text: `restored: ${counts.put} put, ${counts.delete} deleted, ${counts.leave} left${changed}\n`,
    value: `${counts.put + counts.delete}\n`,
    status: counts.changed === 0 ? EXIT_CODES.done : EXIT_CODES.negative,
  };
}

function stepResult(step: RestoreStep): Result {
  const { action, difference } = step;
  const reason = step.action === "leave" ? step.reason : undefined;
  const why = (): string =>
    reason === undefined ? [difference.kind, ...stampWords(difference)].join(" ") : REASONS[reason];
  return {
    kind: "restore-step",
    json: () => ({ action, ...(reason && { reason }), ...differenceFields(difference) }),
    text: () => `${action} ${showKey(difference.key)}  (${why()})\n`,
    value: "",
  };
}
