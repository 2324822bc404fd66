import type { Client } from "../../../client/client.ts";
import { equalBytes } from "../../../core/base/bytes.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { hasPrefix } from "../../../core/kv/shards/shard.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import { columnsOf } from "../../../system/text/table.ts";
import { knownDirectories } from "../../../tools/backup/known-directories.ts";
import { DirectoryBackup, findBackup } from "../../../tools/history/backup.ts";
import { type Gap, type RelatedBackup, visitChanges } from "../../../tools/history/changes.ts";
import type { Keys, Taker, Write } from "../../../tools/history/writes.ts";
import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { runJob } from "../../shared/program/job.ts";
import { printForPeople, printResult, warn } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { withBackup } from "../../shared/syntax/backup-options.ts";
import { keyBoundOf } from "../../shared/syntax/key-options.ts";
import { timeOption } from "../../shared/syntax/time-option.ts";
import { lineWithValues, stampFields, stampWords } from "../data/change-lines.ts";
import { keyOf } from "../data/data-options.ts";
import { withPrefixClient } from "../data/prefix-client.ts";
import { identityAsker } from "./backup-identities.ts";

const SINCE_MS = 7 * 24 * 3_600_000;

/** The keys and the time of a `kvcli history`. */
export interface Period {
  readonly root: Uint8Array;
  readonly isOneKey: boolean;
  readonly since: Date;
  readonly untilMs: number;
  /** For one key, the revision of the last change to read from the history. */
  readonly last?: number;
}

/** What a read of a period could not find, and why. */
export interface Missing {
  readonly gaps: readonly Gap[];
  readonly reason: string;
}

export async function periodOf(run: Run): Promise<Period> {
  const { args } = run;
  const isOneKey = args.has("key");
  const root = isOneKey ? keyOf(args, args.text("key")) : keyBoundOf(args, args.text("prefix"));
  const untilMs = (await timeOption(run))?.getTime() ?? Number.POSITIVE_INFINITY;
  const since = (await timeOption(run, "since")) ?? new Date(Math.min(untilMs, Date.now()) - SINCE_MS);
  if (since.getTime() > untilMs) throw usageError("--since is later than --at: the period is empty");
  return { root, isOneKey, since, untilMs };
}

/** `kvcli history` with `--prefix` or `--since`. */
export async function periodHistory(run: Run): Promise<ExitCode> {
  const period = await periodOf(run);
  let count = 0;
  const missing = await withPrefixClient(run, (client) =>
    readPeriod(run, client, period, async (writes) => {
      for (const write of writes) printResult(run, writeResult(run, write));
      count += writes.length;
      await run.terminal.flushed();
    }),
  );
  for (const gap of missing.gaps)
    printResult(run, { kind: "history-gap", json: timesOf(gap), text: "", value: "" });
  if (hasChanges(run, count, missing)) return EXIT_CODES.done;
  printForPeople(run, { note: `kvcli: no changes found since ${period.since.toISOString()}\n` });
  return EXIT_CODES.negative;
}

/** Passes on the changes of a period, oldest first, from the history and the backup. */
export function readPeriod(run: Run, client: Client, period: Period, take: Taker): Promise<Missing> {
  const { root, isOneKey, since, ...bounds } = period;
  const wants = (key: Uint8Array): boolean => (isOneKey ? equalBytes(key, root) : hasPrefix(key, root));
  const window = { ...bounds, sinceMs: Math.max(2, since.getTime()), wants };
  const [path, ask] = [run.args.optionalPath("from"), identityAsker(run)];
  return runJob(run, "nothing was changed", (job, clearProgress) => {
    const keys = { ...job, client, root, isOneKey };
    const read = async (named?: RelatedBackup): Promise<Missing> => {
      let reason = "the history of these keys begins later";
      const usableBackup = async (): Promise<RelatedBackup | undefined> => {
        const found = named ?? (await localBackup(run, keys, window.sinceMs));
        reason += `, and ${typeof found === "string" ? found : shortfallOf(found)}`;
        return typeof found === "string" ? undefined : found;
      };
      const gaps = await visitChanges(keys, window, usableBackup, (writes) => {
        if (writes.length > 0 && run.terminal.isOutputTty) clearProgress();
        return take(writes);
      });
      return { gaps, reason };
    };
    if (path === undefined) return read();
    // A wrong path must not go unnoticed until the day when the backup is needed.
    return withBackup(run, { path, job }, async (directory) => {
      const backup = new DirectoryBackup(directory, ask);
      const relation = await backup.relationTo(keys);
      if (relation === "foreign")
        throw usageError(`--from: the backup in ${backup.path} belongs to another cluster`);
      await backup.unlock(keys, window.sinceMs);
      return read({ backup, isOwn: relation === "own" });
    }).catch((error: unknown) => {
      if (!(error instanceof ProgramError && error.code === "not_a_backup")) throw error;
      throw usageError(`--from: ${error.message}`);
    });
  });
}

/** Names what is missing. Throws if no change was found, because that is no answer for a period with gaps. */
export function hasChanges(run: Run, count: number, { gaps, reason }: Missing): boolean {
  const times = gaps.map(timesOf).map(({ from, until }) => `from ${from} to ${until}`);
  const periods = times.join(" and ");
  if (gaps.length > 0 && count === 0)
    throw new ProgramError(
      `no changes found in what could be read, but any changes ${periods} are missing: ${reason}`,
      { reason: "refused", code: "compacted" },
    );
  if (gaps.length > 0) warn(run, `any changes ${periods} are missing: ${reason}`);
  return count > 0;
}

/** This machine's backup, or why it has none that can be read. */
async function localBackup(run: Run, keys: Keys, sinceMs: number): Promise<RelatedBackup | string> {
  const backup = await findBackup(keys, knownDirectories(run.terminal.environment), identityAsker(run));
  if (typeof backup === "string") return backup;
  try {
    await backup.unlock(keys, sinceMs);
    return { backup, isOwn: true };
  } catch (error) {
    if (!(error instanceof ProgramError) || run.args.has("identity")) throw error;
    return error.message;
  }
}

function shortfallOf({ backup, isOwn }: RelatedBackup): string {
  return isOwn
    ? `the backup in ${backup.path} lacks them`
    : `those listed for that time are from ${backup.path}, the backup of the cluster before a restore`;
}

function writeResult(run: Run, write: Write): Result {
  const { key, revision, value, previous } = write;
  const change = value === undefined ? "delete" : "put";
  const words = [`${change} ${showKey(key)}`, `rev=${revision}`, ...stampWords(write)];
  return {
    kind: "change",
    json: () => ({
      change,
      ...jsonBytes("key", key),
      revision,
      ...stampFields(write),
      ...(value && jsonBytes("value", value)),
      ...(previous && { previous: jsonBytes("value", previous) }),
    }),
    text: () => `${lineWithValues(words, { value, previous }, columnsOf(run.terminal))}\n`,
    value: value ? [value, "\n"] : "",
  };
}

function timesOf({ fromMs, untilMs }: Gap) {
  return { from: new Date(fromMs).toISOString(), until: new Date(untilMs).toISOString() };
}
