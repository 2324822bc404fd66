import type { Client } from "../../../../client/client.ts";
import type { Operator } from "../../../../client/operator.ts";
import { HOME_GROUP } from "../../../../core/base/ids.ts";
import { MOMENT_FORMS, momentOf } from "../../../../core/base/moment.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import type { Address } from "../../../../core/base/seams.ts";
import type { NodeStatus } from "../../../../core/wire/status-messages.ts";
import { pause } from "../../../../system/io/system-timers.ts";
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
import { formatBytes } from "../../../../tools/monitor/status-table.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import type { ExitCode } from "../../../shared/program/exit-codes.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { print, printResult, tableText } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { namedTimeoutOf, timeoutOf, withClient } from "../../../shared/session/session.ts";
import { askNamedGroup } from "../../shards/group-option.ts";

/** Applied slots take a few seconds to become durable, and a single node writes a snapshot first. */
const TIMEOUT_MS = 30_000;
const POLL_MS = 100;
/** Longer than an idle node waits before it deletes truncated slots. */
const SWEPT_MS = 500;
const AGE_MS_MAX = 24 * 3_600_000;
const KEEP_MAX = 1_000_000_000;

/** `kvadm compact`: discards the log retained for lagging members, or old key history. */
export const compactCommand: Command = {
  usage: "compact",
  describe: "truncate every node's log now, or discard old key history",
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
    ["$0 compact", "truncate each log up to the node's durable state"],
    ["$0 compact --keep 1000 --dry-run", "count the slots that would be discarded"],
    ["$0 compact --history 10m", "keep ten minutes of history; the log is unchanged"],
    ["$0 compact --history 41", "keep history from revision 42"],
  ],
  run: compact,
};

/** A member before and after truncation. `after` is undefined if it does not answer. */
interface Shortened {
  readonly member: PolledMember;
  readonly after: NodeStatus | undefined;
  /** Slots below this one should be discarded. */
  readonly below: number;
}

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
    return shortenAll(run, groups, keep ?? 0);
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

async function shortenAll(run: Run, groups: readonly AskedGroup[], keep: number): Promise<ExitCode> {
  const isDry = run.args.flag("dry-run");
  const all = await Promise.all(
    groups.flatMap(({ operator, members }) =>
      members.map((member) =>
        isDry ? wouldShorten(member, keep) : shorten(run, operator, { member, keep }),
      ),
    ),
  );
  printResult(run, resultOf(run, all, isDry));
  for (const { member, after, below } of all) {
    if (isDry || after === undefined || after.firstKept >= below || run.args.flag("quiet")) continue;
    const why = "its state is not on disk yet, or a snapshot transfer still needs them";
    run.terminal.err(`kvadm: ${member.name} still keeps ${below - after.firstKept} slots more: ${why}\n`);
  }
  return all.some(({ after }) => after === undefined) ? EXIT_CODES.unhealthy : EXIT_CODES.done;
}

function wouldShorten(member: PolledMember, keep: number): Shortened {
  const { status } = member;
  if (status === undefined) return { member, after: undefined, below: 0 };
  const below = Math.max(status.firstKept, status.chosen - keep);
  return { member, after: status, below };
}

async function shorten(
  run: Run,
  operator: Operator,
  { member, keep }: { readonly member: PolledMember; readonly keep: number },
): Promise<Shortened> {
  if (member.status === undefined) return { member, after: undefined, below: 0 };
  const { address } = member;
  const limits = { timeoutMs: timeoutOf(run) };
  const endMs = performance.now() + (namedTimeoutOf(run) ?? TIMEOUT_MS);
  const below = await operator.shortenLog(address, keep, limits);
  for (;;) {
    const after = await operator.status(address, limits);
    const isDone = after.firstKept >= below;
    if (isDone && after.firstKept > member.status.firstKept)
      return { member, after: await swept(operator, address, after), below };
    if (isDone || performance.now() >= endMs) return { member, after, below };
    await pause(POLL_MS);
  }
}

/** Waits until the log stops shrinking, and returns the member's status. Truncated slots are deleted gradually. */
async function swept(operator: Operator, address: Address, dropped: NodeStatus): Promise<NodeStatus> {
  for (let before = dropped; ; ) {
    await pause(SWEPT_MS);
    const after = await operator.status(address);
    if (after.logBytes >= before.logBytes) return after;
    before = after;
  }
}

/** Sums the slots of a node's groups. They share one log, so each reports the same bytes. */
function nodeRow(node: string, all: readonly Shortened[], isDry: boolean) {
  let [slots, kept, bytesBefore, bytesAfter] = [0, 0, 0, Number.POSITIVE_INFINITY];
  for (const { member, after, below } of all.filter((one) => one.member.name === node)) {
    const before = member.status;
    if (before === undefined || after === undefined) return { node, answered: false } as const;
    const firstKept = isDry ? below : after.firstKept;
    slots += firstKept - before.firstKept;
    kept += after.chosen - firstKept;
    bytesBefore = Math.max(bytesBefore, before.logBytes);
    bytesAfter = Math.min(bytesAfter, after.logBytes);
  }
  const bytes = isDry ? null : Math.max(0, bytesBefore - bytesAfter);
  return { node, answered: true, slots, bytes, kept, log_bytes: bytesAfter } as const;
}

function resultOf(run: Run, all: readonly Shortened[], isDry: boolean): Result {
  const rows = [...new Set(all.map(({ member }) => member.name))].map((node) => nodeRow(node, all, isDry));
  const header = ["NODE", isDry ? "WOULD FREE" : "FREED", "BYTES", "KEPT", "LOG"];
  const cells = rows.map((row) => {
    if (!row.answered) return [row.node, "no answer"];
    const bytes = row.bytes === null ? "-" : formatBytes(row.bytes);
    return [row.node, `${row.slots}`, bytes, `${row.kept}`, formatBytes(row.log_bytes)];
  });
  return { kind: "compact_log", json: { dry_run: isDry, nodes: rows }, text: tableText(run, header, cells) };
}
