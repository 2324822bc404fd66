import { durationMs } from "../../../../base/duration.ts";
import { LEASE_MS_MAX, LEASE_MS_MIN } from "../../../../base/limits.ts";
import { yesOrNo } from "../../../../base/yes-no.ts";
import { leaderOf, surveyMembers, whyNoLeader } from "../../../shared/monitor/survey.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES } from "../../../shared/program/exit-codes.ts";
import { tableText } from "../../../shared/program/output.ts";
import { ProgramError, usageError } from "../../../shared/program/program-error.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { showDuration } from "../../../shared/syntax/duration.ts";

const SETTINGS = ["lease"] as const;

/** `kvadm config show|set`: cluster-wide settings, replicated through the log. */
export const configCommand: Command = {
  usage: "config",
  describe: "show and change cluster-wide settings",
  commands: [
    { usage: "show", describe: "show all settings, as the leader reports them", run: show },
    {
      usage: "set <setting> <value>",
      describe: "change a setting on all nodes; lease is the leader's lease: 150ms to 300ms, or off",
      positionals: {
        setting: { type: "string", choices: SETTINGS, describe: "the setting's name" },
        value: { type: "string", describe: "its value" },
      },
      examples: [
        ["$0 config set lease 250ms", "the leader serves linearizable reads without a quorum round trip"],
        ["$0 config set lease off", "the default"],
      ],
      run: set,
    },
  ],
};

async function show(run: Run): Promise<Result> {
  const members = await withClient(run, (client) => surveyMembers(client, timeoutOf(run)));
  const status = leaderOf(members)?.status;
  if (status === undefined) {
    const message = whyNoLeader(members);
    throw new ProgramError(message, { exitCode: EXIT_CODES.negative, code: "no_leader" });
  }
  return settingsResult(run, status.leaderLeaseMs);
}

async function set(run: Run): Promise<Result> {
  const leaseMs = leaseOf(run.args.text("value"));
  await withClient(run, (client) => client.operator.setLeaderLease(leaseMs));
  return settingsResult(run, leaseMs);
}

function settingsResult(run: Run, leaseMs: number): Result {
  const value = leaseMs === 0 ? "off" : showDuration(leaseMs);
  return {
    kind: "config",
    json: { lease_ms: leaseMs },
    text: tableText(run, ["SETTING", "VALUE"], [["lease", value]]),
    value: `${value}\n`,
  };
}

function leaseOf(text: string): number {
  // The user may mean 0 as a duration, without its unit.
  if (text !== "0" && yesOrNo(text) === false) return 0;
  const ms = durationMs(text) ?? 0;
  if (Number.isInteger(ms) && ms >= LEASE_MS_MIN && ms <= LEASE_MS_MAX) return ms;
  throw usageError(
    `lease: '${text}' is neither off nor ${LEASE_MS_MIN}ms to ${LEASE_MS_MAX}ms; 250ms is typical`,
  );
}
