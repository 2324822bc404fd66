import { ProgramError } from "../../../core/base/program-error.ts";
import { isLoopback } from "../../../core/base/text/endpoint-text.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import { memberAddress, unreachableReason } from "../../shared/syntax/member-address.ts";

type Placed = Pick<Member, "name" | "address">;

const WAY_TO_GROW =
  "To grow beyond one machine, run kvadm cluster secure --address HOST with the address at which the other machines reach this one";

/** Rejects with a ProgramError and a suggested fix if the addresses would prevent a new member from connecting. */
export async function refuseUnreachable(
  joiner: Placed,
  members: readonly Placed[],
  isEncrypted: boolean,
): Promise<void> {
  // A host name may resolve to a loopback address.
  const resolved = { ...joiner, address: await memberAddress(joiner.address) };
  for (const member of members.filter(({ name }) => name !== joiner.name)) {
    const reason = unreachableReason([member, resolved]) && unreachableReason([member, joiner]);
    if (reason === undefined) continue;
    const remedy = isEncrypted
      ? `First run kvadm member update ${member.name} HOST with the address of its machine, and restart it`
      : WAY_TO_GROW;
    const isOutgrown = isLoopback(member.address) && !isLoopback(joiner.address);
    throw unreachable(isOutgrown ? `${reason}. ${remedy}` : reason);
  }
}

/** Throws a ProgramError if an unencrypted member would leave loopback, because it could not start again. */
export function refusePlainMove(member: Placed, to: Placed["address"]): void {
  if (isLoopback(member.address) && !isLoopback(to))
    throw unreachable(`${member.name} is not encrypted, so it listens only on loopback. ${WAY_TO_GROW}`);
}

function unreachable(message: string): ProgramError {
  return new ProgramError(message, { reason: "usage", code: "unreachable" });
}
