// A controller tracks pending Pod creations, and creates no more until it observes them. If the API server rejects a
// Pod because the namespace is terminating, the controller keeps that expectation. After a rescue it would wait for
// Pods that never appear, and updating its object does not reset the count.
//
// kvd therefore creates and immediately deletes a placeholder for each missing Pod. Placeholders are already terminated
// and have no node or labels, so they never run or receive traffic. The controller then creates the real Pods.

import { TXN_OPERATIONS_MAX } from "../../../core/base/limits.ts";
import { stringifyExactJson } from "../../../core/base/text/exact-json.ts";
import { NAMESPACES, PODS } from "../objects/names.ts";
import { hasEnded, isTerminating, objectIn, uidOf } from "../objects/stored-object.ts";
import { at, type Fields, textAt } from "../objects/tree.ts";
import { type Candidate, ownedOf } from "./candidate.ts";
import { packed } from "./ownership.ts";
import { type Cluster, keyOf, objectsOf, type Registry } from "./registry.ts";

/** The field holding a controller's desired Pod count, by resource. */
const WANTED_PODS = {
  replicasets: ["spec", "replicas"],
  controllers: ["spec", "replicas"],
  statefulsets: ["spec", "replicas"],
  daemonsets: ["status", "desiredNumberScheduled"],
  jobs: ["spec", "parallelism"],
};
/** The maximum number of Pods that a controller creates at once. */
const AWAITED_PODS_MAX = 500;
/** Removes the placeholders if this process dies. */
const PLACEHOLDER_TTL_MS = 30_000;

interface Shortage {
  readonly controller: Fields;
  readonly missing: number;
}

/** Controllers in these namespaces that are below their desired Pod count. */
export async function* shortagesIn(
  registry: Registry,
  namespaces: readonly string[],
): AsyncGenerator<Shortage> {
  for (const namespace of namespaces) {
    const running = new Map<string | undefined, number>();
    for await (const { record } of objectsOf(registry, { resource: PODS, namespace })) {
      const pod = objectIn(record);
      if (isTerminating(pod) || hasEnded(pod)) continue;
      for (const uid of ownedOf(pod).ownerUids) running.set(uid, (running.get(uid) ?? 0) + 1);
    }
    for (const [resource, path] of Object.entries(WANTED_PODS))
      for await (const { record } of objectsOf(registry, { resource, namespace })) {
        const controller = objectIn(record);
        if (!controller || hasEnded(controller) || at(controller, "spec", "suspend") === true) continue;
        const missing = Number(at(controller, ...path)) - (running.get(uidOf(controller)) ?? 0);
        if (missing > 0) yield { controller, missing: Math.min(missing, AWAITED_PODS_MAX) };
      }
  }
}

/** Namespaces with unencrypted Pods. Elsewhere, the API server may be unable to read a placeholder. */
async function withPlainPods(registry: Registry, namespaces: readonly string[]): Promise<readonly string[]> {
  if (namespaces.length === 0 || (await isFirstPodEncrypted(registry, undefined))) return [];
  // If encryption was enabled recently, only Pods written since then show it, so each namespace is checked too.
  const plain: string[] = [];
  for (const one of namespaces) if (!(await isFirstPodEncrypted(registry, one))) plain.push(one);
  return plain;
}

async function isFirstPodEncrypted(registry: Registry, namespace: string | undefined): Promise<boolean> {
  for await (const { record } of objectsOf(registry, { resource: PODS, namespace }))
    return objectIn(record) === undefined;
  return false;
}

/** Namespaces whose deletion these writes may cancel, but where encryption prevents kvd from tracking it. */
export async function blindRescuesAmong(
  registry: Registry,
  puts: readonly Candidate[],
): Promise<readonly Candidate[]> {
  const namespaces = puts.filter(({ name }) => name.resource === NAMESPACES);
  const terminating = namespaces.filter(({ fate }) => fate === "terminating").map(({ name }) => name.name);
  const plain = await withPlainPods(registry, terminating);
  return namespaces.filter(({ fate, name, current }) => {
    const hidesPods = fate === "terminating" && !plain.includes(name.name);
    const hidesDeletion = fate === "changed" && current?.encryptionKey !== undefined;
    return hidesPods || hidesDeletion;
  });
}

export async function wakeControllers(cluster: Cluster, namespaces: readonly string[]): Promise<void> {
  const { client, signal } = cluster;
  const plain = await withPlainPods(cluster, namespaces);
  for await (const { controller, missing } of shortagesIn(cluster, plain)) {
    const puts = Array.from({ length: missing }, () => placeholderFor(controller)).map((pod) => ({
      put: keyOf(cluster, { resource: PODS, ...pod.metadata }),
      value: stringifyExactJson(pod) ?? "",
      ttlMs: PLACEHOLDER_TTL_MS,
    }));
    for (const some of packed(puts, () => 1, TXN_OPERATIONS_MAX)) {
      signal.throwIfAborted();
      await client.txn({ do: some });
      await client.txn({ do: some.map(({ put }) => ({ delete: put })) });
    }
  }
}

function placeholderFor(controller: Fields) {
  const [name, namespace] = ["name", "namespace"].map((field) => textAt(controller, "metadata", field));
  const { apiVersion, kind } = controller;
  const owner = { apiVersion, kind, name, uid: uidOf(controller), controller: true };
  const uid = crypto.randomUUID();
  return {
    kind: "Pod",
    apiVersion: "v1",
    metadata: { name: `kvd-placeholder-${uid}`, namespace, uid, ownerReferences: [owner] },
    spec: { containers: [{ name: "none", image: "none" }], restartPolicy: "Never" },
    status: { phase: "Succeeded" },
  };
}
