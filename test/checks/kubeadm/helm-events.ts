// The Helm guide's commands, and the events that a cluster has to survive by itself.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { VERSION } from "../../../src/core/base/version.ts";
import { type Node, type Nodes, step } from "./cluster.ts";
import { DISKS, IMAGE, prepareForChart } from "./helm-site.ts";
import { duringWrites, startWriter, untilWritten } from "./helm-writer.ts";
import { block, quoted } from "./manual.ts";

const UPGRADE = "helm upgrade kvd conf/helm --reset-then-reuse-values";
export const SERVERS = "pods -l app.kubernetes.io/component=server";
export const BACKUP_STATUS = quoted("kubectl exec kvd-0 -- kvadm backup status");
export const REINSTALL = "helm install kvd conf/helm -f values.yaml";
export const SAVE_VALUES = "helm get values kvd -o yaml > values.yaml";
/** Inspects the certificate that kvd-1 presents. */
const CERTIFICATE = `address=$(kubectl get pod kvd-1 -o jsonpath={.status.podIP}):2379
  { openssl s_client -connect $address < /dev/null 2> /dev/null || true; } | openssl x509 -noout`;
/** Longer than `minReadySeconds` and the kubelet's first restarts, so a rollout that could go on would have. */
const STUCK_MS = 40_000;
/** While no quorum runs, any number of writes may fail. */
const OUTAGE = Number.POSITIVE_INFINITY;

/** Resolves once the rollout is complete, and exactly these pods are healthy voters. */
export async function untilHealthy(node: Node, count = 3): Promise<void> {
  await node.until(`kubectl get pods; kubectl rollout status statefulset/kvd --timeout 10s
    [ $(kubectl get ${SERVERS} -o name | wc -l) = ${count} ]
    roles=$(kubectl exec kvd-0 -- kvadm member ls -o json | grep -oP '"role":"\\K\\w+' | xargs); echo $roles
    [ "$roles" = "${Array(count).fill("voter").join(" ")}" ]
    kubectl exec kvd-0 -- kvadm health`);
}

export function untilJoinSays(node: Node, pod: string, pattern: string): Promise<string> {
  return node.until(`kubectl logs ${pod} -c join | grep -E '${pattern}'`);
}

function fieldsOf(node: Node, field: string): Promise<string> {
  return node.run(`kubectl get ${SERVERS} -o jsonpath='{.items[*].${field}}'`);
}

export async function installChart([node]: Nodes): Promise<void> {
  await prepareForChart(node);
  step("the guide's three commands start a cluster");
  await node.run(`ctr --namespace k8s.io images tag ${IMAGE}:latest ${IMAGE}:${VERSION} ${IMAGE}:next`);
  const [install = "", bootstrap = "", save = "", ...more] = block("--set image.repository").split("\n");
  assert.deepEqual(more, []);
  await node.run(install.replace("REPOSITORY", IMAGE));
  await untilJoinSays(node, "kvd-0", "no admin key");
  await node.run(`${bootstrap}\n${save}`);
  await node.fails(8, "kubectl exec kvd-1 -c join -- kvadm cluster bootstrap");
  await untilHealthy(node);
  await node.run(block("kvadm key create --id app --role read-write > app.key"));
  await startWriter(node);
  await node.run(`curl -sSf --cacert ca.crt -H "Authorization: Bearer $(cat app.key)" \\
    --resolve kvd:7480:$(kubectl get service kvd -o jsonpath={.spec.clusterIP}) 'https://kvd:7480/kv/get?key=writes/1'`);
  await node.run(`${block("kvadm cert issue app --ca /dev/shm/ca")}
    curl -sSf --cacert ca.crt --cert app.pem \\
    --resolve kvd:7480:$(kubectl get service kvd -o jsonpath={.spec.clusterIP}) 'https://kvd:7480/kv/get?key=writes/1'`);
  await enableBackup(node);
  await expectNoAdminSecrets(node);
}

async function enableBackup(node: Node): Promise<void> {
  step("the backup is enabled");
  const identity = await generateIdentity();
  await node.write("backup-identity.txt", identity);
  await duringWrites(node, async () => {
    await node.run(block("backup.enabled=true").replace("age1...", await identityToRecipient(identity)));
    await untilHealthy(node);
    await node.until(`${BACKUP_STATUS} | grep 'remote:.* ok'`);
  });
}

/** Searches every file system that the servers and the backup job can read or write. */
async function expectNoAdminSecrets(node: Node): Promise<void> {
  await node.run(`kubectl get secret kvd-admin -o jsonpath='{.data.admin\\.key}' | base64 -d | cut -d. -f2 > secrets
    kubectl get secret kvd-admin -o jsonpath='{.data.ca\\.key}' | base64 -d | sed -n 3p >> secrets
    [ $(grep -c '.\\{20\\}' secrets) = 2 ]`);
  for (const pod of ["kvd-0", "kvd-1", "deployment/kvd-backup"]) {
    const search = `grep -rlsFf - /dev/shm /etc /run /tmp /var/lib/kvd /proc/self/environ; echo searched`;
    assert.equal(await node.run(`kubectl exec -i ${pod} -- sh -c '${search}' < secrets`), "searched");
  }
}

export async function restartPods([node]: Nodes): Promise<void> {
  step("the leader's pod is deleted");
  await duringWrites(node, async () => {
    await node.run("kubectl delete pod $(kubectl exec kvd-0 -- kvadm leader -o value)");
    await untilHealthy(node);
  });
  step("a rolling upgrade");
  await duringWrites(node, async () => {
    await node.run(block("image.tag=VERSION").replace("VERSION", "next"));
    await untilHealthy(node);
    assert.equal(await fieldsOf(node, "spec.containers[0].image"), Array(3).fill(`${IMAGE}:next`).join(" "));
  });
}

export async function renewCertificates([node]: Nodes): Promise<void> {
  step("the CronJob renews a certificate that expires soon");
  const expiry = `${CERTIFICATE} -checkend ${90 * 86_400}`;
  await duringWrites(node, async () => {
    await node.run(`kubectl create job short --from cronjob/kvd-cert-renew --dry-run=client -o json |
      sed 's/--if-expiring=90d/--valid=30d/' | kubectl create -f -
      kubectl wait --for condition=Complete --timeout 2m job/short`);
    await node.until(`{ ${expiry} || true; } | grep "will expire"`);
    const short = (await node.run(`${CERTIFICATE} -serial | grep ^serial=`)).trim();
    await node.run(`${quoted("kubectl create job renew --from cronjob/kvd-cert-renew")}
      kubectl wait --for condition=Complete --timeout 2m job/renew`);
    await node.until(`${CERTIFICATE} -serial | grep ^serial= | grep -vx ${short}`);
    // The renewal keeps the short lifetime, about which later steps would get a warning.
    await node.run(`kubectl create job long --from cronjob/kvd-cert-renew --dry-run=client -o json |
      sed 's/--if-expiring=90d/--valid=730d/' | kubectl create -f -
      kubectl wait --for condition=Complete --timeout 2m job/long`);
    await node.until(expiry);
  });
  step("the admin Secret returns from its copy, and the CronJob adds a name");
  await node.run(`kubectl delete secret kvd-admin; ${quoted("kubectl create -f kvd-admin.yaml")}
    ${UPGRADE} --set 'tls.extraHosts={kvd.example}'`);
  await untilHealthy(node);
  await node.run("kubectl create job hosts --from cronjob/kvd-cert-renew");
  await node.until(`${CERTIFICATE} -ext subjectAltName | grep kvd.example`);
}

export async function breakTlsSecret([node]: Nodes): Promise<void> {
  step("an upgrade with a broken TLS Secret stops at the first pod");
  await node.run(`kubectl get secret kvd-admin -o jsonpath='{.data.ca\\.key}' | base64 -d > ca.key
    issue() {
      openssl req -x509 -CA ca.crt -CAkey ca.key -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc \\
        -days 365 -subj /CN=own -addext basicConstraints=CA:FALSE \\
        -addext 'subjectAltName=DNS:kvd.store.svc,DNS:*.kvd-peers.store.svc.cluster.local' "$@"
    }
    issue -keyout tls.key -out tls.crt; issue -keyout other.key -out other.crt
    kubectl create secret generic own --from-file tls.crt --from-file tls.key --from-file ca.crt
    kubectl create secret generic broken --from-file tls.crt --from-file tls.key=other.key --from-file ca.crt`);
  await duringWrites(node, async () => {
    const [first, second, third] = (await fieldsOf(node, "metadata.uid")).split(" ");
    await node.run(`${UPGRADE} --set tls.existingSecret=broken`);
    await node.until("kubectl logs kvd-2 | grep 'not a certificate and its key'");
    await sleep(STUCK_MS);
    const after = (await fieldsOf(node, "metadata.uid")).split(" ");
    assert.deepEqual([after[0], after[1], after[2] === third], [first, second, false]);
    await node.run(quoted("helm rollback kvd"));
    await untilHealthy(node);
  });
  step("an upgrade with a valid one completes, and a lost member rejoins with it");
  await duringWrites(node, async () => {
    await node.run(`${UPGRADE} --set tls.existingSecret=own`);
    await untilHealthy(node);
  });
  await duringWrites(node, () => loseVolumes(node, [1]).then(() => untilHealthy(node)), 1);
  await duringWrites(node, async () => {
    await node.run(`${CERTIFICATE} -subject | grep 'CN *= *own'`);
    await node.run(`${UPGRADE} --set tls.existingSecret=`);
    await untilHealthy(node);
  });
}

export async function changeAddresses([node]: Nodes): Promise<void> {
  const events = {
    "all pods get new addresses at once": `kubectl delete ${SERVERS}`,
    "the chart is uninstalled, and installed again": `${SAVE_VALUES}; helm uninstall kvd --wait
      kubectl wait --for delete --timeout 2m ${SERVERS}; ${REINSTALL}`,
  };
  for (const [title, script] of Object.entries(events)) {
    step(title);
    const before = (await fieldsOf(node, "status.podIP")).split(" ");
    await duringWrites(node, () => node.run(script).then(() => untilHealthy(node)), OUTAGE);
    const kept = (await fieldsOf(node, "status.podIP")).split(" ").filter((ip) => before.includes(ip));
    assert.deepEqual(kept, []);
  }
}

/** The servers are killed without warning, and their files are gone before they can restart. */
export async function loseVolumes(node: Node, ordinals: readonly number[]): Promise<void> {
  const claims = ordinals.map((ordinal) => `pvc/data-kvd-${ordinal}`).join(" ");
  const pods = ordinals.map((ordinal) => `pod/kvd-${ordinal}`).join(" ");
  await node.run(`volumes=$(kubectl get ${claims} --no-headers -o custom-columns=:spec.volumeName)
    containers=$(kubectl get ${pods} --no-headers -o 'custom-columns=:status.containerStatuses[0].containerID')
    for id in $containers; do ctr --namespace k8s.io tasks kill --all --signal KILL \${id#*//}; done
    for volume in $volumes; do rm -r ${DISKS}/$volume/main*; done
    ${block("kubectl delete pvc/data-kvd-1").replace("pvc/data-kvd-1 pod/kvd-1", `${claims} ${pods}`)}`);
}

export async function loseOneVolume([node]: Nodes): Promise<void> {
  for (const ordinal of [1, 0]) {
    const pod = `kvd-${ordinal}`;
    step(`the volume of ${pod} is lost`);
    await loseVolumes(node, [ordinal]);
    // A write that was in flight at the killed server may fail, so the count begins after it.
    await untilWritten(node);
    await duringWrites(node, async () => {
      await untilJoinSays(node, pod, "is down, and will be replaced");
      const refusal = await node.fails(8, `kubectl exec ${pod} -c join -- kvadm cluster bootstrap`);
      assert.match(refusal, /is running at/);
      await untilHealthy(node);
    });
    await untilJoinSays(node, pod, `${pod} was replaced`);
  }
}

export async function scale([node]: Nodes): Promise<void> {
  const grow = () => node.run(block("replicaCount=5")).then(() => untilHealthy(node, 5));
  const scaleDown = block("kvadm member remove kvd-4");
  const before = await fieldsOf(node, "metadata.uid");
  step("three members grow to five");
  await duringWrites(node, grow);
  const podsFirst = `${UPGRADE} --set replicaCount=3
    kubectl wait --for delete --timeout 2m pod/kvd-3 pod/kvd-4\n${scaleDown}`;
  const orders = [
    ["by the guide", scaleDown, 2],
    ["but the members are removed only after their pods", podsFirst, 0],
  ] as const;
  for (const [how, script, failuresMax] of orders) {
    step(`five shrink to three, ${how}; then they grow again with the old volumes`);
    await duringWrites(node, () => node.run(script).then(() => untilHealthy(node)), failuresMax);
    await duringWrites(node, grow);
    for (const pod of ["kvd-3", "kvd-4"]) await untilJoinSays(node, pod, "was retired, and is now");
  }
  step("two of five volumes are lost at once");
  await duringWrites(node, () => loseVolumes(node, [3, 4]).then(() => untilHealthy(node, 5)), 2);
  await node.run(scaleDown);
  await untilHealthy(node);
  assert.equal(await fieldsOf(node, "metadata.uid"), before, "scaling has restarted a pod");
}
