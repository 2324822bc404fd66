import type { Client } from "../../../../client/client.ts";
import type { Operator } from "../../../../client/operator.ts";
import { KvdError } from "../../../../core/base/errors.ts";
import { type GroupId, ROOT_GROUP, type Slot, slot } from "../../../../core/base/ids.ts";
import { CONDITIONS } from "../../../../core/health/group-view.ts";
import { formatStateHash } from "../../../../core/kv/state-hash.ts";
import type { HashAnswer } from "../../../../core/wire/reply-messages.ts";
import { pause, ticks } from "../../../../system/io/system-timers.ts";
import { formatTable } from "../../../../system/text/table.ts";
import { type Comparison, compareStates } from "../../../../tools/diagnosis/state-comparison.ts";
import {
  type AskedGroup,
  askGroup,
  groupCell,
  groupName,
  groupsInUse,
  isSharded,
  pollGroups,
} from "../../../../tools/monitor/group-poll.ts";
import { checkStop } from "../../../../tools/monitor/health-poll.ts";
import {
  alarmsOf,
  awaitMembers,
  isRunning,
  NODE_TIMEOUT_MS,
  type PolledMember,
  votersOf,
} from "../../../../tools/monitor/poll.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeLimitOf, timeoutOf, withClient } from "../../../shared/session/session.ts";
import { ProgressLine } from "../../../shared/terminal/progress-line.ts";
import { checkHistoryCommand } from "./check-history.ts";

/** The default times to wait for a member that lags or restarts, and for one that verifies a group. */
const TIMEOUT_MS = 30_000;
const SCRUB_MS = 10 * 60_000;
/** How long to wait for a member that is still reconnecting or catching up. */
const RECOVERY_MS = 5_000;
const POLL_MS = 50;
/** The fraction of `--timeout` allowed for row verification. The rest is for the comparison. */
const SCRUB_PART = 3 / 4;

/** `kvadm check`: verifies that all members derived the same state from the log. */
export const checkCommand: Command = {
  usage: "check",
  describe: "verify data integrity and consistency",
  details:
    "Members verify their rows and pages one at a time. Their state hashes are then compared at the same " +
    "slot in each group. Exits with code 1 if they differ. A member exits if it finds corruption, so it is not verified " +
    "while the cluster has lost the redundancy to do without it. Its hash is still compared. " +
    "Exits with code 7 unless every member was verified.",
  options: { force: { type: "boolean", describe: "also verify members that are not safe to stop" } },
  examples: [
    ["$0 check", "one line per member: slot, hash, keys, result"],
    ["$0 check --timeout 10m -o json", "wait up to ten minutes for a member that is catching up"],
  ],
  commands: [checkHistoryCommand],
  run: check,
};

/** A member and its response, if any. */
interface MemberHash {
  readonly member: PolledMember;
  readonly answer: HashAnswer | undefined;
}

/** The result of comparing one group's members. */
interface Checked extends Comparison {
  readonly id: GroupId;
  readonly asked: readonly MemberHash[];
}

/** State shared by the checks of all groups. */
interface Turns {
  readonly client: Client;
  /** The members that were skipped, because their exit would cause an outage. */
  readonly skipped: Set<string>;
  /** Undefined without `--timeout`. */
  readonly endMs: number | undefined;
  /** A member that is still verifying or has not restarted. No other member may risk exiting in the meantime. */
  heldBy?: string;
}

function check(run: Run): Promise<Result> {
  return withClient(run, async (client) => {
    const members = await awaitMembers(client, timeoutOf(run));
    const namedMs = timeLimitOf(run);
    const turns: Turns = {
      client,
      skipped: new Set(),
      endMs: namedMs === undefined ? undefined : performance.now() + namedMs,
    };
    const home = await compare(run, { id: ROOT_GROUP, operator: client.operator, members }, turns);
    const poll = await pollGroups(client, members);
    const others: Checked[] = [];
    for (const group of poll === undefined ? [] : groupsInUse(poll))
      others.push(await compare(run, await askGroup(client, group, members, timeoutOf(run)), turns));
    if (poll !== undefined || !isSharded(members)) return resultOf(home, others);
    warn(
      run,
      "only the root group was checked, because the other groups are unavailable while it has no leader",
    );
    return resultOf({ ...home, isComplete: false }, []);
  });
}

async function compare(run: Run, group: AskedGroup, turns: Turns): Promise<Checked> {
  const members = await scrub(run, group, turns);
  const endMs = turns.endMs ?? performance.now() + TIMEOUT_MS;
  const asked = await settle(run, { ...group, members }, endMs);
  const hashed = asked.map(({ member: { name }, answer }) => ({ name, hash: answer?.state?.hash }));
  const comparison = compareStates(hashed);
  const unverified = asked.filter(({ answer }) => answer?.isUnverified);
  for (const { member } of unverified)
    warn(
      run,
      `${member.name} could not verify its pages of ${groupName(group.id)}; see its log. Fix the cause and check again`,
    );
  const isVerified =
    unverified.length === 0 &&
    turns.heldBy === undefined &&
    !members.some(({ name }) => turns.skipped.has(name));
  const isComplete = comparison.isComplete && isVerified;
  return { ...comparison, isComplete, id: group.id, asked };
}

/**
 * Verifies each member's rows and pages, one member at a time: a member exits if it finds corruption, and all may have the
 * same corruption. Returns the members, with no status for those that stopped responding.
 */
async function scrub(run: Run, { id, operator, members }: AskedGroup, turns: Turns): Promise<PolledMember[]> {
  const lastMs = turns.endMs && performance.now() + (turns.endMs - performance.now()) * SCRUB_PART;
  const limits = { timeoutMs: timeoutOf(run) };
  const rows = `its rows of ${groupName(id)}`;
  const silent = new Set<string>();
  for (const member of members) {
    const { name, address, status } = member;
    const note = (text: string): void => warn(run, `${name} ${text}`);
    if (status === undefined || turns.skipped.has(name)) continue;
    if (turns.heldBy !== undefined) {
      note(
        `has not verified ${rows}, because members verify one at a time; check again when ${turns.heldBy} is ready`,
      );
      continue;
    }
    const risk = run.args.flag("force") ? undefined : await riskOfExit(run, turns, name);
    if (risk !== undefined) {
      note(
        `was not verified, because it would exit if it found corruption: ${risk}. Use --force to verify it anyway`,
      );
      turns.skipped.add(name);
      continue;
    }
    const untilMs = lastMs ?? performance.now() + SCRUB_MS;
    let answer = await operator.scrub(address, limits).catch(noAnswer);
    for (let waitMs = 1; answer?.isScrubbing && performance.now() < untilMs; waitMs *= 2) {
      await pause(Math.min(waitMs, POLL_MS));
      ({ answer } = await askOne(run, operator, { member, at: slot(0) }));
    }
    if (answer?.isScrubbing) {
      note(`is still verifying ${rows}; increase --timeout to wait for it`);
      turns.heldBy = name;
    }
    // A service manager may have restarted the node so quickly that no request failed.
    const after = answer && (await operator.status(address, limits).catch(noAnswer));
    if (after?.startCount === status.startCount) continue;
    const why = "a node that finds damage exits, and repairs its files at the next start; see its log";
    note(`stopped responding while verifying ${rows}: ${why}`);
    silent.add(name);
    const isLast = member === members.findLast((one) => one.status !== undefined);
    if (isLast || !(await hasReturned(operator, member, lastMs ?? performance.now() + TIMEOUT_MS)))
      turns.heldBy = name;
  }
  return members.map((member) => (silent.has(member.name) ? { ...member, status: undefined } : member));
}

/** Undefined if the member may exit, or if there is nothing to protect: the cluster is down, or was built without redundancy. */
async function riskOfExit(
  run: Run,
  { client, skipped, endMs }: Turns,
  name: string,
): Promise<string | undefined> {
  const untilMs = Math.min(performance.now() + RECOVERY_MS, endMs ?? Number.POSITIVE_INFINITY);
  let lastRisk: string | undefined;
  for await (const _ of ticks({ everyMs: POLL_MS, forMs: untilMs - performance.now() })) {
    const { members, verdict, risk } = await checkStop(client, [name], timeoutOf(run));
    if (alarmsOf(members).some(({ kind, member }) => kind === "files_lost" && member === name))
      return `it ${CONDITIONS.files_lost}`;
    if (verdict.state === "healthy" || verdict.writeOutage !== undefined || votersOf(members).length < 3)
      return undefined;
    if (risk === undefined || skipped.size > 0 || !members.every(isRunning)) return risk;
    lastRisk = risk;
  }
  return lastRisk;
}

/** Waits until a member has restarted, found a leader and recovered its state. */
async function hasReturned(
  operator: Operator,
  { address, status: before }: PolledMember,
  untilMs: number,
): Promise<boolean> {
  if (before === undefined) return false;
  for await (const _ of ticks({ everyMs: POLL_MS, forMs: untilMs - performance.now() })) {
    const now = await operator.status(address, { timeoutMs: NODE_TIMEOUT_MS }).catch(noAnswer);
    if (
      now?.leader &&
      now.name === before.name &&
      now.startCount > before.startCount &&
      now.applied >= before.applied
    )
      return true;
  }
  return false;
}

/**
 * Polls every member for its hash at the highest applied slot, until all have responded or time runs out. On a busy
 * cluster a member may already have forgotten that slot; the check then moves to a later one.
 */
async function settle(
  run: Run,
  { id, operator, members }: AskedGroup,
  endMs: number,
): Promise<readonly MemberHash[]> {
  using progress = new ProgressLine(run.terminal, () => performance.now());
  const ask = (at: Slot): Promise<readonly MemberHash[]> =>
    Promise.all(members.map((member) => askOne(run, operator, { member, at })));
  let at = newest(await ask(slot(0)));
  let asked: readonly MemberHash[] = [];
  for await (const _ of ticks({ everyMs: POLL_MS, forMs: endMs - performance.now() })) {
    asked = await ask(at);
    const waiting = asked.filter(({ answer }) => answer !== undefined && answer.state === undefined);
    if (waiting.length === 0) break;
    const isForgotten = waiting.some(({ answer }) => answer !== undefined && answer.watermark >= at);
    if (isForgotten) at = newest(asked);
    progress.show(
      undefined,
      `waiting for ${waiting.map(({ member }) => member.name).join(", ")} at slot ${at} of ${groupName(id)}`,
    );
  }
  return asked;
}

function newest(asked: readonly MemberHash[]): Slot {
  return slot(Math.max(1, ...asked.map(({ answer }) => answer?.watermark ?? 0)));
}

async function askOne(
  run: Run,
  operator: Operator,
  { member, at }: { readonly member: PolledMember; readonly at: Slot },
): Promise<MemberHash> {
  if (member.status === undefined) return { member, answer: undefined };
  const limits = { timeoutMs: timeoutOf(run) };
  return {
    member,
    answer: await operator.stateHash(member.address, at, limits).catch(noAnswer),
  };
}

/** Treats a failed request as a missing response, except that a permission error ends the command. */
function noAnswer(error: unknown): undefined {
  if (error instanceof KvdError && error.failure.code === "forbidden") throw error;
}

function rowsOf({ asked, verdicts }: Checked) {
  return asked.map(({ member: { name }, answer }) => ({
    node: name,
    slot: answer === undefined ? null : Number(answer.state === undefined ? answer.watermark : answer.at),
    hash: answer?.state === undefined ? null : formatStateHash(answer.state.hash),
    keys: answer?.state?.keys ?? null,
    verdict: verdictText(answer, verdicts.get(name) ?? "unknown"),
  }));
}

function cellsOf(checked: Checked): readonly (readonly string[])[] {
  return rowsOf(checked).map((row) => [
    row.node,
    `${row.slot ?? "-"}`,
    row.hash ?? "-",
    `${row.keys ?? "-"}`,
    row.verdict.replace("_", " "),
  ]);
}

function jsonVerdict(groups: readonly Checked[]): { readonly equal: boolean; readonly differs: boolean } {
  const differs = groups.some((group) => group.differs);
  return { equal: !differs && groups.every(({ isComplete }) => isComplete), differs };
}

function resultOf(home: Checked, others: readonly Checked[]): Result {
  const all = [home, ...others];
  const verdict = jsonVerdict(all);
  const unlessDifferent = verdict.equal ? EXIT_CODES.done : EXIT_CODES.unhealthy;
  const result = { kind: "check", status: verdict.differs ? EXIT_CODES.negative : unlessDifferent };
  const json = { ...verdict, members: rowsOf(home) };
  const header = ["NODE", "SLOT", "HASH", "KEYS", "VERDICT"];
  if (others.length === 0) return { ...result, json, text: formatTable(header, cellsOf(home)) };
  const groups = all.map((one) => ({ group: one.id, ...jsonVerdict([one]), members: rowsOf(one) }));
  const cells = all.flatMap((one) => cellsOf(one).map((row) => [groupCell(one.id), ...row]));
  return { ...result, json: { ...json, groups }, text: formatTable(["GROUP", ...header], cells) };
}

/** A member without a hash is either unresponsive or lagging. */
function verdictText(answer: HashAnswer | undefined, verdict: string): string {
  if (answer === undefined) return "no_answer";
  return answer.state === undefined ? "behind" : verdict;
}
