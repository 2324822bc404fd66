import { ProgramError } from "../../../core/base/program-error.ts";
import { isLoopback } from "../../../core/base/text/endpoint-text.ts";
import type { Member } from "../../../core/paxos/membership/membership.ts";
import type { Run } from "../../shared/program/command.ts";
import { warn } from "../../shared/program/output.ts";
import { accessOf } from "../../shared/session/cluster-access.ts";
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
    const remedy =
      isEncrypted && members.length > 1
        ? `First run kvadm member update ${member.name} HOST with the address of its machine, and restart it`
        : WAY_TO_GROW;
    const isOutgrown = isLoopback(member.address) && !isLoopback(joiner.address);
    throw unreachable(isOutgrown ? `${reason}. ${remedy}` : reason);
  }
}

/** Rejects if the local node has not restarted since its address left loopback, so that no new member could reach it. */
export async function refuseUnbound(run: Run, members: readonly Placed[]): Promise<void> {
  const { local } = await accessOf(run);
  const own = members.find(({ name }) => name === local?.name);
  if (own !== undefined && local?.isLoopbackOnly && !isLoopback(own.address))
    throw unreachable(`${own.name} still listens only on loopback: first run systemctl restart kvd`);
}

/** Throws a ProgramError if an unencrypted member would leave loopback, because it could not start again. */
export function refusePlainMove(member: Placed, to: Placed["address"]): void {
  if (isLoopback(member.address) && !isLoopback(to))
    throw unreachable(`${member.name} is not encrypted, so it listens only on loopback. ${WAY_TO_GROW}`);
}

/** A cluster leaves loopback one member at a time, so only a move that no further move can complete is refused. */
export function checkMove(run: Run, moved: Placed, members: readonly Placed[]): void {
  const reason = unreachableReason([moved, ...members.filter(({ name }) => name !== moved.name)]);
  if (reason === undefined) return;
  if (isLoopback(moved.address) || unreachableReason([moved]) !== undefined) throw unreachable(reason);
  warn(run, `until the other members have moved too, ${reason}`);
}

function unreachable(message: string): ProgramError {
  return new ProgramError(message, { reason: "usage", code: "unreachable" });
}
