// Most plans are applied once. A rescue is different: the deletion continues while the user reviews the plan, and
// Kubernetes completes work in progress. A namespace sweep runs to completion, terminating Pods stop, and Jobs count
// them as failures. A rescue therefore replans from the same point in time and restores newly deleted objects until it
// converges.
import { SystemClock } from "../../../system/io/system-clock.ts";
import { pause } from "../../../system/io/system-timers.ts";
import { CLAIMS, PODS, pathOf } from "../objects/names.ts";
import type { Candidate } from "./candidate.ts";
import { endForegroundDeletions } from "./foreground.ts";
import { markKeyOf } from "./mark.ts";
import {
  numberOf,
  type ObjectPlan,
  type Outcome,
  outcomeOf,
  planObjects,
  writeObjects,
} from "./object-restore.ts";
import type { Cluster } from "./registry.ts";
import { wakeControllers } from "./wake.ts";

const LOOK_EVERY_MS = 2_000;
const RESCUE_MS_MAX = 120_000;
/** A Pod this far past its grace period is stuck on a finalizer or a dead node, so stop waiting. */
const OVERDUE_MS = 20_000;

/** Writes the specified objects from a plan. */
type Write = (plan: ObjectPlan, objects: readonly Candidate[]) => Promise<void>;

/** Applies a plan. Objects that have since changed or become risky are reported as skipped. */
export async function applyObjects(cluster: Cluster, plan: ObjectPlan): Promise<Outcome> {
  const { client, signal } = cluster;
  // The user may have taken a long time to confirm the plan.
  await plan.review(cluster);
  const number = numberOf(plan);
  const mark =
    number === undefined ? undefined : { put: markKeyOf(cluster, number), value: plan.wish.scope.label };
  let { obstacles } = plan;
  const write: Write = (current, objects) => {
    // The deletion may have progressed since the plan was shown.
    if (obstacles.length === 0) {
      obstacles = current.obstacles;
      for (const obstacle of obstacles) cluster.onNote(obstacle);
    }
    return writeObjects(cluster, current, new Set(objects), mark);
  };
  if (!plan.isRescue) await write(plan, plan.puts);
  const results = plan.isRescue ? await rescue(cluster, plan, write) : [...plan.puts, ...plan.left];
  // The audit trail records every range delete and its principal.
  if (mark !== undefined) await client.deleteRange({ prefix: mark.put, signal });
  return outcomeOf(results, plan.wish, obstacles);
}

/** Returns the outcome for each object. */
async function rescue(cluster: Cluster, confirmed: ObjectPlan, write: Write): Promise<readonly Candidate[]> {
  const { seen: _, ...wish } = confirmed.wish;
  const { rescuedNamespaces = [] } = wish;
  const rescuedUids = new Set(
    confirmed.puts.flatMap(({ fate, uid }) => (fate === "terminating" ? [uid] : [])),
  );
  const clock = new SystemClock();
  const endMs = clock.wallMs() + RESCUE_MS_MAX;
  const written = new Written();
  // Only the confirmed plan may roll an object back. Later plans would also undo subsequent user changes.
  const rollbacks = [...confirmed.puts, ...confirmed.left].filter(({ fate }) => fate === "changed");
  await write(confirmed, rollbacks);
  for (let lastSight = "", hasWritten = false; ; await pause(LOOK_EVERY_MS, cluster.signal)) {
    const plan = await planObjects({ ...cluster, onNote() {}, onProgress() {} }, { ...wish, rescuedUids });
    const all = [...plan.puts, ...plan.left].filter(({ fate }) => fate !== "changed");
    for (const one of all) {
      if (one.stopsByMs !== undefined) one.reason ??= "stopping";
      if (!written.mayRepeat(one)) one.reason ??= "changed";
    }
    const due = all.filter(({ reason }) => reason === undefined);
    const awaited = all.filter(
      ({ stopsByMs = 0 }) => stopsByMs < endMs && clock.wallMs() < stopsByMs + OVERDUE_MS,
    );
    const sight = JSON.stringify([awaited.length, due.map(({ name, changedMs }) => [name, changedMs])]);
    const [isQuiet, isLate] = [sight === lastSight, clock.wallMs() > endMs];
    if (!isLate && (await endForegroundDeletions(cluster, due))) continue;
    const isOver = isLate || (isQuiet && due.length + awaited.length === 0);
    // By now the API servers have observed that the namespace accepts Pods again.
    if (hasWritten || isOver) await wakeControllers(cluster, rescuedNamespaces);
    hasWritten = due.length > 0 && (isQuiet || isLate || isUrgent(due));
    if (hasWritten) await write(plan, due).then(() => written.add(due));
    if (isOver) return lastOfEach([...rollbacks, ...written.objects, ...all]);
    lastSight = sight;
    cluster.onProgress(
      undefined,
      `waiting until ${awaited.length > 0 ? "the old Pods have" : "the deletion has"} stopped`,
    );
  }
}

/**
 * Whether a write can still save something. Once the sweep deletes more than Pods, it is better to let it end: in an active
 * namespace, a StatefulSet would replace its deleted claim by an empty one.
 */
function isUrgent(due: readonly Candidate[]): boolean {
  const isSwept = due.some(({ name, fate }) => fate === "deleted" && name.resource !== PODS);
  return due.some(({ name, fate }) => fate === "terminating" && (!isSwept || name.resource === CLAIMS));
}

function lastOfEach(objects: readonly Candidate[]): readonly Candidate[] {
  return [...new Map(objects.map((one) => [pathOf(one.name), one])).values()];
}

/** The objects a rescue has restored. It gives up on an object that keeps disappearing, and on a Job that fails twice. */
class Written {
  readonly objects: Candidate[] = [];
  readonly #counts = new Map<string, number>();

  add(tried: readonly Candidate[]): void {
    for (const one of tried.filter(({ reason }) => reason === undefined)) {
      this.objects.push(one);
      this.#counts.set(caseOf(one), (this.#counts.get(caseOf(one)) ?? 0) + 1);
    }
  }

  mayRepeat(one: Candidate): boolean {
    return (this.#counts.get(caseOf(one)) ?? 0) < (one.fate === "harmed" ? 1 : 2);
  }
}

const caseOf = ({ name, fate }: Candidate): string => `${fate} ${pathOf(name)}`;
