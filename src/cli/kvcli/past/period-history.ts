import { equalBytes } from "../../../core/base/bytes.ts";
import { ProgramError, usageError } from "../../../core/base/program-error.ts";
import { hasPrefix } from "../../../core/kv/shards/shard.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import { columnsOf } from "../../../system/text/table.ts";
import { knownDirectories } from "../../../tools/backup/known-directories.ts";
import { findBackup, openBackup } from "../../../tools/history/backup.ts";
import { type Gap, type RelatedBackup, visitChanges } from "../../../tools/history/changes.ts";
import type { Keys, Write } from "../../../tools/history/writes.ts";
import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { runJob } from "../../shared/program/job.ts";
import { printForPeople, printResult, warn } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { keyBoundOf } from "../../shared/syntax/key-options.ts";
import { timeOption } from "../../shared/syntax/time-option.ts";
import { lineWithValues, stampFields, stampWords } from "../data/change-lines.ts";
import { keyOf } from "../data/data-options.ts";
import { withPrefixClient } from "../data/prefix-client.ts";
import { identityAsker } from "./backup-identities.ts";

const SINCE_MS = 7 * 24 * 3_600_000;

/** `kvcli history` with `--prefix` or `--since`. Exits with code 1 if there are no changes. */
export async function periodHistory(run: Run): Promise<ExitCode> {
  const { args, terminal } = run;
  const isOneKey = args.has("key");
  const root = isOneKey ? keyOf(args, args.text("key")) : keyBoundOf(args, args.text("prefix"));
  const untilMs = (await timeOption(run))?.getTime() ?? Number.POSITIVE_INFINITY;
  const since = (await timeOption(run, "since")) ?? new Date(Math.min(untilMs, Date.now()) - SINCE_MS);
  if (since.getTime() > untilMs) throw usageError("--since is later than --at: the period is empty");
  const wants = (key: Uint8Array): boolean => (isOneKey ? equalBytes(key, root) : hasPrefix(key, root));
  const period = { sinceMs: Math.max(2, since.getTime()), untilMs, wants };
  return withPrefixClient(run, async (client) => {
    let [count, reason] = [0, "the history of these keys begins later"];
    const gaps = await runJob(run, "nothing was changed", async (job, clearProgress) => {
      const keys = { ...job, client, root };
      // A wrong path must not go unnoticed until the day when the backup is needed.
      const named = args.has("from") ? await backupOf(run, keys, period.sinceMs) : undefined;
      const usableBackup = async (): Promise<RelatedBackup | undefined> => {
        const found = named ?? (await backupOf(run, keys, period.sinceMs));
        reason += `, and ${typeof found === "string" ? found : shortfallOf(found)}`;
        return typeof found === "string" ? undefined : found;
      };
      return visitChanges(keys, period, usableBackup, async (writes) => {
        if (writes.length > 0 && terminal.isOutputTty) clearProgress();
        for (const write of writes) printResult(run, writeResult(run, write));
        count += writes.length;
        await terminal.flushed();
      });
    });
    for (const gap of gaps) tellGap(run, gap, reason);
    if (count > 0) return EXIT_CODES.done;
    printForPeople(run, { note: `kvcli: no changes found since ${since.toISOString()}\n` });
    return EXIT_CODES.negative;
  });
}

/** The backup, or why there is none. One that the user has named must be usable. */
async function backupOf(run: Run, keys: Keys, sinceMs: number): Promise<RelatedBackup | string> {
  const { args, terminal } = run;
  const path = args.optionalPath("from");
  const ask = identityAsker(run);
  const found =
    path === undefined
      ? await findBackup(keys, knownDirectories(terminal.environment), ask)
      : openBackup(path, ask);
  if (typeof found === "string") {
    if (path !== undefined) throw usageError(`--from: ${found}`);
    return found;
  }
  const relation = path === undefined ? "own" : await found.relationTo(keys);
  if (relation === "foreign")
    throw usageError(`--from: the backup in ${found.path} belongs to another cluster`);
  try {
    await found.unlock(keys, sinceMs);
    return { backup: found, isOwn: relation === "own" };
  } catch (error) {
    if (!(error instanceof ProgramError) || args.has("from") || args.has("identity")) throw error;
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

function tellGap(run: Run, { fromMs, untilMs }: Gap, reason: string): void {
  const [from, until] = [fromMs, untilMs].map((ms) => new Date(ms).toISOString());
  printResult(run, { kind: "history-gap", json: { from, until }, text: "", value: "" });
  warn(run, `any changes from ${from} to ${until} are missing: ${reason}`);
}
