import { bytesOf } from "../../../client/arguments/key-bytes.ts";
import { misuse } from "../../../client/arguments/misuse.ts";
import type { TxnDo } from "../../../client/arguments/txn.ts";
import type { RestoreOptions } from "../../../client/options.ts";
import type { Restore } from "../../../client/past/restore.ts";
import type { RestoreStep } from "../../../client/replies.ts";
import { present } from "../../../core/base/assert.ts";
import { compareBytes, keyAfter } from "../../../core/base/bytes.ts";
import { hinted } from "../../../core/base/program-error.ts";
import { utf8Text } from "../../../core/base/text/utf8.ts";
import type { KeyRecord } from "../../../core/kv/key-record.ts";
import { shownKey } from "../../../core/kv/key-text.ts";
import { CLAIMS, fullLabelOf, NAMESPACES, type ObjectName, pathOf } from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { successorOf, withSuccessor } from "../objects/pod-uid.ts";
import { isTerminating, objectIn } from "../objects/stored-object.ts";
import { restoredValue } from "../objects/update.ts";
import { type Candidate, halfwayRecords } from "./candidate.ts";
import { type Choice, choose, type Wish } from "./choice.ts";
import { lastDeletion } from "./deletion.ts";
import { leaveUnclaimed } from "./erasure.ts";
import { HELD_BYTES_MAX, packed, roundsOf } from "./ownership.ts";
import { type Cluster, keyOf, recordOf } from "./registry.ts";
import { type Scope, scopeOfTargets } from "./scope.ts";
import { chooseUndo, writesOfRestore } from "./undo.ts";
import { shortagesIn } from "./wake.ts";
import { obstaclesOf, warningsOf } from "./warnings.ts";

const NAMED_OBJECTS_MAX = 10;

export type RestoreWish = Wish & Pick<RestoreOptions, "from" | "seen">;

/** How a restore handles its objects. */
export interface Outcome {
  /** The objects to write, in order. An undo deletes those that are `created`. */
  readonly puts: readonly Candidate[];
  readonly left: readonly Candidate[];
  /** Whether any requested object will not be restored. */
  readonly isIncomplete: boolean;
}

/** A restore of selected Kubernetes objects and their dependents. */
export interface ObjectPlan extends Outcome, Pick<Choice, "review"> {
  readonly wish: RestoreWish;
  readonly restore: Restore;
  /** The objects in `puts`, grouped into write batches. */
  readonly rounds: readonly (readonly Candidate[])[];
  readonly warnings: readonly string[];
  /** Whether a deletion must be canceled or repaired, which requires work even if `puts` is empty. */
  readonly isRescue: boolean;
  /** The warnings that explain why Pods may stay missing even if every write succeeds. */
  readonly obstacles: readonly string[];
}

/** The objects to print, with their values in the order of `puts`. */
export interface Manifests extends Pick<ObjectPlan, "puts" | "left" | "warnings" | "isIncomplete"> {
  readonly scope: Scope;
  readonly values: AsyncIterable<readonly [Candidate, Uint8Array | undefined]>;
}

/** Read-only. Throws `bad_request` if a target did not exist at `from`, or was already terminating. */
export async function planObjects(cluster: Cluster, asked: RestoreWish): Promise<ObjectPlan> {
  const { scope } = asked;
  const restore = await restoreOf(cluster, asked, true);
  const rescuedNamespaces: string[] = [];
  const wish = { rescuedNamespaces, ...asked };
  for (const target of scope.targets) {
    const old = await oldRecord(cluster, target, restore.from ?? wish.from);
    if (!wish.asManifests && (await isRescued(cluster, target, restore))) rescuedNamespaces.push(target.name);
    if (old !== undefined && !isTerminating(objectIn(old))) continue;
    const problem = old
      ? "was already being deleted at that time;"
      : "did not exist at that time; check its name and namespace, or";
    const message = `${visible(fullLabelOf(target))} ${problem} specify a time before its deletion`;
    throw hinted("pointInTime", misuse(message));
  }
  const choice = await choose(cluster, restore.steps(), wish);
  if (scope.readsValues && !choice.hasFound) cluster.onNote(`no changes to ${scope.label} since that time`);
  const plan = await planOf(cluster, wish, restore, choice);
  const isRescue =
    plan.puts.some(({ fate }) => fate === "terminating" || fate === "harmed") ||
    !(await shortagesIn(cluster, rescuedNamespaces).next()).done;
  return { ...plan, isRescue };
}

/** Whether this namespace is terminating, or was at least partially rescued by an earlier restore. */
async function isRescued(cluster: Cluster, target: ObjectName, { from }: Restore): Promise<boolean> {
  const record = target.resource === NAMESPACES ? await recordOf(cluster, target) : undefined;
  const namespace = objectIn(record);
  // The deletion state of an encrypted namespace is unreadable.
  if (record === undefined || namespace === undefined) return false;
  if (isTerminating(namespace)) return true;
  if (typeof from !== "number" || record.createRevision > from) return false;
  return ((await lastDeletion(cluster, target))?.revision ?? 0) > from;
}

/** Plans to undo the restore with this number. It needs no API server. */
export async function planUndo(
  cluster: Cluster,
  number: number,
  how: Pick<RestoreWish, "seen" | "isForced">,
): Promise<ObjectPlan> {
  const written = await writesOfRestore(cluster, number);
  const scope = { ...scopeOfTargets([]), label: `the state before restore ${number}` };
  const wish = { ...how, scope, from: number, rollsBack: true };
  const restore = await restoreOf(cluster, wish, false);
  return planOf(cluster, wish, restore, await chooseUndo(cluster, restore.steps(), written, how.isForced));
}

function restoreOf(cluster: Cluster, { from, seen }: RestoreWish, keepNew: boolean): Promise<Restore> {
  const { client, root, signal } = cluster;
  const onProgress = (key: Uint8Array): void => cluster.onProgress(undefined, `comparing ${shownKey(key)}`);
  return client.restore({
    prefix: root,
    from,
    ...(seen !== undefined && { seen }),
    keepNew,
    // Kubernetes uses only leases.
    assumeNoTtl: true,
    signal,
    onProgress,
  });
}

async function planOf(
  cluster: Cluster,
  wish: RestoreWish,
  restore: Restore,
  { chosen, review }: Choice,
): Promise<ObjectPlan> {
  await review(cluster);
  const rounds = roundsOf(chosen.filter(({ reason }) => reason === undefined));
  const candidates = [...rounds.flat(), ...chosen.filter(({ reason }) => reason !== undefined)];
  const puts = candidates.filter(({ reason }) => reason === undefined);
  const obstacles = wish.asManifests ? [] : await obstaclesOf(cluster, puts);
  return {
    ...outcomeOf(candidates, wish, obstacles),
    obstacles,
    wish,
    restore,
    rounds,
    review,
    isRescue: false,
    warnings: [...(await warningsOf(cluster, puts, wish)), ...obstacles],
  };
}

/** The objects that a restore writes or skips. Any obstacle makes it incomplete. */
export function outcomeOf(
  candidates: readonly Candidate[],
  { scope, asManifests }: Wish,
  obstacles: ObjectPlan["obstacles"] = [],
): Outcome {
  const puts = candidates.filter(({ reason }) => reason === undefined);
  const left = candidates.filter(({ reason }) => reason !== undefined);
  const targets = new Set(scope.targets.map(pathOf));
  const isMissed = ({ name, fate, reason = "remade" }: Candidate): boolean => {
    if (typeof reason === "object" || ["changed", "edited", "in_use", "stopping"].includes(reason))
      return true;
    // The application would run, but without its files.
    if (reason === "replaced" && name.resource === CLAIMS) return true;
    if (scope.readsValues) return reason === "no_namespace" || reason === "no_definition";
    return fate !== "changed" && targets.has(pathOf(name)) && (puts.length === 0 || targets.size > 1);
  };
  const lacksManifest = asManifests === true && puts.some(({ old }) => old.apiVersion === undefined);
  const isAskedFor = ({ name }: Candidate): boolean => scope.readsValues || targets.has(pathOf(name));
  const isInDoubt = halfwayRecords(puts).some(isAskedFor) || (scope.risk !== undefined && puts.length > 0);
  return {
    puts,
    left,
    isIncomplete: obstacles.length > 0 || lacksManifest || isInDoubt || left.some(isMissed),
  };
}

export function countsOf({ puts, left }: Outcome): Readonly<Record<"put" | "deleted" | "leave", number>> {
  const deleted = puts.filter(({ fate }) => fate === "created").length;
  return { put: puts.length - deleted, deleted, leave: left.length };
}

async function oldRecord(
  cluster: Cluster,
  target: ObjectName,
  from: RestoreWish["from"],
): Promise<KeyRecord | undefined> {
  const { client, signal } = cluster;
  for await (const { before } of await client.diff({ key: keyOf(cluster, target), from, signal }))
    return before;
  return recordOf(cluster, target);
}

/** Shortens a plan to a few objects for each kind and outcome, or to one object if Kubernetes recreates them itself. */
export function firstOfEachKind(candidates: readonly Candidate[]): readonly Candidate[] {
  const counts = new Map<string, number>();
  return candidates.filter(({ name, fate, reason }) => {
    const group = `${name.resource} ${typeof reason === "object" ? reason.text : (reason ?? fate)}`;
    const count = (counts.get(group) ?? 0) + 1;
    counts.set(group, count);
    return count <= (reason === "remade" ? 1 : NAMED_OBJECTS_MAX);
  });
}

/** The restore ID to pass to `planUndo`. Undefined if the keys are sharded. */
export function numberOf({ restore: { seen } }: ObjectPlan): number | undefined {
  return typeof seen === "number" ? seen : undefined;
}

/** Writes some of the plan's objects, adding `mark` to each transaction. Records the reason for each skipped object. */
export async function writeObjects(
  cluster: Cluster,
  plan: ObjectPlan,
  objects: ReadonlySet<Candidate>,
  mark: TxnDo | undefined,
): Promise<void> {
  const rounds = plan.rounds
    .map((round) => round.filter((one) => objects.has(one)))
    .filter(({ length }) => length > 0);
  const successors = new Map(
    [...objects].flatMap(({ uid, getsNewUid }) => (uid && getsNewUid ? [[uid, successorOf(uid)]] : [])),
  );
  for await (const valued of roundsWithValues(cluster, { ...plan, rounds })) {
    cluster.signal.throwIfAborted();
    const byStep = new Map(valued.map(([one, step]) => [step.difference.key, one]));
    // An earlier round may have failed to write a claim.
    await leaveUnclaimed(cluster, [...byStep.values()]);
    const steps = valued
      .filter(([{ reason }]) => reason === undefined)
      .map((one) => asUpdate(one, successors));
    for await (const { action, difference } of plan.restore.apply(steps, mark))
      if (action === "leave") present(byStep.get(difference.key), "a result is of a step").reason = "changed";
  }
}

/** `successors` maps old Pod uids to new ones. */
function asUpdate([one, step]: Valued, successors: ReadonlyMap<string, string>): RestoreStep {
  const { newApiVersion, fate } = one;
  const { before, after } = step.difference;
  if (before === undefined) return { ...step, action: "delete" };
  let value = restoredValue(before.value, fate === "harmed" ? undefined : after?.value, newApiVersion);
  for (const uid of [one.uid ?? "", ...one.ownerUids]) {
    const successor = successors.get(uid);
    if (successor !== undefined) value = withSuccessor(value, uid, successor);
  }
  return { ...step, difference: { ...step.difference, before: { ...before, value } } };
}

type Valued = readonly [Candidate, RestoreStep];

/** The old value of each object to restore, in order. */
export async function* oldValuesOf(
  cluster: Cluster,
  plan: ObjectPlan,
): AsyncGenerator<readonly [Candidate, Uint8Array | undefined]> {
  for await (const round of roundsWithValues(cluster, plan))
    for (const [one, { difference }] of round) yield [one, difference.before?.value];
}

/** Reads the values again, for as many rounds at a time as fit into memory. */
async function* roundsWithValues(cluster: Cluster, plan: ObjectPlan): AsyncGenerator<readonly Valued[]> {
  const weightOf = (round: readonly Candidate[]): number => round.reduce((sum, { bytes }) => sum + bytes, 0);
  const total = plan.puts.length;
  let done = 0;
  for (const rounds of packed(plan.rounds, weightOf, HELD_BYTES_MAX)) {
    const steps = new Map<string, RestoreStep>();
    for (const names of neighboursIn(rounds.flat(), plan.wish))
      for await (const [key, step] of stepsOf(cluster, plan, names)) steps.set(key, step);
    for (const round of rounds) {
      cluster.onProgress(done / total, `${done} of ${total} objects`);
      yield round
        .filter(({ reason }) => reason === undefined)
        .map((one) => [
          one,
          present(steps.get(keyOf(cluster, one.name)), "two fixed states always differ in the same keys"),
        ]);
      done += round.length;
    }
  }
}

/** The objects that one read covers. The history is read by resource, which skips the keys in between; a backup cannot skip. */
function neighboursIn(
  candidates: readonly Candidate[],
  { from }: RestoreWish,
): readonly (readonly ObjectName[])[] {
  const names = candidates.map(({ name }) => name);
  if (typeof from === "function") return [names];
  const resources = new Set(names.map(({ resource }) => resource));
  return [...resources].map((resource) => names.filter((name) => name.resource === resource));
}

async function* stepsOf(
  cluster: Cluster,
  { wish, restore }: ObjectPlan,
  names: readonly ObjectName[],
): AsyncGenerator<readonly [string, RestoreStep]> {
  const { client, signal } = cluster;
  const keys = new Set(names.map((name) => keyOf(cluster, name)));
  const ascending = [...keys].map((key) => bytesOf(key)).sort(compareBytes);
  const start = present(ascending[0], "no round is empty");
  const end = keyAfter(ascending.at(-1) ?? start);
  const diff = await client.diff({ start, end, from: restore.from ?? wish.from, to: restore.seen, signal });
  // Copy the value to avoid retaining its entire page.
  const copy = (record: KeyRecord | undefined) =>
    record && { ...record, value: new Uint8Array(record.value) };
  for await (const found of diff) {
    const key = utf8Text(found.key) ?? "";
    if (!keys.delete(key)) continue;
    const difference = { ...found, key: bytesOf(key), before: copy(found.before), after: copy(found.after) };
    yield [key, { action: "put", difference }];
    if (keys.size === 0) return;
  }
}
