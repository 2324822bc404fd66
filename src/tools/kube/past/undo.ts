import { misuse } from "../../../client/arguments/misuse.ts";
import type { Difference, RestoreStep } from "../../../client/replies.ts";
import { hinted } from "../../../core/base/program-error.ts";
import { fieldChanges, isNoise, isSystemManager, managerOf } from "../objects/field-changes.ts";
import { isPlainDefaultAccount } from "../objects/manifest.ts";
import { DEFINITIONS, hasContents, homesOf, pathOf } from "../objects/names.ts";
import { isTerminating, objectIn } from "../objects/stored-object.ts";
import type { Fields } from "../objects/tree.ts";
import {
  type Candidate,
  described,
  hasController,
  isRemade,
  ownedOf,
  reasonToKeepClaims,
} from "./candidate.ts";
import { type Choice, leaveHomeless, refuseTooMany } from "./choice.ts";
import { leaveUnclaimed, refuseErasure } from "./erasure.ts";
import { markKeyOf } from "./mark.ts";
import { Ownership } from "./ownership.ts";
import { type Cluster, nameOf, type Registry } from "./registry.ts";
import { Risks } from "./risks.ts";

/** The revisions written by a restore, keyed by path. Throws `bad_request` if it is not in the history. */
export async function writesOfRestore(
  cluster: Cluster,
  restore: number,
): Promise<ReadonlyMap<string, number>> {
  const { client, root, signal } = cluster;
  const revisions = new Set<number>();
  let last = 0;
  for await (const { kind, revision } of client.history(markKeyOf(cluster, restore), { signal })) {
    if (kind === "put") revisions.add(revision);
    last ||= revision;
  }
  if (revisions.size === 0) {
    const message = `the history has no restore ${restore}; list restore numbers with kvcli kube changes`;
    throw hinted("olderState", misuse(message));
  }
  const written = new Map<string, number>();
  for (let from = restore + 1, skip = 0; from <= last;) {
    const page = await client.changes({ prefix: root, from, skip, signal });
    for (const { key, revision } of page.changes) {
      const name = revisions.has(revision) ? nameOf(cluster, key) : undefined;
      if (name !== undefined) written.set(pathOf(name), revision);
    }
    [from, skip] = [page.next, page.skip];
  }
  return written;
}

/**
 * Selects the steps that undo a restore, from those that would return all keys to the state before it. Later changes by
 * controllers do not block the undo, but changes by users do.
 */
export async function chooseUndo(
  cluster: Cluster,
  steps: AsyncIterable<RestoreStep>,
  written: ReadonlyMap<string, number>,
  isForced = false,
): Promise<Choice> {
  const risks = new Risks();
  const chosen: Candidate[] = [];
  /** The objects that the undo deletes, or makes terminating again. */
  const deletions: Candidate[] = [];
  const newcomers: Candidate[] = [];
  /** The objects with changes by users since the restore. */
  const staying: Candidate[] = [];
  for await (const { action, difference } of steps) {
    const name = nameOf(cluster, difference.key);
    if (name === undefined) continue;
    risks.note(name, difference);
    const revision = written.get(pathOf(name));
    if (revision === undefined && (action === "leave" || difference.after === undefined)) continue;
    const [old, now] = [objectIn(difference.before), objectIn(difference.after)];
    const isInside = homesOf(name).some((home) => written.has(home));
    const isKubernetes =
      isRemade(name, now) || hasController(now) || (now !== undefined && isPlainDefaultAccount(now));
    if (revision === undefined && !isInside && (isKubernetes || ownedOf(now).ownerUids.length === 0))
      continue;
    const one = described(name, difference, { rollsBack: true });
    if (revision === undefined) {
      if (one.fate === "created") newcomers.push(one);
      if (!isKubernetes && (one.fate === "created" || (!isForced && differsByUser(old, now))))
        staying.push(one);
    } else {
      chosen.push(one);
      const isLeft = !isForced && !hasController(now) && (await isEdited(cluster, difference, revision));
      one.reason = isLeft ? "edited" : reasonToKeepClaims(old, now);
      if (one.reason !== undefined && one.fate !== "deleted") staying.push(one);
      // An encrypted namespace may have been terminating.
      if (one.fate === "created" || isTerminating(old) || (old === undefined && hasContents(name)))
        deletions.push(one);
    }
    refuseTooMany(chosen.length + Math.max(newcomers.length, staying.length));
  }
  spare(deletions, staying);
  const created = chosen.filter(({ fate }) => fate === "created");
  // These would never be garbage-collected once their namespace is deleted.
  const gone = new Set(created.flatMap(({ name, reason }) => (reason ? [] : pathOf(name))));
  chosen.push(...newcomers.filter(({ name }) => homesOf(name).some((home) => gone.has(home))));
  // The other values were in the store just before the restore, and may be all that repairs it.
  const risky = chosen.filter(({ name, fate }) => fate === "deleted" || name.resource === DEFINITIONS);
  const review = async (registry: Registry): Promise<void> => {
    if (!isForced) await risks.raise(registry, risky);
    await leaveHomeless(
      registry,
      chosen.filter(({ fate }) => fate === "deleted"),
    );
    await leaveUnclaimed(registry, chosen);
    await refuseErasure(
      registry,
      deletions.filter(({ reason }) => !reason),
    );
  };
  return { chosen, hasFound: true, review };
}

/** Skips each object whose deletion would take a staying one with it, and the dependents of all that stays. */
function spare(deletions: readonly Candidate[], staying: readonly Candidate[]): void {
  const ownership = new Ownership(deletions);
  const byPath = new Map(deletions.map((one) => [pathOf(one.name), one]));
  const needed = new Set(staying);
  for (const one of needed) {
    const homes = homesOf(one.name).flatMap((home) => byPath.get(home) ?? []);
    for (const holder of [...homes, ...ownership.ownersOf(one)]) {
      holder.reason ??= "in_use";
      needed.add(holder);
    }
  }
  for (const one of ownership.withDependants([...needed])) one.reason ??= "edited";
}

async function isEdited(
  { client, signal }: Cluster,
  difference: Difference,
  revision: number,
): Promise<boolean> {
  if (difference.revision === revision) return false;
  const restored = objectIn((await client.get(difference.key, { revision, signal })).record);
  return differsByUser(restored, objectIn(difference.after));
}

function differsByUser(before: Fields | undefined, now: Fields | undefined): boolean {
  if (before === undefined || now === undefined) return true;
  const changes = fieldChanges(before, now).filter(
    (change) => !isNoise(change) && change.path[1] !== "finalizers",
  );
  // Only the owner of a field counts, because a controller's later write of the status renews its entry too.
  return changes.some((change) => !isSystemManager(managerOf(now, now, [change])));
}
