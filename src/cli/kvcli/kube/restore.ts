import type { Reading } from "../../../backup/format/file-content.ts";
import { EXIT_CODES, type ExitCode } from "../../../base/exit-codes.ts";
import { usageError } from "../../../base/program-error.ts";
import { fullLabelOf, type ObjectName } from "../../../kube/objects/names.ts";
import { visible } from "../../../kube/objects/object-text.ts";
import { type Candidate, REASONS } from "../../../kube/past/candidate.ts";
import { deletionInHistory, lastDeletion } from "../../../kube/past/deletion.ts";
import {
  applyObjects,
  firstOfEachKind,
  manifestsOf,
  type ObjectPlan,
  planObjects,
  type RestoreWish,
} from "../../../kube/past/object-restore.ts";
import { targetOf } from "../../../kube/past/registry.ts";
import type { Run } from "../../shared/program/command.ts";
import { print, printResult } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { momentOption } from "../../shared/syntax/moment-option.ts";
import { tellRevision } from "../past/points.ts";
import { confirmRestore, revisionFields } from "../past/restore-command.ts";
import { inRegistry, type KubeRun, nameFields, withKubernetes } from "./registry-job.ts";

export function restore(run: Run): Promise<ExitCode> {
  const { args } = run;
  if (args.has("identity") && !args.has("from")) throw usageError("--identity requires --from");
  if (args.has("show-secrets") && !args.has("manifests"))
    throw usageError("--show-secrets requires --manifests");
  const at = momentOption(args);
  return withKubernetes(run, (kube) => restoreAt(kube, at));
}

async function restoreAt(run: KubeRun, at: Date | undefined): Promise<ExitCode> {
  const { args, client, root } = run;
  const target = await inRegistry(run, (registry) => targetOf(registry, run.typed));
  const wish = {
    target,
    rollsBack: at !== undefined && !args.flag("if-absent"),
    asManifests: args.flag("manifests"),
  };
  const path = args.optionalPath("from");
  if (path === undefined) return carryOut(run, { ...wish, from: at ?? (await beforeDeletion(run, target)) });
  // Loaded on demand, because they bring LMDB.
  const { withBackupRecords } = await import("../past/backup-records.ts");
  const { beforeDeletionMs } = await import("../../../kube/past/backup-moment.ts");
  const defaultMs = (reading: Reading) => beforeDeletionMs({ ...reading.job, client, root }, target, reading);
  const backup = { client, keys: { prefix: root }, path, defaultMs };
  return withBackupRecords(run, backup, (from) => carryOut(run, { ...wish, from }));
}

async function beforeDeletion(run: KubeRun, target: ObjectName): Promise<number> {
  const { revision, time } = await inRegistry(run, (registry) => deletionInHistory(registry, target));
  const when = time?.toISOString() ?? `revision ${revision}`;
  print(run, { note: `kvcli: the deletion of ${visible(fullLabelOf(target))} began at ${when}\n` });
  const earlier = await inRegistry(run, (registry) => lastDeletion(registry, target, revision));
  if (earlier !== "unreadable" && earlier?.time) {
    const at = new Date(earlier.time.getTime() - 1).toISOString();
    print(run, {
      note: `kvcli: it was deleted earlier too; to undo that deletion, add --if-absent --at ${at}\n`,
    });
  }
  return revision - 1;
}

async function carryOut(run: KubeRun, wish: RestoreWish): Promise<ExitCode> {
  const plan = await inRegistry(run, (registry) => planObjects(registry, wish));
  tellRevision(run, wish.from, plan.restore.from);
  if (run.args.flag("manifests")) await printManifests(run, plan);
  else printPlan(run, plan);
  if (plan.isBlocked) return EXIT_CODES.negative;
  if (run.args.flag("manifests") || run.args.flag("dry-run") || plan.puts.length === 0)
    return EXIT_CODES.done;
  await confirmRestore(run, "objects");
  const consequence = "some objects may be back; repeat the command for the rest";
  const { puts, left } = await inRegistry(run, (registry) => applyObjects(registry, plan), consequence);
  const changed = left.filter(({ reason }) => reason === "changed");
  for (const one of changed) printResult(run, stepResult(one));
  const [put, leave] = [puts.length, left.length];
  printResult(run, {
    kind: "kube-restore",
    json: { ...revisionFields(plan.restore), put, leave, changed: changed.length },
    text: `restored: ${put} put, ${leave} left\n`,
    value: `${put}\n`,
  });
  return changed.length === 0 ? EXIT_CODES.done : EXIT_CODES.negative;
}

function printPlan(run: Run, { restore, puts, left, warnings }: ObjectPlan): void {
  const isDry = run.args.flag("dry-run");
  const all = [...puts, ...left];
  const named = isDry ? all : firstOfEachKind(all);
  for (const one of named) printResult(run, stepResult(one));
  printResult(run, {
    kind: "kube-restore-plan",
    json: { ...revisionFields(restore), put: puts.length, leave: left.length, warnings, dry_run: isDry },
    text: [
      named.length < all.length ? "... and more; --dry-run lists every object\n" : "",
      warnings.map((warning) => `warning: ${warning}\n`),
      `${puts.length === 0 ? "nothing to restore" : "plan"}: ${puts.length} to put, ${left.length} to leave\n`,
    ],
    value: warnings.map((warning) => ({ note: `warning: ${warning}\n` })),
  });
}

function printManifests(run: KubeRun, plan: ObjectPlan): Promise<void> {
  return inRegistry(run, async (registry, clearProgress) => {
    for await (const manifest of manifestsOf(registry, plan, run.args.flag("show-secrets"))) {
      if (run.terminal.isOutputTty) clearProgress();
      print(run, manifest);
      await run.terminal.flushed();
    }
  });
}

function stepResult({ name, fate, reason, fields }: Candidate): Result {
  const action = reason === undefined ? "put" : "leave";
  const head = `${action} ${visible(fullLabelOf(name))}  (${reason === undefined ? fate : REASONS[reason]})`;
  return {
    kind: "kube-restore-step",
    json: { action, ...(reason && { reason }), ...nameFields(name), change: fate },
    text: `${[head, ...fields].join("\n    ")}\n`,
    value: "",
  };
}
