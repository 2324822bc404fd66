import type { Operator } from "../../../client/operator.ts";
import { usageError } from "../../../core/base/program-error.ts";
import type { MembersView } from "../../../core/wire/member-messages.ts";
import { halfDone, type Replacement, wasMember } from "../../../tools/members/replacement.ts";
import type { Run } from "../../shared/program/command.ts";
import { warn } from "../../shared/program/output.ts";
import { demandYes } from "../../shared/terminal/confirmation.ts";

/** Throws unless the user means to resume a replacement. If that is unclear, prompts or requires `--yes`. */
export async function confirmHalfDone(run: Run, view: MembersView, replacement: Replacement): Promise<void> {
  const { old, fresh } = replacement;
  const verdict = halfDone(view, replacement);
  if (verdict === "impossible") {
    throw usageError(
      `${fresh} is not a new node: it has been a member at least as long as ${old}, so ${old} would be removed without a replacement. ` +
        `To do that: kvadm member remove ${old}; otherwise specify a new node: ` +
        `kvadm member replace ${old} NAME HOST:PORT`,
    );
  }
  const { args, terminal } = run;
  if (verdict === "likely" || args.flag("yes") || args.flag("dry-run")) return;
  const caveat = `${fresh} is already a voter, and may not have been added to replace ${old}`;
  if (!terminal.isInteractive) {
    throw usageError(`${caveat}: --yes removes ${old} anyway; --dry-run shows the resulting voters`);
  }
  await demandYes(terminal, `${caveat}: remove ${old}?`);
}

/**
 * A finished replacement can be repeated, and with `--if-missing` also on a rebuilt cluster that never had the old node.
 * But if the new node's replacement looks unfinished, an unknown name is always a typing error.
 */
export async function checkFormerMember(
  run: Run,
  operator: Pick<Operator, "audit">,
  view: MembersView,
  { old, fresh }: Replacement,
): Promise<void> {
  const verdict = await wasMember(operator, view, old);
  if (verdict === "yes") return;
  const finding = verdict === "no" ? "no member was ever" : "there is no record of a member";
  const names = view.membership.members.map(({ name }) => name);
  const message = `${finding} named '${old}'; the members are ${names.join(", ")}`;
  const isUnfinished = names.some(
    (name) => name !== fresh && halfDone(view, { old: name, fresh }) === "likely",
  );
  if (verdict === "no" && isUnfinished) throw usageError(message);
  if (verdict === "no" && !run.args.flag("if-missing"))
    throw usageError(`${message}. If the cluster was rebuilt without it, add --if-missing`);
  warn(run, message);
}
