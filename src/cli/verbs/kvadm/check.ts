import { KvdError } from "../../../base/errors.ts";
import { type Slot, slot } from "../../../base/ids.ts";
import type { Client } from "../../../client/client.ts";
import { pause } from "../../../io/system-timers.ts";
import { formatStateHash } from "../../../kv/state-hash.ts";
import type { HashAnswer } from "../../../wire/client-messages.ts";
import { type Comparison, compareStates } from "../../monitor/state-comparison.ts";
import { type Surveyed, surveyMembers } from "../../monitor/survey.ts";
import type { Command, Run } from "../../program/command.ts";
import { EXIT_CODES } from "../../program/exit-codes.ts";
import type { Result } from "../../program/result.ts";
import { namedTimeoutOf, timeoutOf, withClient } from "../../session/session.ts";
import { ProgressLine } from "../../terminal/progress-line.ts";
import { formatTable } from "../../terminal/table.ts";
import { checkHistoryCommand } from "./check-history.ts";

/** The default time to wait for lagging members. */
const TIMEOUT_MS = 30_000;
const POLL_MS = 50;

/** `kvadm check`: verifies that all members derived the same state from the log. */
export const checkCommand: Command = {
  usage: "check",
  describe: "compare the hash of every member's state at one slot; exit status 1 when two differ",
  examples: [
    ["$0 check", "a line for each member: slot, hash, keys, verdict"],
    ["$0 check --timeout 10m -o json", "wait up to ten minutes for a member that is catching up"],
  ],
  commands: [checkHistoryCommand],
  run: check,
};

/** A member and its answer, if it gave one. */
interface Asked {
  readonly member: Surveyed;
  readonly answer: HashAnswer | undefined;
}

async function check(run: Run): Promise<Result> {
  const asked = await withClient(run, async (client) => {
    const members = await surveyMembers(client, timeoutOf(run));
    return settle(run, client, members);
  });
  const hashed = asked.map(({ member: { name }, answer }) => ({ name, hash: answer?.state?.hash }));
  const comparison = compareStates(hashed);
  const whenEqual = comparison.isComplete ? EXIT_CODES.done : EXIT_CODES.unhealthy;
  return { ...resultOf(asked, comparison), status: comparison.differs ? EXIT_CODES.negative : whenEqual };
}

/**
 * Polls every member for its hash at the highest applied slot, until all have answered or time runs out. On a busy
 * cluster a member may already have forgotten that slot; the check then moves to a later one.
 */
async function settle(run: Run, client: Client, members: readonly Surveyed[]): Promise<readonly Asked[]> {
  const endMs = performance.now() + (namedTimeoutOf(run) ?? TIMEOUT_MS);
  const progress = new ProgressLine(run.terminal, () => performance.now());
  const ask = (at: Slot): Promise<readonly Asked[]> =>
    Promise.all(members.map((member) => askOne(run, client, { member, at })));
  let at = newest(await ask(slot(0)));
  for (;;) {
    const asked = await ask(at);
    const waiting = asked.filter(({ answer }) => answer !== undefined && answer.state === undefined);
    if (waiting.length === 0 || performance.now() >= endMs) {
      progress.clear();
      return asked;
    }
    const isForgotten = waiting.some(({ answer }) => answer !== undefined && answer.watermark >= at);
    if (isForgotten) at = newest(asked);
    progress.show(
      undefined,
      `waiting for ${waiting.map(({ member }) => member.name).join(", ")} at slot ${at}`,
    );
    await pause(POLL_MS);
  }
}

function newest(asked: readonly Asked[]): Slot {
  return slot(Math.max(1, ...asked.map(({ answer }) => answer?.watermark ?? 0)));
}

async function askOne(
  run: Run,
  client: Client,
  { member, at }: { readonly member: Surveyed; readonly at: Slot },
): Promise<Asked> {
  if (member.status === undefined) return { member, answer: undefined };
  const limits = { timeoutMs: timeoutOf(run) };
  return {
    member,
    answer: await client.operator.stateHash(member.address, at, limits).catch(noAnswer),
  };
}

/** A permission error is not silence: it ends the command. */
function noAnswer(error: unknown): undefined {
  if (error instanceof KvdError && error.failure.code === "forbidden") throw error;
}

function resultOf(asked: readonly Asked[], { verdicts, differs, isComplete }: Comparison): Result {
  const rows = asked.map(({ member: { name }, answer }) => ({
    node: name,
    slot: answer === undefined ? null : Number(answer.state === undefined ? answer.watermark : answer.at),
    hash: answer?.state === undefined ? null : formatStateHash(answer.state.hash),
    keys: answer?.state?.keys ?? null,
    verdict: verdictText(answer, verdicts.get(name) ?? "unknown"),
  }));
  const cells = rows.map((row) => [
    row.node,
    `${row.slot ?? "-"}`,
    row.hash ?? "-",
    `${row.keys ?? "-"}`,
    row.verdict.replace("_", " "),
  ]);
  return {
    kind: "check",
    json: { equal: isComplete && !differs, differs, members: rows },
    text: formatTable(["NODE", "SLOT", "HASH", "KEYS", "VERDICT"], cells),
  };
}

/** A member without a hash is either silent or behind. */
function verdictText(answer: HashAnswer | undefined, verdict: string): string {
  if (answer === undefined) return "no_answer";
  return answer.state === undefined ? "behind" : verdict;
}
