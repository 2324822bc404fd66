import type { Client } from "../../../../client/client.ts";
import { HOME_GROUP } from "../../../../core/base/ids.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { MOMENT_FORMS, momentOf } from "../../../../core/base/text/moment.ts";
import { showDuration } from "../../../../system/text/duration.ts";
import { timeAheadMs } from "../../../../tools/monitor/cluster-findings.ts";
import { answeredOf } from "../../../../tools/monitor/findings.ts";
import {
  type AskedGroup,
  askGroup,
  groupName,
  groupsInUse,
  pollGroups,
} from "../../../../tools/monitor/group-poll.ts";
import { leaderOf, type PolledMember } from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { ExitCode } from "../../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { print, printResult } from "../../../shared/program/output.ts";
import { withClient } from "../../../shared/session/session.ts";
import { askNamedGroup } from "../../shards/group-option.ts";
import { compactFiles } from "./compact-files.ts";

const AGE_MS_MAX = 24 * 3_600_000;
const KEEP_MAX = 1_000_000_000;

/** `kvadm compact`: returns unused disk space, with the log retained for lagging members, or discards old key history. */
export const compactCommand: Command = {
  usage: "compact",
  describe: "return unused disk space now, or discard old key history",
  options: {
    keep: {
      type: "string",
      describe: "keep this many recent slots for lagging members [0]",
    },
    history: {
      type: "string",
      describe: "discard changes up to this revision, or up to a time such as 10m (ago) or 14:05",
    },
    "reset-time": {
      type: "boolean",
      describe: "after a clock that was far ahead: set the time of changes back, and discard all history",
    },
    group: { type: "string", describe: "in a sharded cluster: only this group [all; home for a revision]" },
    "dry-run": { type: "boolean", describe: "only show what would be discarded" },
  },
  examples: [
    ["$0 compact", "truncate each log, and shrink the files, node by node"],
    ["$0 compact --keep 1000 --dry-run", "count the slots that would be discarded"],
    ["$0 compact --history 10m", "keep ten minutes of history; the log is unchanged"],
    ["$0 compact --history 10m --keep 0", "the same, and then return the space"],
    ["$0 compact --history 41", "keep history from revision 42"],
  ],
  run: compact,
};

async function compact(run: Run): Promise<ExitCode> {
  const history = run.args.optionalText("history");
  const keep = run.args.integer("keep", 0, KEEP_MAX);
  if (history !== undefined) refuseMalformed(history);
  const isReset = run.args.flag("reset-time");
  if (isReset && (history ?? keep) !== undefined)
    throw usageError("--reset-time excludes --history and --keep");
  return withClient(run, async (client) => {
    const groups = await groupsOf(run, client);
    if (isReset) return resetTime(run, groups);
    const named = history === undefined ? undefined : pastOf(history, groups);
    // The revisions of different groups do not compare.
    if (named !== undefined) await forgetAll(run, "revision" in named ? groups.slice(0, 1) : groups, named);
    if (named !== undefined && keep === undefined) return EXIT_CODES.done;
    return compactFiles(run, groups, keep ?? 0);
  });
}

/** The group that is named, or else home and all groups with shards. */
async function groupsOf(run: Run, client: Client): Promise<readonly AskedGroup[]> {
  const first = await askNamedGroup(run, client);
  const poll = run.args.has("group") ? undefined : await pollGroups(client, first.members);
  const others = poll === undefined ? [] : groupsInUse(poll);
  return [first, ...(await Promise.all(others.map((group) => askGroup(client, group, first.members))))];
}

/** Resets all groups, because a move of shards carries the time from one to another. */
async function resetTime(run: Run, groups: readonly AskedGroup[]): Promise<ExitCode> {
  const members = groups[0]?.members ?? [];
  const aheadMs = timeAheadMs(answeredOf(members));
  if (aheadMs === undefined) {
    const message =
      "nothing was changed: the time of changes is not far ahead of most members' clocks; if these are wrong, correct them first";
    throw new ProgramError(message, { reason: "negative", code: "not_ahead" });
  }
  const isDry = run.args.flag("dry-run");
  if (!isDry) for (const { operator } of groups) await operator.resetTime();
  const is = isDry ? "would be" : "is";
  printResult(run, {
    kind: "reset_time",
    json: { dry_run: isDry, ahead_ms: aheadMs },
    text: `the time of changes ${is} set back by ${showDuration(aheadMs)}, and the history ${is} discarded\n`,
  });
  return EXIT_CODES.done;
}

/** A revision, or an age in ms. */
type Past = { readonly revision: number } | { readonly ageMs: number };

const REVISION = /^\d{1,15}$/;

function refuseMalformed(text: string): void {
  if (!REVISION.test(text) && momentOf(text, new Date()) === undefined) throw unfitPast(text);
}

/** The age of a time of day depends on the clock. The greatest one counts, so that a wrong clock discards nothing more. */
function pastOf(text: string, groups: readonly AskedGroup[]): Past {
  if (REVISION.test(text)) return { revision: Number(text) };
  const clocksMs = groups.flatMap(({ members }) => leaderOf(members)?.status?.measures?.wallMs ?? []);
  const ageMs = Math.max(
    ...[Date.now(), ...clocksMs].map((ms) => {
      const now = new Date(ms);
      return now.getTime() - (momentOf(text, now) ?? now).getTime();
    }),
  );
  if (ageMs > 0 && ageMs <= AGE_MS_MAX) return { ageMs };
  throw unfitPast(text);
}

function unfitPast(text: string): Error {
  return usageError(
    `--history: '${text}' is neither a revision nor a time from 24 hours to a moment ago, by this machine's clock and the leader's; write a time as ${MOMENT_FORMS}`,
  );
}

async function forgetAll(run: Run, groups: readonly AskedGroup[], named: Past): Promise<void> {
  const limits = await Promise.all(
    groups.map(async (group) => ({
      group,
      revision: "revision" in named ? existing(group, named.revision) : await revisionOf(group, named.ageMs),
    })),
  );
  if ("ageMs" in named && limits.every(({ revision }) => revision === 0))
    print(run, {
      note: "kvadm: no retained change is known to be that old, so there is nothing to discard\n",
    });
  const isDry = run.args.flag("dry-run");
  const all = await Promise.all(limits.map(({ group, revision }) => forget(group, revision, isDry)));
  const isSeveral = all.length > 1;
  printResult(run, {
    kind: "compact_history",
    json: {
      dry_run: isDry,
      ...all[0]?.json,
      ...(isSeveral && { groups: all.map(({ id, json }) => ({ group: id, ...json })) }),
    },
    text: all.map(({ id, text }) => (isSeveral ? `${groupName(id)}: ${text}` : text)),
  });
}

async function forget({ id, operator }: AskedGroup, revision: number, isDry: boolean) {
  if (isDry)
    return {
      id,
      json: { compacted: revision },
      text: `changes up to revision ${revision} would be forgotten\n`,
    };
  // Compacting to revision 0 changes nothing and returns the current compaction point.
  const before = await operator.compact(0);
  const compacted = await operator.compact(revision);
  return {
    id,
    json: { compacted, revisions: compacted - before },
    text: `changes up to revision ${compacted} are forgotten, ${compacted - before} revisions more than before\n`,
  };
}

/** The leader can map an age to a revision, within the retained window and its own uptime. Otherwise it is 0. */
function revisionOf(group: AskedGroup, ageMs: number): Promise<number> {
  return group.operator.revisionOfAge(leaderIn(group).address, ageMs);
}

/** The cluster takes a future revision for the current one, and would discard all history. */
function existing(group: AskedGroup, revision: number): number {
  const current = leaderIn(group).status?.revision ?? 0;
  if (revision <= current) return revision;
  throw usageError(
    `--history: nothing was discarded, because revision ${revision} does not exist yet; the current one is ${current}. Write a Unix time as @${revision}`,
  );
}

function leaderIn({ id, members }: AskedGroup): PolledMember {
  const leader = leaderOf(members);
  if (leader !== undefined) return leader;
  const message = id === HOME_GROUP ? "no leader" : `group ${id} has no leader`;
  throw new ProgramError(message, { reason: "notApplied", code: "no_leader" });
}
