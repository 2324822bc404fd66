import { misuse } from "../../../client/arguments/misuse.ts";
import { usageError } from "../../../core/base/program-error.ts";
import { manifestsIn } from "../../../tools/kube/files/file-objects.ts";
import { isPlainDefaultAccount, manifestOf } from "../../../tools/kube/objects/manifest.ts";
import { fullLabelOf, type ObjectName, pathOf } from "../../../tools/kube/objects/names.ts";
import { storedText, visible } from "../../../tools/kube/objects/object-text.ts";
import { isSecret, readStored } from "../../../tools/kube/objects/stored-object.ts";
import { applyObjects } from "../../../tools/kube/past/apply.ts";
import { actionOf, type Candidate, hasController, reasonText } from "../../../tools/kube/past/candidate.ts";
import {
  deletionsOf,
  lastDeletion,
  type PointInTime,
  type Search,
  stateAt,
} from "../../../tools/kube/past/deletion.ts";
import { reachText } from "../../../tools/kube/past/history.ts";
import {
  countsOf,
  firstOfEachKind,
  type Manifests,
  numberOf,
  type ObjectPlan,
  type Outcome,
  oldValuesOf,
  planObjects,
  planUndo,
  type RestoreWish,
} from "../../../tools/kube/past/object-restore.ts";
import type { Cluster, KeyReader, Registry } from "../../../tools/kube/past/registry.ts";
import { type Scope, scopeOf } from "../../../tools/kube/past/scope.ts";
import type { Run } from "../../shared/program/command.ts";
import { EXIT_CODES, type ExitCode } from "../../shared/program/exit-codes.ts";
import { print, printResult, warn } from "../../shared/program/output.ts";
import type { Result } from "../../shared/program/result.ts";
import { timeOption } from "../../shared/syntax/time-option.ts";
import { tellRevision } from "../past/points.ts";
import { commandLine, confirmChange, restoreCommandLine, revisionFields } from "../past/restore-command.ts";
import { pastFor } from "./past.ts";
import {
  inRegistry,
  type KubeRun,
  nameFields,
  snapshotPathOf,
  tell,
  withKubernetes,
} from "./registry-job.ts";
import { withSnapshot } from "./snapshot-file.ts";

const REMEDY_WORDS = { manifests: "--manifests", pointInTime: "--at", force: "add --force" };

const INCOMPLETE = "; the restore is incomplete";

export async function restore(run: Run): Promise<ExitCode> {
  const { args } = run;
  if (args.has("show-secrets") && !args.has("manifests"))
    throw usageError("--show-secrets requires --manifests");
  const path = snapshotPathOf(run);
  const number = args.integer("undo", 0, Number.MAX_SAFE_INTEGER);
  if (number !== undefined) return undo(run, number);
  if (path === undefined) {
    const at = await timeOption(run);
    return withKubernetes(run, (kube) => restoreFromPast(kube, at));
  }
  if (args.has("at")) throw usageError("a snapshot file holds a single point in time, so omit --at");
  return withSnapshot(run, path, restoreFromFile, "restore");
}

async function restoreFromFile(file: KubeRun<KeyReader>): Promise<ExitCode> {
  const scope = await scopeIn(file);
  if (file.args.flag("manifests")) return printManifests(file, (registry) => manifestsIn(registry, scope));
  return withKubernetes(file, (kube) =>
    carryOut(kube, (cluster) => {
      const from = () => file.client.scan({ prefix: file.root, signal: cluster.signal });
      return planObjects(cluster, { ...modeOf(file), scope, from });
    }),
  );
}

function undo(run: Run, number: number): Promise<ExitCode> {
  const { args } = run;
  if (
    args.texts("object").length > 0 ||
    ["at", "from", "selector", "release", "manifests"].some((name) => args.has(name))
  )
    throw usageError("--undo reverts an entire restore, so omit the objects, their time and --manifests");
  return withKubernetes(run, (kube) =>
    carryOut(kube, (cluster) => planUndo(cluster, number, { isForced: args.flag("force") })),
  );
}

function scopeIn(run: KubeRun<KeyReader>): Promise<Scope> {
  const { args } = run;
  const [namespace, labels, release] = ["namespace", "selector", "release"].map((name) =>
    args.optionalText(name),
  );
  const words = args.texts("object");
  if (release !== undefined && (words.length > 0 || labels !== undefined))
    throw misuse("--release cannot be used with an object or --selector");
  if (labels !== undefined && (words.length > 1 || words[0]?.includes("/")))
    throw misuse("--selector accepts kinds, such as deployment,service, but not names");
  return inRegistry(run, (registry) => scopeOf(registry, { words, namespace, labels, release }));
}

function modeOf({ args }: Run): Omit<RestoreWish, "scope" | "from"> {
  const rollsBack = args.has("at") && !args.flag("if-absent");
  return { rollsBack, asManifests: args.flag("manifests"), isForced: args.flag("force") };
}

/** Objects deleted at different times are restored in separate batches, each with its own plan. */
async function restoreFromPast(run: KubeRun, at: Date | undefined): Promise<ExitCode> {
  const whole = await scopeIn(run);
  const search = { ...(await pastFor(run)), skipsHistory: run.args.has("from") };
  const parts = at
    ? [[whole, { timeMs: at.getTime() }] as const]
    : await inRegistry(run, (cluster) => deletionsOf(cluster, whole, search));
  tell(run, reachText(search));
  let status: ExitCode = EXIT_CODES.done;
  for (const [scope, pointInTime] of parts) {
    if (at === undefined) await tellDeletion(run, scope, pointInTime, search);
    const { from, atMs, isForeign, close } = await inRegistry(run, (cluster) =>
      stateAt(cluster, search, pointInTime),
    );
    if (atMs === undefined) tellRevision(run, at, typeof from === "function" ? undefined : from);
    else
      tell(
        run,
        `the objects come from the backup${isForeign ? " of another cluster" : ""}, as they were at ${new Date(atMs).toISOString()}`,
      );
    const own = await carryOut(run, (cluster) =>
      planObjects(cluster, { ...modeOf(run), scope, from }),
    ).finally(close);
    if (own !== EXIT_CODES.done) status = own;
  }
  return status;
}

async function tellDeletion(
  run: KubeRun,
  { label, targets }: Scope,
  { revision, timeMs }: PointInTime,
  search: Search,
): Promise<void> {
  if (revision === undefined) return;
  tell(
    run,
    `the deletion of ${label} began at ${timeMs === undefined ? `revision ${revision}` : new Date(timeMs).toISOString()}`,
  );
  const [target] = targets;
  if (target === undefined || targets.length > 1 || search.skipsHistory) return;
  const earlier = await inRegistry(run, (cluster) => lastDeletion(cluster, target, revision));
  if (earlier?.timeMs !== undefined)
    tell(
      run,
      `it was also deleted earlier; to undo that deletion, add --if-absent --at ${new Date(earlier.timeMs - 1).toISOString()}`,
    );
}

async function carryOut(
  run: KubeRun,
  makePlan: (cluster: Cluster) => Promise<ObjectPlan>,
): Promise<ExitCode> {
  if (run.args.flag("manifests"))
    return printManifests(run, async (cluster) => {
      const plan = await makePlan(cluster);
      return { ...plan, scope: plan.wish.scope, values: oldValuesOf(cluster, plan) };
    });
  const plan = await inRegistry(run, makePlan);
  printPlan(run, plan);
  if (run.args.flag("dry-run") || isEmpty(plan)) return statusOf(plan);
  await confirmChange(run, "restore these objects?");
  const consequence = "some objects may have been restored; repeat the command for the rest";
  const undoLine = undoLineOf(run, plan);
  const stepOf = (one: Candidate): string => `${actionOf(one)} ${pathOf(one.name)}`;
  const planned = new Set([...plan.puts, ...plan.left].map(stepOf));
  try {
    const outcome = await inRegistry(run, (cluster) => applyObjects(cluster, plan), consequence);
    const late = [...outcome.puts, ...outcome.left].filter(
      (one) => one.reason !== "remade" && !planned.has(stepOf(one)),
    );
    for (const one of late) printResult(run, stepResult(one));
    const { put, deleted, leave } = countsOf(outcome);
    const { isIncomplete } = outcome;
    printResult(run, {
      kind: "kube-restore",
      json: {
        ...revisionFields(plan.restore),
        put,
        delete: deleted,
        leave,
        changed: late.filter(({ reason }) => reason !== undefined).length,
        incomplete: isIncomplete,
        undo: undoLine,
      },
      text: `restored: ${put} put, ${deleted > 0 ? `${deleted} deleted, ` : ""}${leave} left${isIncomplete ? INCOMPLETE : ""}\n`,
      value: `${put + deleted}\n`,
    });
    return statusOf(outcome);
  } finally {
    tell(run, `to undo this: ${undoLine}`);
  }
}

function isEmpty({ puts, isRescue }: ObjectPlan): boolean {
  return puts.length === 0 && !isRescue;
}

function statusOf({ isIncomplete }: Pick<Outcome, "isIncomplete">): ExitCode {
  return isIncomplete ? EXIT_CODES.negative : EXIT_CODES.done;
}

function undoLineOf(run: KubeRun, plan: ObjectPlan): string {
  const number = numberOf(plan);
  if (number === undefined)
    return restoreCommandLine(run, { prefix: run.root }, plan.restore.seen, "--force", "--dry-run");
  const prefix = run.args.has("etcd-prefix") ? ["--etcd-prefix", run.root] : [];
  return commandLine(run, ["kube", "restore", "--undo", `${number}`, ...prefix]);
}

function printPlan(run: Run, plan: ObjectPlan): void {
  const { restore, puts, left, warnings, isIncomplete } = plan;
  const isDry = run.args.flag("dry-run");
  const all = [...puts, ...left];
  const named = isDry ? all : firstOfEachKind(all);
  const { put, deleted, leave } = countsOf(plan);
  const sums = `${put} to put, ${deleted > 0 ? `${deleted} to delete, ` : ""}${leave} to leave`;
  const risks = left.flatMap(({ name, reason }) =>
    typeof reason === "object" ? visible(`${fullLabelOf(name)}: ${reasonText(reason, REMEDY_WORDS)}`) : [],
  );
  for (const one of named) printResult(run, stepResult(one));
  printResult(run, {
    kind: "kube-restore-plan",
    json: {
      ...revisionFields(restore),
      put,
      delete: deleted,
      leave,
      warnings,
      incomplete: isIncomplete,
      dry_run: isDry,
    },
    text: [
      named.length < all.length ? "... and more; --dry-run lists every object\n" : "",
      `${isEmpty(plan) ? "nothing to restore" : "plan"}: ${sums}${isIncomplete ? INCOMPLETE : ""}\n`,
    ],
    value: risks.map((risk) => ({ note: `kvcli: skipped ${risk}\n` })),
  });
  for (const warning of warnings) warn(run, warning);
}

function printManifests<Reader extends KeyReader>(
  run: KubeRun<Reader>,
  choose: (registry: Registry<Reader>) => Promise<Manifests>,
): Promise<ExitCode> {
  return inRegistry(run, async (registry, beforeOutput) => {
    const manifests = await choose(registry);
    for await (const document of documentsOf(registry, manifests, run.args.flag("show-secrets"))) {
      beforeOutput();
      print(run, document);
      await run.terminal.flushed();
    }
    return statusOf(manifests);
  });
}

/** One YAML document per object. Objects get new uids, so those owned by a controller are left for it to recreate. */
async function* documentsOf(
  registry: Registry,
  manifests: Manifests,
  showsSecrets: boolean,
): AsyncGenerator<string> {
  const { scope, puts, left, warnings, values } = manifests;
  const targets = new Set(scope.targets.map(pathOf));
  const leave = (name: ObjectName, why: string): void =>
    registry.onNote(visible(`${fullLabelOf(name)} is omitted: ${why}`));
  for (const warning of warnings) registry.onNote(warning);
  for (const { name, reason } of left)
    if (reason && reason !== "remade") leave(name, reasonText(reason, REMEDY_WORDS));
  if (puts.length === 0) registry.onNote("there is nothing to restore, so no manifest was generated");
  for await (const [{ name }, value] of values) {
    const { object, flaw = "in an unknown encoding" } = readStored(value) ?? {};
    if (object === undefined) leave(name, `it is ${flaw}, so it can only be restored as raw bytes`);
    else if (hasController(object) && !targets.has(pathOf(name))) leave(name, "a controller owns it");
    else if (isSecret(object) && !showsSecrets) leave(name, "a Secret needs --show-secrets");
    else if (!isPlainDefaultAccount(object))
      yield `---\n${storedText({ object: manifestOf(object) }, { showsSecrets })}\n`;
  }
}

function stepResult(one: Candidate): Result {
  const { name, fate, reason, fields } = one;
  const action = actionOf(one);
  const head = `${action} ${visible(fullLabelOf(name))}  (${reason === undefined ? fate : reasonText(reason, REMEDY_WORDS)})`;
  const why = reason && {
    reason: typeof reason === "string" ? reason : reason.code,
    detail: reasonText(reason, REMEDY_WORDS),
  };
  return {
    kind: "kube-restore-step",
    json: { action, ...why, ...nameFields(name), change: fate },
    text: `${[head, ...(reason ? [] : fields)].join("\n    ")}\n`,
    value: "",
  };
}
