/** The definition of a custom resource that takes any fields. */
export function definitionOf(kind: string): object {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.example.com` },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { plural, kind },
      versions: [
        {
          name: "v1",
          served: true,
          storage: true,
          schema,
          subresources: { status: {} },
          additionalPrinterColumns: [{ name: "Size", type: "integer", jsonPath: ".spec.size" }],
        },
      ],
    },
  };
}

/** A namespace with the objects of a small application, and its volume. */
export function shopOf(namespace: string): readonly object[] {
  const one = (apiVersion: string, kind: string, name: string, fields: object = {}) => {
    return { apiVersion, kind, metadata: { name, namespace }, ...fields };
  };
  const container = {
    name: "web",
    image: "web:1.4",
    envFrom: [{ secretRef: { name: "database" } }],
    resources: { limits: { cpu: "500m" } },
    readinessProbe: { httpGet: { port: "http" } },
  };
  const workload = (app: string, replicas: number) => {
    const template = { metadata: { labels: { app } }, spec: { containers: [container] } };
    return { spec: { replicas, selector: { matchLabels: { app } }, template } };
  };
  const [accessModes, capacity] = [["ReadWriteOnce"], { storage: "1Gi" }];
  return [
    one("v1", "Namespace", namespace),
    one("v1", "ConfigMap", "settings", { data: { country: "no", banner: "<img src=x>\nopen\n" } }),
    one("v1", "Secret", "database", { stringData: { password: "swordfish" } }),
    one("v1", "PersistentVolume", namespace, {
      spec: { accessModes, capacity, hostPath: { path: "/srv/orders" } },
    }),
    one("v1", "PersistentVolumeClaim", "orders", {
      spec: { accessModes, resources: { requests: capacity }, volumeName: namespace },
    }),
    one("rbac.authorization.k8s.io/v1", "RoleBinding", "viewers", {
      roleRef: { kind: "ClusterRole", name: "view" },
      subjects: [{ kind: "Group", name: "staff" }],
    }),
    one("example.com/v1", "Widget", "first", { spec: { size: 3 } }),
    one("v1", "Service", "web", {
      spec: { type: "NodePort", selector: { app: "web" }, ports: [{ port: 80 }] },
    }),
    one("batch/v1", "Job", "migrate", {
      spec: { template: { spec: { restartPolicy: "Never", containers: [container] } } },
    }),
    one("apps/v1", "StatefulSet", "queue", workload("queue", 1)),
    one("apps/v1", "Deployment", "web", workload("web", 3)),
  ];
}
