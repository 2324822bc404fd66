import { QUORUM_ADVICE } from "../../../../core/base/errors.ts";
import { ROOT_GROUP } from "../../../../core/base/ids.ts";
import { ProgramError, usageError } from "../../../../core/base/program-error.ts";
import { pointInTimeOf, TIME_FORMS } from "../../../../core/base/text/point-in-time.ts";
import { wholeNumberOf } from "../../../../core/base/text/whole-number.ts";
import { HOLD_MS } from "../../../../core/kv/backup-holds.ts";
import { type AskedGroup, groupName } from "../../../../tools/monitor/group-poll.ts";
import { leaderOf, type PolledMember } from "../../../../tools/monitor/poll.ts";
import type { Run } from "../../../shared/program/command.ts";
import { print, printResult, warn } from "../../../shared/program/output.ts";

const AGE_MS_MAX = 24 * 3_600_000;
/** The `--history` value that discards all history. */
export const NOW = "now";

/** A revision, or an age in ms. The age 0 stands for all history. */
type Past = { readonly revision: number } | { readonly ageMs: number };

export function refuseMalformed(text: string): void {
  if (text !== NOW && (wholeNumberOf(text) ?? pointInTimeOf(text, new Date())) === undefined)
    throw unfitPast(text);
}

/** The age of an absolute time depends on the clock. Use the largest, so that a wrong clock never discards extra history. */
function pastOf(text: string, groups: readonly AskedGroup[]): Past {
  if (text === NOW) return { ageMs: 0 };
  const revision = wholeNumberOf(text);
  if (revision !== undefined) return { revision };
  const clocksMs = groups.flatMap(({ members }) => leaderOf(members)?.status?.measures?.wallMs ?? []);
  const ageMs = Math.max(
    ...[Date.now(), ...clocksMs].map((ms) => {
      const now = new Date(ms);
      return now.getTime() - (pointInTimeOf(text, now) ?? now).getTime();
    }),
  );
  if (ageMs > 0 && ageMs <= AGE_MS_MAX) return { ageMs };
  throw unfitPast(text);
}

function unfitPast(text: string): Error {
  return usageError(
    `--history: '${text}' is neither 'now', nor a revision, nor a time in the last 24 hours, by this machine's clock and the leader's; write a time as ${TIME_FORMS}`,
  );
}

/** Discards history up to the point given by `--history`. */
export async function compactHistory(run: Run, asked: readonly AskedGroup[], text: string): Promise<void> {
  const named = pastOf(text, asked);
  // Revisions are not comparable across groups.
  const groups = "revision" in named ? asked.slice(0, 1) : asked;
  const limits = await Promise.all(
    groups.map(async (group) => ({
      group,
      revision: "revision" in named ? existing(group, named.revision) : await revisionOf(group, named.ageMs),
    })),
  );
  if ("ageMs" in named && named.ageMs > 0 && limits.every(({ revision }) => revision === 0))
    print(run, {
      note: "kvadm: no retained changes are known to predate that time\n",
    });
  const isDry = run.args.flag("dry-run");
  const all = await Promise.all(limits.map(({ group, revision }) => forget(run, group, revision)));
  const isSeveral = all.length > 1;
  printResult(run, {
    kind: "compact_history",
    json: {
      dry_run: isDry,
      ...all[0]?.json,
      ...(isSeveral && { groups: all.map(({ id, json }) => ({ group: id, ...json })) }),
    },
    text: all.flatMap(({ id, outcome }) =>
      outcomeLines(outcome, isDry).map((line) => `${isSeveral ? `${groupName(id)}: ` : ""}${line}\n`),
    ),
  });
  const unsaved = all.reduce((sum, { json }) => sum + json.unsaved_revisions, 0);
  if (unsaved > 0 && run.args.flag("force"))
    warn(
      run,
      `--force discards ${revisionsText(unsaved)} that a backup may not have saved. This leaves a gap in that backup and triggers a new full backup`,
    );
}

async function forget(run: Run, group: AskedGroup, revision: number) {
  const { id, operator } = group;
  const force = run.args.flag("force");
  const saved = Math.min(revision, await savedRevision(group));
  const unsaved_revisions = revision - saved;
  const allowed = force ? revision : saved;
  if (run.args.flag("dry-run"))
    return {
      id,
      json: { compacted: allowed, unsaved_revisions },
      outcome: { revision, allowed, before: 0, compacted: allowed },
    };
  // Compacting to revision 0 changes nothing and returns the current compaction point.
  const before = await operator.compact(0);
  const compacted = await operator.compact(revision, { force });
  return {
    id,
    json: { compacted, revisions: compacted - before, unsaved_revisions },
    outcome: { revision, allowed, before, compacted },
  };
}

/** All live backups have saved the changes up to this revision. */
export async function savedRevision(group: AskedGroup): Promise<number> {
  const report = await group.operator.historyReport(leaderIn(group).address);
  return report?.heldAbove ?? Number.POSITIVE_INFINITY;
}

interface Outcome {
  /** The requested revision, and how much of it the backups allow. */
  readonly revision: number;
  readonly allowed: number;
  /** The last discarded revision, before and after the request. */
  readonly before: number;
  readonly compacted: number;
}

/** Says what was discarded, and what happens to the rest of the request. */
export function outcomeLines(
  { revision, allowed, before, compacted }: Outcome,
  isDry: boolean,
): readonly string[] {
  const [are, will] = isDry ? ["would be", "would be"] : ["are", "will be"];
  const lines = compacted > before ? [`changes up to revision ${compacted} ${are} discarded`] : [];
  if (compacted < allowed)
    lines.push(
      `a shard move still needs ${revisionsText(revision - compacted)}; try again when it has finished`,
    );
  else if (compacted < revision)
    lines.push(
      `${revisionsText(revision - compacted)} ${will} discarded once backed up, normally within ${HOLD_MS / 60_000} minutes`,
    );
  else if (compacted <= before) lines.push("there is no history to discard");
  return lines;
}

function revisionsText(count: number): string {
  return count === 1 ? "1 revision" : `${count} revisions`;
}

/** The leader can map an age to a revision, within the retained window and its own uptime. Otherwise it is 0. */
async function revisionOf(group: AskedGroup, ageMs: number): Promise<number> {
  const { address, status } = leaderIn(group);
  return ageMs === 0 ? (status?.revision ?? 0) : group.operator.revisionOfAge(address, ageMs);
}

/** The cluster treats a future revision as the current one, which would discard all history. */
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
  const message = id === ROOT_GROUP ? "no leader" : `group ${id} has no leader`;
  throw new ProgramError(`${message}; ${QUORUM_ADVICE}`, { reason: "notApplied", code: "no_leader" });
}
