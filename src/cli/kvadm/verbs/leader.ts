import { toHex } from "../../../base/bytes.ts";
import {
  leaderNameOf,
  leaderOf,
  memberNamed,
  surveyMembers,
  whyNoLeader,
} from "../../shared/monitor/survey.ts";
import type { Command, Run } from "../../shared/program/command.ts";
import { EXIT_CODES } from "../../shared/program/exit-codes.ts";
import { ProgramError } from "../../shared/program/program-error.ts";
import type { Result } from "../../shared/program/result.ts";
import { timeoutOf, withClient } from "../../shared/session/session.ts";

/** `kvadm leader`: status 1 if there is no leader. */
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
  const members = await withClient(run, (client) => surveyMembers(client, timeoutOf(run)));
  const found = leaderOf(members);
  const status = found?.status;
  if (found === undefined || status === undefined) {
    const message = whyNoLeader(members);
    throw new ProgramError(message, { exitCode: EXIT_CODES.negative, code: "no_leader" });
  }
  return {
    kind: "leader",
    json: {
      node: found.name,
      ballot: status.ballot,
      endpoint: found.endpoint,
      cluster_id: toHex(status.clusterId),
      chosen: status.chosen,
      applied: status.applied,
    },
    text: `${found.name}  ${found.endpoint}  ballot=${status.ballot}\n`,
    value: `${found.name}\n`,
  };
}

/** `kvadm is-leader [NODE]`: the answer is the exit status, 0 or 1. */
export const isLeaderCommand: Command = {
  usage: "is-leader [node]",
  describe: "check whether a node is the leader: exit status 0 or 1",
  positionals: { node: { type: "string", describe: "the node's name; by default the one that answers" } },
  examples: [["$0 is-leader n2 -q && echo yes", "in a script"]],
  run: isLeader,
};

async function isLeader(run: Run): Promise<Result> {
  const wanted = run.args.optionalText("node");
  const { members, name } = await withClient(run, async (client) => {
    const pong = await client.ping();
    return { members: await surveyMembers(client, timeoutOf(run)), name: wanted ?? pong.servedBy };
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
