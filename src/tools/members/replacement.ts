// A replacement adds the new node, waits until it votes, and removes the old one. It stores no progress of its own.
// The membership shows which steps are done, so an operator can resume the replacement from any machine.

import type { Operator } from "../../client/operator.ts";
import { AUDIT_PAGE_MAX } from "../../core/base/limits.ts";
import { ProgramError } from "../../core/base/program-error.ts";
import type { MembersView } from "../../core/wire/member-messages.ts";
import { memberOfView } from "./change.ts";

/** The names of the outgoing node and its replacement. */
export interface Replacement {
  readonly old: string;
  readonly fresh: string;
}

/**
 * Whether the membership shows a half-finished replacement. `likely`: it looks exactly like one. `doubtful`: the
 * new node joined later, but perhaps for another reason. `impossible`: it did not join after the old one.
 */
export type HalfDone = "likely" | "doubtful" | "impossible";

/** Throws a ProgramError if the new node is not a member. */
export function halfDone(view: MembersView, { old, fresh }: Replacement): HalfDone {
  const { membership, genesis } = view;
  const left = membership.members.find(({ name }) => name === old);
  const come = memberOfView(view, fresh);
  if (left === undefined) return "likely";
  // IDs are assigned in join order, except among the initial members.
  const isInitialMember = genesis.members.some(({ id }) => id === come.id);
  if (isInitialMember || come.id < left.id) return "impossible";
  if (come.role !== "voter") return "likely";
  const isNewest = come.id === membership.nextNodeId - 1;
  // A cluster normally has an odd number of voters, and an even number during a replacement.
  return isNewest && votersOf(view).length % 2 === 0 ? "likely" : "doubtful";
}

/**
 * Whether a name belonged to a member that has been removed. The membership only shows how many were. Their names come from the
 * initial membership and the audit trail, which may have dropped some.
 */
export async function wasMember(
  operator: Pick<Operator, "audit">,
  { membership, genesis }: MembersView,
  name: string,
): Promise<"yes" | "no" | "unknown"> {
  const initial = genesis.members.filter(({ id }) => membership.members.every((one) => one.id !== id));
  if (initial.some((one) => one.name === name)) return "yes";
  const removedCount = membership.nextNodeId - 1 - membership.members.length;
  const { entries } = await operator.audit({ what: "member", limit: AUDIT_PAGE_MAX });
  // A removal that was retried has several equal entries.
  const facts = new Map(entries.map(({ detail, fact }) => [detail, fact]));
  const audited = [...facts.values()].flatMap((fact) =>
    fact?.kind === "member-removal" ? (fact.name ?? []) : [],
  );
  if (audited.includes(name)) return "yes";
  const unaudited = initial.filter((one) => !audited.includes(one.name));
  return audited.length + unaudited.length >= removedCount ? "no" : "unknown";
}

/**
 * The last step, which removes the old node if still present. Undefined until the new node is a voter. Throws a ProgramError if the new
 * node has replaced another voter since the command saw `before`.
 */
export async function lastStepOf(
  operator: Pick<Operator, "members" | "changeMembers">,
  { old, fresh }: Replacement,
  before: MembersView,
): Promise<((dryRun: boolean) => Promise<MembersView>) | undefined> {
  const view = await operator.members();
  if (memberOfView(view, fresh).role !== "voter") return undefined;
  const { members, epoch } = view.membership;
  if (members.every(({ name }) => name !== old)) return async () => view;
  const [earlier, voters] = [votersOf(before).filter((name) => name !== fresh), votersOf(view)];
  const removed = earlier.find((name) => !voters.includes(name));
  if (removed !== undefined && voters.length <= earlier.length && voters.length % 2 === 1) {
    const message = `${removed} was removed meanwhile, so without ${old} only ${voters.length - 1} voters would remain: replace ${old} with another new node`;
    throw new ProgramError(message, { reason: "negative", code: "conflict" });
  }
  // The epoch is the one that was just checked, so the old node is never removed without its replacement.
  return (dryRun) => operator.changeMembers({ epoch, step: { kind: "remove", name: old }, dryRun });
}

function votersOf({ membership }: MembersView): readonly string[] {
  return membership.members.filter(({ role }) => role === "voter").map(({ name }) => name);
}
