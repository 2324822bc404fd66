import type { Client } from "../../../../client/client.ts";
import { metricOf } from "../../../../core/base/metrics.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { pause } from "../../../../system/io/system-timers.ts";
import { showDuration } from "../../../../system/text/duration.ts";
import { timeAheadMs } from "../../../../tools/monitor/cluster-findings.ts";
import { answeredOf } from "../../../../tools/monitor/findings.ts";
import { type AskedGroup, askGroup, groupsInUse, pollGroups } from "../../../../tools/monitor/group-poll.ts";
import { leaderOf } from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { ExitCode } from "../../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { printResult, warn } from "../../../shared/program/output.ts";
import { timeLimitOf, timeoutOf, withClient } from "../../../shared/session/session.ts";
import { timeLimited } from "../../../shared/session/time-limit.ts";
import { askNamedGroup } from "../../shards/group-option.ts";
import { compactFiles } from "./compact-files.ts";
import { compactHistory, NOW, refuseMalformed, savedRevision } from "./compact-history.ts";

const KEEP_MAX = 1_000_000_000;
const POLL_MS = 500;
/** A range delete that has removed no key for this long needs more than a compaction. */
const STUCK_MS = 15_000;

/** `kvadm compact`: reclaims disk space, including the log retained for lagging members, or discards old key history. */
export const compactCommand: Command = {
  usage: "compact",
  describe: "reclaim disk space or discard key history",
  options: {
    keep: {
      type: "string",
      describe: "keep this many recent slots for lagging members [0]",
    },
    history: {
      type: "string",
      describe: "discard changes up to this revision, up to a time such as 10m (ago) or 14:05, or up to now",
    },
    force: {
      type: "boolean",
      describe: "with --history or --reset-time: also discard changes that a backup has not saved yet",
    },
    "reset-time": {
      type: "boolean",
      describe: "recover from a clock that was far ahead: reset change timestamps and discard all history",
    },
    group: {
      type: "string",
      describe: "in a sharded cluster: the group to compact [all; the root group for a revision]",
    },
    "dry-run": { type: "boolean", describe: "only show what would be discarded" },
  },
  examples: [
    ["$0 compact", "truncate the log and defragment the files, one node at a time"],
    ["$0 compact --history now", "also discard all history, so that deleted values take no space"],
    ["$0 compact --keep 1000 --dry-run", "count the slots that would be discarded"],
    ["$0 compact --history 10m", "keep ten minutes of history; the log is unchanged"],
    ["$0 compact --history 10m --keep 0", "keep ten minutes of history and reclaim disk space"],
    ["$0 compact --history 41", "keep history from revision 42"],
  ],
  run: timeLimited(compact),
};

async function compact(run: Run): Promise<ExitCode> {
  const history = run.args.optionalText("history");
  const keep = run.args.integer("keep", 0, KEEP_MAX);
  if (history !== undefined) refuseMalformed(history);
  const isReset = run.args.flag("reset-time");
  if (isReset && (history ?? keep) !== undefined)
    throw usageError("--reset-time cannot be used with --history or --keep");
  if (run.args.flag("force") && history === undefined && !isReset)
    throw usageError("--force requires --history or --reset-time");
  const limitMs = timeLimitOf(run);
  const endMs = limitMs && performance.now() + limitMs;
  return withClient(run, async (client) => {
    const isAll = history === NOW && !run.args.flag("dry-run");
    const groups = await (isAll ? afterRangeDeletes(run, client, endMs) : groupsOf(run, client));
    if (isReset) return resetTime(run, groups);
    if (history !== undefined) await compactHistory(run, groups, history);
    if (history !== undefined && history !== NOW && keep === undefined) return EXIT_CODES.done;
    return compactFiles(run, groups, { keep: keep ?? 0, endMs });
  });
}

/** On a full disk, a large range delete continues only as its history is discarded. Does that for as long as it helps. */
async function afterRangeDeletes(
  run: Run,
  client: Client,
  endMs = Number.POSITIVE_INFINITY,
): Promise<readonly AskedGroup[]> {
  let fewest = { keys: Number.POSITIVE_INFINITY, sinceMs: 0 };
  for (; ; await pause(POLL_MS)) {
    const groups = await groupsOf(run, client);
    const leaders = groups.map(({ members }) => leaderOf(members)?.status);
    const [keys, nowMs] = [leaders.reduce((sum, status) => sum + (status?.keys ?? 0), 0), performance.now()];
    if (keys < fewest.keys) fewest = { keys, sinceMs: nowMs };
    const isDeleting = leaders.some((status) => metricOf(status?.measures, "range_deletes"));
    if (!isDeleting || nowMs >= Math.min(endMs, fewest.sinceMs + STUCK_MS)) return groups;
    for (const [index, { operator }] of groups.entries())
      await operator.compact(leaders[index]?.revision ?? 0, { force: run.args.flag("force") });
  }
}

/** The specified group, or else the root group and all groups with shards. */
async function groupsOf(run: Run, client: Client): Promise<readonly AskedGroup[]> {
  const first = await askNamedGroup(run, client, () => false);
  const poll = run.args.has("group") ? undefined : await pollGroups(client, first.members);
  const others = poll === undefined ? [] : groupsInUse(poll);
  return [
    first,
    ...(await Promise.all(others.map((group) => askGroup(client, group, first.members, timeoutOf(run))))),
  ];
}

/** Resets all groups, because a shard move propagates the time between groups. */
async function resetTime(run: Run, groups: readonly AskedGroup[]): Promise<ExitCode> {
  const members = groups[0]?.members ?? [];
  const aheadMs = timeAheadMs(answeredOf(members));
  if (aheadMs === undefined) {
    const message =
      "nothing was changed: change timestamps are not far ahead of most members' clocks; if these are wrong, correct them first";
    throw new ProgramError(message, { reason: "negative", code: "not_ahead" });
  }
  const isDry = run.args.flag("dry-run");
  const unsaved = await Promise.all(
    groups.map(
      async (group) => (await savedRevision(group)) < (leaderOf(group.members)?.status?.revision ?? 0),
    ),
  );
  if (unsaved.includes(true)) {
    const loss = "a reset discards changes that a backup has not saved yet, and leaves a gap in it";
    if (!run.args.flag("force"))
      throw new ProgramError(
        `nothing was changed: ${loss}; pause writes and run the backup, or add --force`,
        {
          reason: "unsafe",
          code: "unsaved_changes",
        },
      );
    warn(run, loss);
  }
  if (!isDry) for (const { operator } of groups) await operator.resetTime();
  const is = isDry ? "would be" : "is";
  printResult(run, {
    kind: "reset_time",
    json: { dry_run: isDry, ahead_ms: aheadMs },
    text: `the time of changes ${is} set back by ${showDuration(aheadMs)}, and the history ${is} discarded\n`,
  });
  return EXIT_CODES.done;
}
