import type { Client } from "../../../client/client.ts";
import type { Operator } from "../../../client/operator.ts";
import { failure, hasCode, KvdError } from "../../../core/base/errors.ts";
import type { Membership } from "../../../core/paxos/membership/membership.ts";
import type { MemberStep, MembersView } from "../../../core/wire/member-messages.ts";
import { isAsWanted } from "../../../node/runtime/members/next-membership.ts";
import { groupsInUse, pollGroups } from "../../../tools/monitor/group-poll.ts";
import { NODE_TIMEOUT_MS, pollMembers } from "../../../tools/monitor/poll.ts";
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
      if (hasCode(error, "timeout") && !change.dryRun) return afterTimeout(operator, change.step, error);
      if (!hasCode(error, "condition_failed") || look === LOOKS_MAX) throw error;
      const { membership } = await operator.members();
      if (idIn(membership, name) !== idIn(first, name)) throw error;
      epoch = membership.epoch;
    }
  }
}

/** A change may have taken effect, and only wait for voters that are far behind. The time-out would blame a silent member. */
async function afterTimeout(
  operator: Pick<Operator, "members">,
  step: MemberStep,
  timeout: unknown,
): Promise<never> {
  const view = await operator.members({ timeoutMs: NODE_TIMEOUT_MS }).catch(() => undefined);
  if (view === undefined || view.settled || !isAsWanted(view.membership, step)) throw timeout;
  const message =
    `the change of ${step.name} has taken effect, but is not settled until a majority of the voters has caught up with it: ` +
    "leave all nodes running, and watch kvadm member ls";
  throw new KvdError(failure("timeout", "unknown", message));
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
