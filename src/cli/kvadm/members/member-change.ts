import type { Client } from "../../../client/client.ts";
import type { Operator } from "../../../client/operator.ts";
import { KvdError } from "../../../core/base/errors.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import type { MemberStep, MembersView } from "../../../core/wire/member-messages.ts";
import { groupsInUse, pollGroups } from "../../../tools/monitor/group-poll.ts";
import { pollMembers } from "../../../tools/monitor/poll.ts";
import type { Run } from "../../shared/program/command.ts";
import type { Json, Result } from "../../shared/program/result.ts";
import { timeoutOf } from "../../shared/session/session.ts";

const LOOKS_MAX = 5;

/**
 * Requests a change to the current membership. Retries if the membership changed meanwhile, for example by an
 * automatic promotion, unless the name now belongs to another node. Rejects like the operator's `changeMembers`.
 */
export async function changeMembers(
  operator: Pick<Operator, "members" | "changeMembers">,
  change: { readonly step: MemberStep; readonly dryRun: boolean },
): Promise<MembersView> {
  const { name } = change.step;
  const first = (await operator.members()).membership;
  let { epoch } = first;
  for (let look = 1; ; look++) {
    try {
      return await operator.changeMembers({ ...change, epoch });
    } catch (error) {
      const isStale = error instanceof KvdError && error.failure.code === "condition_failed";
      if (!isStale || look === LOOKS_MAX) throw error;
      const { membership } = await operator.members();
      if (idIn(membership, name) !== idIn(first, name)) throw error;
      epoch = membership.epoch;
    }
  }
}

function idIn({ members }: Membership, name: string): number | undefined {
  return members.find((member) => member.name === name)?.id;
}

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
