import { usageError } from "../../../core/base/program-error.ts";
import type { Member, Membership } from "../../../core/paxos/membership/membership.ts";

/** Finds a member by name. Throws a usage error that lists all names if there is none. */
export function memberNamed({ members }: Membership, name: string): Member {
  const member = members.find((one) => one.name === name);
  if (member !== undefined) return member;
  const names = members.map((one) => one.name).join(", ");
  throw usageError(`no member is named '${name}'; the members are ${names}`);
}
