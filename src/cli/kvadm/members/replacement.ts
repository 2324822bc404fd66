import { usageError } from "../../../core/base/program-error.ts";
import type { MembersView } from "../../../core/wire/member-messages.ts";
import type { Run } from "../../shared/program/command.ts";
import { demandYes } from "../../shared/terminal/confirmation.ts";
import { memberOfView } from "./promotion-wait.ts";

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
  // Ids follow the order of joining, except among founders.
  const isFounder = genesis.members.some(({ id }) => id === come.id);
  if (isFounder || come.id < left.id) return "impossible";
  if (come.role !== "voter") return "likely";
  const isNewest = come.id === membership.nextNodeId - 1;
  const voters = membership.members.filter(({ role }) => role === "voter").length;
  // A cluster normally has an odd number of voters, and an even number during a replacement.
  return isNewest && voters % 2 === 0 ? "likely" : "doubtful";
}

/** Throws unless the user means to resume a replacement. In doubt it asks, or requires `--yes`. */
export async function confirmHalfDone(run: Run, view: MembersView, replacement: Replacement): Promise<void> {
  const { old, fresh } = replacement;
  const verdict = halfDone(view, replacement);
  if (verdict === "impossible") {
    throw usageError(
      `${fresh} is not a new node: it has been a member at least as long as ${old}, so ${old} would be removed without a replacement. ` +
        `To do that: kvadm member remove ${old}; otherwise name a new node: ` +
        `kvadm member replace ${old} NAME HOST:PORT`,
    );
  }
  const { args, terminal } = run;
  if (verdict === "likely" || args.flag("yes") || args.flag("dry-run")) return;
  const doubt = `${fresh} votes already, and may not have been added to replace ${old}`;
  if (!terminal.isInteractive) {
    throw usageError(`${doubt}: --yes removes ${old} anyway; --dry-run shows the resulting voters`);
  }
  await demandYes(terminal, `${doubt}: remove ${old}?`);
}
