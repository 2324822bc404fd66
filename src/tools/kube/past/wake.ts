// A controller counts the Pods that it has asked for, and asks for no more until it has seen them appear. If the API server
// refuses a Pod because the namespace is terminating, the controller keeps that count: it expects to be deleted too. After a
// rescue it would therefore wait for Pods that never come, and no update of its object resets the count.
//
// So kvd shows it a placeholder for each missing Pod, and removes that at once. A placeholder has already ended, and has no
// node and no labels, so nothing runs it or sends it traffic. The controller then makes the real Pods itself.
import { TXN_OPERATIONS_MAX } from "../../../core/base/limits.ts";
import { NAMESPACES, PODS } from "../objects/names.ts";
import { hasEnded, isTerminating, objectIn, uidOf } from "../objects/stored-object.ts";
import { at, type Fields, textAt } from "../objects/tree.ts";
import { type Candidate, ownedOf } from "./candidate.ts";
import { packed } from "./ownership.ts";
import { type Cluster, keyOf, objectsOf, type Registry } from "./registry.ts";

/** By folder, the field that says how many Pods a controller wants. */
const WANTED_PODS = {
  replicasets: ["spec", "replicas"],
  controllers: ["spec", "replicas"],
  statefulsets: ["spec", "replicas"],
  daemonsets: ["status", "desiredNumberScheduled"],
  jobs: ["spec", "parallelism"],
};
/** No controller asks for more at a time. */
const AWAITED_PODS_MAX = 500;
/** Removes the placeholders if this process dies. */
const PLACEHOLDER_TTL_MS = 30_000;

interface Shortage {
  readonly controller: Fields;
  readonly missing: number;
}

/** The controllers in these namespaces that have fewer Pods than they want. */
export async function* shortagesIn(
  registry: Registry,
  namespaces: readonly string[],
): AsyncGenerator<Shortage> {
  for (const namespace of namespaces) {
    const running = new Map<string | undefined, number>();
    for await (const { record } of objectsOf(registry, { folder: PODS, namespace })) {
      const pod = objectIn(record);
      if (isTerminating(pod) || hasEnded(pod)) continue;
      for (const uid of ownedOf(pod).ownerUids) running.set(uid, (running.get(uid) ?? 0) + 1);
    }
    for (const [folder, path] of Object.entries(WANTED_PODS))
      for await (const { record } of objectsOf(registry, { folder, namespace })) {
        const controller = objectIn(record);
        if (!controller || hasEnded(controller) || at(controller, "spec", "suspend") === true) continue;
        const missing = Number(at(controller, ...path)) - (running.get(uidOf(controller)) ?? 0);
        if (missing > 0) yield { controller, missing: Math.min(missing, AWAITED_PODS_MAX) };
      }
  }
}

/** Whether the API server encrypts Pods. It may then be unable to read a placeholder, so none is written. */
async function encryptsPods(registry: Registry, namespace: string | undefined): Promise<boolean> {
  // If encryption was turned on lately, only the Pods that were written since show it. So this looks at two.
  for (const place of [undefined, namespace])
    for await (const { record } of objectsOf(registry, { folder: PODS, namespace: place })) {
      if (objectIn(record) === undefined) return true;
      break;
    }
  return false;
}

/** The namespaces whose deletion these writes may stop, but in which kvd cannot follow that deletion because of encryption. */
export async function blindRescuesAmong(
  registry: Registry,
  puts: readonly Candidate[],
): Promise<readonly Candidate[]> {
  const blind: Candidate[] = [];
  for (const one of puts.filter(({ name }) => name.folder === NAMESPACES)) {
    const hidesPods = one.fate === "terminating" && (await encryptsPods(registry, one.name.name));
    const hidesDeletion = one.fate === "changed" && one.current?.encryptionKey !== undefined;
    if (hidesPods || hidesDeletion) blind.push(one);
  }
  return blind;
}

export async function wakeControllers(cluster: Cluster, namespaces: readonly string[]): Promise<void> {
  const { client, signal } = cluster;
  const plain: string[] = [];
  for (const namespace of namespaces) if (!(await encryptsPods(cluster, namespace))) plain.push(namespace);
  for await (const { controller, missing } of shortagesIn(cluster, plain)) {
    const puts = Array.from({ length: missing }, () => placeholderFor(controller)).map((pod) => ({
      put: keyOf(cluster, { folder: PODS, ...pod.metadata }),
      value: JSON.stringify(pod),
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
