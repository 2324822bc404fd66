import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { parse, stringify } from "yaml";
import { type Node, type Nodes, onAll, step, tagOf } from "./cluster.ts";
import { advised, block, quoted } from "./manual.ts";
import { measurePause } from "./pauses.ts";
import { withoutRestarts } from "./shop.ts";

const PKI = "/etc/kubernetes/pki";

/** What doctor says. On a busy host it also warns of slow machines, so its status does not count. */
export function doctor(node: Node): Promise<string> {
  return node.run(`${quoted("kvadm doctor")} || true`);
}

export async function migrateToKvd(nodes: Nodes): Promise<void> {
  step("the cluster migrates to kvd");
  const [first, ...others] = nodes;
  await onAll(nodes, (node) => node.run("dpkg -i /mnt/kvd.deb"));
  // The machines have no ssh.
  await first.run(`scp() { :; }\n${block("kvadm migrate plan")}`);
  const plan = await first.run("tar -cz prod | base64 -w0");
  await onAll(others, (node) => node.run(`echo ${plan} | base64 -d | tar -xz`));
  const migration = async () => {
    const command = quoted("kvadm migrate run prod --wait");
    const migrating = onAll(nodes, (node) => node.run(`${command} |& tee told`));
    await Promise.all([migrating, stopEtcdWhenTold(nodes)]);
  };
  await withoutRestarts(nodes, () => measurePause(nodes, migration));

  assert.match(await doctor(first), /kubeadm-config still specifies etcd.local/);
  const { external } = parse(block("external:")).etcd;
  await configureEtcd(first, {
    external: { ...external, endpoints: external.endpoints.slice(0, nodes.length) },
  });
  assert.doesNotMatch(await doctor(first), /kubeadm-config/);
}

async function stopEtcdWhenTold(nodes: Nodes): Promise<void> {
  for (const node of nodes) {
    await node.run(advised(await node.until("grep 'stop etcd on each now' told"), /here with (.*)/));
    await sleep(2_000);
  }
}

/** Replaces the section `etcd` of kubeadm's configuration. */
async function configureEtcd(node: Node, etcd: object): Promise<void> {
  const map = parse(await node.until("kubectl -n kube-system get cm kubeadm-config -o yaml"));
  map.data.ClusterConfiguration = stringify({ ...parse(map.data.ClusterConfiguration), etcd });
  await node.write("edited.yaml", stringify(map));
  await node.run(`KUBE_EDITOR='cp edited.yaml' ${quoted("kubectl -n kube-system edit cm kubeadm-config")}`);
}

/** Gives a certificate of etcd's authority so many days from now. */
function shorten(node: Node, name: string, days: number): Promise<string> {
  const authority = `-CA ${PKI}/etcd/ca.crt -CAkey ${PKI}/etcd/ca.key`;
  return node.run(`openssl x509 -in ${PKI}/${name}.crt ${authority} -days ${days} -out short.crt
    mv short.crt ${PKI}/${name}.crt`);
}

export async function keepUp([node]: Nodes): Promise<void> {
  step("the API server's certificate is about to expire, and is renewed");
  await shorten(node, "apiserver-etcd-client", 9);
  assert.match(await doctor(node), /apiserver-etcd-client.crt is valid only until/);
  await node.run(block("CA_DIR="));
  await node.run(block("kubeadm certs renew"));
  assert.doesNotMatch(await doctor(node), /is valid only until/);

  step("etcd's manifest comes back by accident, and kvd stops");
  assert.match(
    await node.fails(8, quoted("kvadm migrate abort prod")),
    /kvadm migrate rollback copies all writes/,
  );
  const sums = "find /var/lib/etcd/member -type f | sort | xargs cksum";
  const before = await node.run(sums);
  await node.run("cp /etc/kubernetes/etcd.yaml /etc/kubernetes/manifests/");
  await node.until("grep -r 'both member and proxy' /var/log/pods/kube-system_etcd-*");
  await node.run("systemctl stop kvd");
  assert.match(
    await node.fails(1, "timeout 60 /opt/programs/etcd --data-dir /var/lib/etcd"),
    /both member and proxy/,
  );
  await node.run(advised(await doctor(node), /etcd is configured to start[^$]*?(mv .*)/));
  await node.run("systemctl start kvd");
  assert.equal(await node.run(sums), before);
  await node.untilApiServes();

  step("a site that has migrated with an earlier release gets its fence");
  await node.run("rm /var/lib/etcd/proxy");
  assert.match(await doctor(node), /repeat kvadm migrate run/);
  await node.run("kvadm migrate run prod");
  assert.doesNotMatch(await doctor(node), /this host/);
}

export async function rollBack(nodes: Nodes): Promise<void> {
  step("a year later, the way back is refused until etcd's programs and certificates are there");
  const [first] = nodes;
  assert.match(await first.fails(9, "kvadm migrate rollback prod"), /ctr -n k8s.io images mount/);
  const [mount = "", path, rehearsal] = block("images mount").split("\n");
  await onAll(nodes, (node) => node.run(mount));
  for (const name of ["etcd/server", "etcd/peer"]) await shorten(first, name, 0);
  const refusal = await first.fails(8, `sleep 1; ${path}; kvadm migrate rollback prod`);
  const renewals = refusal.match(/kubeadm certs renew \S+ --config local.yaml/g) ?? [];
  assert.equal(renewals.length, nodes.length > 1 ? 2 : 1, refusal);
  await first.run([advised(block("kubeadm certs renew"), /^(printf .*)/m), ...renewals].join("\n"));
  await onAll(nodes, (node) => node.run(`${path}\n${rehearsal}`));

  step("the cluster migrates back to etcd");
  await first.run("kubectl create configmap written-on-kvd");
  const goBack = async (node: Node) =>
    assert.match(
      await node.run(`${path}\n${block("mv /etc/kubernetes/kube-apiserver.yaml")}`),
      /has kvd's data/,
    );
  await withoutRestarts(nodes, () => measurePause(nodes, () => onAll(nodes, goBack)));
  await configureEtcd(first, { local: { dataDir: "/var/lib/etcd", imageTag: tagOf("etcd") } });
  await first.run("kubectl get configmap written-on-kvd");
  await onAll(nodes, (node) => node.fails(1, "pgrep -u kvd"));
}

export async function reset([node]: Nodes): Promise<void> {
  step("kubeadm resets the machine, and makes a new cluster on it");
  await node.run(`${quoted("kubeadm reset")} --force`);
  assert.match(await doctor(node), /possibly after kubeadm reset/);
  await node.machine.type(block("apt purge"));
  await node.run("kubeadm init --config kubeadm.yaml");
}
