import { KvdError } from "../../../base/errors.ts";
import type { Operator } from "../../../client/operator.ts";
import type { Membership } from "../../../paxos/membership/membership.ts";
import type { MemberStep, MembersView } from "../../../wire/member-messages.ts";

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
