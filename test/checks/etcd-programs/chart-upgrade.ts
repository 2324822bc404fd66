// Upgrades from the previous release's chart and image, under a real StatefulSet controller, with the pods run as processes.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Issuer } from "../../framework/certificates/issuer.ts";
import { builtCheckout } from "../../framework/processes/checkout.ts";
import { REPOSITORY } from "../../framework/repository.ts";
import { CHART, ChartCluster } from "./chart-cluster.ts";
import { PEERS, ProcessKubelet, WITH_DNS } from "./process-kubelet.ts";
import { eventually, type Site } from "./site.ts";

const UPGRADE = `helm upgrade kvd ${CHART}`;
const ROLLOUT = "kubectl rollout status statefulset/kvd --timeout 5m";
const KVADM = "kubectl exec kvd-0 -- kvadm --timeout 60s";
const AS_APP = '--user "$(tr . : < app.key)"';
/** Longer than `minReadySeconds`, so a rollout that could go on would have. */
const STUCK_MS = 15_000;

const etcdctl = (pod = "kvd-0") =>
  `${WITH_DNS} etcdctl --endpoints https://${pod}.${PEERS}:2379 --cacert ca.crt --dial-timeout 10s --command-timeout 15s`;

/** With kvd's own CA. Afterwards it follows the advice for client certificates, a removed member and a restore. */
export async function checkChartUpgrade(site: Site): Promise<void> {
  const cluster = await ChartCluster.start(site);
  await withPreviousRelease(cluster, "", async (kubelet) => {
    await cluster.run("cp kvd-admin/ca.crt .");
    await duringWrites(cluster, kubelet, () => cluster.run(`${UPGRADE} --reuse-values; ${ROLLOUT}`));
    assert.doesNotMatch(await cluster.run("kubectl get pods -o yaml"), /DoNotSchedule/);
    const guide = readFileSync(join(REPOSITORY, "docs/guides/helm.md"), "utf8");
    const issue = guide.split("```").find((block) => block.includes("kvadm cert issue")) ?? "";
    await cluster.run(
      `${issue.replaceAll("/dev/shm", site.directory)} ${etcdctl()} --cert app.pem --key app.pem put a b`,
    );
    site.say("the guide's client certificate works");
    await cluster.run(`${KVADM} member remove kvd-2`);
    await untilSucceeds(cluster, "test -e data-kvd-2/main/retired");
    await assert.rejects(cluster.run("kubectl exec kvd-2 -- kvd start"), /delete the pod/);
    await cluster.run("kubectl delete pod kvd-2");
    await untilThreeVote(cluster);
    site.say("a removed member rejoins when its pod is deleted");
    await repairSecret(cluster);
  });
}

async function repairSecret(cluster: ChartCluster): Promise<void> {
  await cluster.run(`${KVADM} key rotate admin --out FILE; ${KVADM} snapshot save kvd.snap
    kubectl scale statefulset/kvd --replicas 0; kubectl wait --for delete pods --all --timeout 2m
    rm -r data-kvd-?; kubectl scale statefulset/kvd --replicas 3`);
  const output = await cluster.run(
    "kubectl exec kvd-0 -c join -- kvadm cluster bootstrap --snapshot kvd.snap --admin-key withhold 2>&1",
  );
  await untilSucceeds(cluster, "grep 'your key' kvd-1.log");
  await cluster.run(/kubectl patch secret.*/.exec(output)?.[0] ?? assert.fail(output));
  await untilThreeVote(cluster);
  cluster.site.say("after a restore with an outdated Secret, the printed command lets the other pods join");
}

/** With a certificate from a shared issuer, which has only the names that the guide requires. */
export async function checkChartTls(site: Site): Promise<void> {
  const cluster = await ChartCluster.start(site);
  await createCertificates(cluster);
  const putAsAdmin = () => cluster.run(`${etcdctl()} --cert admin.pem --key admin.pem put a b`);
  await withPreviousRelease(cluster, "tls.existingSecret=own", async (kubelet) => {
    const upgrade = `${UPGRADE} --reset-then-reuse-values`;
    await duringWrites(cluster, kubelet, () => cluster.run(`${upgrade}; ${ROLLOUT}`));
    await assert.rejects(putAsAdmin(), /etcdserver: /);
    site.say("the issuer's certificate for admin has no access");
    await duringWrites(cluster, kubelet, async () => {
      await cluster.run(`${upgrade} --set tls.existingSecret=wrong`);
      await untilSucceeds(cluster, "grep 'which tls.required_hosts lists' kvd-2.log");
      await sleep(STUCK_MS);
      assert.deepEqual([...kubelet.ready].sort(), ["kvd-0", "kvd-1"]);
      site.say("a certificate for the wrong names stops at the first pod");
      await cluster.run(
        `${upgrade} --set tls.existingSecret=own,tls.trustClientCertificates=true,image.tag=old; ${ROLLOUT}`,
      );
    });
    await putAsAdmin();
    site.say("the previous image runs under this chart, and the opt-in admits the issuer's certificates");
  });
}

async function createCertificates(cluster: ChartCluster): Promise<void> {
  const issuer = new Issuer(cluster.site.directory);
  await issuer.begin();
  await issuer.issue("admin", "admin");
  for (const [name, namespace] of Object.entries({ own: "default", wrong: "staging" })) {
    await issuer.issue(name, "kvd", `DNS:kvd.${namespace}.svc,DNS:*.${PEERS}`);
    await cluster.run(`kubectl create secret generic ${name} --from-file={ca.crt,tls.{crt,key}=${name}.pem}`);
  }
}

async function withPreviousRelease(
  cluster: ChartCluster,
  values: string,
  check: (kubelet: ProcessKubelet) => Promise<void>,
): Promise<void> {
  const previous = await builtCheckout(process.env["CHART_FROM"] ?? "previous");
  const kubelet = new ProcessKubelet(cluster, previous);
  for (const name of ["n1", "n2", "n3"]) await cluster.addNode(name);
  await cluster.run(`helm install kvd ${previous}/conf/helm --set=backup.enabled=false --set=${values}`);
  await alongside(
    (signal) => kubelet.run(signal),
    async () => {
      await untilSucceeds(cluster, "test -e kvd-0-join.sh");
      await cluster.run("kubectl exec kvd-0 -c join -- kvadm cluster bootstrap | kubectl create -f -");
      await eventually("three pods are ready", async () => kubelet.ready.size === 3);
      await untilThreeVote(cluster);
      await cluster.run(`${KVADM} key create --id app --role read-write > app.key`);
      cluster.site.say("the previous release is installed");
      await check(kubelet);
    },
  );
}

/** Rejects if a write to a ready pod fails or is lost. */
async function duringWrites(
  cluster: ChartCluster,
  { ready }: ProcessKubelet,
  event: () => Promise<unknown>,
): Promise<void> {
  const prefix = `${Date.now()}/`;
  let count = 0;
  await alongside(async (signal) => {
    for (; !signal.aborted; count++)
      await cluster.run(
        `${etcdctl([...ready][count % ready.size])} ${AS_APP} put ${prefix}${count} x; sleep 0.3`,
      );
  }, event);
  const values = await cluster.run(`${etcdctl()} ${AS_APP} get --prefix ${prefix} --print-value-only`);
  assert.equal(values, "x\n".repeat(count));
  await cluster.run(`${KVADM} health`);
  cluster.site.say(`the rollout is complete: ${count} writes, none failed or lost`);
}

async function alongside(
  loop: (signal: AbortSignal) => Promise<void>,
  task: () => Promise<unknown>,
): Promise<void> {
  const done = new AbortController();
  await Promise.all([loop(done.signal), task().finally(() => done.abort())]);
}

function untilThreeVote(cluster: ChartCluster): Promise<unknown> {
  return untilSucceeds(cluster, `sleep 2; [ $(${KVADM} member ls | grep -c voter) = 3 ]`);
}

function untilSucceeds(cluster: ChartCluster, script: string): Promise<unknown> {
  return eventually(script, () =>
    cluster.run(script).then(
      () => true,
      () => false,
    ),
  );
}
