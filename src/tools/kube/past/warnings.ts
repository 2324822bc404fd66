import { SystemClock } from "../../../system/io/system-clock.ts";
import { CLAIMS, fullLabelOf, labelOf, PODS, pathOf, SERVICES, VOLUMES } from "../objects/names.ts";
import { visible } from "../objects/object-text.ts";
import { isTerminating, objectIn } from "../objects/stored-object.ts";
import { textAt } from "../objects/tree.ts";
import { addressesOf, type Candidate, guardingClaimOf, halfwayRecords, NODE_PORT } from "./candidate.ts";
import type { Wish } from "./choice.ts";
import { rememberedAmong } from "./foreground.ts";
import { nameOf, type Registry, recordOf } from "./registry.ts";
import { blindRescuesAmong } from "./wake.ts";

const MANUAL = "(docs/guides/kubernetes-undo.md, If Pods do not return)";

/** Warnings about what restoring these objects does not recover, or may disrupt. */
export async function warningsOf(
  registry: Registry,
  puts: readonly Candidate[],
  { asManifests, scope }: Wish,
): Promise<readonly string[]> {
  const returning = (resource: string) =>
    puts.filter((one) => one.name.resource === resource && one.fate !== "changed" && one.fate !== "created");
  const running = (resource: string) => returning(resource).filter(({ staysStill }) => !staysStill);
  const claims = returning(CLAIMS);
  const terminating = puts.filter(({ fate }) => fate === "terminating");
  const ofManifests = () => [
    ...about(terminating, "kubectl apply cannot stop the deletion; wait for it to finish"),
    ...about(
      claims.filter(({ volume }) => volume !== undefined),
      "the claim gets a new uid and stays Pending; remove spec.claimRef.uid from its volume, or spec.volumeName from the manifest if the volume is gone",
    ),
  ];
  const ofStoredBytes = async () => [
    ...about(
      terminating,
      "the deletion is still in progress, so this restore waits for stopping Pods, and also restores objects deleted in the meantime",
    ),
    ...about(
      returning(PODS).filter(({ old }) => old.encryptionKey !== undefined),
      `an encrypted Pod keeps its old status; unless its restartPolicy is Always, the Pod and its Job may fail ${MANUAL}`,
    ),
    ...about(
      [...returning(PODS), ...returning("jobs")].filter(({ staysStill }) => staysStill),
      "it had ended or was suspended, and will not run",
    ),
    ...about(
      puts.filter(({ uid, fate }) => uid === undefined && fate !== "created"),
      "kvd cannot read the value, so it restores the raw bytes without checking for owners or a pending deletion; " +
        "if the object is deleted again, specify a time before its deletion",
    ),
    ...about(
      await withLostVolumes(registry, claims, returning(VOLUMES)),
      "the volume is deleted or bound to another claim, so Kubernetes will mark the claim as Lost, and its Pods will not start; " +
        "restore a deleted volume after the claim, or delete the claim and its Pods to begin with an empty one",
    ),
    ...about(
      puts.filter(
        ({ fate, addresses, paths }) =>
          addresses.some((one) => one.startsWith(NODE_PORT)) &&
          (fate !== "changed" ||
            paths.some((path) => /^(node|healthCheckNode)Port$/.test(path.at(-1) ?? ""))),
      ),
      "Kubernetes needs up to three minutes to reserve the node port again, and until then may assign it to a new Service",
    ),
  ];
  return [
    ...about([...claims, ...returning(VOLUMES)], "a restore does not recover volume contents"),
    ...(asManifests ? ofManifests() : await ofStoredBytes()),
    ...about(running(PODS), "the containers restart, without their memory and local files"),
    ...about(
      await withLostNodes(registry, running(PODS)),
      "its node no longer exists, so the Pod will not run; apply its manifest without spec.nodeName",
    ),
    ...about(
      running("jobs").filter(isOverdue),
      "its activeDeadlineSeconds have passed, so the Job will fail immediately; to run it again, delete it and apply its manifest",
    ),
    ...about(
      running("jobs").filter((job) => !isOverdue(job)),
      asManifests ? "a Job runs again, even if it had finished" : "a Job that had not finished runs again",
    ),
    ...about(
      halfwayRecords(puts),
      "a Helm command was running then, so Helm will refuse to upgrade the release; specify an earlier time, or run helm rollback",
    ),
    ...(scope.risk === undefined ? [] : [scope.risk]),
    ...(await takenAddresses(registry, puts)),
  ].map(visible);
}

/** Why Pods may stay missing after these writes, until an operator intervenes. */
export async function obstaclesOf(
  registry: Registry,
  puts: readonly Candidate[],
): Promise<readonly string[]> {
  const remedy = `when the old Pods are gone, restart kube-controller-manager, and repeat this restore ${MANUAL}`;
  return [
    ...about(
      rememberedAmong(puts),
      `the garbage collector still tracks its foreground deletion, and may delete its Pods again; ${remedy}`,
    ),
    ...about(
      await blindRescuesAmong(registry, puts),
      `it or its Pods are encrypted, so kvd cannot replace the Pods that a deletion stops; if it is being deleted: ${remedy}`,
    ),
  ].map(visible);
}

function about([first, ...others]: readonly Candidate[], text: string): readonly string[] {
  return first
    ? [`${labelOf(first.name)}${others.length > 0 ? ` and ${others.length} more` : ""}: ${text}`]
    : [];
}

function isOverdue({ deadlineMs }: Candidate): boolean {
  return deadlineMs !== undefined && deadlineMs <= new SystemClock().wallMs();
}

async function withLostVolumes(
  registry: Registry,
  claims: readonly Candidate[],
  returningVolumes: readonly Candidate[],
): Promise<readonly Candidate[]> {
  const returning = new Set(returningVolumes.map(({ name }) => name.name));
  const lost: Candidate[] = [];
  for (const claim of claims) {
    if (claim.volume === undefined || returning.has(claim.volume)) continue;
    const record = await recordOf(registry, { resource: VOLUMES, namespace: undefined, name: claim.volume });
    const volume = objectIn(record);
    const holder = textAt(volume, "spec", "claimRef", "uid") ?? claim.uid;
    const isVanishing = claim.fate === "deleted" && (isTerminating(volume) || guardingClaimOf(volume));
    if (record === undefined || isVanishing || holder !== claim.uid) lost.push(claim);
  }
  return lost;
}

async function withLostNodes(registry: Registry, pods: readonly Candidate[]): Promise<readonly Candidate[]> {
  const lost = new Set<string | undefined>();
  for (const name of new Set(pods.flatMap(({ node }) => node ?? [])))
    if (!(await recordOf(registry, { resource: "minions", namespace: undefined, name }))) lost.add(name);
  return pods.filter(({ node }) => lost.has(node));
}

async function takenAddresses(registry: Registry, puts: readonly Candidate[]): Promise<readonly string[]> {
  const wanted = new Map(puts.flatMap(({ name, addresses }) => addresses.map((address) => [address, name])));
  if (wanted.size === 0) return [];
  const rewritten = new Set([...wanted.values()].map(pathOf));
  const warnings: string[] = [];
  const { client, root, signal } = registry;
  for await (const { key, record } of client.scan({ prefix: `${root}${SERVICES}/`, signal })) {
    const other = nameOf(registry, key);
    if (other === undefined || rewritten.has(pathOf(other))) continue;
    for (const address of addressesOf(objectIn(record))) {
      const name = wanted.get(address);
      if (name !== undefined)
        warnings.push(
          `${labelOf(name)}: ${fullLabelOf(other)} has taken its ${address}; change it on one of them`,
        );
    }
  }
  return warnings;
}
