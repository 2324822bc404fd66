import t from "tap";
import type { Client } from "../../../../src/client/client.ts";
import { objectIn } from "../../../../src/tools/kube/objects/stored-object.ts";
import { at } from "../../../../src/tools/kube/objects/tree.ts";
import { applyObjects } from "../../../../src/tools/kube/past/apply.ts";
import { ownedOf } from "../../../../src/tools/kube/past/candidate.ts";
import { planObjects } from "../../../../src/tools/kube/past/object-restore.ts";
import { scopeOf } from "../../../../src/tools/kube/past/scope.ts";
import { JOB, pointInTime, recordOf, root, storedAt, testsOf } from "./kube-cluster.ts";

const test = testsOf(t);

/** Stores an object. Its uid is its name, and all kinds but volumes and namespaces lie in `shop`. */
function store(client: Client, label: string, body: object = {}, more: object = {}) {
  const [kind = "", name] = label.split("/");
  const namespace = ["Namespace", "PersistentVolume"].includes(kind) ? undefined : "shop";
  const path = [`${kind.toLowerCase()}s`, namespace, name].filter(Boolean).join("/");
  const metadata = { name, namespace, uid: name, ...more };
  return client.put(root + path, JSON.stringify({ kind, apiVersion: "v1", metadata, ...body }));
}

test("a rescue repairs what the deletion does after the plan", async (t, client) => {
  const running = { status: { phase: "Running", qosClass: "Burstable", podIP: "10.0.0.9" } };
  const overdue = { deletionTimestamp: "2020-01-01T00:00:00Z" };
  await store(client, "Namespace/shop", { spec: { finalizers: ["kubernetes"] } });
  await store(client, "ReplicaSet/web", { spec: { replicas: 3 } });
  await store(client, "Pod/web-1", running, { ownerReferences: [{ uid: "web", controller: true }] });
  await store(client, "Job/batch", { status: { active: 1 } });
  for (const label of ["Pod/bare", "Pod/stuck", "Secret/till"]) await store(client, label, running);
  const { revision } = await store(client, "Namespace/shop", {}, overdue);
  const cluster = { ...JOB, client };
  const scope = await scopeOf(cluster, { words: ["ns/shop"] });
  const plan = await planObjects(cluster, { scope, from: revision - 1, rollsBack: false });

  await store(client, "Namespace/shop", { spec: { finalizers: [] } });
  await store(client, "Job/batch", { status: { conditions: [{ type: "Failed", status: "True" }] } });
  await store(client, "Pod/stuck", running, overdue);
  for (const path of ["pods/shop/bare", "secrets/shop/till"]) await client.delete(root + path);
  const outcome = await applyObjects(cluster, plan);

  t.match(outcome, { isIncomplete: true, left: [{ uid: "stuck", reason: "stopping" }] });
  t.ok(await recordOf(client, "secrets/shop/till"));
  t.strictSame(at(await storedAt(client, "namespaces/shop"), "spec"), { finalizers: ["kubernetes"] });
  t.strictSame(at(await storedAt(client, "jobs/shop/batch"), "status"), { active: 1 });
  t.strictSame(at(await storedAt(client, "pods/shop/bare"), "status"), {
    phase: "Pending",
    qosClass: "Burstable",
  });
  const { changes } = await client.changes({ prefix: `${root}pods/shop/kvd-placeholder`, from: revision });
  t.strictSame(
    changes.slice(-4).map((one) => (one.kind === "put" ? ownedOf(objectIn(one.record)).ownerUids : one.kind)),
    [["web"], ["web"], "delete", "delete"],
    "the controller sees a placeholder come and go for each missing Pod",
  );
});

test("the garbage collector sees the end of a foreground deletion", async (t, client, kvcli) => {
  await store(client, "Namespace/shop");
  const finalizersOf = {
    plain: ["foregroundDeletion"],
    guarded: ["foregroundDeletion", "example.com/guard"],
  };
  for (const name of Object.keys(finalizersOf))
    await store(client, `Job/${name}`, { apiVersion: "batch/v1" });
  for (const [name, finalizers] of Object.entries(finalizersOf))
    await store(
      client,
      `Job/${name}`,
      { apiVersion: "batch/v1" },
      { finalizers, deletionTimestamp: "2020-01-01T00:00:00Z" },
    );
  t.match(await kvcli("kube restore job plain guarded -n shop -y"), {
    status: 1,
    stdout: /2 put/,
    stderr: /job\/guarded: the garbage collector still tracks/,
  });
  t.match(await recordOf(client, "jobs/shop/plain"), { version: 1 }, "its key is new");
  t.match(await recordOf(client, "jobs/shop/guarded"), { version: 3 }, "no other finalizer is bypassed");
});

test("the plan names a foreground deletion that the garbage collector will remember", async (t, client, kvcli) => {
  const deletion = { finalizers: ["foregroundDeletion"], deletionTimestamp: "2020-01-01T00:00:00Z" };
  await store(client, "Namespace/shop");
  for (const metadata of [{}, deletion]) {
    await store(client, "StatefulSet/db", { apiVersion: "apps/v1" }, metadata);
    await store(client, "PersistentVolumeClaim/data", {}, { ...metadata, finalizers: [] });
  }
  t.match(await kvcli("kube restore sts/db -n shop --dry-run"), { status: 0 });
  t.match(await kvcli("kube restore sts/db pvc/data -n shop --dry-run"), {
    status: 1,
    stderr: /statefulset\/db: the garbage collector.*restart kube-controller-manager/,
  });
});

test("the plan names what encryption may keep from running", async (t, client, kvcli) => {
  const sealed = "k8s:enc:aescbc:v1:k:x";
  await store(client, "Namespace/shop");
  for (const name of ["gone", "kept"]) await client.put(`${root}pods/shop/${name}`, sealed);
  await store(client, "Namespace/shop", {}, { deletionTimestamp: "2020-01-01T00:00:00Z" });
  await client.delete(`${root}pods/shop/gone`);
  t.match(await kvcli("kube restore ns/shop --dry-run"), {
    status: 1,
    stderr: /pod\/gone: an encrypted Pod.*namespace\/shop: it or its Pods are encrypted/s,
  });
});

test("a volume that Kubernetes would erase never lacks its claim", async (t, client, kvcli) => {
  const spec = {
    persistentVolumeReclaimPolicy: "Delete",
    claimRef: { namespace: "shop", name: "data", uid: "data" },
  };
  await store(client, "Namespace/shop");
  await store(client, "PersistentVolumeClaim/data", { spec: { volumeName: "disk" } });
  await client.delete(`${root}persistentvolumeclaims/shop/data`);
  await store(client, "PersistentVolume/disk", { spec, status: { phase: "Released" } });
  await client.delete(`${root}persistentvolumes/disk`);

  t.match(await kvcli("kube restore pv/disk -y --force"), {
    status: 1,
    stdout: /would erase.*data -n shop first/,
  });
  t.notOk(await recordOf(client, "persistentvolumes/disk"));
  t.match(await kvcli("kube restore pv/disk --manifests"), { status: 0, stdout: /^(?!.*uid).*claimRef/s });
  const { status, stderr } = await kvcli("kube restore pv/disk pvc/data -n shop -y");
  t.equal(status, 0);
  t.strictSame(at(await storedAt(client, "persistentvolumes/disk"), "status"), { phase: "Pending" });

  const undo = `${/to undo this: kvcli (.*)/.exec(stderr)?.[1]} -y --force`;
  t.match(await kvcli(undo), { status: 2, stderr: /would then erase its volume.*kubectl patch pv disk/ });
  await store(client, "PersistentVolume/disk", {
    spec: { ...spec, persistentVolumeReclaimPolicy: "Retain" },
  });
  t.match(await kvcli(undo), { status: 0, stdout: /1 deleted/ });
});

test("a claim and its volume stay deleted while the claim's owner is gone", async (t, client, kvcli) => {
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "StatefulSet", name: "db", uid: "db" }];
  const claimRef = { namespace: "shop", name: "data", uid: "data" };
  await store(client, "Namespace/shop");
  await store(client, "PersistentVolumeClaim/data", {}, { ownerReferences });
  await store(client, "PersistentVolume/disk", {
    spec: { persistentVolumeReclaimPolicy: "Delete", claimRef },
  });
  await client.deleteRange({ prefix: `${root}persistentvolume` });
  const restore = "kube restore pvc/data pv/disk -n shop -y --force";
  const refusal = { status: 1, stdout: /its owner no longer exists.*would erase/s };

  t.match(await kvcli(restore), refusal);
  await store(client, "StatefulSet/db", {}, { uid: "another" });
  t.match(await kvcli(restore), refusal, "a new object of that name is not the owner");
  await store(client, "StatefulSet/db");
  t.match(await kvcli(restore), { status: 0, stdout: /2 put/ });
});

test("a rollback does not scale a StatefulSet down if that deletes claims", async (t, client, kvcli) => {
  await store(client, "Namespace/shop");
  for (const [whenScaled, status] of Object.entries({ Delete: 1, Retain: 0 })) {
    const scale = (replicas: number) =>
      store(client, "StatefulSet/db", {
        spec: { replicas, persistentVolumeClaimRetentionPolicy: { whenScaled } },
      });
    const time = await scale(1).then(pointInTime);
    await scale(2);
    t.match(await kvcli(`kube restore sts/db -n shop --at ${time} -y --force`), { status }, whenScaled);
  }
});

test("the plan names the Pods that will not run", async (t, client, kvcli) => {
  await store(client, "Namespace/shop");
  await store(client, "Pod/done", { status: { phase: "Succeeded" } });
  await store(client, "Pod/homeless", { spec: { nodeName: "gone" } });
  await client.deleteRange({ prefix: `${root}pods/` });
  const { stderr } = await kvcli("kube restore pod done homeless -n shop --dry-run");
  t.match(stderr, /pod\/done: it had ended.*pod\/homeless: its node no longer exists/s);
});

test("the plan names a Job whose deadline has passed", async (t, client, kvcli) => {
  await store(client, "Namespace/shop");
  for (const [name, activeDeadlineSeconds] of Object.entries({ late: 60, patient: 1e10 }))
    await store(client, `Job/${name}`, {
      spec: { activeDeadlineSeconds },
      status: { startTime: "2020-01-01T00:00:00Z" },
    });
  await client.deleteRange({ prefix: `${root}jobs/` });
  const { stderr } = await kvcli("kube restore job late patient -n shop --dry-run");
  t.match(stderr, /job\/late: .* will fail immediately.*\n.*job\/patient: .* runs again/);
});

test("a Pod that never restarts gets a new uid, and keeps its dependants", async (t, client, kvcli) => {
  const old = crypto.randomUUID();
  await store(client, "Namespace/shop");
  await store(client, "Pod/once", { spec: { restartPolicy: "Never" } }, { uid: old });
  await store(client, "Secret/own", {}, { ownerReferences: [{ uid: old }] });
  for (const path of ["pods/shop/once", "secrets/shop/own"]) await client.delete(root + path);
  t.match(await kvcli("kube restore pod/once -n shop -y"), { status: 0, stdout: /2 put/ });
  const { uid } = ownedOf(await storedAt(client, "pods/shop/once"));
  t.not(uid, old);
  t.strictSame(ownedOf(await storedAt(client, "secrets/shop/own")).ownerUids, [uid]);
  t.match(await kvcli("kube restore pod/once -n shop -y"), { status: 0, stdout: /nothing to restore/ });
});

test("a rescue names a foreground deletion that begins after its plan", async (t, client) => {
  const deletionTimestamp = "2020-01-01T00:00:00Z";
  await store(client, "Namespace/shop");
  await store(client, "StatefulSet/db", { apiVersion: "apps/v1" });
  const { revision } = await store(client, "Namespace/shop", {}, { deletionTimestamp });
  const notes: string[] = [];
  const cluster = { ...JOB, client, onNote: (note: string) => void notes.push(note) };
  const scope = await scopeOf(cluster, { words: ["ns/shop"] });
  const plan = await planObjects(cluster, { scope, from: revision - 1, rollsBack: false });
  t.notOk(plan.isIncomplete);

  const finalizers = ["foregroundDeletion", "example.com/guard"];
  await store(client, "StatefulSet/db", { apiVersion: "apps/v1" }, { finalizers, deletionTimestamp });
  t.match(await applyObjects(cluster, plan), { isIncomplete: true, left: [] });
  t.match(notes.join(), "statefulset/db: the garbage collector still tracks");
});
