// The garbage collector remembers a foreground deletion until it sees the object vanish. Until then it may delete the
// object's new Pods too. A rescue therefore deletes such an object when safe, and its next plan restores it.
import { CLAIMS } from "../objects/names.ts";
import { objectIn } from "../objects/stored-object.ts";
import { textsAt } from "../objects/tree.ts";
import type { Candidate } from "./candidate.ts";
import { type Cluster, keyOf, recordOf } from "./registry.ts";

const FOREGROUND = "foregroundDeletion";
/** Other kinds are never removed: an operator may erase data when it sees its custom resource vanish. */
const WORKLOAD_VERSIONS = ["apps/v1", "batch/v1"];

/** Workloads that only await deletion of their dependents. Empty if a claim is terminating, as it cannot wait for a replan. */
function removableAmong(puts: readonly Candidate[]): readonly Candidate[] {
  if (puts.some(({ name, fate }) => name.resource === CLAIMS && fate === "terminating")) return [];
  return puts.filter(
    ({ old, finalizers }) =>
      WORKLOAD_VERSIONS.includes(old.apiVersion ?? "") && finalizers.join() === FOREGROUND,
  );
}

/** Owners that the garbage collector will still treat as being deleted after a rescue. */
export function rememberedAmong(puts: readonly Candidate[]): readonly Candidate[] {
  const removable = new Set(removableAmong(puts));
  // ReplicationController is the only core kind that owns Pods.
  const mayOwnPods = ({ name, old }: Candidate) => old.apiVersion !== "v1" || name.resource === "controllers";
  return puts.filter((one) => one.finalizers.includes(FOREGROUND) && mayOwnPods(one) && !removable.has(one));
}

/** Returns whether there was a workload to remove. */
export async function endForegroundDeletions(cluster: Cluster, due: readonly Candidate[]): Promise<boolean> {
  let hasFound = false;
  for (const { name } of removableAmong(due)) {
    const [key, record] = [keyOf(cluster, name), await recordOf(cluster, name)];
    if (!record || textsAt(objectIn(record), "metadata", "finalizers").join() !== FOREGROUND) continue;
    await cluster.client.txn({ if: [{ key, revision: record.modRevision }], do: [{ delete: key }] });
    hasFound = true;
  }
  return hasFound;
}
