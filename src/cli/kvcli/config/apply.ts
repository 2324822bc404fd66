import type { Client } from "../../../client/client.ts";
import type { Revisions } from "../../../client/options.ts";
import { belongsToKubernetes } from "../../../client/past/kubernetes-keys.ts";
import { formatRevisions, parseRevisions } from "../../../client/past/revisions.ts";
import type { Difference } from "../../../client/replies.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError, reasonOf, usageError } from "../../../core/base/program-error.ts";
import { textBytes } from "../../../core/kv/key-text.ts";
import { jsonBytes, showKey } from "../../../system/text/key-text.ts";
import {
  type Applied,
  applyInParts,
  applyWhole,
  misfitOf,
  refuseChangesSince,
} from "../../../tools/apply/commit.ts";
import { conflict, type Plan, planOf } from "../../../tools/apply/plan.ts";
import type { Arguments, Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { print, printForPeople, printResult } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { withClient } from "../../shared/session/session.ts";
import { ProgressLine } from "../../shared/terminal/progress-line.ts";
import { prefixOf } from "../data/prefix-client.ts";
import { valueLines } from "../past/difference-lines.ts";
import { commandLine, confirmChange, keyWords } from "../past/restore-command.ts";
import { isStored, sourceOf } from "./apply-source.ts";

const ACTIONS = { created: "create", changed: "change", deleted: "delete" } as const;

/** What a dry run prints: its revision, and the digest of its plan. */
interface Pin {
  readonly revisions: Revisions;
  readonly digest: string | undefined;
}

/** Nothing is written unless the source is valid, the plan is confirmed, and the prefix is still as the plan found it. */
export async function apply(run: Run): Promise<ExitCode> {
  const { args } = run;
  const pin = pinOf(args);
  const at = revisionsOf(args);
  const source = await sourceOf(run);
  return withClient(run, async (client) => {
    if (isStored(args)) await source.addStored(client, at);
    if (source.values.size === 0 && !args.flag("allow-empty"))
      throw usageError("nothing was changed: the source has no keys; if that is right, add --allow-empty");
    const wanted = { source, prunes: args.flag("prune"), joinsLists: args.isNegated("split-lists") };
    const plan = await withProgress(run, "compared", (onKey) => planOf(client, wanted, onKey));
    if (!args.flag("force")) refuseKubernetesChanges(plan);
    // A pipeline that is run again after its success has nothing left to protect.
    const isDone = plan.changes.length === 0;
    if (pin !== undefined && !isDone) await checkPin(run, client, plan, pin);
    const misfit = isDone ? undefined : await misfitOf(client, plan);
    await showPlan(run, plan, misfit === undefined);
    if (isDone) return EXIT_CODES.done;
    if (misfit !== undefined && !args.flag("in-parts"))
      throw new ProgramError(
        `nothing was changed: the plan does not fit in one transaction, because ${misfit}; with --in-parts, readers can see a part of it`,
        { reason: "refused", code: "too_large" },
      );
    if (args.flag("dry-run")) return EXIT_CODES.negative;
    await confirmChange(run, `apply these changes${misfit === undefined ? "" : " in several transactions"}?`);
    const tellStart = (before: Revisions): void => {
      const undo = undoOf(run, plan, before, "--in-parts");
      print(run, {
        note: `kvcli: if this is interrupted, repeat it, or revert all changes since the plan with: ${undo}\n`,
      });
    };
    const applied = await (misfit === undefined
      ? applyWhole(client, plan)
      : withProgress(run, "written", (onKey) => applyInParts(client, plan, tellStart, onKey))
    ).catch(explainUnknown);
    return showApplied(run, plan, applied, misfit === undefined);
  });
}

function revisionsOf(args: Arguments): Revisions | undefined {
  const text = args.optionalText("rev");
  const revisions = text === undefined ? undefined : parseRevisions(text);
  if (text !== undefined && revisions === undefined) throw usageError(`--rev: '${text}' is not a revision`);
  return revisions;
}

/** An unset variable turns `--prefix "$APP/"` into the prefix that has all of Kubernetes. */
function refuseKubernetesChanges({ changes }: Plan): void {
  const change = changes.find(({ key, before }) => before !== undefined && belongsToKubernetes(key));
  if (change !== undefined)
    throw usageError(
      `nothing was changed: ${showKey(change.key)} belongs to Kubernetes; check the prefix, or add --force`,
    );
}

function pinOf(args: Arguments): Pin | undefined {
  const text = args.optionalText("if-rev");
  if (text === undefined) return undefined;
  const [, first = "", digest] = /^([^:]*)(?::([0-9a-f]+))?$/.exec(text) ?? [];
  const revisions = parseRevisions(first);
  if (revisions !== undefined) return { revisions, digest };
  throw usageError(`--if-rev: '${text}' is not a revision; pass what --dry-run prints`);
}

async function checkPin(
  { args }: Run,
  client: Client,
  plan: Plan,
  { revisions, digest }: Pin,
): Promise<void> {
  if (digest === undefined)
    for (const name of ["prefix", "from-prefix"].filter((name) => args.has(name)))
      await refuseChangesSince(client, prefixOf(args, name), revisions);
  else if (digest !== plan.digest)
    throw conflict("the prefix, the source or --prune differs from the reviewed plan; review a new one");
}

async function withProgress<T>(run: Run, done: string, work: (onKey: () => void) => Promise<T>): Promise<T> {
  const progress = new ProgressLine(run.terminal, () => performance.now());
  let count = 0;
  const onKey = (): void => {
    if (!run.args.flag("quiet")) progress.show(undefined, `${++count} keys ${done}`);
  };
  return work(onKey).finally(() => progress.clear());
}

/** A second run is safe, so the advice of a transaction or a restore does not apply. */
function explainUnknown(error: unknown): never {
  if (!(error instanceof KvdError) || error.failure.outcome !== "unknown") throw error;
  const { code, outcome } = error.failure;
  const message = `the changes may have been applied (${code}); run the command again to finish`;
  throw new ProgramError(message, {
    reason: reasonOf(error.failure),
    code,
    details: { outcome },
    cause: error,
  });
}

async function showPlan(run: Run, plan: Plan, isAtomic: boolean): Promise<void> {
  for (const change of plan.changes) {
    printResult(run, changeResult(run, change));
    await run.terminal.flushed();
  }
  const { changes, kept, unchanged, source } = plan;
  for (const [name] of source.roles.entries().filter(([, role]) => role === "hidden")) {
    const key = textBytes(name);
    const text = `skip ${showKey(key)}  (a hidden file or directory)\n`;
    printResult(run, { kind: "apply-skip", json: jsonBytes("key", key), text, value: "" });
  }
  const spared = plan.spared.length;
  const counts = countsOf(plan);
  const revision = `${formatRevisions(plan.seen)}:${plan.digest}`;
  const isDry = run.args.flag("dry-run");
  const sums = `${counts.create} to create, ${counts.change} to change, ${counts.delete} to delete`;
  printResult(run, {
    kind: "apply-plan",
    json: { revision, ...counts, unchanged, kept, spared, atomic: isAtomic, dry_run: isDry },
    text: [
      `${changes.length === 0 ? "nothing to apply:" : `plan: ${sums},`} ${unchanged} unchanged`,
      spared === 0 ? "" : `, ${spared} spared for their lease or TTL`,
      kept === 0 ? "\n" : `, ${kept} not in the source (--prune deletes them)\n`,
    ],
    value: isDry ? `${revision}\n` : "",
  });
  if (isDry && changes.length > 0 && (isAtomic || run.args.flag("in-parts")))
    printForPeople(run, {
      note: `kvcli: to apply exactly this plan, replace --dry-run with --if-rev ${revision}\n`,
    });
}

function countsOf({ changes }: Plan): Record<(typeof ACTIONS)[Difference["kind"]], number> {
  const counts = { create: 0, change: 0, delete: 0 };
  for (const { kind } of changes) counts[ACTIONS[kind]]++;
  return counts;
}

/** Values may be secrets, and some CI systems record a terminal. So by default they are shown only for a person to review. */
function showsValues({ args, terminal }: Run): boolean {
  const isReviewed = terminal.isOutputTty && !args.flag("yes") && !terminal.environment["CI"];
  return !args.flag("keys-only") && (isReviewed || args.flag("show-values"));
}

function changeResult(run: Run, change: Difference): Result {
  const { args } = run;
  const { kind, key, before, after } = change;
  const hasValues = showsValues(run);
  return {
    kind: "apply-step",
    json: () => ({
      action: ACTIONS[kind],
      ...jsonBytes("key", key),
      ...(hasValues && before && jsonBytes("before", before.value)),
      ...(hasValues && after && jsonBytes("after", after.value)),
    }),
    text: () => `${ACTIONS[kind]} ${showKey(key)}\n${hasValues ? valueLines(change, args.flag("full")) : ""}`,
    value: "",
  };
}

/** The command line that applies the prefix as it was at `before`. */
function undoOf(run: Run, { source, stored }: Plan, before: Revisions, ...more: readonly string[]): string {
  return commandLine(run, [
    ...["apply", "--prefix", ...keyWords([source.prefix]), "--rev", formatRevisions(before), "--prune"],
    ...more,
    ...(stored.size === 0 ? ["--allow-empty"] : []),
    ...(run.args.flag("force") ? ["--force"] : []),
  ]);
}

async function showApplied(run: Run, plan: Plan, applied: Applied, isAtomic: boolean): Promise<ExitCode> {
  const { before, after, written } = applied;
  const pin = after === undefined ? [] : ["--if-rev", formatRevisions(after)];
  const undo = undoOf(run, plan, before, ...pin, ...(isAtomic ? [] : ["--in-parts"]));
  printResult(run, {
    kind: "apply",
    json: { ...countsOf(plan), written: written ?? null, undo: after === undefined ? null : undo },
    text: `applied${written === undefined ? "" : `  rev=${written}`}\n`,
    value: `${written ?? ""}\n`,
  });
  const what = after === undefined ? "this together with other clients' changes since the plan" : "this";
  print(run, { note: `kvcli: to undo ${what}: ${undo}\n` });
  const overtaken = await applied.overtaken().catch((cause: Error) => {
    const message = `the changes were applied, but the result was not verified: ${cause.message}; run the command again`;
    throw new ProgramError(message, { reason: "unknown", code: "unverified", cause });
  });
  const [first] = overtaken;
  if (first === undefined) return EXIT_CODES.done;
  const keys = `${showKey(first)}${overtaken.length === 1 ? "" : ` and ${overtaken.length - 1} more`}`;
  const message = `another client changed ${keys} meanwhile, so the prefix differs from the source; run the command again`;
  throw new ProgramError(message, { reason: "negative", code: "overtaken" });
}
