import { hasRule } from "../../../base/cluster-version.ts";
import type { Failure } from "../../../base/errors.ts";
import { fence, field, flag, owner } from "../../arguments/fields.ts";
import type { Choice, Lifetime, StepAnswer, TxnStep } from "../../arguments/operation-parts.ts";
import { type Act, deletionActs } from "../../audit/entry.ts";
import type { Draft } from "../../draft.ts";
import { expiringKeysOf, leaseIdsIn, usableLease } from "../lifetime.ts";
import { rewritesOfChange } from "../modify.ts";
import { operation, type Rewrite } from "../operation.ts";
import { invalidTxnReason } from "./invalid-txn-reason.ts";
import { runTxn } from "./txn-run.ts";
import { changedByChoice, choiceAccess, readByChoice, stepsOf, valueCostOfChoice } from "./txn-steps.ts";

/** Runs `steps` if all compares succeed, or `otherwise` if any fails. Steps run atomically and in order. */
export const txn = operation({
  kind: "txn",
  type: 6,
  admission: "queued",
  fields: {
    compares: field("compares", 1, "compares"),
    steps: field("steps", 2, "steps"),
    otherwise: field("steps", 3, "steps"),
  },
  options: { owner: owner(4), fence: fence(5) },
  // Whether all compares succeeded, and one result for each step of the branch that ran.
  result: { succeeded: flag(18), answers: field("answers", 19, "answers") },
  invalidReason: invalidTxnReason,
  access: choiceAccess,
  leaseIds: leasesOfChoice,
  changedKeysMax: changedByChoice,
  readKeysMax: readByChoice,
  rewrites: rewritesOfChoice,
  expiringKeys: (operation) =>
    stepsOf(operation).flatMap((step) => {
      if (step.kind === "modify") return step.newTtlMs > 0 ? [step.key] : [];
      return step.kind === "put" || step.kind === "update" ? expiringKeysOf(step) : [];
    }),
  needsSpace: (operation) =>
    stepsOf(operation).some(({ kind }) => kind === "put" || kind === "update" || kind === "modify"),
  isAudited: (operation) => stepsOf(operation).some(({ kind }) => kind === "delete-range"),
  acts: (operation, result) => actsOf(operation, result, result.revision),
  valueCost: valueCostOfChoice,
  *apply(operation, draft) {
    const ran = forbiddenLease(operation, draft) ?? (yield* runTxn(operation, draft));
    if ("code" in ran) return { kind: "failure", failure: ran };
    const { succeeded, answers } = ran;
    return { kind: "result", result: { kind: "txn", revision: draft.revision, succeeded, answers } };
  },
});

function rewritesOfChoice(choice: Choice): readonly Rewrite[] {
  const rewrites: Rewrite[] = [];
  for (const step of stepsOf(choice)) {
    if (step.kind === "modify") rewrites.push(...rewritesOfChange(step));
    if (step.kind === "update" && step.value === undefined) rewrites.push({ key: step.key, addedBytes: 0 });
  }
  return rewrites;
}

function leasesOfChoice(choice: Choice): readonly number[] {
  return stepsOf(choice).map(lifetimeOf).flatMap(leaseIdsIn);
}

/** As in etcd, an etcd user needs permission for each lease that a step names, even if that step does not run. */
function forbiddenLease(choice: Choice & { readonly owner?: string }, draft: Draft): Failure | undefined {
  const { owner } = choice;
  if (owner === undefined || !hasRule(draft.clusterVersion, "etcd-lease-rights")) return undefined;
  for (const leaseId of leasesOfChoice(choice)) {
    const lease = usableLease(leaseId, owner, draft);
    if ("code" in lease && lease.code === "forbidden") return lease;
  }
  return undefined;
}

/** The executed range deletes. */
function actsOf(
  { steps, otherwise }: Choice,
  { succeeded, answers }: Omit<Extract<StepAnswer, { kind: "txn" }>, "kind">,
  revision: number,
): Act[] {
  return (succeeded ? steps : otherwise).flatMap((step, index) => {
    const answer = answers[index];
    if (step.kind === "txn" && answer?.kind === "txn") return actsOf(step, answer, revision);
    if (step.kind !== "delete-range" || answer?.kind !== "delete-range") return [];
    return deletionActs(step, { count: answer.count, revision, isOpen: false });
  });
}

function lifetimeOf(step: TxnStep): Lifetime | undefined {
  return step.kind === "put" || step.kind === "update" ? step.lifetime : undefined;
}
