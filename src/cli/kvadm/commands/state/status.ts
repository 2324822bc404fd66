import type { Client } from "../../../../client/client.ts";
import { ROOT_GROUP } from "../../../../core/base/ids.ts";
import { ProgramError } from "../../../../core/base/program-error.ts";
import type { Verdict } from "../../../../core/health/verdict.ts";
import { pause } from "../../../../system/io/system-timers.ts";
import { columnsOf } from "../../../../system/text/table.ts";
import { defragmentText } from "../../../../tools/monitor/copy-text.ts";
import { degradedMembers } from "../../../../tools/monitor/degraded-members.ts";
import { answeredOf } from "../../../../tools/monitor/findings.ts";
import { type GroupPoll, pollGroups } from "../../../../tools/monitor/group-poll.ts";
import { groupTable, jsonGroups, sizeWarnings } from "../../../../tools/monitor/group-table.ts";
import { verdictOf, withReports } from "../../../../tools/monitor/health-poll.ts";
import { jsonMove, moveText } from "../../../../tools/monitor/last-move.ts";
import { jsonMember } from "../../../../tools/monitor/member-json.ts";
import { statusWarnings } from "../../../../tools/monitor/node-findings.ts";
import {
  bestInformed,
  leaderNameOf,
  leaderOf,
  memberNamed,
  noLeaderError,
  type PolledMember,
  pollMembers,
} from "../../../../tools/monitor/poll.ts";
import { alarmLines, briefStatusTable, statusTable } from "../../../../tools/monitor/status-table.ts";
import {
  areAllEmpty,
  downgradeText,
  isUnderway,
  jsonUpgrade,
  releasesText,
  upgradeOf,
} from "../../../../tools/monitor/upgrade.ts";
import type { Command, Run } from "../../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../../shared/program/exit-codes.ts";
import { formatOf, printResult, warn } from "../../../shared/program/output.ts";
import type { Result } from "../../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../../shared/session/session.ts";
import { timeLimited } from "../../../shared/session/time-limit.ts";
import { wrapped } from "../../../shared/terminal/physical-lines.ts";
import { canShowLive, type LiveSubject, showLive } from "../../live/live-view.ts";
import { unusedNodeFiles } from "../../members/packaged-node.ts";
import { askNamedGroup, GROUP_OPTION } from "../../shards/group-option.ts";

const WATCH_MS = 1_000;

/** `kvadm status [-w]`: exit code 1 if the cluster is unavailable, or its members disagree. */
export const statusCommand: Command = {
  usage: "status",
  describe: "show the members and their alarms",
  details: "Exits with code 1 if the cluster is unavailable or has diverged.",
  options: {
    watch: {
      alias: "w",
      type: "boolean",
      describe: "refresh every second; on a terminal q quits and p pauses",
    },
    wide: {
      type: "boolean",
      describe: "show all columns, such as ballot, slots, lease and loss; always on when piped",
    },
    ...GROUP_OPTION,
  },
  examples: [
    ["$0 status", "a table"],
    ["$0 status --wide", "show all columns"],
    ["$0 status -o json", "all metrics for every node"],
    ["$0 status -w", "live"],
    ["$0 status -q || echo down", "check that the cluster is available"],
  ],
  run: (run) => (run.args.flag("watch") ? timeLimited(status, true) : status)(run),
};

async function status(run: Run): Promise<ExitCode> {
  for (const { evidence, remedy } of await unusedNodeFiles(run)) warn(run, `${evidence}: ${remedy}`);
  return withClient(run, async (client) => {
    if (!run.args.flag("watch")) {
      const seen = await look(run, client);
      printResult(run, resultOf(run, seen));
      return exitCodeOf(run, seen);
    }
    const isTable = formatOf(run, "table") === "table" && !run.args.flag("quiet");
    if (isTable && canShowLive(run.terminal)) return showLive(run.terminal, tableOf(run, client), run.timeUp);
    for (;;) {
      printResult(run, resultOf(run, await look(run, client)));
      await pause(WATCH_MS);
    }
  });
}

/** The members of the requested group. For the root group, any other groups are included. */
interface Seen {
  readonly members: readonly PolledMember[];
  readonly groups: GroupPoll | undefined;
  readonly health: Verdict;
}

async function look(run: Run, client: Client): Promise<Seen> {
  const { id, members: polled } = await askNamedGroup(run, client);
  if (id !== ROOT_GROUP) return judged(polled);
  const members = await withReports(client, polled);
  return judged(members, await pollGroups(client, members));
}

function judged(members: readonly PolledMember[], groups?: GroupPoll): Seen {
  return { members, groups, health: verdictOf(members, groups) };
}

function textOf(run: Run, seen: Seen, columns: number): string {
  // Scripts rely on the columns of piped output.
  const isBrief = run.terminal.isOutputTty && !run.args.flag("wide");
  const { members, groups } = seen;
  const tables = [
    (isBrief ? briefStatusTable : statusTable)(members, columns),
    ...(groups === undefined ? [] : [groupTable(groups, columns)]),
  ];
  const { verdict, reason } = verdictOn(seen, !run.terminal.isOutputTty);
  const upgrade = upgradeOf(members);
  const move = leaderOf(members)?.status?.leading?.lastMove;
  const lines = [
    ...(isBrief ? alarmLines(members) : []),
    ...members.flatMap(({ status }) => (status && defragmentText(status)) ?? []),
    ...(!isUnderway(upgrade) || areAllEmpty(members)
      ? []
      : [`upgrade: ${releasesText(upgrade)}; ${downgradeText(upgrade)}`]),
    ...(move === undefined ? [] : [moveText(move)]),
    ...[...statusWarnings(answeredOf(members)), ...(groups === undefined ? [] : sizeWarnings(groups))].map(
      (text) => `warning: ${text}`,
    ),
    `${verdict}: ${reason}\n`,
  ];
  return [...tables, wrapped(lines.join("\n"), columns)].join("\n");
}

/** The summary line. */
function verdictOn(
  { members, health }: Seen,
  isPiped = false,
): {
  readonly verdict: Verdict["state"];
  readonly reason: string;
} {
  if (health.divergence !== undefined)
    return {
      verdict: health.state,
      reason: `${health.divergence}; run kvadm doctor before making any changes`,
    };
  const { state: verdict, leader, readOutage, writeOutage, toleratedFailures: count, problems } = health;
  if (readOutage !== undefined) return { verdict, reason: readOutage.text };
  const { revision } = leaderOf(members)?.status ?? bestInformed(members) ?? {};
  const tolerance = `the cluster tolerates ${count || "no"} node ${count === 1 ? "failure" : "failures"}`;
  // Scripts look for the tolerance in clusters of any size.
  const small = `${smallClusterText(members.length)}${isPiped ? `, so ${tolerance}` : ""}`;
  if (verdict === "healthy")
    return {
      verdict,
      reason: `${count > 0 ? tolerance : small} (leader ${leader}, revision ${revision})`,
    };
  const causes = problems.map(({ text }) => text).filter((text) => !writeOutage?.text.includes(text));
  const clauses = writeOutage === undefined ? [...causes, tolerance] : [writeOutage.text, ...causes];
  return { verdict, reason: `${clauses.join("; ")}; see kvadm doctor` };
}

/** Why a healthy cluster cannot lose a node. */
function smallClusterText(nodes: number): string {
  if (nodes >= 3) return "all nodes are up; fault tolerance needs 3 voters in each group";
  return `${nodes === 1 ? "1 node is" : "2 nodes are"} up; fault tolerance needs 3`;
}

function tableOf(run: Run, client: Client): LiveSubject {
  let seen = judged([]);
  return {
    look: async () => {
      seen = await look(run, client);
    },
    text: (columns) => textOf(run, seen, columns),
    periodMs: WATCH_MS,
    keys: "",
    onKey: () => undefined,
  };
}

function exitCodeOf(run: Run, seen: Seen): ExitCode {
  const { verdict, reason } = verdictOn(seen);
  if (verdict === "healthy" || verdict === "degraded") return EXIT_CODES.done;
  if (run.args.flag("quiet")) return EXIT_CODES.negative;
  const code = verdict === "diverged" ? "diverged" : "no_leader";
  throw new ProgramError(reason, { reason: "negative", code });
}

function resultOf(run: Run, seen: Seen): Result {
  const { members, groups, health } = seen;
  const leader = leaderOf(members);
  const move = leader?.status?.leading?.lastMove;
  return {
    kind: "status",
    json: {
      verdict: verdictOn(seen).verdict,
      serves_reads: health.readOutage === undefined,
      serves_writes: health.writeOutage === undefined,
      unserved_apis: health.apiOutages.map(({ api }) => api),
      tolerated_failures: health.toleratedFailures,
      problems: health.problems.map(({ text }) => text),
      leader: leaderNameOf(members) ?? null,
      revision: leader?.status?.revision ?? null,
      upgrade: jsonUpgrade(upgradeOf(members)),
      warnings: statusWarnings(answeredOf(members)),
      nodes: members.map(jsonMember),
      last_move: move === undefined ? null : jsonMove(move),
      sick: degradedMembers(answeredOf(members)).map(({ name, cause, text }) => ({
        node: name,
        cause,
        text,
      })),
      ...(groups && { groups: jsonGroups(groups) }),
    },
    text: textOf(run, seen, columnsOf(run.terminal)),
    value: `${leaderNameOf(members) ?? ""}\n`,
  };
}

/** `kvadm leader`: exit code 1 if there is no leader. */
export const leaderCommand: Command = {
  usage: "leader",
  describe: "show the leader",
  examples: [
    ["$0 leader", "n1  127.0.0.1:7400  ballot=12.1"],
    ["$0 leader -o value", "only its name"],
  ],
  run: leader,
};

async function leader(run: Run): Promise<Result> {
  const members = await withClient(run, (client) => pollMembers(client, timeoutOf(run)));
  const found = leaderOf(members);
  const status = found?.status;
  if (found === undefined || status === undefined) throw noLeaderError(members);
  return {
    kind: "leader",
    json: {
      node: found.name,
      ballot: status.ballot,
      endpoint: found.endpoint,
      cluster_id: status.clusterId.toHex(),
      chosen: status.chosen,
      applied: status.applied,
    },
    text: `${found.name}  ${found.endpoint}  ballot=${status.ballot}\n`,
    value: `${found.name}\n`,
  };
}

/** `kvadm is-leader [NODE]`: exits with code 0 or 1. */
export const isLeaderCommand: Command = {
  usage: "is-leader [node]",
  describe: "check whether a node is the leader",
  details: "Exits with code 0 if it is the leader, and 1 otherwise.",
  positionals: { node: { type: "string", describe: "the node's name; defaults to the node that responds" } },
  examples: [["$0 is-leader n2 -q && echo yes", "in a script"]],
  run: isLeader,
};

async function isLeader(run: Run): Promise<Result> {
  const wanted = run.args.optionalText("node");
  const { members, name } = await withClient(run, async (client) => {
    const pong = await client.ping();
    return { members: await pollMembers(client, timeoutOf(run)), name: wanted ?? pong.servedBy };
  });
  memberNamed(members, name);
  const leads = leaderNameOf(members) === name;
  return {
    kind: "is_leader",
    json: { node: name, leader: leads },
    text: `${leads ? "yes" : "no"}\n`,
    status: leads ? EXIT_CODES.done : EXIT_CODES.negative,
  };
}
