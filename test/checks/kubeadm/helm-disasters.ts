// The losses after which the chart must wait for an operator, and the guide's recoveries.

import assert from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, type Nodes, step } from "./cluster.ts";
import {
  BACKUP_STATUS,
  loseVolumes,
  REINSTALL,
  SAVE_VALUES,
  untilHealthy,
  untilJoinSays,
} from "./helm-events.ts";
import { CREATE_NAMESPACE, DISKS } from "./helm-site.ts";
import { acknowledged, expectKeys, giveCredentials, untilWritten, writesOf } from "./helm-writer.ts";
import { advised, block, quoted } from "./manual.ts";

/** Longer than `member join` waits before it replaces a member. */
const WAITING_MS = 45_000;

async function expectWaiting(node: Node, pods: readonly string[], reason: string): Promise<void> {
  for (const pod of pods) await untilJoinSays(node, pod, reason);
  await sleep(WAITING_MS);
  for (const pod of pods) assert.equal(await node.run(`kubectl exec ${pod} -c join -- ls -A main`), "");
}

async function untilRecovered(node: Node): Promise<void> {
  await untilHealthy(node);
  await untilWritten(node);
  await node.run(block("kubectl rollout restart deployment/kvd-backup"));
  await untilUploaded(node);
}

/** Returns the writes that were acknowledged before the call, once the remote has them. */
async function untilUploaded(node: Node): Promise<readonly string[]> {
  const keys = acknowledged(await writesOf(node));
  const reaches = `${BACKUP_STATUS} | awk '/^remote:/ { print $(NF - 2) }'`;
  await node.until(`kubectl rollout status deployment/kvd-backup --timeout 10s; ${BACKUP_STATUS}
    [[ $(${reaches}) > ${new Date().toISOString()} ]]`);
  return keys;
}

export async function loseMajority([node]: Nodes): Promise<void> {
  step("two volumes are lost, and the guide's recovery keeps what the survivor has");
  // A leader has every acknowledged write, so the check knows exactly what must be recovered.
  await node.until(
    "kubectl exec kvd-2 -- sh -c '[ $(kvadm leader -o value) = kvd-2 ] || kvadm failover --to kvd-2'",
  );
  await loseVolumes(node, [0, 1]);
  await expectWaiting(node, ["kvd-0", "kvd-1"], "if a majority is permanently lost, see kvadm recover");
  const retired = await salvage(node);
  await untilRecovered(node);
  await expectKeys(node, acknowledged(await writesOf(node)));
  await node.run(`kubectl exec kvd-2 -- test -s ${retired}/log/data.mdb`);
}

/** Follows the guide for the survivor kvd-2, and returns the new name of its directory. */
async function salvage(node: Node): Promise<string> {
  await node.run(block("touch /var/lib/kvd/main/retired"));
  const retired = advised(await untilJoinSays(node, "kvd-2", "was retired"), /is now \S+\/(main\S+);/);
  await node.run(block("main.retired-TIME --out").replace("main.retired-TIME", retired));
  return retired;
}

export async function returnOldVolumes([node]: Nodes): Promise<void> {
  step("the survivor keeps crashing, and an old volume returns after its recovery");
  const [first, second, third] = (
    await node.run(`kubectl get pvc/data-kvd-{0,1,2} --no-headers -o custom-columns=:spec.volumeName`)
  )
    .split("\n")
    .map((volume) => join(DISKS, volume));
  await node.run(`mv ${first}{,.away}; mv ${second}{,.away}; kubectl delete pod kvd-0 kvd-1
    rm -r ${third}/main/log/*; kubectl delete pod kvd-2; mkdir ${first}`);
  await node.until("kubectl get pod kvd-2 | grep -E 'CrashLoopBackOff|Error'");
  await untilJoinSays(node, "kvd-0", "no member responds");
  await salvage(node);
  await untilWritten(node);
  await node.run(`mv ${second}.away ${second}`);
  await untilJoinSays(node, "kvd-1", "but the cluster at the endpoints is");
  await node.run(block("kubectl delete pvc/data-kvd-1"));
  await untilRecovered(node);
}

export async function loseEverything([node]: Nodes): Promise<void> {
  const restore = block("--identity - --out /tmp/kvd.snap");
  step("all volumes are lost, and the guide restores the off-site backup");
  let uploaded = await untilUploaded(node);
  await loseVolumes(node, [0, 1, 2]);
  await expectWaiting(node, ["kvd-0", "kvd-1", "kvd-2"], "or else restore a backup");
  const mayBeLost = new Set(acknowledged(await writesOf(node)).slice(uploaded.length));
  assert.match(await node.fails(8, "kubectl exec kvd-0 -c join -- kvadm cluster bootstrap"), /--snapshot/);
  await node.run(restore);
  await untilRecovered(node);
  await expectKeys(node, uploaded);

  step("the namespace is deleted, and the admin Secret is lost with it");
  uploaded = (await untilUploaded(node)).filter((key) => !mayBeLost.has(key));
  await node.run(`${SAVE_VALUES}; kubectl delete namespace store; ${CREATE_NAMESPACE}
    kubectl create secret generic kvd-rclone --from-file rclone.conf; ${REINSTALL}`);
  await expectWaiting(node, ["kvd-0", "kvd-1", "kvd-2"], "no admin key");
  await node.run(`${restore} ${quoted("| kubectl create -f -")}
    ${block("> ca.crt").split("\n").at(-1)}`);
  await giveCredentials(node);
  await untilRecovered(node);
  await expectKeys(node, uploaded);
}
