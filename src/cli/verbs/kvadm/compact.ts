import type { Address } from "../../../base/seams.ts";
import type { Client } from "../../../client/client.ts";
import { pause } from "../../../io/system-timers.ts";
import type { NodeStatus } from "../../../wire/client-messages.ts";
import { formatBytes } from "../../monitor/status-table.ts";
import { leaderOf, type Surveyed, surveyMembers } from "../../monitor/survey.ts";
import type { Command, Run } from "../../program/command.ts";
import type { ExitCode } from "../../program/exit-codes.ts";
import { EXIT_CODES } from "../../program/exit-codes.ts";
import { printResult, tableText } from "../../program/output.ts";
import { ProgramError, usageError } from "../../program/program-error.ts";
import type { Result } from "../../program/result.ts";
import { namedTimeoutOf, timeoutOf, withClient } from "../../session/session.ts";
import { parseDuration } from "../../syntax/duration.ts";

/** Applied slots take a few seconds to become durable, and a single node writes a snapshot first. */
const TIMEOUT_MS = 30_000;
const POLL_MS = 100;
/** Longer than an idle node waits before it deletes truncated slots. */
const SWEPT_MS = 500;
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
      describe: "discard changes up to this revision, or older than an age such as 10m",
    },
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
  readonly member: Surveyed;
  readonly after: NodeStatus | undefined;
  /** Slots below this one should be discarded. */
  readonly below: number;
}

async function compact(run: Run): Promise<ExitCode> {
  const history = run.args.optionalText("history");
  const keep = run.args.integer("keep", 0, KEEP_MAX);
  const named = history === undefined ? undefined : pastOf(history);
  return withClient(run, async (client) => {
    const members = await surveyMembers(client, timeoutOf(run));
    if (named !== undefined) await forget(run, client, { members, named });
    if (named !== undefined && keep === undefined) return EXIT_CODES.done;
    return shortenAll(run, client, { members, keep: keep ?? 0 });
  });
}

/** A revision, or an age in ms. */
type Past = { readonly revision: number } | { readonly ageMs: number };

function pastOf(text: string): Past {
  if (/^\d{1,15}$/.test(text)) return { revision: Number(text) };
  if (/^\d/.test(text)) return { ageMs: parseDuration(text, "--history") };
  throw usageError(`--history: '${text}' is neither a revision nor an age such as 10m`);
}

async function forget(
  run: Run,
  client: Client,
  { members, named }: { readonly members: readonly Surveyed[]; readonly named: Past },
): Promise<void> {
  const revision =
    "revision" in named ? named.revision : await revisionOf(run, client, { members, ...named });
  const isDry = run.args.flag("dry-run");
  const timeoutMs = timeoutOf(run);
  // Compacting to revision 0 changes nothing and returns the current compaction point.
  const before = isDry ? undefined : (await client.compact(0, { timeoutMs })).compacted;
  const compacted = isDry ? revision : (await client.compact(revision, { timeoutMs })).compacted;
  const freed = before === undefined ? {} : { revisions: compacted - before };
  printResult(run, {
    kind: "compact_history",
    json: { dry_run: isDry, compacted, ...freed },
    text:
      before === undefined
        ? `changes up to revision ${revision} would be forgotten\n`
        : `changes up to revision ${compacted} are forgotten, ${compacted - before} revisions more than before\n`,
  });
}

/** The leader can map an age to a revision, within the retained window and its own uptime. */
async function revisionOf(
  run: Run,
  client: Client,
  { members, ageMs }: { readonly members: readonly Surveyed[]; readonly ageMs: number },
): Promise<number> {
  const leader = leaderOf(members);
  if (leader === undefined) {
    throw new ProgramError("no leader", { exitCode: EXIT_CODES.notApplied, code: "no_leader" });
  }
  const timeoutMs = timeoutOf(run);
  const revision = await client.operator.revisionOfAge(leader.address, ageMs, { timeoutMs });
  if (revision > 0) return revision;
  const message = "no retained change is known to be that old: name a shorter time, or a revision";
  throw new ProgramError(message, { exitCode: EXIT_CODES.negative, code: "not_so_old" });
}

async function shortenAll(
  run: Run,
  client: Client,
  { members, keep }: { readonly members: readonly Surveyed[]; readonly keep: number },
): Promise<ExitCode> {
  const isDry = run.args.flag("dry-run");
  const all = await Promise.all(
    members.map((member) => (isDry ? wouldShorten(member, keep) : shorten(run, client, { member, keep }))),
  );
  printResult(run, resultOf(run, all, isDry));
  for (const { member, after, below } of all) {
    if (isDry || after === undefined || after.firstKept >= below || run.args.flag("quiet")) continue;
    const why = "its state is not on disk yet, or a snapshot transfer still needs them";
    run.terminal.err(`kvadm: ${member.name} still keeps ${below - after.firstKept} slots more: ${why}\n`);
  }
  return all.some(({ after }) => after === undefined) ? EXIT_CODES.unhealthy : EXIT_CODES.done;
}

function wouldShorten(member: Surveyed, keep: number): Shortened {
  const { status } = member;
  if (status === undefined) return { member, after: undefined, below: 0 };
  const below = Math.max(status.firstKept, status.chosen - keep);
  return { member, after: status, below };
}

async function shorten(
  run: Run,
  client: Client,
  { member, keep }: { readonly member: Surveyed; readonly keep: number },
): Promise<Shortened> {
  if (member.status === undefined) return { member, after: undefined, below: 0 };
  const { address } = member;
  const limits = { timeoutMs: timeoutOf(run) };
  const endMs = performance.now() + (namedTimeoutOf(run) ?? TIMEOUT_MS);
  const below = await client.operator.shortenLog(address, keep, limits);
  for (;;) {
    const after = await client.status(address, limits);
    const isDone = after.firstKept >= below;
    if (isDone && after.firstKept > member.status.firstKept)
      return { member, after: await swept(client, address, after), below };
    if (isDone || performance.now() >= endMs) return { member, after, below };
    await pause(POLL_MS);
  }
}

/** Waits until the log stops shrinking, and returns the member's status. Truncated slots are deleted gradually. */
async function swept(client: Client, address: Address, dropped: NodeStatus): Promise<NodeStatus> {
  for (let before = dropped; ; ) {
    await pause(SWEPT_MS);
    const after = await client.status(address);
    if (after.logBytes >= before.logBytes) return after;
    before = after;
  }
}

function resultOf(run: Run, all: readonly Shortened[], isDry: boolean): Result {
  const rows = all.map(({ member, after, below }) => {
    const before = member.status;
    if (before === undefined || after === undefined) return { node: member.name, answered: false } as const;
    const slots = (isDry ? below : after.firstKept) - before.firstKept;
    const kept = after.chosen - after.firstKept - (isDry ? slots : 0);
    const bytes = isDry ? null : Math.max(0, before.logBytes - after.logBytes);
    return { node: member.name, answered: true, slots, bytes, kept, log_bytes: after.logBytes } as const;
  });
  const header = ["NODE", isDry ? "WOULD FREE" : "FREED", "BYTES", "KEPT", "LOG"];
  const cells = rows.map((row) => {
    if (!row.answered) return [row.node, "no answer"];
    const bytes = row.bytes === null ? "-" : formatBytes(row.bytes);
    return [row.node, `${row.slots}`, bytes, `${row.kept}`, formatBytes(row.log_bytes)];
  });
  return { kind: "compact_log", json: { dry_run: isDry, nodes: rows }, text: tableText(run, header, cells) };
}
