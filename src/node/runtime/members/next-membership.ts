import { unreachable } from "../../../core/base/assert.ts";
import { EMPTY_BYTES, equalBytes } from "../../../core/base/bytes.ts";
import { type Failure, failure } from "../../../core/base/errors.ts";
import { MEMBERS_MAX } from "../../../core/base/limits.ts";
import type { Address } from "../../../core/base/seams.ts";
import type { Member, Membership } from "../../../core/paxos/membership/membership.ts";
import { invalidNameReason } from "../../../core/paxos/membership/membership.ts";
import {
  hasFreeNodeId,
  withAddress,
  withLearner,
  without,
  withVote,
} from "../../../core/paxos/membership/membership-step.ts";
import type { MemberStep } from "../../../core/wire/member-messages.ts";
import { isSameAddress } from "../base/roster.ts";

type AddStep = Extract<MemberStep, { kind: "add" }>;
type UpdateStep = Extract<MemberStep, { kind: "update" }>;

/** Whether the membership already reflects the step. */
export function isAsWanted(current: Membership, step: MemberStep): boolean {
  const member = memberNamed(current, step.name);
  switch (step.kind) {
    case "add":
      return member !== undefined && isSameAddress(member.address, step.address);
    case "promote":
      return member?.role === "voter";
    case "remove":
      return member === undefined;
    case "update": {
      const isThere =
        member !== undefined && (step.address === undefined || isSameAddress(member.address, step.address));
      return isThere && (step.key === undefined || equalBytes(step.key, member.key ?? EMPTY_BYTES));
    }
    default:
      return unreachable(step);
  }
}

/** The membership after the step, or the reason that any leader would reject it. */
export function nextMembership(current: Membership, step: MemberStep): Membership | Failure {
  if (step.kind === "add") return added(current, step);
  const member = memberNamed(current, step.name);
  if (member === undefined) {
    const names = current.members.map(({ name }) => name).join(", ");
    return refused(`no member is named '${step.name}'; the members are ${names}`);
  }
  if (step.kind === "promote") return withVote(current, member.id);
  if (step.kind === "update") return updated(current, member, step);
  const isLastVoter = member.role === "voter" && voterCount(current) === 1;
  if (!isLastVoter) return without(current, member.id);
  const message = `${step.name} is the only voter: the cluster cannot work without it`;
  return failure("unsafe", "not_applied", message);
}

export function memberNamed({ members }: Membership, name: string): Member | undefined {
  return members.find((member) => member.name === name);
}

function added(current: Membership, { name, address, vote, key }: AddStep): Membership | Failure {
  const invalid = invalidNameReason(name);
  if (invalid !== undefined) return refused(invalid);
  const namesake = memberNamed(current, name);
  if (namesake !== undefined) {
    return refused(
      `a member named ${name} already exists at ${textOf(namesake.address)}: choose another name, or first run kvadm member remove ${name}`,
    );
  }
  const neighbour = current.members.find((member) => isSameAddress(member.address, address));
  if (neighbour !== undefined) return taken(neighbour);
  if (current.members.length >= MEMBERS_MAX) {
    return refused(`a cluster can have at most ${MEMBERS_MAX} members: remove one first`);
  }
  if (!hasFreeNodeId(current)) return refused("node ids are exhausted and cannot be reused");
  const joining = { name, address, incarnation: EMPTY_BYTES, ...(key && { key }) };
  return withLearner(current, joining, vote ? "joining" : "learner");
}

function updated(current: Membership, member: Member, { address, key }: UpdateStep): Membership | Failure {
  const neighbour =
    address && current.members.find((one) => one !== member && isSameAddress(one.address, address));
  if (neighbour !== undefined) return taken(neighbour);
  return withAddress(current, member.id, address ?? member.address, key);
}

function voterCount({ members }: Membership): number {
  return members.filter(({ role }) => role === "voter").length;
}

function taken({ name, address }: Member): Failure {
  return refused(`${textOf(address)} is already the address of ${name}: choose another one`);
}

function textOf({ host, port }: Address): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

function refused(message: string): Failure {
  return failure("bad_request", "not_applied", message);
}
