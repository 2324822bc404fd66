import assert from "node:assert/strict";
import { type Node, type Nodes, step } from "./cluster.ts";
import { advised, block, quoted } from "./manual.ts";
import { ORDERS, untilShopAnswers, WRITE_ORDERS } from "./shop.ts";

const ANSWER_MS_MAX = 60_000;
const DELETE = "kubectl delete namespace shop --wait=false";
const RESTORE = "kvcli kube restore";
const untilGone = (what: string): string => `kubectl -n shop wait --for=delete --timeout=5m ${what}`;
const UNTIL_PODS_STOP =
  "kubectl -n shop wait '--for=jsonpath={.metadata.deletionTimestamp}' --timeout=5m pod/bare";
const UIDS = "kubectl -n shop get deploy,rs,sts,ds,job,svc,secret,pvc -o 'jsonpath={.items[*].metadata.uid}'";

/** Each stage of a deletion, as the command that waits for it. */
const STAGES = {
  "a second after the delete": "sleep 1",
  "when the Pods are told to stop": UNTIL_PODS_STOP,
  "in the middle of their grace period": `${UNTIL_PODS_STOP}; sleep 12`,
  "while the other objects are being deleted": untilGone("secret/till"),
  "long after the deletion has ended": `${untilGone("namespace/shop")}; sleep 30`,
};

export async function undoAtEachStage([node]: Nodes): Promise<void> {
  for (const [stage, waiting] of Object.entries(STAGES)) {
    step(`a deleted namespace is restored ${stage}`);
    const uids = await node.run(UIDS);
    await node.run(`${DELETE}\n${waiting}`);
    const startMs = performance.now();
    const output = await node.run(`${RESTORE} ${quoted("namespace/shop")} --yes`);
    await untilShopAnswers(node, ANSWER_MS_MAX);
    const tookMs = performance.now() - startMs;
    console.log(`${advised(output, /^(restored: .*)/m)}; all answer after ${Math.round(tookMs / 1000)} s`);
    assert.ok(tookMs < ANSWER_MS_MAX, output);
    assert.equal(await node.run(UIDS), uids);
    // Kubernetes doubles a Job's back-off with each Pod that it loses, which would carry over to the next stage.
    await node.run(`kubectl -n shop delete job/batch; kubectl -n shop delete pod -l app=batch --now
      kubectl apply -f shop.json -l app=batch`);
    await untilShopAnswers(node);
  }

  step("the operator confirms the plan only after the deletion has ended");
  await node.run(`${DELETE}
    { ${untilGone("namespace/shop")} >&2; echo y; } | script --quiet --return --command '${RESTORE} namespace/shop' /dev/null`);
  await untilShopAnswers(node, ANSWER_MS_MAX);
}

const setPolicy = (policy: string): string =>
  `kubectl patch pv orders -p '{"spec":{"persistentVolumeReclaimPolicy":"${policy}"}}'`;

/** Deletes the claim, and the StatefulSet that would make a new one. */
const DELETE_DB = "kubectl -n shop delete sts/db pod/db-0 pvc/content-db-0 --now --ignore-not-found";

export async function restoreVolumes([node]: Nodes): Promise<void> {
  step("Kubernetes erases a volume, and the operator copies its files back");
  await node.run(
    `${setPolicy("Delete")}; ${DELETE}; ${untilGone("namespace/shop")}; ${untilGone("pv/orders")}`,
  );
  await node.run(`test ! -e ${ORDERS.directory}; ${WRITE_ORDERS}`);
  assert.match(await node.fails(1, `${RESTORE} pv/orders --yes --force`), /would erase its files/);
  const output = await node.run(block("pv/orders").replaceAll(/$/gm, " --yes"));
  assert.match(output, /as Lost, and its Pods will not start/);
  await untilShopAnswers(node);

  step("an undo that would erase it again is refused");
  const undo = `${advised(output, /to undo this: (.*)/)} --dry-run`;
  await node.run(advised(await node.fails(2, undo), /first run (.*)/));
  await node.run(undo);

  step("a claim comes back from its manifest");
  await node.run(DELETE_DB);
  const warnings = await node.run(`${RESTORE} pvc/content-db-0 -n shop --manifests | kubectl apply -f -`);
  assert.match(warnings, /remove spec.claimRef.uid from its volume/);
  await node.run(
    `kubectl patch pv orders -p '{"spec":{"claimRef":{"uid":null}}}'; ${RESTORE} sts/db -n shop --yes`,
  );
  await untilShopAnswers(node);

  step("a lost claim is replaced, and gets the volume from its manifest");
  await node.run(`${setPolicy("Delete")}; ${DELETE_DB}; ${untilGone("pv/orders")}; ${WRITE_ORDERS}`);
  assert.match(
    await node.run(`${RESTORE} pvc/content-db-0 sts/db -n shop --yes`),
    /delete the claim and its Pods/,
  );
  await node.until("kubectl -n shop get pod/db-0 && kubectl -n shop get pvc | grep Lost");
  await node.run("kubectl -n shop delete pvc/content-db-0 pod/db-0");
  await node.until("kubectl -n shop get pvc | grep Pending");
  assert.match(await node.fails(1, `${RESTORE} pv/orders --yes`), /apply the output of --manifests/);
  await node.run(`${RESTORE} pv/orders --manifests | kubectl apply -f -`);
  await untilShopAnswers(node);
  await node.run(setPolicy("Retain"));
}

/** The other rows and blocks of docs/guides/kubernetes-undo.md. */
export async function restoreObjects([node]: Nodes): Promise<void> {
  await node.run(`${block("--format etcd etcd.db")}; cp etcd.db friday.db`);
  for (const [deleted, restored] of [
    ["deployment/web cm/settings", quoted("deployment/web cm/settings -n shop")],
    ["deployment,service -l app=web", quoted("-l app=web -n shop")],
    ["job/batch pod/one-shot ds/agent sts/db", "job/batch pod/one-shot ds/agent sts/db -n shop"],
    ["deployment/web job/batch --cascade=foreground", "deployment/web job/batch -n shop"],
  ]) {
    step(`kubectl delete ${deleted} is undone at once`);
    await node.run(`kubectl -n shop delete ${deleted} --wait=false; ${RESTORE} ${restored} --yes`);
    await untilShopAnswers(node, ANSWER_MS_MAX);
  }
  await rollBack(node);

  step("the changes are listed, and snapshots are read");
  const changes = await node.run(advised(block("kube changes"), /^\$ (.*)/));
  assert.match(changes, /scaled web from 2 to 0/);
  assert.doesNotMatch(changes, /1970|placeholder/);
  await node.run("kvadm snapshot save --format etcd monday.db");
  assert.match(await node.run(block("friday.db")), /kind: Deployment/);
}

async function rollBack(node: Node): Promise<void> {
  step("a Deployment is rolled back, and that is undone");
  const time = await node.run("date -u +%FT%T.%3NZ");
  const command = `${RESTORE} ${quoted("deployment/web -n shop --at 14:00").replace("14:00", time)} --yes`;
  const output = await node.run(`kubectl -n shop scale deployment/web --replicas=0; sleep 5; ${command}`);
  await untilShopAnswers(node);
  await node.run(`${advised(output, /to undo this: (.*)/)} --yes`);
  await node.until("kubectl -n shop get deployment/web | grep 0/0");
  await node.run(command);
  await untilShopAnswers(node);
}
