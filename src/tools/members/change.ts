import type { Operator } from "../../client/operator.ts";
import { failure, hasCode, KvdError } from "../../core/base/errors.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { Member, Membership } from "../../core/paxos/membership/membership.ts";
import type { MemberStep, MembersView } from "../../core/wire/member-messages.ts";
import { isAsWanted } from "../../node/runtime/members/next-membership.ts";
import { pause } from "../../system/io/system-timers.ts";
import { NODE_TIMEOUT_MS } from "../monitor/poll.ts";

const LOOKS_MAX = 5;
const KEY_FILE_WAIT_MS = 500;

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

/**
 * Gives a member its new public key. If the client is that member's root, the change revokes the client's own key. The leader
 * may then refuse the client before the member has put the new key first in its file, so a refused request is retried.
 */
export async function changeMemberKey(
  operator: Pick<Operator, "members" | "changeMembers">,
  name: string,
  key: Uint8Array,
): Promise<MembersView> {
  for (let look = 1; ; look++) {
    try {
      return await changeMembers(operator, { step: { kind: "update", name, key }, dryRun: false });
    } catch (error) {
      if (!hasCode(error, "forbidden") || look === LOOKS_MAX) throw error;
      await pause(KEY_FILE_WAIT_MS);
    }
  }
}

/** The change may be in effect and only waiting for lagging voters. A timeout would imply that a member is down. */
async function afterTimeout(
  operator: Pick<Operator, "members">,
  step: MemberStep,
  timeout: unknown,
): Promise<never> {
  const view = await operator.members({ timeoutMs: NODE_TIMEOUT_MS }).catch(() => undefined);
  if (view === undefined || view.settled || !isAsWanted(view.membership, step)) throw timeout;
  const message =
    `the membership change for ${step.name} has taken effect, but is not settled until a majority of the voters has caught up with it: ` +
    "leave all nodes running, and watch kvadm member ls";
  throw new KvdError(failure("timeout", "unknown", message));
}

function idIn({ members }: Membership, name: string): number | undefined {
  return members.find((member) => member.name === name)?.id;
}

/** Throws a ProgramError if the member has been removed. */
export function memberOfView({ membership }: MembersView, name: string): Member {
  const member = membership.members.find((one) => one.name === name);
  if (member !== undefined) return member;
  throw new ProgramError(`${name} is no longer a member`, {
    reason: "negative",
    code: "no_member",
  });
}
