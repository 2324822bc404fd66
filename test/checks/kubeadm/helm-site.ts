// What the chart expects of a Kubernetes cluster: DNS, a storage class, kvd's image, and an S3 server for the backup.

import { join } from "node:path";
import { S3_KEY } from "../../framework/storage/s3-server.ts";
import { type Node, step } from "./cluster.ts";

export const HELM_PROGRAMS = ["helm", "coredns", "rclone"];
export const IMAGE = "localhost/kvd-test/kvd";
export const DISKS = "/var/lib/disks";
/** A volume is never reused, so that a lost one stays lost. */
const VOLUMES = 60;

/** Answers are cached for 30 s, as in most clusters, so a pod's old address outlives it. */
const COREFILE = `.:53 {
  errors
  kubernetes cluster.local {
    ttl 30
  }
  cache 30
  loadbalance
}`;

function dnsObjects(): readonly object[] {
  const metadata = { name: "dns", namespace: "kube-system", labels: { app: "dns" } };
  const container = {
    name: "dns",
    image: "localhost/coredns:1",
    command: ["coredns", "-conf", "/conf/Corefile"],
    volumeMounts: [{ name: "conf", mountPath: "/conf" }],
  };
  const volumes = [{ name: "conf", configMap: { name: "dns" } }];
  const service = {
    clusterIP: "10.96.0.10",
    selector: metadata.labels,
    ports: [{ port: 53, protocol: "UDP" }],
  };
  return [
    { apiVersion: "v1", kind: "ConfigMap", metadata, data: { Corefile: COREFILE } },
    { apiVersion: "v1", kind: "Pod", metadata, spec: { containers: [container], volumes } },
    { apiVersion: "v1", kind: "Service", metadata, spec: service },
  ];
}

/** Local volumes, because the kubelet applies `fsGroup` to those, and not to host paths. */
function storageObjects(): readonly object[] {
  const storageClass = {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "local", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
    provisioner: "kubernetes.io/no-provisioner",
    volumeBindingMode: "WaitForFirstConsumer",
  };
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: ["n1"] }];
  const volumes = Array.from({ length: VOLUMES }, (_, index) => ({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: `disk-${index + 1}` },
    spec: {
      storageClassName: "local",
      accessModes: ["ReadWriteOnce"],
      capacity: { storage: "16Gi" },
      local: { path: join(DISKS, `disk-${index + 1}`) },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  }));
  return [storageClass, ...volumes];
}

export async function apply(node: Node, items: readonly object[]): Promise<void> {
  await node.write("objects.json", JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  // A Pod is refused until its namespace has a default account.
  await node.until("kubectl apply -f objects.json");
}

/** The current namespace, which refuses any pod that does not meet the `restricted` standard. */
export const CREATE_NAMESPACE = `kubectl create namespace store
kubectl label namespace store pod-security.kubernetes.io/enforce=restricted
kubectl config set-context --current --namespace store`;

export async function prepareForChart(node: Node): Promise<void> {
  step("cluster DNS, volumes, an S3 server and kvd's image are set up");
  await node.run(`ln -s /opt/programs/helm /usr/bin/; ln -s /mnt/conf conf
    ctr --namespace k8s.io images import /mnt/image.tar
    mkdir -p ${DISKS}/disk-{1..${VOLUMES}}/lost+found /srv/s3/backups
    systemd-run /opt/programs/rclone serve s3 /srv/s3 --addr ${node.address}:9000 \\
      --auth-key ${S3_KEY.id},${S3_KEY.secret}
    kubectl create clusterrolebinding dns --clusterrole view --serviceaccount kube-system:default
    ${CREATE_NAMESPACE}`);
  await apply(node, [...dnsObjects(), ...storageObjects()]);
  await node.write(
    "rclone.conf",
    `[offsite]\ntype = s3\nprovider = Other\nendpoint = http://${node.address}:9000\n` +
      `access_key_id = ${S3_KEY.id}\nsecret_access_key = ${S3_KEY.secret}\n`,
  );
  await node.run("kubectl -n kube-system wait --for condition=Ready --timeout 5m pod/dns");
}
