import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../../src/core/base/assert.ts";
import { type Node, type Nodes, step } from "./cluster.ts";
import { block } from "./manual.ts";
import { doctor } from "./migrations.ts";
import { measurePause } from "./pauses.ts";
import { withoutRestarts } from "./shop.ts";

const LEADER = "kvadm leader -o value";
/** How long a fault lasts after the lead has moved. The lease of Kubernetes' controllers runs out within this time. */
const FAULT_MS = 30_000;

/** Makes the last machine the leader. The kubelets talk to the first one, because the cluster has no load balancer. */
async function lastAsLeader(nodes: Nodes): Promise<Node> {
  const last = present(nodes.at(-1), "there is a machine");
  await last.until(`[ $(${LEADER}) = ${last.name} ] || kvadm failover --to ${last.name}`);
  return last;
}

async function outlast([first]: Nodes, { name }: Node): Promise<void> {
  await first.until(`${LEADER} | grep -vx ${name}`);
  await sleep(FAULT_MS);
}

export async function killLeader(nodes: Nodes): Promise<void> {
  step("the leader's machine is killed, and boots again");
  const leader = await lastAsLeader(nodes);
  const survivors = nodes.filter((node) => node !== leader);
  await withoutRestarts(survivors, async () => {
    await measurePause(survivors, () => leader.machine.kill().then(() => outlast(nodes, leader)));
    await leader.machine.boot();
    await leader.until(`kvadm is-ready ${leader.name}; pgrep --full '^httpd'`);
    await leader.untilApiServes();
  });
}

export async function fillLeadersDisk(nodes: Nodes): Promise<void> {
  step("another program nearly fills the leader's disk");
  const leader = await lastAsLeader(nodes);
  assert.match(await doctor(leader), /uses only the member on this machine/);
  await leader.run(block("--etcd-servers"));
  assert.doesNotMatch(await doctor(leader), /uses only the member/);
  await leader.until(`pgrep --full '^kube-apiserver.*${nodes[0].address}:2379'`);
  await leader.untilApiServes();
  const fill = async () => {
    await leader.run(
      "fallocate -l $(($(df -m --output=avail /var/lib/kvd | tail -1) - 8))M /var/lib/kvd/filler",
    );
    await outlast(nodes, leader);
    await nodes[0].run("kubectl create configmap written-while-full");
    await leader.run("rm /var/lib/kvd/filler");
  };
  await withoutRestarts(nodes, () => measurePause(nodes, fill));
}

export async function loseCluster(nodes: Nodes): Promise<void> {
  step("the node's data are lost, and come back from its backup");
  const [node] = nodes;
  await node.run("kubectl create configmap written-before-loss");
  await node.until(`rm -f trial.snap; kvadm backup restore /var/backups/kvd --out trial.snap
    kvcli kube get cm/written-before-loss -n default --from trial.snap | grep uid`);
  await withoutRestarts(nodes, async () => {
    await node.run("systemctl stop kvd-backup.timer kvd-backup kvd; ln -s /var/backups/kvd /srv/kvd");
    await node.run(block("--replaces prod").replace(" n2=10.0.0.2 n3=10.0.0.3", ""));
    await node.run(block("restored/n1.node"));
    assert.match(await node.until("kubectl delete configmap written-before-loss"), /deleted/);
  });
}
