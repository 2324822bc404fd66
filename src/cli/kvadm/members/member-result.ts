import type { Client } from "../../../client/client.ts";
import { groupsInUse, pollGroups } from "../../../tools/monitor/group-poll.ts";
import { pollMembers } from "../../../tools/monitor/poll.ts";
import type { Run } from "../../shared/program/command.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { timeoutOf } from "../../shared/session/session.ts";

/** The result of a change of members. */
export interface MemberResult extends Result {
  readonly json: Json;
  readonly text: string;
}

/** Runs the removal of a member, and adds to its result what follows for the groups that the member is in. */
export async function withGroupsOf(
  run: Run,
  client: Client,
  name: string,
  remove: () => Promise<MemberResult>,
): Promise<Result> {
  const poll = await pollGroups(client, await pollMembers(client, timeoutOf(run)));
  const groups = (poll === undefined ? [] : groupsInUse(poll))
    .filter(({ replicas }) => replicas.some((replica) => replica.name === name))
    .map(({ id }) => id);
  const result = await remove();
  if (groups.length === 0) return result;
  const which = `${groups.length === 1 ? "group" : "groups"} ${groups.join(", ")}`;
  const line = `the shards of ${which} ${run.args.flag("dry-run") ? "would" : "will"} move to new groups without ${name}, and have one copy less until then: see kvadm shard ls\n`;
  return { ...result, json: { ...result.json, groups }, text: `${result.text}${line}` };
}
