import { misuse } from "../../../client/arguments/misuse.ts";
import { formatRevisions } from "../../../client/past/revisions.ts";
import { KvdError } from "../../../core/base/errors.ts";
import { ProgramError } from "../../../core/base/program-error.ts";
import { identitiesIn } from "../../../tools/backup/format/encryption.ts";
import { knownDirectories } from "../../../tools/backup/known-directories.ts";
import { findBackup } from "../../../tools/history/backup.ts";
import { fullLabelOf, labelOf } from "../../../tools/kube/objects/names.ts";
import { firstFieldLines, visible } from "../../../tools/kube/objects/object-text.ts";
import { applyObjects } from "../../../tools/kube/past/apply.ts";
import { actionOf, candidateOf, reasonText } from "../../../tools/kube/past/candidate.ts";
import { leaveHomeless } from "../../../tools/kube/past/choice.ts";
import { stateAt } from "../../../tools/kube/past/deletion.ts";
import { type Past, pastOf, reachText } from "../../../tools/kube/past/history.ts";
import {
  countsOf,
  firstOfEachKind,
  numberOf,
  type ObjectPlan,
  planObjects,
  planUndo,
} from "../../../tools/kube/past/object-restore.ts";
import { type Cluster, keyOf, recordOf, selectorOf } from "../../../tools/kube/past/registry.ts";
import { scopeOf } from "../../../tools/kube/past/scope.ts";
import { summaryOf, type TimelineEntry, visitTimeline } from "../../../tools/kube/past/timeline.ts";
import type {
  ObjectPlanReport,
  RestoreRequest,
  TimelineReport,
  TimelineRequest,
  TimelineRow,
} from "../../console/reports.ts";

/** These actions are not available in the console. */
const REMEDY_WORDS = {
  manifests: "kvcli kube restore --manifests",
  pointInTime: "kvcli kube restore --at",
  force: "use kvcli kube restore --force",
};
/** Plans are computed on the node's host, so larger ones require kvcli. */
const OBJECTS_MAX = 20_000;
const PAGE_ROWS = 100;
/** The time span of one page of backup entries. */
const PAGE_MS = 24 * 3_600_000;

class IdentityNeeded extends Error {}

async function pastFor(cluster: Cluster, identity: string | undefined): Promise<Past> {
  const ask = async (): Promise<readonly string[]> => {
    if (identity === undefined) throw new IdentityNeeded();
    return identitiesIn(identity, "the identity").catch(() => Promise.reject(new IdentityNeeded()));
  };
  return pastOf(cluster, await findBackup(cluster, knownDirectories(process.env), ask), Date.now());
}

/** The newest entries up to the requested end, from the history or from one day of the backup. */
export async function timelineReport(cluster: Cluster, request: TimelineRequest): Promise<TimelineReport> {
  const past = await pastFor(cluster, request.identity);
  const { first, firstMs, backup } = past;
  const { sinceMs: wantedMs, end, isAll } = request;
  const isInBackup = end !== undefined && end.last < first;
  const sinceMs = Math.max(wantedMs, isInBackup ? end.untilMs - PAGE_MS : firstMs);
  const query = { ...(await selectorOf(cluster, request)), ...end, sinceMs, isAll, showsSecrets: false };
  let entries: readonly TimelineEntry[] = [];
  const reach = reachText(past);
  try {
    await visitTimeline(cluster, past, query, async (page) => {
      entries = [...entries, ...page].slice(-PAGE_ROWS);
    });
  } catch (error) {
    if (error instanceof IdentityNeeded || (error instanceof ProgramError && error.code === "wrong_identity"))
      return { rows: [], next: undefined, reach, needsIdentity: true };
    throw error;
  }
  const cut = entries.length === PAGE_ROWS ? entries[0] : undefined;
  // A full page may truncate its oldest revision, so the next page starts with that revision.
  const whole = entries.filter(({ revision }) => revision !== cut?.revision);
  const rows: TimelineRow[] = [];
  for (const entry of (whole.length > 0 ? whole : entries).toReversed())
    rows.push(await rowOf(cluster, entry, past));
  const hasOlder =
    typeof backup !== "string" && first > 1 && sinceMs > Math.max(wantedMs, Math.min(...backup.copiesMs));
  const next = cut
    ? { last: cut.revision - Number(whole.length === 0), untilMs: cut.time?.getTime() ?? firstMs }
    : hasOlder
      ? { last: Math.min(end?.last ?? first, first - 1), untilMs: sinceMs - Number(isInBackup) }
      : undefined;
  return { rows, next, reach, needsIdentity: false };
}

async function rowOf(cluster: Cluster, entry: TimelineEntry, past: Past): Promise<TimelineRow> {
  const { name, what, revision, time, manager, author, restore, fields, flaw } = entry;
  const principal = author?.kind === "principal" ? author.id : undefined;
  return {
    key: keyOf(cluster, name),
    object: labelOf(name),
    namespace: name.namespace,
    what,
    revision,
    timeMs: time?.getTime(),
    by: restore === undefined ? manager : principal,
    restore,
    lines: flaw === undefined ? firstFieldLines(fields) : [visible(`(${flaw})`)],
    summary: summaryOf(entry),
    remedy: await remedyOf(cluster, entry, past),
  };
}

/** The action currently available for an entry. */
async function remedyOf(
  cluster: Cluster,
  entry: TimelineEntry,
  { first }: Past,
): Promise<TimelineRow["remedy"]> {
  const { name, what, previous, restore } = entry;
  const after = await recordOf(cluster, name);
  const rollsBack = what === "changed" || restore !== undefined;
  const one = previous && candidateOf(name, { before: { value: previous }, after }, { rollsBack });
  if (one) await leaveHomeless(cluster, [one]);
  const differs = one !== undefined && one.reason === undefined;
  if (restore !== undefined)
    return restore >= first - 1 && (previous ? differs : after !== undefined) ? "undo" : undefined;
  return differs ? (rollsBack ? "roll_back" : "restore") : undefined;
}

/** Computes a plan and applies it if requested. */
export async function restoreReport(cluster: Cluster, request: RestoreRequest): Promise<ObjectPlanReport> {
  const { object, namespace, undo, seen, rollsBack, isApplied } = request;
  const how = seen === undefined ? {} : { seen };
  if (undo !== undefined) return reportOf(cluster, await planUndo(cluster, undo, how), isApplied);
  const scope = await scopeOf(cluster, { words: [object ?? ""], namespace });
  const { from, close } = await stateAt(cluster, await pastFor(cluster, request.identity), request).catch(
    (error: unknown) => {
      throw error instanceof IdentityNeeded
        ? misuse("the backup is encrypted; enter its identity below the timeline")
        : error;
    },
  );
  try {
    return await reportOf(
      cluster,
      await planObjects(cluster, { ...how, scope, from, rollsBack, objectsMax: OBJECTS_MAX }),
      isApplied,
    );
  } finally {
    await close();
  }
}

/** A restore takes several requests, so the outcome of the one that failed says nothing about the others. */
function throwUnfinished(error: unknown): never {
  throw error instanceof KvdError ? new KvdError({ ...error.failure, outcome: "unknown" }) : error;
}

async function reportOf(cluster: Cluster, plan: ObjectPlan, isApplied: boolean): Promise<ObjectPlanReport> {
  const outcome = isApplied ? await applyObjects(cluster, plan).catch(throwUnfinished) : plan;
  const { puts, left, isIncomplete } = outcome;
  const { deleted, ...counts } = countsOf(outcome);
  const { from, seen } = plan.restore;
  return {
    from: from === undefined ? "" : formatRevisions(from),
    seen: formatRevisions(seen),
    ...counts,
    ...(deleted > 0 && { delete: deleted }),
    steps: firstOfEachKind([
      ...left.filter(({ reason }) => typeof reason === "object"),
      ...puts,
      ...left.filter(({ reason }) => typeof reason === "string"),
    ]).map((one) => ({
      action: actionOf(one),
      name: visible((one.name.namespace === plan.wish.scope.namespace ? labelOf : fullLabelOf)(one.name)),
      detail:
        one.reason === undefined ? ["", ...one.fields].join("\n") : reasonText(one.reason, REMEDY_WORDS),
    })),
    warnings: plan.warnings,
    isIncomplete,
    undo: isApplied && puts.length > 0 ? numberOf(plan) : undefined,
  };
}
