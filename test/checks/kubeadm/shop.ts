import assert from "node:assert/strict";
import { type Node, onAll } from "./cluster.ts";

// The application has one workload of each kind, and each is a web server behind a Service of its own. The one of the
// StatefulSet serves a file from its volume. The servers ignore SIGTERM, so a deleted Pod takes its whole grace period.

const WORKLOADS = ["web", "db", "agent", "batch", "bare", "one-shot"];
export const ORDERS = { directory: "/tmp/disks/orders", text: "three teapots" };

const addressOf = (name: string): string => `10.96.0.${20 + WORKLOADS.indexOf(name)}`;

function object(apiVersion: string, kind: string, name: string, body: object = {}): object {
  return { apiVersion, kind, metadata: { name, namespace: "shop", labels: { app: name } }, ...body };
}

function podSpec(more: object = {}): object {
  const server = {
    name: "server",
    image: "localhost/shell:1",
    command: ["httpd", "-f", "-h", "/content"],
    volumeMounts: [{ name: "content", mountPath: "/content" }],
  };
  const volumes = [{ name: "content", configMap: { name: "settings" } }];
  const nodeSelector = { "kubernetes.io/hostname": "n1" };
  return { containers: [server], volumes, nodeSelector, ...more };
}

function controller(kind: string, app: string, spec: object, ofPod: object): object {
  const template = { metadata: { labels: { app } }, spec: podSpec(ofPod) };
  return kind === "Job"
    ? object("batch/v1", kind, app, { spec: { ...spec, template } })
    : object("apps/v1", kind, app, { spec: { ...spec, template, selector: { matchLabels: { app } } } });
}

function objects(): readonly object[] {
  const [accessModes, size] = [["ReadWriteOnce"], { storage: "1Mi" }];
  const claim = { metadata: { name: "content" }, spec: { accessModes, resources: { requests: size } } };
  const hostPath = { path: ORDERS.directory };
  return [
    object("v1", "PersistentVolume", "orders", { spec: { accessModes, capacity: size, hostPath } }),
    object("v1", "ConfigMap", "settings", { data: { "index.html": "open" } }),
    object("v1", "Secret", "till", { stringData: { pin: "1234" } }),
    ...WORKLOADS.map((app) =>
      object("v1", "Service", app, {
        spec: { clusterIP: addressOf(app), selector: { app }, ports: [{ port: 80 }] },
      }),
    ),
    controller("Deployment", "web", { replicas: 2 }, {}),
    controller("StatefulSet", "db", { volumeClaimTemplates: [claim] }, { volumes: [] }),
    controller("DaemonSet", "agent", {}, { nodeSelector: {} }),
    controller("Job", "batch", { backoffLimit: 0 }, { restartPolicy: "Never" }),
    object("v1", "Pod", "bare", { spec: podSpec() }),
    object("v1", "Pod", "one-shot", { spec: podSpec({ restartPolicy: "Never" }) }),
  ];
}

export const WRITE_ORDERS = `mkdir -p ${ORDERS.directory}; echo ${ORDERS.text} > ${ORDERS.directory}/index.html`;

export async function openShop(node: Node): Promise<void> {
  await node.write("shop.json", JSON.stringify({ apiVersion: "v1", kind: "List", items: objects() }));
  await node.run(`${WRITE_ORDERS}; kubectl create namespace shop`);
  // A Pod is refused until its namespace has a default account.
  await node.until("kubectl apply -f shop.json");
  await untilShopAnswers(node);
}

/** Rejects unless every Service answers, and no Pod is still stopping: such a Pod answers too, but not for long. */
export async function untilShopAnswers(node: Node, waitMs?: number): Promise<void> {
  const requests = WORKLOADS.map(
    (name) => `curl -sSf --max-time 2 ${addressOf(name)} | grep -x '${name === "db" ? ORDERS.text : "open"}'`,
  );
  const allRun = "kubectl -n shop get pods --no-headers | awk '$3 != \"Running\" { print; exit 1 }'";
  await node.until([allRun, ...requests].join("\n"), waitMs);
}

/** Rejects unless the application answers after `event`, and the same processes still run it on these machines. */
export async function withoutRestarts(nodes: readonly Node[], event: () => Promise<void>): Promise<void> {
  const servers = () =>
    onAll(nodes, (node) => node.run("pgrep --full '^httpd' --parent $(pgrep -d, containerd-shim)"));
  const before = await servers();
  await event();
  await onAll(nodes, (node) => untilShopAnswers(node));
  assert.deepEqual(await servers(), before, "a Pod has restarted");
}
