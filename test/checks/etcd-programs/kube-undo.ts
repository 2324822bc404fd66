import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { ApiServer } from "./api-server.ts";
import { definitionOf, shopOf } from "./kube-shop.ts";
import { API_SERVER_FLAGS, KvdCluster } from "./kvd-cluster.ts";
import { eventually, type Site } from "./site.ts";

/** The controllers get this long to delete again what was restored. */
const SETTLE_MS = 120_000;
const SHOPS = ["shop", "archive", "store", "copy"];
const LASTING =
  "namespaces,crds,deployments,replicasets,statefulsets,controllerrevisions,jobs,services,configmaps,secrets,serviceaccounts,pvc,pv,rolebindings,widgets,gadgets";

interface Served {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Readonly<Record<"name" | "namespace" | "uid" | "resourceVersion", string>>;
}

interface Story {
  readonly site: Site;
  readonly kvd: KvdCluster;
  readonly kubectl: (line: string) => Promise<string>;
}

/** Deletes objects under all of Kubernetes' controllers, and brings them back with `kvcli kube restore`. */
export async function checkKubeUndo(site: Site): Promise<void> {
  const kvd = await KvdCluster.start(site);
  const api = await ApiServer.start(site, 6443, API_SERVER_FLAGS);
  const kubectl = (line: string) => site.run("apps", `kubectl --kubeconfig=${api.config} ${line}`);
  const story = { site, kvd, kubectl };
  await apply(story, ["Widget", "Gadget"].map(definitionOf));
  const controllers = site.start(
    "apps",
    "controllers",
    `kube-controller-manager --kubeconfig=${api.config} --secure-port=0 --leader-elect=false --kube-api-qps=500`,
  );
  await kubectl("wait crd --all --for=condition=Established");
  const gadget = { apiVersion: "example.com/v1", kind: "Gadget", metadata: { name: "lamp" } };
  await apply(story, [...SHOPS.flatMap(shopOf), gadget]);
  await kubectl("scale deployment/web -n shop --replicas=5");
  await kubectl("set image deployment/web -n shop web=web:1.5");
  const havePods = async () => {
    controllers.demandRunning();
    const pods = SHOPS.map((shop) => api.list(`/api/v1/namespaces/${shop}/pods?labelSelector=app=web`));
    return (await Promise.all(pods)).every(({ length }) => length >= 3);
  };
  await eventually("the deployments have pods", havePods);
  await kubectl("wait pvc --all -A --for=jsonpath={.status.phase}=Bound --timeout=2m");
  const before = await uidsOf(story);
  await deleteAndRestore(story);
  const settled = sleep(SETTLE_MS);
  await kubectl("apply -f copy.yaml");
  site.say("kubectl has applied the manifests of a deleted namespace");
  await compareDecoded(story);
  await rollBack(story);
  await settled;
  assert.deepEqual(await uidsOf(story), before);
  assert.ok(await havePods(), "the deployments have pods again");
  assert.equal(await kubectl("get pv/shop pv/archive -o jsonpath={..status.phase}"), "Bound Bound");
  assert.match(await kubectl("get ipaddresses"), /services\/shop\/web/);
  site.say(`two minutes later, all ${before.length} objects are there with their old uids`);
}

async function apply({ site, kubectl }: Story, items: readonly object[]): Promise<void> {
  site.write("objects.json", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await kubectl("apply --validate=false -f objects.json");
}

async function uidsOf({ kubectl }: Story): Promise<readonly string[]> {
  const items: readonly Served[] = JSON.parse(await kubectl(`get ${LASTING} -A -o json`)).items;
  return items
    .filter(({ metadata: { name, namespace = name } }) => name !== "kube-root-ca.crt" && namespace !== "copy")
    .map(
      ({ kind, metadata }) => `${kind} ${metadata.name} ${metadata.uid} ${"deletionTimestamp" in metadata}`,
    );
}

async function deleteAndRestore({ site, kvd, kubectl }: Story): Promise<void> {
  await site.run("apps", "age-keygen -o backup.key");
  const backUp = `kvadm backup run --to backup --encrypt-to ${/age1\w+/.exec(site.read("backup.key"))?.[0]}`;
  await kvd.run(backUp);
  await kubectl("delete -n store deployment/web crd/gadgets.example.com ns/shop ns/archive ns/copy");
  await kubectl("wait replicasets --all -n store --for=delete");
  site.say("three namespaces, a deployment and a definition are deleted");
  const [changes, history, manifests] = await Promise.all([
    kvd.run("kvcli kube changes -n shop"),
    kvd.run("kvcli watch --prefix /registry/ --from 1 --timeout 5s -o json"),
    kvd.run("kvcli kube restore namespace/copy --manifests --show-secrets"),
    kvd.run(backUp),
    ...["namespace/shop", "deployment/web -n store", "crd/gadgets.example.com"].map(async (target) => {
      const count = Number(await kvd.run(`kvcli kube restore ${target} --yes -o value`));
      site.say(`${target}: ${count} objects are back`);
    }),
  ]);
  site.write("history.jsonl", history);
  site.write("copy.yaml", manifests);
  assert.match(changes, /changed +deployment\/web -n shop {2}manager=kubectl\n +spec.replicas: 3 → 5\n/);
  assert.match(changes, /deleted +namespace\/shop\n +\d+ Pods, .* deleted\n/);
  assert.doesNotMatch(changes, /event\/|pod\/|status\./);
  assert.ok(changes.split("\n").length <= 24, `the story fits a screen:\n${changes}`);
  const { revision } = JSON.parse(await kvd.run("kvcli put mark 1 -o json"));
  await kvd.run(`kvadm compact --history ${revision} --force`);
  await assert.rejects(kvd.run("kvcli kube restore namespace/archive --yes"), /is encrypted.*--identity/);
  await kvd.run("kvcli kube restore namespace/archive --identity backup.key --yes");
  site.say("a namespace is back from an encrypted backup, after its history has gone");
}

async function rollBack({ site, kvd, kubectl }: Story): Promise<void> {
  const at = new Date().toISOString();
  const hasPods = (count: number) =>
    kubectl(`wait replicasets --all -n store --for=jsonpath={.status.replicas}=${count}`);
  await kubectl("scale deployment/web -n store --replicas=1");
  await hasPods(1);
  assert.match(
    await kvd.run(`kvcli kube restore deployment/web -n store --at ${at} --yes`),
    /spec.replicas: 1 → 3/,
  );
  await hasPods(3);
  site.say("a deployment is rolled back, and its controller has followed");
}

/** The store has no `resourceVersion`, protobuf has no null, and the API server adds defaults when it reads. */
async function compareDecoded({ site, kvd, kubectl }: Story): Promise<void> {
  const parsed = (text: string) => JSON.parse(text, (_, value) => value ?? undefined);
  const resources = (await kubectl("api-resources --verbs=watch -o name")).trim().split("\n");
  site.write("served.json", await kubectl(`get ${resources} -A -o json --show-managed-fields`));
  const served: readonly Served[] = parsed(site.read("served.json")).items;
  const { records } = parsed(await kvd.run("kvcli get --prefix /registry/ --decode --show-secrets -o json"));
  const kinds = new Set<string>();
  for (const { object, mod_revision: revision } of records) {
    const twin = served.find(
      ({ apiVersion, metadata }) =>
        metadata.resourceVersion === `${revision}` &&
        metadata.uid === object.metadata.uid &&
        apiVersion === object.apiVersion,
    );
    if (twin === undefined) continue;
    if (twin.kind === "PersistentVolumeClaim") object.status.phase ??= "Pending";
    assert.deepEqual({ ...object, metadata: { ...object.metadata, resourceVersion: `${revision}` } }, twin);
    kinds.add(twin.kind);
  }
  // The only Lease may have changed between the two reads.
  assert.deepEqual(
    served.map(({ kind }) => kind).filter((kind) => !kinds.has(kind) && kind !== "Lease"),
    [],
  );
  site.say(`the decoded objects of ${kinds.size} kinds equal those of kubectl`);
}
