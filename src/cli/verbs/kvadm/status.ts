import type { Client } from "../../../client/client.ts";
import { pause } from "../../../io/system-timers.ts";
import { jsonMember } from "../../monitor/member-json.ts";
import { statusTable } from "../../monitor/status-table.ts";
import type { Surveyed } from "../../monitor/survey.ts";
import { leaderOf, outageOf, surveyMembers } from "../../monitor/survey.ts";
import type { Command, Run } from "../../program/command.ts";
import type { ExitCode } from "../../program/exit-codes.ts";
import { EXIT_CODES } from "../../program/exit-codes.ts";
import { formatOf, printResult } from "../../program/output.ts";
import { ProgramError } from "../../program/program-error.ts";
import type { Result } from "../../program/result.ts";
import { timeoutOf, withClient } from "../../session/session.ts";
import { canShowLive, type LiveSubject, showLive } from "../../terminal/live-view.ts";
import { columnsOf } from "../../terminal/table.ts";

const WATCH_MS = 1_000;

/** `kvadm status [-w]`: status 1 if the cluster is unavailable. */
export const statusCommand: Command = {
  usage: "status",
  describe:
    "show every member: role, ballot, lag, lease, size, round trip; exit status 1 if the cluster is unavailable",
  options: {
    watch: {
      alias: "w",
      type: "boolean",
      describe: "refresh every second; on a terminal q quits and p pauses",
    },
  },
  examples: [
    ["$0 status", "a table"],
    ["$0 status -o json", "every figure of every node"],
    ["$0 status -w", "live"],
    ["$0 status -q || echo down", "check that the cluster is available"],
  ],
  run: status,
};

function status(run: Run): Promise<ExitCode> {
  return withClient(run, async (client) => {
    if (!run.args.flag("watch")) {
      const members = await surveyMembers(client, timeoutOf(run));
      printResult(run, resultOf(run, members));
      return verdictOn(run, members);
    }
    const isTable = formatOf(run, "table") === "table" && !run.args.flag("quiet");
    if (isTable && canShowLive(run.terminal)) return showLive(run.terminal, tableOf(client, timeoutOf(run)));
    for (;;) {
      printResult(run, resultOf(run, await surveyMembers(client, timeoutOf(run))));
      await pause(WATCH_MS);
    }
  });
}

function tableOf(client: Client, timeoutMs: number): LiveSubject {
  let members: readonly Surveyed[] = [];
  return {
    look: async () => {
      members = await surveyMembers(client, timeoutMs);
    },
    text: (columns) => statusTable(members, columns),
    periodMs: WATCH_MS,
    keys: "",
    onKey: () => undefined,
  };
}

function verdictOn(run: Run, members: readonly Surveyed[]): ExitCode {
  const outage = outageOf(members);
  if (outage === undefined) return EXIT_CODES.done;
  if (run.args.flag("quiet")) return EXIT_CODES.negative;
  throw new ProgramError(outage, { exitCode: EXIT_CODES.negative, code: "no_leader" });
}

function resultOf(run: Run, members: readonly Surveyed[]): Result {
  const leader = leaderOf(members);
  return {
    kind: "status",
    json: { leader: leader?.name ?? null, nodes: members.map(jsonMember) },
    text: statusTable(members, columnsOf(run.terminal)),
    value: `${leader?.name ?? ""}\n`,
  };
}
